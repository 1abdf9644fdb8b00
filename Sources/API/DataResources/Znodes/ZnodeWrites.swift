package import APITypes
import Edits
import Jute
import Node
package import Pipeline
import Replica
import Routes
import Synchronization

/// Writes to `/v1/znodes`.
package struct ZnodeWrites: Sendable {
    let node: any NodeInterface
    let runner: ChangeRunner
    private let removals = ConcurrencyLimit(
        SubtreeRemoval.maxPerStep, else: "Too many deletions with atomic=false are running.")

    /// `PUT /v1/znodes/{path}`.
    package func putZnode(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        try SystemPath.checkWritable(path, by: call)
        let condition = try Condition(
            headers: call.headers, query: call.query, ensemble: call.ensemble)
        // It has no effect, so that one URL can read and write.
        _ = try call.query.isRaw()
        // `Call.caller` reads it.
        _ = try call.query.flag("retype")
        let body = try ZnodeBody(call.request)
        let creation = try call.createOptions(body)
        try ZnodeSize.check(
            path, data: body.data, acl: body.acl, extra: call.context.options.extraBytes)
        return .write(.put(path, data: body.data, condition, creation))
    }

    /// `POST /v1/znodes/{parent}?name=`.
    package func createChild(_ call: Call) throws(Problem) -> Reply {
        let parent = call.path
        guard let name = try call.query.text("name", isASCII: false) else {
            throw Problem(
                .badParameter,
                "POST creates a child, and needs the parameter name. To write a value, use PUT.")
        }
        _ = try call.query.flag("retype")
        try ZnodePath.checkName(Array(name.utf8))
        let path = parent.appending(name.utf8)
        try SystemPath.checkWritable(path, by: call)
        let body = try ZnodeBody(call.request)
        let creation =
            try call.createOptions(body, sequential: call.query.flag("sequential"))
            ?? CreateOptions()
        try ZnodeSize.check(
            path, data: body.data, acl: body.acl, extra: call.context.options.extraBytes)
        return .write(.create(path, data: body.data, creation))
    }

    /// `DELETE /v1/znodes/{path}`.
    package func deleteZnode(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        guard !path.isRoot else { throw Problem(.badRequest, "The root cannot be deleted.") }
        try SystemPath.checkWritable(path, by: call)
        let condition = try Condition(
            headers: call.headers, query: call.query, ensemble: call.ensemble)
        guard !condition.mustBeMissing else {
            throw Problem(.badRequest, "A deletion does not support If-None-Match.")
        }
        let recursive = try call.query.flag("recursive")
        let isAtomic = try call.query.flag("atomic", default: true)
        guard recursive || isAtomic else {
            throw Problem(.badParameter, "atomic=false needs recursive=true.")
        }
        if recursive && !isAtomic {
            guard condition == .none, call.key == nil else {
                throw Problem(
                    .badRequest,
                    "A deletion with atomic=false supports neither conditions nor Idempotency-Key.")
            }
            let slot = try removals.take(for: call.credentials)
            return .task { () throws(Problem) in
                defer { withExtendedLifetime(slot) {} }
                let done = try await runner.run(
                    call, as: call.caller, on: .walking, retryPolicy: .attempts(16),
                    planner: SubtreeRemoval(path: path).nextBatch)
                return call.noContent(zxid: done.last.zxid)
            }
        }
        let write = Write.delete(path, condition, recursive: recursive)
        guard recursive, node.hasLargeSubtree(below: path) else { return .write(write) }
        return deleteIfFitsTransaction(write, call)
    }

    /// Sends a deletion if it fits into one transaction. The check lists all znodes of the subtree,
    /// which takes long. So the check runs on another queue, and not on the replica's thread.
    private func deleteIfFitsTransaction(
        _ write: Write, _ call: Call, isCurrent: Bool = false
    ) -> Reply {
        .queue(.reading, isBegun: isCurrent) { () throws(Problem) in
            let compiler = RequestCompiler(
                tree: node.served.view(), leaderTakesGuards: true,
                extraBytes: call.context.agreedExtraBytes, for: call.caller)
            do throws(RequestCompiler.Refusal) {
                _ = try compiler.compile(write)
            } catch {
                // The other errors are found quickly, so the leader checks for them.
                switch error.reason {
                case .tooLarge, .forbidden: break
                default: return .write(write)
                }
                if isCurrent {
                    throw call.problem(.refused(error), write.path)
                }
                // Perhaps much of the subtree is already deleted, and this node does not know it
                // yet. So check again when the node is up to date.
                return .current { self.deleteIfFitsTransaction(write, call, isCurrent: true) }
            }
            return .write(write)
        }
    }
}
