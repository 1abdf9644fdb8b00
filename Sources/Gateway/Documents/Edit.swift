import HTTPServer
import JSON
import Jute
import Replica
import ZnodeTree

/// One write that a node has planned for a client from one state, and its preview.
struct Edit: Sendable {
    let tree: DataTree
    /// The checks that fail if the state is out of date.
    var guards: [TransactionStep] = []
    private(set) var operations: [Operation] = []
    /// The ephemerals that the client has asked to delete.
    var kept: [ZnodePath] = []
    private var bytes: Int = 0
    private let extraBytes: Int

    init(of tree: DataTree, extraBytes: Int) { (self.tree, self.extraBytes) = (tree, extraBytes) }

    mutating func add(_ operation: Operation) throws(Problem) {
        operations.append(operation)
        bytes += operation.body.count + 9
        guard bytes > juteMaximumLength + extraBytes else { return }
        var problem = Problem.transactionTooLarge(
            operations: operations.count, bytes: bytes, extra: extraBytes)
        problem.detail += " /v1/tree and /v1/rollbacks can use several transactions."
        throw problem
    }

    var deletions: [ZnodePath] { operations.filter { $0.code == .delete }.compactMap(\.path) }

    var write: Write {
        if case .setACL(let path, let acl, let version)? = operations.first {
            var condition = Condition.version(version)
            condition.czxid = tree.stat(of: path)?.czxid
            return .setACL(path, acl, condition)
        }
        return .transaction(guards + operations.map { TransactionStep($0) })
    }

    /// Refuses what the ACLs of existing znodes forbid, so that a preview promises no such write.
    func checkPermissions(of credentials: Credentials) throws(Problem) {
        var access = RememberedAccess(for: credentials.identities)
        for operation in operations {
            guard let path = operation.path else { continue }
            let (permission, subject): (Permissions, ZnodePath?) =
                switch operation {
                case .create: (.create, path.parent)
                case .delete: (.delete, path.parent)
                case .setACL: (.admin, path)
                default: (.write, path)
                }
            guard let acl = subject.flatMap(tree.acl), !access.allows(permission, by: acl) else {
                continue
            }
            throw credentials.refusal(permission, by: acl, path)
        }
    }

    func preview(tag: EntityTag?, _ call: Call) -> HTTPResponse {
        var response = call.json(zxid: tree.lastApplied, tag: tag) { json in
            json.member("zxid", tree.lastApplied)
            json.objects("results", operations) { describe($1, to: &$0) }
            json.member("kept", kept)
        }
        response.isRepeatable = true
        return response
    }

    private func describe(_ operation: Operation, to json: inout JSONWriter) {
        let path = operation.path ?? .root
        var present: [UInt8] { (tree.data(of: path) ?? nil) ?? [] }
        let (name, old, new): (String, [UInt8]?, [UInt8]?) =
            switch operation {
            case .create(let create): ("create", nil, create.data ?? [])
            case .setData(_, let data, _): ("set", present, data ?? [])
            case .delete: ("delete", present, nil)
            default: ("acl", nil, nil)
            }
        json.member("op", name)
        json.member("path", path)
        json.member("old", documentValue: old)
        json.member("new", documentValue: new)
    }
}
