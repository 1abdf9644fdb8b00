import DequeModule
import Jute
import Zab
import ZnodeTree

/// Turns requests into transactions, and decides when sessions end.
///
/// It exists only while this node leads, and its tree has all transactions of earlier epochs. Only
/// then can the node validate requests.
final class Leadership {
    private let consensus: SharedPeer
    private let served: ServedTree
    private unowned let environment: any ReplicaEnvironment
    private var preparer = RequestPreparer()
    private var tracker: SessionTracker
    private var closings: SessionClosingQueue
    private var sweeper: ExpiredZnodeSweeper
    /// Transactions that are proposed and not committed yet, in order.
    private var prepared: Deque<TxnRecord> = []
    private var refusesGrowth = false
    private var hasEndedRestoreWait: Bool = false

    init(
        _ consensus: SharedPeer, served: ServedTree, options: Replica.Options,
        environment: any ReplicaEnvironment, now: Milliseconds
    ) {
        self.consensus = consensus
        self.served = served
        self.environment = environment
        tracker = SessionTracker(tickMs: Int64(options.tickMs), leadingSince: now)
        closings = SessionClosingQueue(ephemeralsAtOnce: options.ephemeralsAtOnce)
        if options.expiresPromptly {
            environment.expectWork(microseconds: served.read { $0.sweepableCount } / 4)
        }
        sweeper = ExpiredZnodeSweeper(served.view(), options, now: now)
        let start = max(now, consensus.peer.state.lastLearnerLeavesAt)
        for session in served.read({ $0.sessions }) {
            tracker.track(session.id, timeoutMs: session.timeoutMs, now: start)
        }
    }

    /// Proposes the first transactions of the new epoch.
    func begin(creating missing: [Operation], _ now: Milliseconds) {
        if !missing.isEmpty { proposeInternally(.multi(missing), now) }
        for path in SystemZnodes.unprotectedPaths(in: served) {
            proposeInternally(.setACL(path: path, acl: SystemZnodes.acl, version: -1), now)
        }
        for session in served.read({ $0.orphanedOwners }) {
            proposeInternally(.closeSession, session: session, now)
        }
    }

    /// See the replica's properties of these names.
    func setLimits(refusesGrowth: Bool, extraBytes: Int) {
        (self.refusesGrowth, preparer.extraBytes) = (refusesGrowth, extraBytes)
    }

    // MARK: Proposals

    /// Proposes a request of this node or of a learner.
    ///
    /// - Parameters:
    ///   - input: The request.
    ///   - keepsOrder: Whether no later request may overtake it, even if it closes a session.
    ///   - now: The time.
    /// - Returns: False if the leader's role is ending.
    func propose(
        _ input: RequestPreparer.Input, keepsOrder: Bool = false, _ now: Milliseconds
    ) -> Bool {
        var input = input
        if case .success(.closeSession) = input.operation {
            tracker.markClosing(input.session)
            if keepsOrder {
                environment.expectWork(closing: input.session, in: served)
                return prepare(input, now)
            }
            // Repeated requests must not pile up in the queue.
            if closings.contains(input.session) {
                input.operation = .failure(.sessionExpired)
                return input.isLeaderInternal || prepare(input, now)
            }
            closings.append(input, ephemerals: weightOfEphemerals(of: input.session))
            proposeSessionClosings(now)
            return true
        }
        if !input.isLeaderInternal, tracker.isClosing(input.session) {
            input.operation = .failure(.sessionExpired)
        }
        return prepare(input, now)
    }

    private func proposeSessionClosings(_ now: Milliseconds) {
        while let closing = closings.next(countingEphemerals: weightOfEphemerals) {
            environment.expectWork(closing: closing.session, in: served)
            _ = prepare(closing, now)
        }
    }

    /// An ephemeral with a long path counts several times, because it needs more memory.
    private func weightOfEphemerals(of session: SessionID) -> Int {
        served.read {
            max($0.ephemeralCount(of: session), $0.ephemeralPathBytes(of: session) / 256)
        }
    }

    private func prepare(_ input: RequestPreparer.Input, _ now: Milliseconds) -> Bool {
        guard let zxid = consensus.peer.zxidOfNextProposal(now: now) else { return false }
        // The first transaction of an epoch cannot have an author or a purpose.
        if zxid.counter == 1, input.identities.attribution != nil || input.identities.purpose != nil
        {
            proposeInternally(.multi([]), now)
            return prepare(input, now)
        }
        var input = input
        if case .success(let operation) = input.operation, operation.concernsMembers {
            input.operation = Result { [identities = input.identities] () throws(ErrorCode) in
                try consensus.peer.validatedOperation(
                    operation, of: identities, in: served, zxid: zxid, now)
            }
        }
        var record = served.read { tree in
            preparer.prepare(input, zxid: zxid, time: environment.wallClock, tree: tree) {
                environment.continueWork()
            }
        }
        // A multi that fails frees no space, and its record can have megabytes.
        if refusesGrowth, record.payload.count > 512, record.isFailedMulti {
            var header = record.header
            header.type = .error
            record = TxnRecord(header: header, txn: .error(.noSpace), digest: nil)
        }
        if case .createSession(let timeoutMs) = record.txn {
            tracker.track(input.session, timeoutMs: timeoutMs, now: now)
        }
        assert(prepared.last.map { $0.header.zxid < zxid } ?? true, "proposals are in order")
        prepared.append(record)
        consensus.propose(Proposal(zxid: zxid, payload: record.payload), now: now)
        if case .success(.handOver(let successor)) = input.operation, case .multi = record.txn,
            successor != consensus.peer.state.id
        {
            consensus.peer.step(.handOver(to: [successor]), now: now)
        }
        return true
    }

    func propose(
        _ request: ForwardedRequest, identities: [Identity], from learner: LearnerConnection,
        now: Milliseconds
    ) {
        var operation = Operation.decode(code: request.code, body: request.body)
        // Renews the session now, and not only at the next PING, because the learner may fail
        // before that PING.
        if let timeoutMs = served.read({ $0.timeout(of: request.session) }) {
            tracker.touch(request.session, timeoutMs: timeoutMs, now: now)
        }
        if request.code != .closeSession,
            !mayWrite(consensus.withPeer { $0.peer(of: learner) }, under: request.session)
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
            keepsOrder: request.code == .closeSession && consensus.peer.isZooKeeper(learner), now)
    }

    /// Whether a member publishes its address with this request, or deletes old records of keys.
    /// Such a request must be accepted even if a disk is full.
    private func isHousekeeping(_ operation: Operation) -> Bool {
        guard case .multi(let operations) = operation else { return false }
        return operations.allSatisfy { $0.path?.isAtOrBelow(SystemPath.aviary) ?? false }
    }

    /// Begins a handover of this leader's own accord, never to an unfit voter.
    ///
    /// - Parameters:
    ///   - wanted: Nil before a stop. The first fit voter to acknowledge then takes over, which is
    ///     the nearest one, but only if the other Aviary voters are a quorum without this server.
    ///   - now: The time.
    /// - Returns: False if no such successor follows, or if a handover has begun already.
    func handOver(to wanted: PeerID?, _ now: Milliseconds) -> Bool {
        let state = consensus.peer.state
        let able = state.ensemble.voters.filter {
            $0 != state.id && consensus.peer.canHandOver(to: $0, now: now)
        }
        let fit = able.subtracting(state.unfitVoters)
        let candidates = wanted.map { fit.intersection([$0]) } ?? fit
        guard !candidates.isEmpty, wanted != nil || state.ensemble.quorum.isQuorum(able),
            consensus.peer.zxidOfNextProposal(now: now) != nil
        else { return false }
        // The commit of this transaction names the successor.
        proposeInternally(.multi([]), now)
        consensus.peer.step(.handOver(to: candidates), now: now)
        return true
    }

    /// Proposes an operation of the leader itself, which needs no session and no permissions.
    private func proposeInternally(
        _ operation: Operation, session: SessionID = .none, _ now: Milliseconds
    ) {
        _ = propose(
            RequestPreparer.Input(
                session: session, cxid: 0, identities: [], operation: .success(operation),
                isLeaderInternal: true),
            now)
    }

    /// The transaction of a committed proposal, so that it is not decoded again.
    func takeRecord(of proposal: Proposal) -> TxnRecord? {
        while let record = prepared.popFirst() {
            guard record.header.zxid == proposal.zxid else { continue }
            assert(record.payload == proposal.payload)
            return record
        }
        return nil
    }

    func applied(_ result: TxnResult) {
        preparer.applied(through: result.zxid)
        sweeper.applied(result, to: served)
        if result.header.type == .closeSession { tracker.remove(result.header.session) }
    }

    // MARK: Sessions

    /// - Returns: False if there is no such session, or it is closing.
    @discardableResult
    func renew(_ session: SessionID, for timeoutMs: Int32, now: Milliseconds) -> Bool {
        tracker.touch(session, timeoutMs: timeoutMs, now: now)
    }

    /// Makes a server the owner of a session, and tells an earlier owner. A session has one owner,
    /// the server where it was last used.
    ///
    /// - Returns: Whether the owner has changed, and whether it was this node.
    func transferSession(_ session: SessionID, to owner: PeerID, _ now: Milliseconds) -> (
        hasMoved: Bool, wasHere: Bool
    ) {
        let previous = tracker.owner(of: session)
        // A client can name any id. Nothing is remembered about a session that does not exist.
        guard previous != owner, tracker.contains(session) else { return (false, false) }
        tracker.setOwner(owner, of: session)
        if previous == consensus.peer.state.id { return (true, true) }
        if let previous { consensus.peer.step(.sessionMoved(session, from: previous), now: now) }
        return (true, false)
    }

    /// Whether a server may write under a session. The owner may write. If no owner
    /// is known, every server may write, because a ZooKeeper server does not ask the leader about
    /// sessions that it has opened itself.
    func mayWrite(_ server: PeerID?, under session: SessionID) -> Bool {
        tracker.owner(of: session).map { $0 == server } ?? true
    }

    /// Records that the old ensemble's sessions have timed out, so that no node waits for them again.
    func endRestoreWait(_ now: Milliseconds) {
        guard !hasEndedRestoreWait, var lineage = served.lineage else { return }
        hasEndedRestoreWait = true
        lineage.awaitsOldSessions = false
        proposeInternally(.setData(path: SystemPath.lineage, data: lineage.data, version: -1), now)
    }

    /// Closes expired sessions, and deletes empty containers and expired TTL znodes.
    func expireSessionsAndZnodes(_ now: Milliseconds) {
        for learner in consensus.peer.takeLateLearners() {
            tracker.grantGracePeriod(for: learner, now: now)
        }
        let expired = tracker.takeExpired(
            now: now, reportedAt: consensus.peer.sessionsReportedThrough(now: now))
        environment.expectWork(microseconds: 5 * expired.count)
        for session in expired { proposeInternally(.closeSession, session: session, now) }
        // These deletions are not delayed where clients' writes are, so they wait here. Small sessions
        // do not wait, because the locks of dead clients matter more than the history.
        let mustWait = environment.isHistoryFull
        closings.refillBudget(onlySmall: mustWait)
        proposeSessionClosings(now)
        if mustWait { return }
        let due = sweeper.dueZnodes(
            in: served, committed: consensus.peer.state.log.lastCommitted,
            time: environment.wallClock, now: now)
        if due.isEmpty { return }
        for path in due { proposeInternally(.deleteContainer(path: path), now) }
        sweeper.proposed(through: consensus.peer.state.log.lastLogged)
    }
}
