import Jute
import Zab
import ZnodeTree

// What becomes of a write before it is sent, and after its transaction.
extension PendingWrite {
    enum Plan {
        case send(Operation)
        case end(WriteOutcome)
        /// Another node may have acknowledged a write that this node has not applied yet. So a
        /// linearizable read comes first, and then the write is tried again.
        case readFirst
    }

    /// Compiles the write.
    ///
    /// - Parameters:
    ///   - compiler: Has the served tree.
    ///   - refusal: The leader's refusal of the last attempt. This node's tree is now as new as the
    ///     leader's tree was. So if the request is the same again, the refusal is final.
    ///   - maxAttempts: How often a write may be sent.
    ///   - others: Has the budgets.
    /// - Returns: The next step.
    func plan(
        with compiler: RequestCompiler, after refusal: WriteOutcome.Refusal?,
        maxAttempts: Int,
        among others: inout WritesInFlight
    ) -> Plan {
        if !viewIsFresh, write.comparesACL(in: compiler.tree) { return .readFirst }
        var fence = caller.fence
        // No transaction can hold both a check and a change of an ACL, so this node checks the fence.
        if case .setACL = write, let entry = fence.take() {
            guard viewIsFresh else { return .readFirst }
            if compiler.tree.find(entry) == nil { return .end(.refused(.init(.fenceLost))) }
        }
        guard others.reserveBudget(toList: self, in: compiler.tree, extraBytes: compiler.extraBytes)
        else {
            return .end(.unavailable(.busy))
        }
        let new: RequestCompiler.Compiled
        do throws(RequestCompiler.Refusal) {
            new = try compiler.compile(write).fenced(by: fence).keyed(
                by: caller, write.recordKind)
        } catch {
            return viewIsFresh
                ? .end(.refused(write.refinedRefusal(error, in: compiler.tree))) : .readFirst
        }
        // Under an older leader: the client may just have protected the folder at another node.
        if new.copiesACL, !viewIsFresh { return .readFirst }
        if let refusal {
            if new.operation == compiled?.operation { return .end(.refused(refusal)) }
            // Requests with many operations get fewer attempts, because each attempt takes seconds.
            // The write of a note is tried until its deadline, like that of a document.
            guard attempts < maxAttempts || new.writesNote,
                attempts * new.operations.count < 100_000
            else { return .end(.refused(.init(.contended, zxid: refusal.zxid))) }
        }
        guard others.hasCapacity(for: new, self) else { return .end(.unavailable(.busy)) }
        (viewIsFresh, mayBeHidden, compiled) = (false, false, new)
        attempts += 1
        return .send(new.operation)
    }

    enum Verdict {
        case end(WriteOutcome)
        case again(after: WriteOutcome.Refusal?)
        /// The client's session belongs to another node.
        case moved(SessionID)
        /// This node's own session has ended. The write was certainly not applied, so it can be sent
        /// again.
        case needsOwnSession
    }

    /// Called with the transaction that answers the write.
    func verdict(on result: TxnResult, in served: ServedTree, maxAttempts: Int) -> Verdict {
        guard let compiled else { preconditionFailure("a write that was sent is compiled") }
        // `result.error` searches all results, and there may be a hundred thousand of them. So it
        // is called only once.
        let error = result.error
        if error == .sessionMoved || error == .sessionExpired {
            // The session is already in the leader's `SessionClosingQueue`. It has not ended yet,
            // and a new leader would keep it.
            if case .closeSession = write { return .end(.unavailable(.busy)) }
            guard attempts < maxAttempts else { return .end(.unavailable(.noQuorum)) }
            guard let session = caller.session else { return .needsOwnSession }
            return error == .sessionMoved
                ? .moved(session) : .end(.refused(.init(.sessionExpired, zxid: result.zxid)))
        }
        guard error == .ok else {
            return verdictAfterFailure(
                with: error, compiled: compiled, result: result, served: served)
        }
        if compiled.isForOwner, let stat = result.results.last?.stat,
            stat.ephemeralOwner != result.header.session, attempts < maxAttempts
        {
            // A ZooKeeper leader checks only the version, and not the owner. This session's
            // ephemeral was replaced by an ephemeral of another session, and both had the same
            // version. So the write is sent again, without its key, which is used now.
            caller.key = nil
            return .again(after: nil)
        }
        let results = compiled.indices.map { indices in indices.map { result.results[$0] } }
        return .end(
            .committed(
                .init(
                    zxid: result.zxid, results: results ?? result.results, changes: result.changes,
                    usedVersionCheck: compiled.usesVersionCheck)))
    }

    /// Called when the leader has refused a write. If this node's tree may have been out of date,
    /// the write is compiled again. If the result is the same request as before, the refusal is
    /// final.
    private func verdictAfterFailure(
        with error: ErrorCode, compiled: RequestCompiler.Compiled, result: TxnResult,
        served: ServedTree
    ) -> Verdict {
        let failing = result.results.firstIndex { $0.code == error } ?? 0
        var refusal = WriteOutcome.Refusal(.noSpace, zxid: result.zxid)
        if error == .marshallingError {
            refusal.reason = RequestSize(compiled.operation).refusal
        } else if failing == 0, compiled.isKeyed,
            [.nodeExists, .badVersion, .noNode].contains(error)
        {
            // The parent of the records is missing only just after an upgrade.
            let lacksParent = error == .noNode && caller.key?.name.slotWrite == nil
            refusal.reason = lacksParent ? .contended : .keyUsed
        } else if failing == compiled.fenceIndex, error == .noNode {
            refusal.reason = .fenceLost
        } else if error != .noSpace {
            // A barrier has no operations.
            let operation = compiled.operations.dropFirst(failing).first ?? compiled.operation
            refusal.reason = write.reason(for: error, of: operation)
            refusal.operationIndex = compiled.indices.map { indices in
                indices.firstIndex { $0 >= failing } ?? 0
            }
            // The failed transaction is applied here, so this view is as new as the leader's tree
            // was.
            refusal = write.refinedRefusal(refusal, in: served.view())
            // After these errors, the write is compiled again. After `noAuth`, this happens only
            // once: the znode may exist by now, and changing it needs other permissions than
            // creating it.
            if [.noNode, .nodeExists, .badVersion, .notEmpty].contains(error)
                || (error == .noAuth && attempts == 1)
            {
                viewIsFresh = true
                return .again(after: refusal)
            }
        }
        return .end(.refused(refusal))
    }
}
