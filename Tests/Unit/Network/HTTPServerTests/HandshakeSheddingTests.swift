import Testing

@testable import HTTPServer

@Suite struct HandshakeSheddingTests {
    /// Each pair is the time of an accept, and for how long its connection has waited.
    static let cases: [([(UInt64, UInt32)], UInt32, HandshakeShedding.Verdict)] = [
        // The loop stays behind.
        ([(0, 300), (600, 800), (1_200, 1_300)], 500, .late),
        // The queue is short, or the connection is young.
        ([(0, 300), (600, 800), (1_200, 1_300)], 20, .serve),
        ([(0, 300), (600, 800), (1_200, 900)], 500, .serve),
        // After a pause, the loop has a second to catch up.
        ([(0, 300), (5_000, 4_900), (5_900, 5_000)], 500, .serve),
        ([(0, 300), (5_000, 4_900), (5_900, 5_000), (6_100, 5_000)], 500, .late),
        // It has caught up in between.
        ([(0, 300), (600, 10), (1_200, 1_300)], 500, .serve),
    ]

    @Test(arguments: cases.indices) func `only a loop that stays behind sheds`(index: Int) {
        let (accepts, queued, expected) = Self.cases[index]
        var shedding = HandshakeShedding()
        let verdicts = accepts.map { time, waited in
            shedding.verdict(hasLeft: false, waitedMs: waited, now: (9_000 + time) * 1_000_000) {
                queued
            }
        }
        #expect(verdicts.last == expected)
    }

    @Test func `a client that has left gets no handshake`() {
        var shedding = HandshakeShedding()
        #expect(shedding.verdict(hasLeft: true, waitedMs: 0, now: 1) { 0 } == .abandoned)
    }
}
