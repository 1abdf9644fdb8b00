import History
import Jute
import Simulation
import Storage
import Testing

@Suite struct OutsideTimeTests {
    private static let today: Int64 = 1_800_000_000_000

    @Test(arguments: (0..<20).map { testSeed &* 1_000 &+ $0 })
    func `a history takes any time of a transaction, a file, a reader and the clock`(seed: UInt64)
        async throws
    {
        var random = SeededGenerator(seed: seed)
        let recorder = try Recorder(windowBytes: 1 << 10, segmentBytes: 1 << 10)
        var retention = RetentionPolicy()
        retention.statedHistoryTime = random.oneIn(2) ? .seconds(3_600) : nil
        recorder.create("/n")
        for version in Int32(0)..<120 {
            recorder.disk.time = .seconds(random.extreme(near: Self.today / 1_000))
            recorder.apply(
                .setData(path: "/n", data: [1], version: version),
                at: random.extreme(near: Self.today))
            let (history, now) = (recorder.history, random.wrongClock(near: Self.today))
            switch Int.random(in: 0..<12, using: &random) {
            case 0: try recorder.restart(from: recorder.last, retention: retention)
            case 1: history.purge(now: .milliseconds(now))
            case 2:
                await withCheckedContinuation { done in
                    history.expire(now: .milliseconds(now)) { done.resume() }
                }
            default:
                let wanted = random.extreme(near: Self.today)
                let found = await withCheckedContinuation { done in
                    history.readInBackground { reader throws(HistoryGone) in
                        try reader.states(at: wanted, now: now)
                    } complete: {
                        done.resume(returning: $0)
                    }
                }
                if case .success(let states) = found { #expect(states.upperBound <= recorder.last) }
            }
        }
        #expect(recorder.history.last == recorder.last)
    }
}
