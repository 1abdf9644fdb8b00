import Basics
package import Jute
package import Zab
import ZnodeTree

extension Replica {
    // MARK: The session of a write

    /// The session under which a write is sent; nil if the write must wait for its session.
    func session(for write: PendingWrite, _ now: Milliseconds) -> SessionID? {
        switch write.write {
        case .createSession:
            return write.caller.session
        case .closeSession(let session):
            return session
        default:
            // No write is sent before the node's own session is open. When it is open, the leader
            // has read everything that an earlier process of this node had sent. So no old write
            // can come after a new one.
            guard let own = gateway.live else { return nil }
            guard let session = write.caller.session else { return own }
            return ensureOwnership(session, now) ? session : nil
        }
    }

    /// Whether the client has disconnected and may have written something newer through another
    /// node. If so, this write must not be sent, because it could overwrite the newer write.
    func isAbandoned(_ write: PendingWrite) -> Bool {
        if write.attempts > 0 { return write.caller.hasLeft() }
        guard let session = write.caller.session else { return false }
        let mayBeElsewhere =
            ownership.hasJustMoved(session, now: peer.state.now)
            || (status.role == .leading ? isOwnedByOtherNode(session) : ownership[session] == nil)
        return mayBeElsewhere && write.caller.hasLeft()
    }

    /// Whether this node may send writes of this session now. If not, asks the leader to make this
    /// node the owner of the session.
    func ensureOwnership(_ session: SessionID, _ now: Milliseconds) -> Bool {
        if status.role == .leading {
            transferSession(session, for: peer.state.id, now)
            return true
        }
        if let sessionOwner = ownership[session] { return sessionOwner == .owned }
        if revalidate(session, takesOver: true, now) { ownership[session] = .asking }
        return false
    }

    /// Whether this node leads, and another one owns the session.
    func isOwnedByOtherNode(_ session: SessionID) -> Bool {
        leadership?.mayWrite(peer.state.id, under: session) == false
    }

    private func transferSession(_ session: SessionID, for owner: PeerID, _ now: Milliseconds) {
        guard let change = leadership?.transferSession(session, to: owner, now), change.hasMoved
        else {
            return
        }
        if change.wasHere {
            sessionMovedAway(session)
        } else {
            ownership.noteMove(of: session, consensus)
        }
    }

    /// Called when a session is used at another node.
    func sessionMovedAway(_ session: SessionID) {
        ownership.noteMove(of: session, consensus)
        ownership[session] = nil
        writes.markOutdated(session)
    }

    /// Whether the session of a write may have written through another node after the write came.
    func sessionMayHaveMoved(_ write: PendingWrite) -> Bool {
        guard let session = write.caller.session else { return false }
        return ownership.mayHaveMoved(session, after: write.cameAfter)
            || isOwnedByOtherNode(session)
    }

    /// On a learner: asks the leader whether a session exists.
    private func revalidate(
        _ session: SessionID, takesOver: Bool, _ now: Milliseconds
    ) -> Bool {
        let touch = SessionTouch(session: session, timeoutMs: timeout(of: session))
        guard peer.revalidate(touch, takesOver: takesOver) else { return false }
        ownership.didAskLeader(about: session)
        keepalives.didAskLeader(about: session)
        return true
    }

    private func timeout(of session: SessionID) -> Int32 {
        served.read { $0.timeout(of: session) } ?? options.minSessionTimeoutMs
    }

    func revalidated(_ session: SessionID, valid: Bool) {
        guard ownership.accept(answer: valid, about: session) else { return }
        for keepalive in keepalives.takeAnswered(session) { keepalive.complete(valid) }
    }

    /// Continues the writes that have waited for the leader's answers about their sessions. This
    /// method is slow: it looks at all parked writes and at much of the history. So it is called
    /// once for many answers.
    func resumeRevalidatedWrites(_ now: Milliseconds) {
        guard ownership.hasAnswers else { return }
        let answers = ownership.takeAnswers(consensus)
        for write in writes.takeParked(where: { $0.caller.session.flatMap { answers[$0] } == false }
        ) {
            completeWrite(write, .refused(.init(.sessionExpired)))
        }
        resumeWrites(writes.takeParked { $0.caller.session.flatMap { answers[$0] } == true }, now)
        for session in answers.keys.sorted()
        where keepalives.areWaiting(for: session) && !ownership.awaitsRevalidation(about: session) {
            _ = revalidate(session, takesOver: false, now)
        }
    }

    /// See `RestoreWait.timeLeft`. A ZooKeeper leader would never end the wait for good.
    func restoreWaitLeft(_ now: Milliseconds) -> Milliseconds? {
        restoreWait.timeLeft(
            isRequested: isAviaryLeading && served.lineage?.awaitsOldSessions == true, now: now)
    }

    // MARK: This node's session

    /// Opens the node's own session, unless this session is already open or being created.
    func openGatewaySession(_ now: Milliseconds) {
        guard status.isSynchronized else { return }
        switch gateway {
        case .creating:
            // If the request fails or its outcome is unknown, `completeWrite` gives this session up.
            return
        case .open(let session):
            if served.read({ $0.timeout(of: session) }) != nil { return }
        case .none:
            break
        }
        let session = newSessionID()
        gateway = .creating(session)
        dispatch(
            PendingWrite(
                write: .createSession(timeoutMs: options.maxSessionTimeoutMs),
                caller: Caller(identities: [], session: session),
                cameAfter: peer.state.log.lastLogged, completion: .node),
            now)
    }

    private func gatewaySessionOpened(_ session: SessionID, _ now: Milliseconds) {
        gateway = .open(session)
        ownership[session] = .owned
        dispatchParked(now)
        environment.announceNode(session)
    }

    /// An id for a new session. No open session has this id. Ids contain the time, so the id of an
    /// ended session is not used again, unless the clock was set back.
    package func newSessionID(isSigned: Bool = true) -> SessionID {
        served.read { tree in sessionIDs.next(isSigned: isSigned) { tree.timeout(of: $0) != nil } }
    }

    // MARK: Sessions as transactions come

    func updateSessions(_ record: TxnRecord, _ now: Milliseconds) {
        switch record.txn {
        case .createSession:
            if gateway == .creating(record.header.session) {
                gatewaySessionOpened(record.header.session, now)
            }
        case .closeSession:
            ownership.sessionEnded(record.header.session)
            used.remove(record.header.session)
            if gateway.live == record.header.session {
                gateway = .none
                openGatewaySession(now)
            }
        default:
            break
        }
    }

    // MARK: Renewal

    /// Called when a client uses its session on this node.
    ///
    /// - Parameters:
    ///   - session: The client's session.
    ///   - silence: How long ago this node last noticed the client. The session's timeout begins at
    ///     that time.
    ///   - now: The time.
    @export(interface)
    package func touch(
        _ session: SessionID, silentFor silence: Milliseconds = 0, now: Milliseconds
    ) {
        guard let timeoutMs = served.read({ $0.timeout(of: session) }) else { return }
        // This node notices even a connected client only once a second. This delay must not make a
        // session with a short timeout expire. So a short silence counts as at most a quarter of
        // the timeout.
        let age = silence < 1_500 ? min(silence, Int64(timeoutMs) / 4) : silence
        guard age < timeoutMs else { return }
        renew(session, for: timeoutMs - Int32(age), now: now)
    }

    /// Lets a session live for at least `timeoutMs` from now on.
    @export(interface)
    package func renew(_ session: SessionID, for timeoutMs: Int32, now: Milliseconds) {
        if status.role == .leading {
            // Before it is established, nothing is lost: it then gives each session a whole timeout.
            leadership?.renew(session, for: timeoutMs, now: now)
        } else {
            used.recordUse(session, until: now + Int64(timeoutMs))
        }
    }

    func answerPing(_ packet: QuorumPacket, _ now: Milliseconds) {
        used.extendIfPaused(now: now, maxInterval: Int64(options.tickMs) / 2)
        if let session = gateway.live {
            used.recordUse(session, until: now + Int64(options.maxSessionTimeoutMs))
        }
        var packet = packet
        packet.data = used.report(toAviary: status.isLedByAviary, served, now: now)
        environment.perform(.sendToLeader(packet))
    }

    /// Renews a session. `complete` gets true if the session exists, and false if it does not. It
    /// gets nil if no leader with a quorum has confirmed the answer.
    ///
    /// A leader that was replaced, but does not know this yet, would confirm sessions that have
    /// ended. So an answer counts only if a quorum still follows the leader after the answer.
    @export(interface)
    package func keepAlive(
        _ session: SessionID, deadline: Milliseconds, now: Milliseconds,
        complete: @escaping (Bool?) -> Void
    ) {
        let renewal = Keepalives.Renewal(
            session: session, deadline: deadline, complete: complete)
        let answer = { [link] (lives: Bool?) in
            guard let replica = link.target else { return complete(nil) }
            guard let lives else { return replica.retryOrFailKeepalive(renewal) }
            replica.reads.enqueue(
                .init(
                    deadline: deadline,
                    completion: .keepalive(renewal, replica.status.epoch, lives: lives)))
            replica.beginReads(replica.peer.state.now)
        }
        if let leadership {
            answer(leadership.renew(session, for: timeout(of: session), now: now))
        } else if ownership.awaitsRevalidation(about: session)
            || ownership.hasAnswer(about: session)
        {
            // `resumeRevalidatedWrites` asks again. If questions overlapped, no answer would ever count.
            keepalives.add(
                .init(deadline: deadline, isAsked: false, complete: answer), for: session)
        } else if revalidate(session, takesOver: false, now) {
            keepalives.add(.init(deadline: deadline, isAsked: true, complete: answer), for: session)
        } else {
            retryOrFailKeepalive(renewal)
        }
        performPendingEffects(now)
    }

    /// Called when a renewal gets no answer from the present leader.
    func retryOrFailKeepalive(_ renewal: Keepalives.Renewal) {
        let now = peer.state.now
        guard !isStopping, keepalives.mayRetry(renewal, hasLeader: status.isSynchronized, now: now)
        else { return renewal.complete(nil) }
        keepalives.retryLater(renewal)
        if status.isSynchronized { nextHousekeeping = now }
    }

    func retryKeepalives(_ now: Milliseconds) {
        for renewal in keepalives.takeInterrupted() {
            guard !isStopping else {
                renewal.complete(nil)
                continue
            }
            keepAlive(
                renewal.session, deadline: renewal.deadline, now: now, complete: renewal.complete)
        }
    }

    /// Ends the renewals whose deadline is `time` or earlier; by default all.
    func endKeepalives(dueAt time: Milliseconds = .max) {
        for keepalive in keepalives.takeExpired(at: time) { keepalive.complete(nil) }
    }

    /// Called when a learner asks whether a session exists. The learner may also take over the
    /// session.
    func revalidate(
        _ touch: SessionTouch, takesOver: Bool, for learner: LearnerConnection, _ now: Milliseconds
    ) {
        let valid = leadership?.renew(touch.session, for: touch.timeoutMs, now: now) == true
        if valid, takesOver, let sender = peer.peer(of: learner) {
            transferSession(touch.session, for: sender, now)
            let log = peer.state.log
            // An observer gets the answer only when everything proposed so far is committed. The
            // reason is that an observer receives only committed writes. It needs all earlier
            // writes of this session before it sends new ones.
            if log.hasUncommitted, !peer.state.ensemble.voters.contains(sender) {
                return reads.wait(
                    for: log.lastLogged,
                    [.init(deadline: .max, completion: .takeover(touch.session, learner))])
            }
        }
        peer.step(.revalidated(touch.session, valid: valid, for: learner), now: now)
    }
}
