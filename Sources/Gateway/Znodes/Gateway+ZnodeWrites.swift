import HTTPServer
import JSON
import Jute
import Node
import Replica
import Synchronization
import ZnodeTree

extension Gateway {
    /// `PUT /v1/znodes/{path}`.
    func putZnode(_ call: Call) throws(Problem) -> HTTPResponse? {
        let path = call.path
        try SystemPath.checkWritable(path, by: call)
        let condition = try Condition(headers: call.headers, query: call.query)
        let body = try ZnodeBody(call.request)
        let creation = try creation(call, body)
        try ZnodeBody.checkSize(path, body.data, body.acl, extra: options.extraBytes)
        return send(.put(path, data: body.data, condition, creation), call)
    }

    /// `POST /v1/znodes/{parent}?name=`.
    func createChild(_ call: Call) throws(Problem) -> HTTPResponse? {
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
            try creation(call, body, sequential: call.query.flag("sequential")) ?? Creation()
        try ZnodeBody.checkSize(path, body.data, body.acl, extra: options.extraBytes)
        return send(.create(path, data: body.data, creation), call)
    }

    /// `DELETE /v1/znodes/{path}`.
    func deleteZnode(_ call: Call) throws(Problem) -> HTTPResponse? {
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
            let removal = SubtreeRemoval(path: path, call: call, gateway: self)
            guard removals.add(1, ordering: .relaxed).oldValue < SubtreeRemoval.mostAtOnce else {
                removals.subtract(1, ordering: .relaxed)
                throw Problem(.busy, "Too many deletions with atomic=false are running.")
            }
            perform(call) { () throws(Problem) in
                defer { self.removals.subtract(1, ordering: .relaxed) }
                return try await removal.run()
            }
            return nil
        }
        let write = Write.delete(path, condition, recursive: recursive)
        guard recursive, hasMuch(below: path) else { return send(write, call) }
        ifItFits(write, call) { self.send(write, call) }
        return nil
    }

    /// Sends a deletion if it fits into one transaction. The check lists all znodes of the subtree,
    /// which takes long. So the check runs on another queue, and not on the replica's thread.
    private func ifItFits(
        _ write: Write, _ call: Call, isCurrent: Bool = false,
        _ send: @escaping @Sendable () -> Void
    ) {
        continueOnQueue(call, isBegun: isCurrent) {
            let compiler = RequestCompiler(
                tree: self.node.served.view(), leaderTakesGuards: true, for: call.caller)
            do throws(RequestCompiler.Refusal) {
                _ = try compiler.compile(write)
            } catch {
                // The other errors are found quickly, so the leader checks for them.
                switch error.reason {
                case .tooLarge, .forbidden: break
                default: return send()
                }
                if isCurrent {
                    return self.fail(call, self.problem(.refused(error), write.path, call))
                }
                // Perhaps much of the subtree is already deleted, and this node does not know it
                // yet. So check again when the node is up to date.
                return self.whenCurrent(call) { self.ifItFits(write, call, isCurrent: true, send) }
            }
            send()
        }
    }

    /// How a write to `/v1/znodes` creates a znode, according to its query and its envelope (see
    /// `ZnodeBody`).
    ///
    /// - Parameters:
    ///   - call: The request. Its query may have `mode`, `ttl` and `parents`.
    ///   - body: The body. An envelope may have `mode`, `ttl` and `acl`.
    ///   - sequential: Whether ZooKeeper's sequence number is added to the name.
    /// - Returns: Nil if the request says nothing about the creation.
    /// - Throws: `bad-parameter`, `bad-request`, `bad-session`, `bad-acl`, `not-enabled`.
    func creation(
        _ call: Call, _ body: ZnodeBody, sequential: Bool = false
    ) throws(Problem) -> Creation? {
        let mode = try call.query.choice("mode", RequestedMode.self)
        let ttl = try call.query.duration("ttl")
        guard mode == nil || body.mode == nil, ttl == nil || body.ttl == nil else {
            throw Problem(.badRequest, "mode and ttl must not be in both query and envelope.")
        }
        let parents = try call.query.flag("parents")
        let stated = try self.mode(
            mode ?? body.mode, ttl: ttl ?? body.ttl, sequential: sequential, call)
        let acl = try body.acl.map { acl throws(Problem) in try resolve(acl, call) }
        guard sequential || parents || stated != nil || acl != nil else { return nil }
        return Creation(
            mode: sequential ? stated ?? .persistent(sequential: true) : stated, acl: acl,
            parents: parents)
    }

    /// The mode of a new znode, from the mode and the TTL in the request.
    ///
    /// - Returns: The mode; nil if the request has neither a mode nor a TTL.
    func mode(
        _ mode: RequestedMode?, ttl: Duration?, sequential: Bool, _ call: Call
    ) throws(Problem) -> CreateOperation.Mode? {
        if ttl != nil, let mode, mode != .persistentWithTTL {
            throw Problem(.badRequest, "Only the mode persistent-with-ttl can have a ttl.")
        }
        switch mode {
        case nil where ttl == nil:
            return nil
        case nil, .persistentWithTTL:
            guard let ttl else {
                throw Problem(.badRequest, "The mode persistent-with-ttl needs a ttl.")
            }
            guard options.extendedTypes else {
                throw Problem(.notEnabled, "TTLs need extendedTypesEnabled.")
            }
            guard (1...DataTree.longestTTL).contains(ttl.milliseconds) else {
                throw Problem(.badRequest, "A ttl must be from 1 ms to 34 years.")
            }
            return .ttl(milliseconds: ttl.milliseconds, sequential: sequential)
        case .persistent:
            return .persistent(sequential: sequential)
        case .ephemeral:
            guard call.session != nil else {
                throw Problem(.badSession, "An ephemeral znode needs Aviary-Session.")
            }
            return .ephemeral(sequential: sequential)
        case .container:
            guard !sequential else {
                throw Problem(.badRequest, "ZooKeeper has no sequential containers.")
            }
            return .container
        }
    }

    /// Replaces `auth` in an ACL by the client's identities. The replica needs this form to compare
    /// the ACL with the one of an existing znode.
    func resolve(_ acl: [ACL], _ call: Call) throws(Problem) -> [ACL] {
        do throws(ErrorCode) {
            return try AccessPolicy.resolve(acl, for: call.identities)
        } catch {
            throw Problem(.badACL)
        }
    }

    /// Sends a write of one znode, and answers with its receipt.
    @discardableResult
    func send(_ write: Write, _ call: Call) -> HTTPResponse? {
        submit(write, call) { self.response(call, Receipt(write, $0)) }
        return nil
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
    let gateway: Gateway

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
            let outcome = await gateway.submitted(.transaction(steps), call.caller, call)
            switch outcome {
            case .committed(let committed) where steps.last?.operation.path == path:
                return gateway.done(call, zxid: committed.zxid)
            case .committed:
                collisions = 0
                hasRemoved = true
            case .refused(let refusal)
            where [.code(.noNode), .code(.notEmpty)].contains(refusal.reason)
                && gateway.exists(path):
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
        var problem = gateway.problem(outcome, path, call)
        if hasRemoved, problem.outcome == .notApplied {
            problem.outcome = .applied
            problem.detail += " A part of the subtree is already deleted."
        }
        return problem
    }

    /// Deletions of the next znodes, children before their parents. The root of the subtree comes
    /// last.
    private func nextSteps() -> [TransactionStep] {
        let tree = gateway.node.served.view()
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
