import Jute
import Synchronization
import Testing
import Zab
import ZnodeTree

@testable import Replica

@Suite struct `Writes that fail or are not committed yet` {
    private let leader = LoneLeader()

    @Test func `a large multi that fails uses little space on a full disk`() {
        _ = leader.send(.create("/x", data: [], CreateOptions()))
        leader.sync()
        leader.replica.refusesGrowth = true
        let delete = TransactionStep(.delete(path: "/x", version: -1))
        let number = leader.send(.transaction(Array(repeating: delete, count: 1_000)))
        leader.sync()
        #expect(leader.log.last?.payload.count == 36)
        guard case .refused(let refusal)? = leader.outcome(of: number) else {
            Issue.record("the write is not refused")
            return
        }
        #expect(refusal.reason == .noSpace)
    }

    @Test func `a foreign transaction with the same session and cxid is not the answer`() throws {
        let number = leader.send(.transaction([TransactionStep(.check(path: "/", version: -1))]))
        let header = try TxnRecord(payload: #require(leader.log.last).payload).header
        var tree = DataTree()
        leader.replica.answerWrite(
            tree.apply(TxnRecord(header: header, txn: .multi([]), digest: nil)), 0)
        #expect(leader.outcome(of: number) == nil)
        leader.sync()
        guard case .committed? = leader.outcome(of: number) else {
            return #expect(Bool(false), "the write has not got its own answer")
        }
    }

    @Test func `a write that creates many parents still counts after its deadline`() {
        // Each of these writes becomes a multi of about 1 MB.
        func create(_ number: Int) -> Int {
            let path = "/\(number)" + String(repeating: "/aaaaaaaaaaaaaaa", count: 340)
            return leader.send(
                .create(ZnodePath(path), data: [], CreateOptions(parents: true)), timeout: 1)
        }
        let outcomes = (0..<20).map { number in
            let write = create(number)
            leader.wait(200)
            return leader.outcome(of: write)
        }
        guard case .unknown? = outcomes[0], case .unavailable(.busy)? = outcomes[19] else {
            return #expect(Bool(false), "\(outcomes)")
        }
        leader.sync()
        let later = create(20)
        leader.sync()
        guard case .committed? = leader.outcome(of: later) else {
            return #expect(Bool(false), "the committed writes still count")
        }
    }

    @Test func `repeated requests to close a session do not pile up in the leader`() {
        let leader = LoneLeader(ephemeralsAtOnce: 0)
        let session = leader.replica.newSessionID()
        let caller = Caller(identities: [], session: session)
        _ = leader.send(.createSession(timeoutMs: 10_000), as: caller)
        leader.sync()
        let requests = (0..<3).map { _ in leader.send(.closeSession(session)) }
        leader.sync()
        #expect(leader.outcome(of: requests[0]) == nil, "the first one waits for its turn")
        for repeated in requests.dropFirst() {
            if case .unavailable(.busy)? = leader.outcome(of: repeated) { continue }
            Issue.record("the request is not refused as busy")
        }
    }

    @Test func `only large sessions wait while the history is full`() {
        let leader = LoneLeader(ephemeralsAtOnce: 1)
        for (name, ephemerals) in [("a", 11), ("b", 11), ("c", 1), ("d", 1)] {
            let caller = Caller(identities: [], session: leader.replica.newSessionID())
            _ = leader.send(.createSession(timeoutMs: 4_000), as: caller)
            leader.sync()
            let creation = CreateOptions(mode: .ephemeral(sequential: true))
            for _ in 0..<ephemerals {
                _ = leader.send(.create(ZnodePath("/\(name)"), data: [], creation), as: caller)
            }
            leader.sync()
        }
        func ephemerals(after duration: Int64) -> Int {
            leader.wait(duration)
            leader.sync()
            return leader.replica.served.read { tree in
                tree.sessions.reduce(0) { $0 + tree.ephemeralCount(of: $1.id) }
            }
        }
        leader.isHistoryFull = true
        #expect(ephemerals(after: 20_000) == 11, "the first large session still had room")
        leader.isHistoryFull = false
        #expect(ephemerals(after: 10_000) == 0)
    }

    @Test func `the end of a session does not answer the request that created it`() {
        let session = leader.replica.newSessionID()
        let creation = leader.send(
            .createSession(timeoutMs: 4_000), as: Caller(identities: [], session: session))
        let header = TxnHeader(session: session, cxid: 0, zxid: .zero, time: 0, type: .closeSession)
        var tree = DataTree()
        leader.replica.answerWrite(
            tree.apply(TxnRecord(header: header, txn: .closeSession(paths: []), digest: nil)), 0)
        #expect(leader.outcome(of: creation) == nil)
    }

    @Test func `a keepalive that is confirmed after the end of its session reports that end`() {
        let answers = Mutex<[Bool?]>([])
        let renewal = Keepalives.Renewal(session: leader.replica.newSessionID(), deadline: 5_000) {
            lives in answers.withLock { $0.append(lives) }
        }
        leader.replica.completeRead(
            .keepalive(renewal, leader.replica.status.epoch, lives: true), outcome: .ready, now: 0)
        #expect(answers.withLock { $0 } == [false])
    }

    @Test func `keepalives do not wait for a new leader with the reads`() {
        var reads = PendingReads()
        func waiters(session: Int64) -> [PendingReads.Waiter] {
            let renewal = Keepalives.Renewal(session: SessionID(rawValue: session), deadline: 9) {
                _ in
            }
            return [.keepalive(renewal, 1, lives: true), .client { _ in }]
                .map { PendingReads.Waiter(deadline: 9, completion: $0) }
        }
        reads.wait(for: Zxid(epoch: 1, counter: 1), waiters(session: 1))
        for waiter in waiters(session: 2) { reads.enqueue(waiter) }
        _ = reads.beginRound()
        reads.abandonRounds()
        #expect(reads.takeKeepalives().map(\.session.rawValue) == [1, 2])
        reads.abandonAll()
        #expect(reads.takeEnded().count == 2)
    }

    @Test func `a session is reported as ended only when its end is committed`() {
        let session = leader.replica.newSessionID()
        let caller = Caller(identities: [], session: session)
        _ = leader.send(.createSession(timeoutMs: 10_000), as: caller)
        leader.sync()
        _ = leader.send(.closeSession(session), as: caller)
        let answers = Mutex<[Bool?]>([])
        leader.replica.keepAlive(session, deadline: 5_000, now: 0) { lives in
            answers.withLock { $0.append(lives) }
        }
        leader.wait(500)
        #expect(answers.withLock { $0 } == [])
        leader.sync()
        leader.wait(500)
        #expect(answers.withLock { $0 } == [false])
    }
}
