import Jute
import Testing

@testable import Zab

@Suite struct StallTests {
    /// One measurement every 100 ms: `x` if the leader is late, `.` if it is steady, `c` for a commit.
    @Test(
        arguments: [
            ("....", 0), ("x", 200), ("xxx", 400), ("x...x", 600), ("x...", 200),
            ("x..........", 0), ("x..........x", 200), ("xxxcx", 200),
        ] as [(String, Milliseconds)])
    func `waits add up until a commit or a steady second`(steps: String, length: Milliseconds) {
        var meter = StallMeter()
        for (index, step) in steps.enumerated() {
            if step == "c" { meter.end() }
            meter.measure(
                delay: step == "x" ? 200 : nil, awaitsCommit: true, silenceLimit: 500,
                now: Int64(100 * index))
        }
        #expect(meter.length == length)
    }

    @Test(
        arguments: [(3, 700, 900), (2, 700, 0), (3, 10_000, 0)]
            as [(PeerID, Milliseconds, Milliseconds)])
    func `a stall goes on only with the same leader`(
        next: PeerID, at time: Milliseconds, length: Milliseconds
    ) {
        var meter = StallMeter()
        meter.follow(3, Timing(), now: 0)
        meter.measure(delay: 200, awaitsCommit: true, silenceLimit: 500, now: 0)
        meter.follow(next, Timing(), now: time)
        #expect(meter.length == length)
    }

    @Test(
        arguments: [(Zxid.untrusted, 8_000), (zxid(1, 4), 8_000), (zxid(1, 5), 2_000)]
            as [(Zxid, Milliseconds)])
    func `failed attempts add up while a voter needs the whole state`(
        end: Zxid, limit: Milliseconds
    ) {
        var timeout = StallTimeout()
        timeout.noteCandidate(3, at: end, floor: zxid(1, 5))
        for leader: PeerID in [1, 2, 1] {
            timeout.noteFailedAttempt(of: leader)
            timeout.noteEstablishedLeader()
        }
        #expect(timeout.limit(for: 2, silenceLimit: 500, voters: 3, awaitsSaves: false) == limit)
    }

    @Test func `failed attempts count for others only until a leader is established`() {
        var timeout = StallTimeout()
        func limits() -> [Milliseconds] {
            [1, 2].map { timeout.limit(for: $0, silenceLimit: 500, voters: 3, awaitsSaves: false) }
        }
        for _ in 0..<3 { timeout.noteFailedAttempt(of: 1) }
        #expect(limits() == [8_000, 8_000])
        timeout.noteEstablishedLeader()
        #expect(limits() == [8_000, 2_000])
        for now: Milliseconds in [0, 200] { timeout.noteCalm(of: 2, Timing(), now: now) }
        #expect(limits() == [2_000, 2_000])
    }
}
