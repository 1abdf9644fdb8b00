package import APITypes
import Access
import HTTPServer
package import Jute
import Monitoring
import Node
import NodeCore
package import Replica
import Routes
import Synchronization
import ZnodeTree

extension Call {
    package func problem(_ outcome: WriteOutcome, _ path: ZnodePath?, isACL: Bool = false)
        -> Problem
    {
        WriteRefusals(node: context.node, call: self).explain(outcome, path, isACL: isACL)
    }

    /// Throws the problem of a write that has failed.
    package func requireCommitted(_ write: Write, _ outcome: WriteOutcome) throws(Problem)
        -> WriteOutcome.Committed
    {
        if case .committed(let committed) = outcome { return committed }
        let isACL = if case .setACL = write { true } else { false }
        throw self.problem(outcome, write.path, isACL: isACL)
    }
}

/// Tells a client why its write has failed.
private struct WriteRefusals {
    let node: any NodeInterface
    let call: Call

    /// The problem of a write that was not applied, or whose outcome is unknown.
    ///
    /// - Parameters:
    ///   - outcome: The outcome of the write.
    ///   - path: The znode of the write, if there is only one.
    ///   - isACL: Whether the write was for an ACL. ACLs have their own entity tags.
    /// - Returns: The problem for the client.
    func explain(
        _ outcome: WriteOutcome, _ path: ZnodePath?, isACL: Bool = false
    ) -> Problem {
        switch outcome {
        case .committed: Problem(.internalError, "A committed write was treated as failed.")
        case .unavailable(.electing): Problem(.electing, path: path)
        case .unavailable(.noQuorum): Problem(.noQuorum, path: path)
        case .unavailable(.busy):
            Problem(.busy, "Too many other writes are in progress.", path: path)
        case .unavailable(.stopping): Problem(.stopping, path: path)
        case .unavailable(.abandoned): Problem(.abandoned, path: path)
        case .unknown: Problem(.outcomeUnknown, path: path)
        case .refused(let refusal): explain(refusal, path, isACL: isACL)
        }
    }

    private func explain(
        _ refusal: WriteOutcome.Refusal, _ path: ZnodePath?, isACL: Bool
    ) -> Problem {
        switch refusal.reason {
        case .code(.quotaExceeded): return quotaExceeded(at: path, zxid: refusal.zxid)
        case .code(.badArguments)
        where path?.parent.flatMap({ parent in node.served.read { $0.stat(of: parent) } })?
            .hasCounterEnded == true:
            return Problem(
                .badRequest,
                "The folder's counter has reached its end, so it gives no more sequential names. Delete the folder and create it again.",
                path: path, zxid: refusal.zxid)
        case .code(let error):
            guard let code = ProblemCode.matching(error) else {
                return Problem(.internalError, "ZooKeeper error \(error.rawValue).", path: path)
            }
            return Problem(code, path: path, zxid: refusal.zxid)
        case .conditionFailed:
            guard let path else { return Problem(.preconditionFailed) }
            // The answer contains the current state if the client is allowed to read it.
            let state = readableState(of: path)
            let tag = (isACL ? state?.aclTag : state?.rawTag)?.named(call.ensemble)
            var problem = Problem.failedCondition(path, state: state, tag: tag, zxid: refusal.zxid)
            // The header was parsed before the write, so this cannot fail.
            let stated = try? EntityTagCondition.parse(
                call.headers.values("If-Match"), in: call.ensemble)
            if !isACL, Condition(ifMatch: stated).mzxids == [] {
                problem.detail = EntityTag.neverMatches
            }
            return problem
        case .forbidden(let permission, let guarded):
            let (ofGuarded, own) = node.served.read { ($0.acl(of: guarded), path.flatMap($0.acl)) }
            let isOwn = permission == .delete && own?.guardsDeletion == true
            let acl = (isOwn ? own : ofGuarded) ?? []
            return call.credentials.refusal(permission, by: acl, path ?? guarded)
        case .creationOfExisting:
            return Problem(
                .badRequest,
                "The znode exists with another acl or ttl; those apply to creation only.",
                path: path)
        case .tooLarge(let bytes, let operations):
            var problem = Problem.transactionTooLarge(
                operations: operations, bytes: bytes, extra: call.context.agreedExtraBytes,
                path: path, advice: call.method == .delete ? Problem.adviceToGoInSteps : nil)
            if call.method != .delete, let detail = detailOfFullSession(requestBytes: bytes) {
                problem.detail = detail
            }
            return problem
        case .sessionExpired: return node.sessionExpiredProblem(call.session)
        case .fenceLost: return Problem(.fenceLost, path: call.fence?.lock)
        case .missingParent:
            let hasParameter = call.match.operation?.parameters.contains("parents") == true
            return Problem(
                .noParent, hasParameter ? nil : "The parent does not exist; create it first.",
                path: path, zxid: refusal.zxid)
        case .modeMismatch: return Problem(.modeMismatch, path: path)
        case .owned: return Problem(.owned, path: path)
        case .contended: return Problem(.contended, path: path)
        case .sessionMoved: return Problem(.sessionMoved, path: path)
        // The client gets this only if the key's record is deleted before
        // `OutcomesResource.deferRefusalUntilKeyChecked` reads it.
        case .keyUsed: return Problem(.contended, path: path)
        case .lockEntry:
            return Problem(
                .forbidden, "Only a request for the lock can write an entry.", path: path)
        case .hasNote:
            return Problem(
                .hasOwnValue,
                "This is the folder of a document, and a value of its own would destroy the types and names of its keys. Write the value to a key below it.",
                path: path)
        case .changesType(let change):
            return Problem(
                change, offersRetype: call.match.operation?.parameters.contains("retype") == true)
        case .needsAviaryLeader: return Problem(.needsAviaryLeader, path: path)
        case .tooManyKeys: return Problem(.tooManyKeys, detailOfTooManyKeys, path: path)
        case .restoreWait(let leftMs):
            return Problem(
                .justRestored,
                "The ensemble was just restored, and old clients may still believe in their locks. Sessions open again in \((leftMs + 999) / 1_000) s."
            )
        case .noSpace: return Problem(.noSpace, causeOfNoSpace, path: path)
        }
    }

    /// A leader refuses an ephemeral as too large if the end of its session would be. Nil if the
    /// request's own size explains the refusal.
    private func detailOfFullSession(requestBytes: Int) -> String? {
        guard let session = call.session else { return nil }
        let (count, bytes) = node.served.read {
            ($0.ephemeralCount(of: session), $0.ephemeralPathBytes(of: session))
        }
        // This node may not have applied the session's newest ephemerals yet.
        guard bytes > juteMaximumLength / 4 * 3, requestBytes < juteMaximumLength / 2 else {
            return nil
        }
        return """
            This session has \(count) ephemerals, and can have no more: their paths must fit into the \
            one transaction that ends it. Nothing was changed. Spread them over several sessions.
            """
    }

    private var detailOfTooManyKeys: String {
        let retention = call.context.keyRetentionMs.load(ordering: .relaxed)
        return """
            The idempotency keys of recent writes have used their share of this node's memory. Room \
            returns as they expire. \(KeyRetention.remedies(atMs: retention))
            """
    }

    /// Nil if this node has space, and another member is full.
    private var causeOfNoSpace: String? {
        let status = node.status
        guard status.isOutOfSpace else { return nil }
        let cause =
            status.isTreeFull
            ? "The tree is full: it may use a quarter of this node's memory."
            : "This node's disk is nearly full."
        return "\(cause) Until there is room, only reads and deletes are served."
    }

    /// The state of a znode; nil if it does not exist, or if the client is not allowed to read it.
    private func readableState(of path: ZnodePath) -> ZnodeState? {
        let (state, acl) = node.served.read { tree in
            (tree.find(path).map { ZnodeState($0, in: tree) }, tree.acl(of: path))
        }
        return acl.map { call.credentials.mayRead($0) } == true ? state : nil
    }

    /// The problem of a write that would exceed a quota.
    func quotaExceeded(at path: ZnodePath?, zxid: Zxid?) -> Problem {
        let detail = node.served.read { tree -> String? in
            guard let top = path.flatMap(tree.subtreeWithQuota),
                let (limits, usage) = tree.quota(of: top)
            else { return nil }
            let amounts = [
                limits.znodes.map { "\(usage.count) of \($0) znodes" },
                limits.bytes.map { "\(usage.bytes) of \($0) bytes" },
            ]
            let used = amounts.compactMap(\.self).joined(separator: " and ")
            return "The write would exceed the quota of \(top), which uses \(used)."
        }
        return Problem(.quota, detail, path: path, zxid: zxid)
    }
}
