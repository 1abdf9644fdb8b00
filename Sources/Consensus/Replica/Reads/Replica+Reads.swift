package import Jute
package import Zab
import ZnodeTree

extension Replica {
    /// Waits until the served tree has every write that any node acknowledged before this call.
    @export(interface)
    package func linearize(
        deadline: Milliseconds, now: Milliseconds, complete: @escaping ReadCompletion
    ) {
        guard !isStopping else { return complete(.unavailable) }
        reads.enqueue(.init(deadline: deadline, completion: .client(complete)))
        beginReads(now)
        performPendingEffects(now)
    }

    @export(interface)
    package func wait(
        for zxid: Zxid, deadline: Milliseconds, now: Milliseconds,
        complete: @escaping ReadCompletion
    ) {
        if zxid <= served.read({ $0.lastApplied }) { return complete(.ready) }
        reads.wait(for: zxid, [.init(deadline: deadline, completion: .client(complete))])
        performPendingEffects(now)
    }

    func completeRead(
        _ completion: PendingReads.Completion, outcome: ReadOutcome, now: Milliseconds
    ) {
        switch completion {
        case .client(let complete):
            complete(outcome)
        case .keepalive(let renewal, let epoch, let lives):
            guard outcome == .ready, status.epoch == epoch else {
                return retryOrFailKeepalive(renewal)
            }
            // If the confirmation came late, the session may have ended after the leader's answer.
            if served.read({ $0.timeout(of: renewal.session) }) == nil {
                return renewal.complete(false)
            }
            // The end of the session may not be committed yet, and the next leader may not have it.
            guard lives else { return keepalives.retryLater(renewal) }
            renewal.complete(true)
        case .write(let write):
            guard outcome == .ready, !isStopping else {
                return completeWrite(write, .unavailable(isStopping ? .stopping : .noQuorum))
            }
            write.viewIsFresh = true
            resumeWrites([write], now)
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
            if !peer.confirmRead(token, now: now) { reads.requeueRound(token) }
        } else if isAviaryLeading {
            // An Aviary leader answers a SYNC only when a quorum has confirmed that it still
            // leads. The SYNC itself can be this follower's confirmation.
            let token = reads.beginRound()
            reads.syncs.append(token)
            let request = ForwardedRequest(
                session: gateway.live ?? .none, cxid: 0, code: .sync,
                body: Operation.delete(path: .root, version: 0).body)
            if !peer.forward(request, identities: nil) { reads.requeueRound(token) }
        } else {
            // A Java leader answers a SYNC without asking its followers. Only a committed
            // transaction proves that this leader still has a quorum.
            dispatch(
                PendingWrite(write: .barrier, completion: .barrier(reads.beginRound())), now)
        }
    }

    func readsConfirmed(_ token: ReadToken, through zxid: Zxid) {
        reads.confirm(token, through: zxid, applied: served.read { $0.lastApplied })
        releaseAppliedReads()
        // Reads that came during this round need another round.
        beginReads(peer.state.now)
    }

    func releaseAppliedReads() {
        if reads.awaitZxids { reads.applied(through: served.read { $0.lastApplied }) }
    }
}
