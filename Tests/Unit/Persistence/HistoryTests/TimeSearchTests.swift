import Jute
import Testing

@testable import History

@Suite struct TimeSearchTests {
    /// Times are seconds. The reader's clock shows 1,000, and the first transaction has the zxid 1.
    @Test(
        arguments: [
            ([10, 20, 30], 25, 2...2), ([10, 20], 5, 0...0), ([10, 20], 2_000, 2...2),
            // Ordinary clocks differ a little.
            ([10, 27, 23, 30], 25, 1...1), ([10, 8, 30], 25, 2...2), ([10, 1_030], 500, 1...1),
            // A fast clock, while its times are still in the future.
            ([10, 7_200, 20, 21, 30], 25, 4...4), ([7_200, 20, 30], 25, 2...2),
            ([10, 30, 7_200], 25, 1...1), ([10, 7_200, 30], 25, 1...2),
            ([5_000, 7_200], 6_000, 1...2),
            // The same, when its times have passed.
            ([10, 500, 20, 21, 30], 25, 1...4), ([10, 500, 20, 600, 700], 650, 4...4),
            // A slow clock.
            ([100, 200, 20, 300], 150, 1...3), ([100, 20, 300], 150, 1...2),
            ([100, 200, -999_999, 300], 150, 1...1), ([100, 20, 200, 300], 250, 3...3),
        ] as [([Int64], Int64, ClosedRange<Int64>)])
    func `a time means each state that the clocks leave open`(
        times: [Int64], wanted: Int64, states: ClosedRange<Int64>
    ) {
        var search = TimeSearch(for: 1_000 * wanted, now: 1_000_000, from: .zero)
        for (number, time) in zip(Int64(1)..., times) {
            search.add(Zxid(rawValue: number), at: 1_000 * time)
        }
        #expect(search.states.lowerBound.rawValue...search.states.upperBound.rawValue == states)
    }

    @Test func `a slow clock at the end of a file is noticed`() async throws {
        let life = try RandomLife(seed: 1, segmentBytes: 1 << 20)
        for error: Int64 in [7_200_000, 0] {
            life.clockError = error
            life.live(30)
        }
        try life.restart()
        let states = try await life.lookBack { reader throws(HistoryGone) in
            try reader.states(at: 8_000_000, now: 9_000_000)
        }
        #expect(states.lowerBound < states.upperBound)
    }

    @Test(arguments: UInt64(1)...4, [100_000, 9_000_000] as [Int64])
    func `files with a fast clock mislead no search`(seed: UInt64, now: Int64) async throws {
        let life = try RandomLife(seed: seed)
        var ends: [Zxid] = []
        for error: Int64 in [0, 7_200_000, 0, 50_000] {
            life.clockError = error
            life.live(60)
            ends.append(try #require(life.transactions.last).zxid)
        }
        try life.restart()
        let states = try await life.lookBack { reader throws(HistoryGone) in
            try reader.states(at: 20_000, now: now)
        }
        let found = [states.lowerBound, states.upperBound].map { end in
            life.transactions.last { $0.zxid <= end }?.zxid
        }
        #expect(found == [now < 7_200_000 ? ends[2] : ends[0], ends[2]])
    }

    @Test(
        arguments: [5...5, 59_999...60_000, 0...1_800_000_000_000, .min ... .max]
            as [ClosedRange<Int64>])
    func `a stored span covers its times`(times: ClosedRange<Int64>) throws {
        let stored = FileTimes(
            latest: times.upperBound, storedSpan: FileTimes.storedSpan(of: times))
        #expect(try #require(stored.earliest) <= times.lowerBound)
    }
}
