import Jute
import Replica
import Testing
import ZnodeTree

@Suite struct SessionClosingQueueTests {
    /// Which sessions are closed at once, when session n has `ephemerals[n]` of them.
    private func closed(_ queue: inout SessionClosingQueue, _ ephemerals: [Int]) -> [Int64] {
        var sessions: [Int64] = []
        while let closing = queue.next(countingEphemerals: { ephemerals[Int($0.rawValue)] }) {
            sessions.append(closing.session.rawValue)
        }
        return sessions
    }

    private func queue(_ count: Int64, sizes: [Int]? = nil) -> SessionClosingQueue {
        var queue = SessionClosingQueue(ephemeralsAtOnce: 10)
        for session in 0..<count {
            queue.append(
                RequestPreparer.Input(
                    session: SessionID(rawValue: session), cxid: 1, identities: [],
                    operation: .success(.closeSession)),
                ephemerals: sizes?[Int(session)] ?? 0)
        }
        return queue
    }

    @Test func `sessions without ephemerals are not all closed at once either`() {
        var queue = queue(1000)
        #expect(closed(&queue, Array(repeating: 0, count: 1000)).count == 5)
    }

    @Test func `the next one waits as much longer as the last one was larger`() {
        let ephemerals = [33, 11, 11]
        var queue = queue(3, sizes: ephemerals)
        #expect(closed(&queue, ephemerals) == [0])
        for _ in 0..<2 {
            queue.refillBudget()
            #expect(closed(&queue, ephemerals) == [])
        }
        queue.refillBudget()
        #expect(closed(&queue, ephemerals) == [1])
        queue.refillBudget()
        #expect(closed(&queue, ephemerals) == [2])
    }

    @Test func `a session that has grown since its end was requested counts as large`() {
        var queue = queue(3, sizes: [0, 0, 1])
        #expect(closed(&queue, [900, 800, 1]) == [2, 0])
    }

    @Test func `a small session does not wait for large ones that ended earlier`() {
        let ephemerals = [900, 800, 1, 700, 1]
        var queue = queue(5, sizes: ephemerals)
        #expect(closed(&queue, ephemerals) == [2, 4, 0])
    }

    @Test func `a large session does not wait for small ones`() {
        let ephemerals = [8, 8, 900, 8]
        var queue = queue(4, sizes: ephemerals)
        #expect(closed(&queue, ephemerals) == [0, 2])
    }

    @Test func `unused capacity is not saved for later`() {
        var queue = queue(3)
        for _ in 0..<100 { queue.refillBudget() }
        #expect(closed(&queue, [6, 6, 6]) == [0, 1])
    }
}
