package import Jute
package import Zab
import ZnodeTree

extension Replica {
    /// Accepts a write from a client of this node.
    ///
    /// - Parameters:
    ///   - write: The write.
    ///   - caller: The client.
    ///   - cameAfter: The last transaction that this node had logged when the write came; nil if
    ///     the write has just come.
    ///   - deadline: When the write stops waiting for a leader and a quorum.
    ///   - now: The time.
    ///   - complete: Called exactly once, on this thread.
    @export(interface)
    package func submit(
        _ write: Write, _ caller: Caller, cameAfter: Zxid? = nil, deadline: Milliseconds,
        now: Milliseconds, complete: @escaping WriteCompletion
    ) {
        guard !isStopping else { return complete(.unavailable(.stopping)) }
        let last = peer.state.log.lastLogged
        let pending = PendingWrite(
            write: write, caller: caller, deadline: deadline, cameAfter: cameAfter ?? last,
            completion: .client(complete))
        if sessionMayHaveMoved(pending) {
            resumeWrites([pending], now)
        } else {
            dispatch(pending, now)
        }
        performPendingEffects(now)
    }

    func completeWrite(_ write: PendingWrite, _ outcome: WriteOutcome) {
        switch write.completion {
        case .client(let complete):
            complete(outcome)
            if case .unknown = outcome { write.caller.learnsLate?(.unknown) }
        case .barrier(let token):
            if case .committed(let committed) = outcome {
                readsConfirmed(token, through: committed.zxid)
            } else {
                reads.requeueRound(token)
            }
        case .reconnection(let earlier):
            switch outcome {
            case .committed, .refused: resolveAfterReconnection(earlier)
            // After the next connection, the node sends another empty write.
            case .unavailable, .unknown: break
            }
        case .sweep:
            keySweep.isUnderWay = false
            if case .committed = outcome, keySweep.isBehind { sweepKeys(peer.state.now) }
        case .node:
            if case .committed = outcome { break }
            gateway = .none
        }
    }

    /// Sends a write, or parks it until it can be sent. `refusal` answered its last attempt.
    func dispatch(
        _ write: PendingWrite, _ now: Milliseconds, after refusal: WriteOutcome.Refusal? = nil
    ) {
        environment.continueWork()
        write.sentIn = nil
        if write.isOutdated { return completeWrite(write, .refused(.init(.sessionMoved))) }
        if isAbandoned(write) || write.caller.hasLostRights?() == true {
            return completeWrite(write, .unavailable(.abandoned))
        }
        guard status.isSynchronized, let session = session(for: write, now) else {
            return writes.park(write)
        }
        if case .createSession = write.write, case .client = write.completion,
            let left = restoreWaitLeft(now), left > 0
        {
            return completeWrite(write, .refused(.init(.restoreWait(leftMs: left))))
        }
        if write.caller.session == session, isOwnedByOtherNode(session) {
            return completeWrite(write, .refused(.init(.sessionMoved)))
        }
        let compiler = RequestCompiler(
            tree: served.view(), leaderTakesGuards: isAviaryLeading,
            leaderCopiesACLs: status.leaderCopiesACLs, extraBytes: extraBytes, for: write.caller)
        switch write.plan(
            with: consume compiler, after: refusal, maxAttempts: options.maximumAttempts,
            among: &writes)
        {
        case .end(let outcome):
            completeWrite(write, outcome)
        case .readFirst:
            reads.enqueue(.init(deadline: write.deadline, completion: .write(write)))
            beginReads(now)
        case .send(let operation):
            if refusal != nil { counted.retried += 1 }
            let cxid =
                if case .createSession = write.write { 0 as Int32 } else { writes.nextNumber() }
            send(
                write, operation: operation, key: RequestKey(session: session, cxid: cxid), now: now
            )
        }
    }

    private func send(
        _ write: PendingWrite, operation: Operation, key: RequestKey, now: Milliseconds
    ) {
        var identities = write.caller.identities
        if write.caller.key != nil { identities.append(IdempotencyKey.systemIdentity) }
        let isSent: Bool
        if let leadership {
            isSent = leadership.propose(
                RequestPreparer.Input(
                    session: key.session, cxid: key.cxid, identities: identities,
                    operation: .success(operation)), now)
        } else {
            let request = ForwardedRequest(
                session: key.session, cxid: key.cxid, code: operation.code, body: operation.body)
            let size = RequestSize(operation, bytes: request.body.count)
            guard size.fits(extraBytes: extraBytes) else {
                return completeWrite(write, .refused(.init(size.refusal)))
            }
            isSent = consensus.forward(request, of: identities)
        }
        if isSent { writes.add(write, as: key, sentIn: status.epoch) } else { writes.park(write) }
    }

    /// Sends writes that had to wait, unless they could overwrite newer ones.
    func resumeWrites(_ waiting: [PendingWrite], _ now: Milliseconds) {
        let elsewhere = ForwardedSessionWrites(
            since: waiting, in: peer.state.log, own: writes.numbers)
        for write in waiting {
            if let refusal = elsewhere.refusal(of: write) {
                completeWrite(write, refusal)
            } else {
                dispatch(write, now)
            }
        }
    }

    func dispatchParked(_ now: Milliseconds) { resumeWrites(writes.takeParked(), now) }

    func expireRequests(_ now: Milliseconds) {
        for write in writes.takeParked(where: { $0.deadline <= now }) {
            completeWrite(write, .unavailable(status.isSynchronized ? .noQuorum : .electing))
        }
        for write in writes.takeExpired(now) { completeWrite(write, .unknown) }
    }

    // MARK: Answering

    /// Answers the request that caused this transaction, if this node sent the request.
    func answerWrite(_ result: TxnResult, _ now: Milliseconds) {
        guard let write = writes.take(answeredBy: result) else { return }
        switch write.verdict(on: result, in: served, maxAttempts: options.maximumAttempts) {
        case .end(let outcome): completeWrite(write, outcome)
        case .again(let refusal): dispatch(write, now, after: refusal)
        case .moved(let session):
            ownership[session] = nil
            completeWrite(write, .refused(.init(.sessionMoved, zxid: result.zxid)))
        case .needsOwnSession:
            if gateway.live == result.header.session { gateway = .none }
            openGatewaySession(now)
            dispatch(write, now)
        }
    }

    /// Called after a synchronization; see `WritesInFlight.resolveAfterSynchronization`.
    func resolveLostWrites(_ status: Status, _ now: Milliseconds) {
        let (unknown, undecided) = writes.resolveAfterSynchronization(status, now)
        for write in unknown { completeWrite(write, .unknown) }
        if undecided.isEmpty { return }
        dispatch(PendingWrite(write: .barrier, completion: .reconnection(undecided)), now)
    }

    /// Called when the leader has finished the requests of an earlier connection. Requests without
    /// an answer never reached the leader.
    private func resolveAfterReconnection(_ keys: [RequestKey]) {
        let earlier = keys.compactMap { writes.take($0) }
        for write in earlier where write.mayBeHidden { completeWrite(write, .unknown) }
        let lost = earlier.filter { !$0.mayBeHidden }
        counted.retried += lost.count
        resumeWrites(lost, peer.state.now)
    }
}
