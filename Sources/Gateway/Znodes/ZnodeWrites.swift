import HTTPServer
import JSON
import Jute
import Node
import Replica
import Synchronization
import ZnodeTree

/// Writes to `/v1/znodes`.
struct ZnodeWrites: Sendable {
    let node: any NodeInterface
    private let removals = Slots(
        SubtreeRemoval.mostAtOnce, else: "Too many deletions with atomic=false are running.")

    /// `PUT /v1/znodes/{path}`.
    func putZnode(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        try SystemPath.checkWritable(path, by: call)
        let condition = try Condition(headers: call.headers, query: call.query)
        let body = try ZnodeBody(call.request)
        let creation = try call.creation(body)
        try ZnodeBody.checkSize(path, body.data, body.acl, extra: call.site.options.extraBytes)
        return .write(.put(path, data: body.data, condition, creation))
    }

    /// `POST /v1/znodes/{parent}?name=`.
    func createChild(_ call: Call) throws(Problem) -> Reply {
        let parent = call.path
        guard let name = try call.query.text("name", isASCII: false) else {
            throw Problem(
                .badParameter,
                "POST creates a child, and needs the parameter name. To write a value, use PUT.")
        }
        try ZnodePath.checkName(Array(name.utf8))
        let path = parent.appending(name.utf8)
        try SystemPath.checkWritable(path, by: call)
        let body = try ZnodeBody(call.request)
        let creation =
            try call.creation(body, sequential: call.query.flag("sequential")) ?? Creation()
        try ZnodeBody.checkSize(path, body.data, body.acl, extra: call.site.options.extraBytes)
        return .write(.create(path, data: body.data, creation))
    }

    /// `DELETE /v1/znodes/{path}`.
    func deleteZnode(_ call: Call) throws(Problem) -> Reply {
        let path = call.path
        guard !path.isRoot else { throw Problem(.badRequest, "The root cannot be deleted.") }
        try SystemPath.checkWritable(path, by: call)
        let condition = try Condition(headers: call.headers, query: call.query)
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
            let removal = SubtreeRemoval(path: path, call: call, node: node)
            let slot = try removals.take(for: call.credentials)
            return .task { () throws(Problem) in
                defer { withExtendedLifetime(slot) {} }
                return try await removal.run()
            }
        }
        let write = Write.delete(path, condition, recursive: recursive)
        guard recursive, node.hasMuch(below: path) else { return .write(write) }
        return ifItFits(write, call)
    }

    /// Sends a deletion if it fits into one transaction. The check lists all znodes of the subtree,
    /// which takes long. So the check runs on another queue, and not on the replica's thread.
    private func ifItFits(
        _ write: Write, _ call: Call, isCurrent: Bool = false
    ) -> Reply {
        .lane(.reading, isBegun: isCurrent) { () throws(Problem) in
            let compiler = RequestCompiler(
                tree: node.served.view(), leaderTakesGuards: true,
                extraBytes: call.site.agreedExtraBytes, for: call.caller)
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
                return .current { self.ifItFits(write, call, isCurrent: true) }
            }
            return .write(write)
        }
    }

}

/// Deletes a subtree in several transactions, children before their parents. This also works if the
/// subtree is too large for one transaction.
///
/// Each transaction is made from the present tree, so other clients can create and delete znodes in
/// the subtree at the same time. If a transaction fails because of such a change, the deletion
/// continues with the new state of the tree. After any other failure the deletion stops, and znodes
/// that are already deleted stay deleted.
struct SubtreeRemoval: Sendable {
    let path: ZnodePath
    let call: Call
    let node: any NodeInterface

    /// Each deletion keeps the paths of its next transaction in memory.
    static let mostAtOnce = 32
    private static let largestStep = 1_000
    private static let largestStepBytes = 512 << 10
    /// A *collision* is a transaction that fails because another client has changed the subtree.
    /// The deletion stops after this many collisions in a row.
    private static let mostCollisions = 16

    func run() async throws(Problem) -> HTTPResponse {
        var collisions = 0
        var hasRemoved = false
        while true {
            let steps = nextSteps()
            let outcome = await node.submitted(.transaction(steps), call.caller, call)
            switch outcome {
            case .committed(let committed) where steps.last?.operation.path == path:
                return call.done(zxid: committed.zxid)
            case .committed:
                collisions = 0
                hasRemoved = true
            case .refused(let refusal)
            where [.code(.noNode), .code(.notEmpty)].contains(refusal.reason)
                && node.exists(path):
                // Another client has created or deleted znodes in the subtree. Try again with the
                // present tree.
                collisions += 1
            default:
                throw problem(outcome, hasRemoved)
            }
            guard collisions < SubtreeRemoval.mostCollisions else {
                throw problem(.refused(.init(.contended)), hasRemoved)
            }
        }
    }

    /// The problem to report. It is about the whole subtree, because the client does not know that
    /// the deletion consists of several transactions.
    private func problem(_ outcome: WriteOutcome, _ hasRemoved: Bool) -> Problem {
        var problem = call.problem(outcome, path)
        if hasRemoved, problem.outcome == .notApplied {
            problem.outcome = .applied
            problem.detail += " A part of the subtree is already deleted."
        }
        return problem
    }

    /// Deletions of the next znodes, children before their parents. The root of the subtree comes
    /// last.
    private func nextSteps() -> [TransactionStep] {
        let tree = node.served.view()
        guard let root = tree.find(path) else {
            return [TransactionStep(.delete(path: path, version: -1))]
        }
        var steps: [TransactionStep] = []
        var bytes = 0
        tree.forEachFromLeaves(to: root) { znode in
            let path = tree.path(of: znode)
            bytes += path.bytes.count
            steps.append(TransactionStep(.delete(path: path, version: -1)))
            return steps.count < SubtreeRemoval.largestStep
                && bytes < SubtreeRemoval.largestStepBytes
        }
        return steps
    }
}
