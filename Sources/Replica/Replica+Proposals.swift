import DequeModule
import Jute
import Zab
import ZnodeTree

// On the leader: turns requests into transactions, and proposes them.
extension Replica {
    /// Proposes a request of this node or of a learner.
    ///
    /// - Parameters:
    ///   - input: The request.
    ///   - keepsOrder: Whether no later request may overtake it, even if it closes a session.
    ///   - now: The time.
    /// - Returns: False if this node is not an established leader.
    func propose(
        _ input: RequestPreparer.Input, keepsOrder: Bool = false, _ now: Milliseconds
    ) -> Bool {
        guard canPropose else { return false }
        var input = input
        if case .success(.closeSession) = input.operation {
            tracker.markClosing(input.session)
            if keepsOrder {
                expectWork(closing: input.session)
                return prepare(input, now)
            }
            // Repeated requests must not pile up in the queue.
            if closings.contains(input.session) {
                input.operation = .failure(.sessionExpired)
                return input.isLeaderInternal || prepare(input, now)
            }
            closings.append(input, ephemerals: weightOfEphemerals(of: input.session))
            proposeClosings(now)
            return true
        }
        if !input.isLeaderInternal, tracker.isClosing(input.session) {
            input.operation = .failure(.sessionExpired)
        }
        return prepare(input, now)
    }

    func proposeClosings(_ now: Milliseconds) {
        while let closing = closings.next(countingEphemerals: weightOfEphemerals) {
            expectWork(closing: closing.session)
            _ = prepare(closing, now)
        }
    }

    /// An ephemeral with a long path counts several times, because it needs more memory.
    private func weightOfEphemerals(of session: SessionID) -> Int {
        served.read {
            max($0.ephemeralCount(of: session), $0.ephemeralPathBytes(of: session) / 256)
        }
    }

    /// Call this before one step that may keep this thread busy for long. Otherwise the learners
    /// would give up this leader, and the next leader might fail at the same step.
    ///
    /// - Parameter microseconds: A rough estimate for a slow machine.
    package func expectWork(microseconds: Int) {
        if microseconds >= 100_000 { environment.beginLongWork() }
    }

    /// Call this between the many short steps of long work, so that heartbeats can be sent.
    package func continueWork() { environment.continueWork() }

    /// Call this before the end of a session is prepared or applied.
    func expectWork(closing session: SessionID) {
        expectWork(microseconds: 5 * served.read { $0.ephemeralCount(of: session) })
    }

    private func prepare(_ input: RequestPreparer.Input, _ now: Milliseconds) -> Bool {
        guard let zxid = peer.zxidOfNextProposal(now: now) else { return false }
        var input = input
        if case .success(let operation) = input.operation, operation.concernsMembers {
            input.operation = Result { [identities = input.identities] () throws(ErrorCode) in
                try checked(operation, of: identities, zxid: zxid, now)
            }
        }
        var record = served.read { tree in
            preparer.prepare(input, zxid: zxid, time: environment.wallClock, tree: tree) {
                environment.continueWork()
            }
        }
        // A multi that fails frees no room, and its record can have megabytes.
        if refusesGrowth, record.payload.count > 512, record.isFailedMulti {
            var header = record.header
            header.type = .error
            record = TxnRecord(header: header, txn: .error(.noSpace), digest: nil)
        }
        if case .createSession(let timeoutMs) = record.txn {
            tracker.track(input.session, timeoutMs: timeoutMs, now: now)
        }
        prepared.append(record)
        counters.proposed += 1
        peer.step(.propose(Proposal(zxid: zxid, payload: record.payload)), now: now)
        if case .success(.handOver(let successor)) = input.operation, case .multi = record.txn,
            successor != peer.state.id
        {
            peer.step(.handOver(to: successor), now: now)
        }
        return true
    }

    func propose(
        _ request: ForwardedRequest, _ identities: [Identity], from learner: LearnerConnection,
        _ now: Milliseconds
    ) {
        var operation = Operation.decode(code: request.code, body: request.body)
        // Renews the session now, and not only at the next PING, because the learner may fail
        // before that PING.
        if let timeoutMs = served.read({ $0.timeout(of: request.session) }) {
            tracker.touch(request.session, timeoutMs: timeoutMs, now: now)
        }
        if request.code != .closeSession,
            !mayWrite(ask { $0.peer(of: learner) }, under: request.session)
        {
            operation = .failure(.sessionMoved)
        }
        if refusesGrowth, case .success(let asked) = operation, asked.grows,
            !isHousekeeping(asked)
        {
            operation = .failure(.noSpace)
        }
        // A ZooKeeper server expects the commits in the order of its requests. After a commit in
        // another order, it would never answer a write again.
        _ = propose(
            RequestPreparer.Input(
                session: request.session, cxid: request.cxid, identities: identities,
                operation: operation),
            keepsOrder: request.code == .closeSession && peer.isZooKeeper(learner), now)
    }

    /// Whether a member publishes its address with this request, or deletes old records of keys.
    /// Such a request must be accepted even if a disk is full.
    private func isHousekeeping(_ operation: Operation) -> Bool {
        guard case .multi(let operations) = operation else { return false }
        return operations.allSatisfy { $0.path?.isAtOrBelow(SystemPath.aviary) ?? false }
    }

    /// Proposes an operation of the leader itself, which needs no session and no permissions.
    func proposeInternally(
        _ operation: Operation, session: SessionID = .none, _ now: Milliseconds
    ) {
        _ = propose(
            RequestPreparer.Input(
                session: session, cxid: 0, identities: [], operation: .success(operation),
                isLeaderInternal: true),
            now)
    }
}
