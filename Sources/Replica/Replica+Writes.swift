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
    package func submit(
        _ write: Write, _ caller: Caller, cameAfter: Zxid? = nil, deadline: Milliseconds,
        now: Milliseconds, complete: @escaping WriteCompletion
    ) {
        guard !isStopping else { return complete(.unavailable(.stopping)) }
        let last = peer.state.history.lastLogged
        let pending = PendingWrite(
            write: write, caller: caller, deadline: deadline, cameAfter: cameAfter ?? last,
            completion: .client(complete))
        if mayHaveMoved(pending) { resume([pending], now) } else { dispatch(pending, now) }
        settle(now)
    }

    func end(_ write: PendingWrite, _ outcome: WriteOutcome) {
        switch write.completion {
        case .client(let complete):
            complete(outcome)
            if case .unknown = outcome { write.caller.learnsLate?(.unknown) }
        case .barrier(let token):
            if case .committed(let committed) = outcome {
                confirmed(token, through: committed.zxid)
            } else {
                reads.regather(token)
            }
        case .reconnection(let earlier):
            switch outcome {
            case .committed, .refused: settleAfterReconnection(earlier)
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

    /// Sends a write, or adds it to `parked` until it can be sent.
    ///
    /// - Parameters:
    ///   - write: The write.
    ///   - now: The time.
    ///   - refusal: The leader's refusal of the last attempt. This node's tree is now as new as the
    ///     leader's tree was. So if the write is compiled to the same request again, the refusal is
    ///     final.
    func dispatch(
        _ write: PendingWrite, _ now: Milliseconds, after refusal: WriteOutcome.Refusal? = nil
    ) {
        environment.continueWork()
        var write = write
        write.sentIn = nil
        if write.isOutdated { return end(write, .refused(.init(.sessionMoved))) }
        if isAbandoned(write) { return end(write, .unavailable(.abandoned)) }
        guard status.isSynchronized, let session = session(for: write, now) else {
            parked.append(write)
            return
        }
        if status.role == .leading, write.caller.session == session,
            !mayWrite(peer.state.id, under: session)
        {
            return end(write, .refused(.init(.sessionMoved)))
        }
        let compiler = RequestCompiler(
            tree: served.view(), leaderTakesGuards: isAviaryLeading, for: write.caller)
        // If a write has an ACL and its znode exists, the znode must already have this ACL. This
        // node may not have applied the last change of the ACL yet. So a linearizable read comes
        // first.
        if !write.viewIsFresh, case .put(let path, _, _, let creation?) = write.write,
            creation.acl != nil, compiler.tree.find(path) != nil
        {
            reads.gather(.init(deadline: write.deadline, completion: .write(write)))
            return beginReads(now)
        }
        guard takeTime(toList: write, in: compiler.tree) else {
            return end(write, .unavailable(.busy))
        }
        let compiled: RequestCompiler.Compiled
        do throws(RequestCompiler.Refusal) {
            compiled = try compiler.compile(write.write).fenced(by: write.caller.fence)
                .keyed(by: write.caller, write.write.recordKind)
        } catch {
            if write.viewIsFresh {
                return end(write, .refused(write.write.located(error, in: compiler.tree)))
            }
            // The refusal may be wrong, because another node may have acknowledged a write that
            // this node has not applied yet. So a linearizable read comes first, and then the write
            // is tried again.
            reads.gather(.init(deadline: write.deadline, completion: .write(write)))
            return beginReads(now)
        }
        if let refusal {
            if compiled.operation == write.compiled?.operation {
                return end(write, .refused(refusal))
            }
            // Requests with many operations get fewer attempts, because each attempt takes seconds.
            guard write.attempts < options.maximumAttempts,
                write.attempts * compiled.operations.count < 100_000
            else { return end(write, .refused(.init(.contended, zxid: refusal.zxid))) }
            counters.retried += 1
        }
        guard hasRoom(for: compiled, &write) else { return end(write, .unavailable(.busy)) }
        (write.viewIsFresh, write.mayBeHidden) = (false, false)
        write.compiled = compiled
        write.attempts += 1
        let cxid = if case .createSession = write.write { 0 as Int32 } else { numbers.next() }
        send(write, compiled.operation, RequestKey(session: session, cxid: cxid), now)
    }

    /// Limits the memory for recursive deletes and for the creation of parents. Their requests can
    /// be ten thousand times larger than what the client has sent.
    private func hasRoom(for compiled: RequestCompiler.Compiled, _ write: inout PendingWrite)
        -> Bool
    {
        write.expandedBytes = 0
        guard write.write.path != nil, case .multi(let operations) = compiled.operation else {
            return true
        }
        let bytes = operations.reduce(0) { $0 + ($1.path?.bytes.count ?? 0) + 64 }
        guard bytes > Replica.uncountedBytes else { return true }
        write.expandedBytes = bytes
        return pending.values.reduce(0) { $0 + $1.expandedBytes } < Replica.mostExpandedBytes
    }

    /// Limits the time for listing the subtrees of recursive deletes. One transaction can make the
    /// subtree of thousands of waiting deletes large, and all of them are then compiled again.
    ///
    /// - Returns: False if the write needs much time, and none is left.
    private func takeTime(toList write: PendingWrite, in tree: DataTree) -> Bool {
        guard case .delete(let path, _, recursive: true) = write.write, let top = tree.find(path)
        else { return true }
        // A forbidden delete lists nothing. It must not use up the time of other clients.
        let isAllowed = [tree.parent(of: top) ?? top, top].allSatisfy {
            AccessPolicy.allows(.delete, to: write.caller.identities, by: tree.acl(of: $0))
        }
        guard isAllowed else { return true }
        let isUsedUp = listedBytes >= Replica.mostListedBytes
        let bytes = tree.pathBytes(
            below: path, extra: RequestCompiler.deleteBytes,
            limit: isUsedUp ? Replica.uncountedBytes : juteMaximumLength)
        guard bytes > Replica.uncountedBytes else { return true }
        listedBytes += bytes
        return !isUsedUp
    }

    private static let mostListedBytes = 6 << 20
    private static let uncountedBytes = 4 << 10
    private static let mostExpandedBytes = 16 << 20

    private func send(
        _ write: PendingWrite, _ operation: Operation, _ key: RequestKey, _ now: Milliseconds
    ) {
        var identities = write.caller.identities
        if write.caller.key != nil { identities.append(IdempotencyKey.keeper) }
        let isSent: Bool
        var sent = write
        sent.sentIn = status.epoch
        pending[key] = consume sent
        if status.role == .leading {
            isSent = propose(
                RequestPreparer.Input(
                    session: key.session, cxid: key.cxid, identities: identities,
                    operation: .success(operation)), now)
        } else {
            let request = ForwardedRequest(
                session: key.session, cxid: key.cxid, code: operation.code, body: operation.body)
            // The transaction will be larger than the request: it also has a header, a digest and
            // the type of each operation, and names of sequential znodes get ten digits. A
            // ZooKeeper leader does not check the size of a transaction. If it wrote one that is
            // too large, it could not read its own log any more.
            let operations = if case .multi(let all) = operation { all.count } else { 1 }
            if request.body.count + 64 + 10 * operations > juteMaximumLength + extraBytes {
                pending[key] = nil
                return end(write, .refused(.init(.tooLarge(operation))))
            }
            isSent = peer.forward(request, identities: identities)
            if isSent { counters.forwarded += 1 }
        }
        if !isSent, pending.removeValue(forKey: key) != nil { parked.append(write) }
    }

    /// Sends the parked writes that can be sent now.
    func dispatchParked(_ now: Milliseconds) {
        resume(exchange(&parked, with: []), now)
    }

    func expireRequests(_ now: Milliseconds) {
        let late = parked.filter { $0.deadline <= now }
        guard !late.isEmpty || !pending.isEmpty else { return }
        parked.removeAll { $0.deadline <= now }
        for write in late {
            end(write, .unavailable(status.isSynchronized ? .noQuorum : .electing))
        }
        for (key, write) in pending where write.deadline <= now {
            // An expanded write is still on its way to the leader, so `hasRoom` must still count it.
            guard !write.mayBeLost, case .client(let complete) = write.completion,
                write.caller.learnsLate != nil || write.expandedBytes > 0
            else {
                pending[key] = nil
                end(write, .unknown)
                continue
            }
            var late = write
            late.completion = .client(write.caller.learnsLate ?? { _ in })
            late.caller.learnsLate = nil
            // The client now gets the answer that the outcome is unknown. After this answer, the
            // write must never be sent again, so its client counts as disconnected.
            late.caller.hasLeft = { true }
            late.deadline = .max
            pending[key] = late
            complete(.unknown)
        }
    }

    // MARK: Answering

    /// Answers the request that caused this transaction, if this node sent the request.
    func answer(_ result: TxnResult, _ now: Milliseconds) {
        let key = RequestKey(session: result.header.session, cxid: result.header.cxid)
        // Even an empty dictionary would hash the key.
        guard !pending.isEmpty, let write = pending.removeValue(forKey: key),
            let compiled = write.compiled
        else { return }
        guard compiled.mayHaveCaused(result) else {
            pending[key] = write
            return
        }
        guard result.error == .ok else { return failed(write, compiled, result, now) }
        if compiled.isForOwner, let stat = result.results.last?.stat,
            stat.ephemeralOwner != result.header.session, write.attempts < options.maximumAttempts
        {
            // A ZooKeeper leader checks only the version, and not the owner. This session's
            // ephemeral was replaced by an ephemeral of another session, and both had the same
            // version. So the write is sent again, without its key, which is used now.
            var again = write
            again.caller.key = nil
            return dispatch(again, now)
        }
        let results = compiled.indices.map { indices in indices.map { result.results[$0] } }
        end(
            write,
            .committed(
                .init(
                    zxid: result.zxid, results: results ?? result.results,
                    changes: result.changes,
                    usedVersionCheck: compiled.usesVersionCheck)))
    }

    /// Called when the leader has refused a write. If this node's tree may have been out of date,
    /// the write is compiled again. If the result is the same request as before, the refusal is
    /// final.
    private func failed(
        _ write: PendingWrite, _ compiled: RequestCompiler.Compiled, _ result: TxnResult,
        _ now: Milliseconds
    ) {
        // `result.error` searches all results, and there may be a hundred thousand of them. So it
        // is called only once.
        let error = result.error
        if error == .sessionMoved || error == .sessionExpired {
            return sessionRefused(write, result, now)
        }
        let failing = result.results.firstIndex { $0.code == error } ?? 0
        var refusal = WriteOutcome.Refusal(.noSpace, zxid: result.zxid)
        if error == .marshallingError {
            refusal.reason = .tooLarge(compiled.operation)
        } else if failing == 0, compiled.isKeyed, error == .nodeExists || error == .noNode {
            // The parent of the records is missing only just after an upgrade.
            refusal.reason = error == .nodeExists ? .keyUsed : .contended
        } else if failing == compiled.fenceIndex, error == .noNode {
            refusal.reason = .fenceLost
        } else if error != .noSpace {
            // A barrier has no operations.
            let operation = compiled.operations.dropFirst(failing).first ?? compiled.operation
            refusal.reason = write.write.reason(for: error, of: operation)
            refusal.operationIndex = compiled.indices.map { indices in
                indices.firstIndex { $0 >= failing } ?? 0
            }
            // The failed transaction is applied here, so this view is as new as the leader's tree
            // was.
            refusal = write.write.located(refusal, in: served.view())
            // After these errors, the write is compiled again. After `noAuth`, this happens only
            // once: the znode may exist by now, and changing it needs other permissions than
            // creating it.
            if [.noNode, .nodeExists, .badVersion, .notEmpty].contains(error)
                || (error == .noAuth && write.attempts == 1)
            {
                var retry = write
                retry.viewIsFresh = true
                return dispatch(retry, now, after: refusal)
            }
        }
        end(write, .refused(refusal))
    }

    /// Called when a leader's whole state has replaced the state of this node. The transactions
    /// between the two states were not delivered, and may contain writes in `pending`.
    func hidePendingWrites() {
        for key in pending.keys { pending[key]?.mayBeHidden = true }
    }

    /// Called after a synchronization. Decides what happens to writes that were sent to an earlier
    /// leader, or on an earlier connection.
    ///
    /// After a DIFF or TRUNC from a new leader, every committed transaction was delivered here. So
    /// a write without an answer was not applied, and is sent again. If the leader is the same as
    /// before, it may still be working on requests of the earlier connection. So this node sends an
    /// empty write. The answer to this write shows that the leader has finished the earlier
    /// requests.
    ///
    /// After a SNAP, the outcome of these writes stays unknown, because their transactions are not
    /// delivered. It stays unknown even if the leader that sent the SNAP was lost before the end of
    /// the synchronization.
    func settleLostWrites(_ status: Status, _ now: Milliseconds) {
        var undecided: [RequestKey] = []
        for key in pending.keys.sorted(by: { ($0.session, $0.cxid) < ($1.session, $1.cxid) }) {
            guard var write = pending[key] else { continue }
            let isSameLeader = write.sentIn == status.epoch
            if isSameLeader, case .client = write.completion {
                undecided.append(key)
                continue
            }
            pending[key] = nil
            if write.mayBeHidden || isSameLeader {
                end(write, .unknown)
            } else {
                write.sentIn = nil
                parked.append(write)
            }
        }
        guard !undecided.isEmpty else { return }
        guard status.isLedByAviary else {
            // A ZooKeeper leader may still read the earlier connection while it reads the new one.
            // So these writes wait for their answers. They wait at most a minute, because an answer
            // may never come.
            let latest = peer.state.now + 60_000
            for key in undecided {
                guard let deadline = pending[key]?.deadline else { continue }
                pending[key]?.deadline = min(deadline, latest)
                pending[key]?.mayBeLost = true
            }
            return
        }
        dispatch(PendingWrite(write: .barrier, completion: .reconnection(undecided)), now)
    }

    /// Called when the leader has finished the requests of an earlier connection. Requests without
    /// an answer never reached the leader.
    private func settleAfterReconnection(_ keys: [RequestKey]) {
        var lost: [PendingWrite] = []
        for key in keys {
            guard let write = pending.removeValue(forKey: key) else { continue }
            if write.mayBeHidden {
                end(write, .unknown)
            } else {
                lost.append(write)
            }
        }
        counters.retried += lost.count
        resume(lost, peer.state.now)
    }
}

extension WriteOutcome.Reason {
    fileprivate static func tooLarge(_ operation: Operation) -> WriteOutcome.Reason {
        let count = if case .multi(let operations) = operation { operations.count } else { 1 }
        return .tooLarge(bytes: operation.body.count, operations: count)
    }
}
