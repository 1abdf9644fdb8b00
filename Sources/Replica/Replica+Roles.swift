import DequeModule
package import Jute
package import Zab
import ZnodeTree

extension Replica {
    func changed(_ status: Status, _ now: Milliseconds) {
        let wasSynchronized = exchange(&self.status, with: status).isSynchronized
        environment.changed(status)
        // An observer has become a voter, or a voter an observer. Its connection is the same.
        if wasSynchronized, status.isSynchronized { return }
        if wasSynchronized { leaderExpectedBy = now + 1_000 }
        canPropose = false
        expiries = nil
        prepared.removeAll()
        revalidations = [:]
        answered = [:]
        if status.isSynchronized {
            if peer.state.memberships?.committed.version ?? .zero > .zero {
                served.write { setConfig(in: &$0) }
            }
            settleLostWrites(status, now)
            owned = [:]
            lastChange = peer.state.history.lastLogged
            if status.role == .leading { beginLeading(now) } else { used.reportAllAgain() }
            appliedReads()
            openGateway(now)
            dispatchParked(now)
            repeatKeepalives(now)
            beginReads(now)
        } else if status.phase == .election {
            counters.elections += 1
            reads.abandonRounds()
            for renewal in reads.takeKeepalives() { interrupt(renewal) }
            endKeepalives()
        }
    }

    // MARK: Leading

    /// The ACL of `/aviary` and of the members' addresses. Clients may only read. With more
    /// permissions, they could replace the secret, or get the tokens of the dashboard's users.
    package static let systemACL = [ACL(.read, .anyone)]

    /// The znodes that must get `systemACL`, because an earlier version has created them for all.
    package var openSystemZnodes: [ZnodePath] {
        served.read { tree in
            [SystemPath.aviary, SystemPath.nodes].filter { tree.acl(of: $0) == ACL.open }
        }
    }

    /// Starts to lead, and proposes the first transactions of the new epoch.
    private func beginLeading(_ now: Milliseconds) {
        preparer.reset()
        lastSwept = .zero
        canPropose = true
        tracker = SessionTracker(tickMs: Int64(options.tickMs), leadingSince: now)
        closings = ClosingQueue(ephemeralsAtOnce: options.ephemeralsAtOnce)
        let (sessions, orphans) = served.read { ($0.sessions, $0.orphanedOwners) }
        let start = max(now, peer.state.lastLearnerLeavesAt)
        for session in sessions {
            tracker.track(session.id, timeoutMs: session.timeoutMs, now: start)
        }
        nextSweep = now + options.sweepIntervalMs
        if options.expiresPromptly {
            expectWork(microseconds: served.read { $0.sweepableCount } / 4)
            expiries = ExpirySchedule(served.view())
        }
        let missing = missingSystemZnodes()
        if !missing.isEmpty { proposeInternally(.multi(missing), now) }
        for path in openSystemZnodes {
            proposeInternally(.setACL(path: path, acl: Self.systemACL, version: -1), now)
        }
        for session in orphans {
            proposeInternally(.closeSession, session: session, now)
        }
    }

    /// The znodes that Aviary itself needs. The first Aviary node in an ensemble creates them.
    ///
    /// - Returns: The operations that create the znodes that do not exist yet.
    package func missingSystemZnodes() -> [Operation] {
        // No client may read the secret, because session tokens are signed with it.
        let secret = (0..<ServedTree.secretBytes).map { _ in
            UInt8.random(in: .min ... .max, using: &random)
        }
        let lineage = Lineage(ensemble: .random(in: .min ... .max, using: &random))
        let znodes: [(path: ZnodePath, data: [UInt8], acl: [ACL])] = [
            (SystemPath.aviary, [], Self.systemACL), (SystemPath.nodes, [], Self.systemACL),
            (SystemPath.secret, secret, [ACL([], .anyone)]),
            (SystemPath.lineage, lineage.data, [ACL(.read, .anyone)]),
            (SystemPath.outcomes, [], IdempotencyKey.acl),
        ]
        return served.read { tree in
            znodes.filter { tree.find($0.path) == nil }.map { path, data, acl in
                .create(CreateOperation(path: path, data: data, acl: acl))
            }
        }
    }

    var isAviaryLeading: Bool { status.isSynchronized && status.isLedByAviary }

    // MARK: Reads

    /// Waits until the served tree has every write that any node acknowledged before this call.
    package func linearize(
        deadline: Milliseconds, now: Milliseconds, complete: @escaping ReadCompletion
    ) {
        guard !isStopping else { return complete(.unavailable) }
        reads.gather(.init(deadline: deadline, completion: .client(complete)))
        beginReads(now)
        settle(now)
    }

    package func wait(
        for zxid: Zxid, deadline: Milliseconds, now: Milliseconds,
        complete: @escaping ReadCompletion
    ) {
        if zxid <= served.read({ $0.lastApplied }) { return complete(.ready) }
        reads.wait(for: zxid, [.init(deadline: deadline, completion: .client(complete))])
        settle(now)
    }

    func end(_ completion: PendingReads.Completion, _ outcome: ReadOutcome, _ now: Milliseconds) {
        switch completion {
        case .client(let complete):
            complete(outcome)
        case .keepalive(let renewal, let epoch, let lives):
            guard outcome == .ready, status.epoch == epoch else { return interrupt(renewal) }
            // If the confirmation came late, the session may have ended after the leader's answer.
            if served.read({ $0.timeout(of: renewal.session) }) == nil {
                return renewal.complete(false)
            }
            // The end of the session may not be committed yet, and the next leader may not have it.
            guard lives else { return keepalives.interrupted.append(renewal) }
            renewal.complete(true)
        case .write(var write):
            guard outcome == .ready, !isStopping else {
                return end(write, .unavailable(isStopping ? .stopping : .noQuorum))
            }
            write.viewIsFresh = true
            resume([write], now)
        case .takeover(let session, let learner):
            guard outcome == .ready else { return }
            peer.step(.revalidated(session, valid: true, for: learner), now: now)
        }
    }

    /// Starts one round for all gathered reads. In this round, a quorum confirms that the leader
    /// still leads. Does nothing if another round is in progress.
    func beginReads(_ now: Milliseconds) {
        guard !reads.gathering.isEmpty, !reads.isRoundUnderWay, status.isSynchronized else {
            return
        }
        if status.role == .leading {
            let token = reads.beginRound()
            if !peer.confirmRead(token, now: now) { reads.regather(token) }
        } else if isAviaryLeading {
            // An Aviary leader answers a SYNC only after a quorum has confirmed that it still
            // leads.
            let token = reads.beginRound()
            reads.syncs.append(token)
            let request = ForwardedRequest(
                session: gateway.live ?? .none, cxid: 0, code: .sync,
                body: Operation.delete(path: .root, version: 0).body)
            if !peer.forward(request, identities: nil) { reads.regather(token) }
        } else {
            // A Java leader answers a SYNC without asking its followers. Only a committed
            // transaction proves that this leader still has a quorum.
            dispatch(
                PendingWrite(write: .barrier, completion: .barrier(reads.beginRound())), now)
        }
    }

    func confirmed(_ token: ReadToken, through zxid: Zxid) {
        reads.confirm(token, through: zxid)
        appliedReads()
        // Reads that came during this round need another round.
        beginReads(peer.state.now)
    }
}
