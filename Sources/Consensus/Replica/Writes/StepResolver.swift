import Jute
import ZnodeTree

/// Turns upserts, missing parents, unstated ACLs and checks of values into plain steps. Each step of a transaction
/// sees the steps before it.
struct StepResolver {
    typealias Refusal = WriteOutcome.Refusal

    private let tree: DataTree
    private let caller: Caller
    private let leaderCopiesACLs: Bool
    /// The values that earlier steps have written; nil for a deleted znode.
    private var written: [ZnodePath: [UInt8]?] = [:]
    /// The ACLs of the znodes that earlier steps have created.
    private(set) var createdACLs: [ZnodePath: [ACL]] = [:]
    /// Whether a request contains an ACL that this node has copied.
    private(set) var hasCopiedACL: Bool = false
    private var ancestors: (count: Int, bytes: Int) = (0, 0)

    init(_ tree: DataTree, for caller: Caller, leaderCopiesACLs: Bool) {
        self.leaderCopiesACLs = leaderCopiesACLs
        self.tree = tree
        self.caller = caller
    }

    static func isNeeded(for step: TransactionStep) -> Bool {
        step.isUpsert || step.createsParents || step.value != nil
    }

    /// - Returns: The creations that must come before the step.
    mutating func resolve(_ step: inout TransactionStep) throws(Refusal) -> [Operation] {
        if step.isUpsert, case .setData(let path, let data, _) = step.operation, !exists(path) {
            step.operation = .create(CreateOperation(path: path, data: data, acl: step.acl ?? []))
            step.copiesACL = step.acl == nil
        }
        switch step.operation {
        case .create(var create):
            let ancestors = step.createsParents ? try createAncestors(of: create.path) : []
            if step.copiesACL { create.acl = copyACL(for: create.path) }
            step.operation = .create(create)
            if !create.mode.isSequential {
                written[create.path] = create.data ?? []
                createdACLs[create.path] = create.acl
            }
            return ancestors
        case .setData(let path, let data, _): written[path] = data ?? []
        case .delete(let path, _): written[path] = .some(nil)
        case .check(let path, _):
            if let value = step.value { try compare(path, with: value, &step.condition) }
        default: break
        }
        return []
    }

    /// What a request states for a new znode that is to get its parent's ACL.
    mutating func inheritedACL(for path: ZnodePath) -> [ACL] {
        leaderCopiesACLs ? ACL.inherited : copyACL(for: path)
    }

    /// The ACL of the nearest ancestor that exists.
    private mutating func copyACL(for path: ZnodePath) -> [ACL] {
        hasCopiedACL = !leaderCopiesACLs
        var next = path.parent
        while let ancestor = next, !exists(ancestor) { next = ancestor.parent }
        return next.map { createdACLs[$0] ?? tree.aclForChild(of: $0) } ?? ACL.open
    }

    private func exists(_ path: ZnodePath) -> Bool {
        written[path].map { $0 != nil } ?? (tree.find(path) != nil)
    }

    /// A leader compares no values. It checks that the znode is still the one that was compared here.
    private func compare(_ path: ZnodePath, with value: [UInt8], _ condition: inout Condition)
        throws(Refusal)
    {
        if let own = written[path] {
            guard own == value else {
                throw Refusal(own == nil ? .code(.noNode) : .conditionFailed)
            }
            return
        }
        guard let znode = tree.find(path) else { throw Refusal(.code(.noNode)) }
        guard AccessPolicy.allows(.read, to: caller.identities, by: tree.acl(of: znode)) else {
            throw Refusal(.forbidden(.read, on: path))
        }
        let stat = tree.stat(of: znode)
        guard condition.holds(of: stat), stat.dataLength == value.count,
            tree.data(of: znode) ?? [] == value
        else { throw Refusal(.conditionFailed) }
        condition = .mzxid([stat.mzxid])
    }

    /// The creations of the ancestors that do not exist, top down.
    mutating func createAncestors(of path: ZnodePath) throws(Refusal) -> [Operation] {
        var missing: [ZnodePath] = []
        var next = path.parent
        while let ancestor = next, !exists(ancestor) {
            // This ancestor would be an entry of a lock. An entry is ephemeral, so it cannot have
            // children. This check applies even to requests for locks.
            if EntryName.isShared(ancestor.name) != nil { throw Refusal(.lockEntry) }
            guard caller.subtrees?.contains(where: ancestor.isAtOrBelow) != false else {
                throw Refusal(.missingParent)
            }
            missing.append(ancestor)
            ancestors = (ancestors.count + 1, ancestors.bytes + ancestor.bytes.count)
            if ancestors.bytes > juteMaximumLength {
                throw Refusal(.tooLarge(bytes: ancestors.bytes, operations: ancestors.count))
            }
            next = ancestor.parent
        }
        guard let highest = missing.last else { return [] }
        let acl = copyACL(for: highest)
        for ancestor in missing { (written[ancestor], createdACLs[ancestor]) = ([], acl) }
        let stated = leaderCopiesACLs ? ACL.inherited : acl
        return missing.reversed().map { .create(CreateOperation(path: $0, acl: stated)) }
    }
}
