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
            return isOwned(session, now) ? session : nil
        }
    }

    /// Whether the client has disconnected and may have written something newer through another
    /// node. If so, this write must not be sent, because it could overwrite the newer write.
    func isAbandoned(_ write: PendingWrite) -> Bool {
        if write.attempts > 0 { return write.caller.hasLeft() }
        guard let session = write.caller.session else { return false }
        let mayBeElsewhere =
            if let move = moves[session], peer.state.now - move.at < 10_000 {
                // A newer write may have brought the session back, just before this one was read.
                true
            } else if status.role == .leading {
                tracker.owner(of: session).map { $0 != peer.state.id } ?? false
            } else {
                owned[session] == nil
            }
        return mayBeElsewhere && write.caller.hasLeft()
    }

    /// Whether this node may send writes of this session now. If not, asks the leader to make this
    /// node the owner of the session.
    func isOwned(_ session: SessionID, _ now: Milliseconds) -> Bool {
        if status.role == .leading {
            take(session, for: peer.state.id, now)
            return true
        }
        if let standing = owned[session] { return standing == .owned }
        if revalidate(session, takesOver: true, now) { owned[session] = .asking }
        return false
    }

    /// On the leader: makes a server the owner of a session. A session has one owner, the server
    /// where it was last used.
    private func take(_ session: SessionID, for owner: PeerID, _ now: Milliseconds) {
        let previous = tracker.owner(of: session)
        // A client can name any id. Nothing is remembered about a session that does not exist.
        guard previous != owner, tracker.contains(session) else { return }
        noteMove(of: session)
        tracker.setOwner(owner, of: session)
        if previous == peer.state.id {
            sessionLeft(session)
        } else if let previous {
            peer.step(.sessionMoved(session, from: previous), now: now)
        }
    }

    /// Called when a session is used at another node.
    func sessionLeft(_ session: SessionID) {
        noteMove(of: session)
        owned[session] = nil
        for (key, write) in pending where write.caller.session == session {
            pending[key]?.isOutdated = true
        }
    }

    /// Whether the session of a write may have written through another node after the write came.
    func mayHaveMoved(_ write: PendingWrite) -> Bool {
        guard let session = write.caller.session else { return false }
        return write.cameAfter < max(lastChange, moves[session]?.after ?? .zero)
            || (status.role == .leading && !mayWrite(peer.state.id, under: session))
    }

    private func noteMove(of session: SessionID) {
        let now = peer.state.now
        moves[session] = (peer.state.history.lastLogged, now)
        // No write waits for longer than ten minutes, so older moves are not needed.
        if moves.count > mostMoves {
            moves = moves.filter { now - $0.value.at < 600_000 }
            mostMoves = max(1_024, 2 * moves.count)
        }
    }

    /// On the leader: whether a server may write under a session. The owner may write. If no owner
    /// is known, every server may write, because a ZooKeeper server does not ask the leader about
    /// sessions that it has opened itself.
    func mayWrite(_ server: PeerID?, under session: SessionID) -> Bool {
        tracker.owner(of: session).map { $0 == server } ?? true
    }

    /// On a learner: asks the leader whether a session exists.
    private func revalidate(
        _ session: SessionID, takesOver: Bool, _ now: Milliseconds
    ) -> Bool {
        let touch = SessionTouch(session: session, timeoutMs: timeout(of: session))
        guard peer.revalidate(touch, takesOver: takesOver) else { return false }
        revalidations[session, default: 0] += 1
        keepalives.asked(about: session)
        return true
    }

    private func timeout(of session: SessionID) -> Int32 {
        served.read { $0.timeout(of: session) } ?? options.minSessionTimeoutMs
    }

    func revalidated(_ session: SessionID, valid: Bool, _ now: Milliseconds) {
        // The leader's answers do not say which request they answer. So a positive answer counts
        // only if all requests about this session are now answered.
        let unanswered = revalidations[session, default: 1] - 1
        revalidations[session] = unanswered > 0 ? unanswered : nil
        if valid, unanswered > 0 { return }
        answered[session] = valid
        for keepalive in keepalives.takeAnswered(session) { keepalive.complete(valid) }
    }

    /// Continues the writes that have waited for the leader's answers about their sessions. This
    /// method is slow: it looks at all parked writes and at much of the history. So it is called
    /// once for many answers.
    func useAnswers(_ now: Milliseconds) {
        guard !answered.isEmpty else { return }
        // If this node has asked the leader about a session again, the earlier answer does not
        // count, because the session may have moved to another node since then.
        let answers = exchange(&answered, with: [:]).filter { revalidations[$0.key] == nil }
        for (session, valid) in answers {
            if !valid {
                owned[session] = nil
            } else if owned[session] == .asking {
                owned[session] = .owned
                noteMove(of: session)
            }
        }
        var released: [PendingWrite] = []
        var others: [PendingWrite] = []
        for write in exchange(&parked, with: []) {
            switch write.caller.session.flatMap({ answers[$0] }) {
            case true?: released.append(write)
            case false?: end(write, .refused(.init(.sessionExpired)))
            case nil: others.append(write)
            }
        }
        parked = others + parked
        resume(released, now)
        for session in answers.keys.sorted()
        where keepalives.areWaiting(for: session) && revalidations[session] == nil {
            _ = revalidate(session, takesOver: false, now)
        }
    }

    /// Sends writes that had to wait. A write is refused if its client has disconnected, or if its
    /// session may have written through another node after the write came. In both cases, the write
    /// could overwrite a newer write.
    func resume(_ writes: [PendingWrite], _ now: Milliseconds) {
        let oldest = writes.filter { $0.caller.session != nil }.map(\.cameAfter).min()
        let elsewhere = oldest.map { writesElsewhere(after: $0) }
        for write in writes {
            let session = write.caller.session
            if write.caller.hasLeft() {
                end(write, .unavailable(.abandoned))
            } else if session != nil, let elsewhere, write.cameAfter < elsewhere.knownFrom {
                // Perhaps the session has written through another node. The part of the history
                // that would show this is no longer in memory.
                end(write, .unavailable(.busy))
            } else if let session, let last = elsewhere?.last[session], last > write.cameAfter {
                end(write, .refused(.init(.sessionMoved)))
            } else {
                dispatch(write, now)
            }
        }
    }

    /// Finds the last write that each session has sent through another node. Searches only the
    /// history in memory, which begins after `knownFrom`. Uncommitted writes count too: perhaps
    /// they are committed, and this node does not know it yet.
    private func writesElsewhere(after zxid: Zxid) -> (knownFrom: Zxid, last: [SessionID: Zxid]) {
        let history = peer.state.history
        var last: [SessionID: Zxid] = [:]
        for proposal in history.logged(after: zxid) {
            var reader = JuteReader(proposal.payload)
            do throws(JuteError) {
                let header = try TxnHeader(from: &reader)
                if header.type != .createSession, !numbers.areOwn(header.cxid) {
                    last[header.session] = header.zxid
                }
            } catch {
                // An unreadable transaction is never applied, so it does not count.
            }
        }
        return (history.floor, last)
    }

    /// Called when the leader has refused a write because of its session.
    func sessionRefused(_ write: PendingWrite, _ result: TxnResult, _ now: Milliseconds) {
        // The session is already in the leader's `ClosingQueue`. It has not ended yet, and a new
        // leader would keep it.
        if case .closeSession = write.write { return end(write, .unavailable(.busy)) }
        guard write.attempts < options.maximumAttempts else {
            return end(write, .unavailable(.noQuorum))
        }
        if let session = write.caller.session {
            if result.error == .sessionExpired {
                return end(write, .refused(.init(.sessionExpired, zxid: result.zxid)))
            }
            owned[session] = nil
            return end(write, .refused(.init(.sessionMoved, zxid: result.zxid)))
        }
        // This node's own session has ended. The write was certainly not applied, so it can be sent
        // again.
        if gateway.live == result.header.session { gateway = .none }
        openGateway(now)
        dispatch(write, now)
    }

    // MARK: This node's session

    /// Opens the node's own session, unless this session is already open or being created.
    func openGateway(_ now: Milliseconds) {
        guard status.isSynchronized else { return }
        switch gateway {
        case .creating:
            // If the request fails or its outcome is unknown, `end` gives this session up.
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
                cameAfter: peer.state.history.lastLogged, completion: .node),
            now)
    }

    private func gatewayIsLive(_ session: SessionID, _ now: Milliseconds) {
        gateway = .open(session)
        owned[session] = .owned
        dispatchParked(now)
        environment.announce(session)
    }

    /// An id for a new session. No open session has this id. Ids contain the time, so the id of an
    /// ended session is not used again, unless the clock was set back.
    package func newSessionID(isSigned: Bool = true) -> SessionID {
        served.read { tree in sessionIDs.next(isSigned: isSigned) { tree.timeout(of: $0) != nil } }
    }

    // MARK: Sessions as transactions come

    func sessionsApplied(_ record: TxnRecord, _ now: Milliseconds) {
        switch record.txn {
        case .createSession:
            if gateway == .creating(record.header.session) {
                gatewayIsLive(record.header.session, now)
            }
        case .closeSession:
            tracker.remove(record.header.session)
            owned[record.header.session] = nil
            moves[record.header.session] = nil
            used.remove(record.header.session)
            if gateway.live == record.header.session {
                gateway = .none
                openGateway(now)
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
    package func renew(_ session: SessionID, for timeoutMs: Int32, now: Milliseconds) {
        if status.role == .leading {
            tracker.touch(session, timeoutMs: timeoutMs, now: now)
        } else {
            used.use(session, until: now + Int64(timeoutMs))
        }
    }

    func answerPing(_ packet: QuorumPacket, _ now: Milliseconds) {
        pingedAt = now
        used.look(now: now, longest: Int64(options.tickMs) / 2)
        if let session = gateway.live {
            used.use(session, until: now + Int64(options.maxSessionTimeoutMs))
        }
        var touches = used.takeUnreported(now: now)
        if !status.isLedByAviary {
            // A ZooKeeper leader replaces the time that is left, even by a shorter one. That would
            // undo a later renewal on another node.
            for (index, touch) in touches.enumerated() {
                let whole = served.read { $0.timeout(of: touch.session) }
                touches[index].timeoutMs = max(touch.timeoutMs, whole ?? 0)
            }
        }
        var packet = packet
        packet.data = SessionTouch.data(touches)
        environment.perform(.sendToLeader(packet))
    }

    /// Renews a session. `complete` gets true if the session exists, and false if it does not. It
    /// gets nil if no leader with a quorum has confirmed the answer.
    ///
    /// A leader that was replaced, but does not know this yet, would confirm sessions that have
    /// ended. So an answer counts only if a quorum still follows the leader after the answer.
    package func keepAlive(
        _ session: SessionID, deadline: Milliseconds, now: Milliseconds,
        complete: @escaping @Sendable (Bool?) -> Void
    ) {
        let renewal = Keepalives.Renewal(
            session: session, deadline: deadline, complete: complete)
        let answer = { [weak self] (lives: Bool?) in
            guard let self else { return complete(nil) }
            guard let lives else { return interrupt(renewal) }
            reads.gather(
                .init(
                    deadline: deadline, completion: .keepalive(renewal, status.epoch, lives: lives))
            )
            beginReads(peer.state.now)
        }
        if status.role == .leading, status.isSynchronized {
            answer(tracker.touch(session, timeoutMs: timeout(of: session), now: now))
        } else if revalidations[session] != nil || answered[session] != nil {
            // `useAnswers` asks again. If questions overlapped, no answer would ever count.
            keepalives.add(
                .init(deadline: deadline, isAsked: false, complete: answer), for: session)
        } else if revalidate(session, takesOver: false, now) {
            keepalives.add(.init(deadline: deadline, isAsked: true, complete: answer), for: session)
        } else {
            interrupt(renewal)
        }
        settle(now)
    }

    /// Called when a renewal gets no answer from the present leader. It waits for the next leader,
    /// but only as long as a handover or a quick election takes. After that, its client should try
    /// another node.
    func interrupt(_ renewal: Keepalives.Renewal) {
        let now = peer.state.now
        guard !isStopping, now < renewal.deadline, status.isSynchronized || now < leaderExpectedBy
        else { return renewal.complete(nil) }
        keepalives.interrupted.append(renewal)
        if status.isSynchronized { nextHousekeeping = now }
    }

    func repeatKeepalives(_ now: Milliseconds) {
        for renewal in exchange(&keepalives.interrupted, with: []) {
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
        for keepalive in keepalives.takeLate(at: time) { keepalive.complete(nil) }
    }

    /// Called when a learner asks whether a session exists. The learner may also take over the
    /// session.
    func revalidate(
        _ touch: SessionTouch, takesOver: Bool, for learner: LearnerConnection, _ now: Milliseconds
    ) {
        let valid = tracker.touch(touch.session, timeoutMs: touch.timeoutMs, now: now)
        if valid, takesOver, let sender = peer.peer(of: learner) {
            take(touch.session, for: sender, now)
            let history = peer.state.history
            // An observer gets the answer only when everything proposed so far is committed. The
            // reason is that an observer receives only committed writes. It needs all earlier
            // writes of this session before it sends new ones.
            if history.hasUncommitted, !peer.state.ensemble.voters.contains(sender) {
                return reads.wait(
                    for: history.lastLogged,
                    [.init(deadline: .max, completion: .takeover(touch.session, learner))])
            }
        }
        peer.step(.revalidated(touch.session, valid: valid, for: learner), now: now)
    }

    // MARK: Expiry

    /// On the leader: closes expired sessions, and deletes empty containers and expired TTL znodes.
    func keepSessions(_ now: Milliseconds) {
        guard status.role == .leading, status.isSynchronized else { return }
        if let session = gateway.live {
            tracker.touch(session, timeoutMs: options.maxSessionTimeoutMs, now: now)
        }
        for learner in peer.takeLateLearners() { tracker.giveGrace(for: learner, now: now) }
        let expired = tracker.expired(now: now, reportedAt: peer.reportedAt(now: now))
        expectWork(microseconds: 5 * expired.count)
        for session in expired { proposeInternally(.closeSession, session: session, now) }
        // These deletions are not delayed where clients' writes are, so they wait here. Small sessions
        // do not wait, because the locks of dead clients matter more than the history.
        let mustWait = environment.isHistoryFull
        closings.refill(onlySmall: mustWait)
        proposeClosings(now)
        guard !mustWait, peer.state.history.lastCommitted >= lastSwept else { return }
        let (most, time) = (1_000, environment.wallClock)
        let candidates: [ZnodePath]
        if now >= nextSweep {
            candidates = served.read { $0.sweepCandidates(now: time, limit: most) }
            // If there are more candidates, the next call deletes them.
            if candidates.reduce(0, { $0 + $1.sweepCost }) < most {
                nextSweep = now + options.sweepIntervalMs
            }
        } else {
            candidates = expiries?.due(at: time, in: served.view(), limit: most) ?? []
        }
        if candidates.isEmpty { return }
        for path in candidates {
            proposeInternally(.deleteContainer(path: path), now)
        }
        lastSwept = peer.state.history.lastLogged
    }
}
