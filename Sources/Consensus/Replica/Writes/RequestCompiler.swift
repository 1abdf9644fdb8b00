package import Jute
import Zab
package import ZnodeTree

/// Turns a write into one plain ZooKeeper request, with the help of the committed tree.
///
/// If the tree is out of date, the leader may refuse the request. A refused request changes
/// nothing, so the write is compiled again with a newer tree.
///
/// - Source: docs/internals/zookeeper/semantics.md, "Requests that ZooKeeper lacks".
package struct RequestCompiler: Sendable {
    /// A request, and how its results correspond to the client's operations.
    package struct Compiled: Equatable, Sendable {
        var operation: Operation
        /// For each of the client's operations, its index in the multi; nil if the request is not a
        /// multi.
        var indices: [Int]?
        var usesVersionCheck = false
        /// Whether the first operation stores the record of an idempotency key.
        var isKeyed = false
        /// The index of the operation that checks that the fence exists.
        var fenceIndex: Int?
        /// Whether the znode must be an ephemeral of the caller's session after the write.
        var isForOwner = false
        /// Whether a new znode has got its parent's ACL, as this node knows it.
        var copiesACL: Bool = false
        /// Whether a note was added. The writers of all keys in its folder can collide with that.
        var writesNote: Bool = false
        /// Whether it is known to need no `TypeKeeper`. That saves most writes a second search of the tree.
        var keepsType: Bool = false

        /// The operations of a multi, or the single operation.
        var operations: [Operation] {
            if case .multi(let operations) = operation { operations } else { [operation] }
        }

        /// Whether a transaction with this request's cxid fits the request. A client of a ZooKeeper
        /// member can take over this node's session, and cause another transaction with this cxid.
        func mayHaveCaused(_ result: TxnResult) -> Bool {
            // The end of an expired session has cxid 0, like the request that created the session.
            if result.header.type == .closeSession { return operation == .closeSession }
            let count =
                switch operation {
                case .multi(let operations): operations.count
                // The leader logs an empty multi.
                case .handOver: 0
                default: 1
                }
            return result.results.count == count
                || (result.results.count == 1 && result.error != .ok)
        }

        /// This request with a check in front: the leader refuses it if `znode` does not exist. If
        /// `znode` is nil, no check is added.
        func fenced(by znode: ZnodePath?) -> Compiled {
            guard let znode else { return self }
            var fenced = prepending(.check(path: znode, version: -1))
            fenced.fenceIndex = 0
            return fenced
        }

        /// This request with the operation for a key's record in front. The record comes first, so
        /// that a copy of an applied write fails because of the record, and for no other reason.
        func keyed(by caller: Caller, _ kind: KeyRecord.Kind) -> Compiled {
            guard let (key, fingerprint) = caller.key else { return self }
            let record = KeyRecord(
                kind: kind, usedVersionCheck: usesVersionCheck, fingerprint: fingerprint)
            var keyed = prepending(key.operation(storing: record))
            keyed.isKeyed = true
            return keyed
        }

        private func prepending(_ first: Operation) -> Compiled {
            var longer = self
            if case .multi(let operations) = operation {
                longer.operation = .multi([first] + operations)
                longer.indices = (indices ?? Array(operations.indices)).map { $0 + 1 }
            } else {
                (longer.operation, longer.indices) = (.multi([first, operation]), [1])
            }
            longer.fenceIndex = fenceIndex.map { $0 + 1 }
            return longer
        }
    }

    package typealias Refusal = WriteOutcome.Refusal

    package let tree: DataTree
    /// Whether the leader checks guards. Only an Aviary leader does.
    package let leaderTakesGuards: Bool
    /// Whether the leader gives a new znode its parent's ACL. If not, this node must know that ACL.
    private let leaderCopiesACLs: Bool
    /// See `Replica.extraBytes`.
    let extraBytes: Int
    private let caller: Caller

    /// - Parameters:
    ///   - tree: The committed state.
    ///   - leaderTakesGuards: Whether the leader checks guards.
    ///   - leaderCopiesACLs: Whether the leader knows `ACL.inherited`.
    ///   - extraBytes: By how much a request may exceed the default limit.
    ///   - caller: The client.
    package init(
        tree: DataTree, leaderTakesGuards: Bool, leaderCopiesACLs: Bool = false,
        extraBytes: Int = 0, for caller: Caller
    ) {
        self.leaderCopiesACLs = leaderCopiesACLs
        self.tree = tree
        self.extraBytes = extraBytes
        self.leaderTakesGuards = leaderTakesGuards
        self.caller = caller
    }

    /// Turns a write into a request. Every write of this node's clients passes through this method.
    /// So this is also the place where entries of locks are protected, and keys keep their types.
    @export(interface)
    package func compile(_ write: Write) throws(Refusal) -> Compiled {
        let compiled = try request(for: write)
        let operations = compiled.operations
        if !caller.mayWriteEntries, let index = operations.firstIndex(where: \.writesEntry) {
            throw Refusal(
                .lockEntry, operationIndex: compiled.indices?.firstIndex { $0 >= index })
        }
        if compiled.keepsType || write.path == nil && isPlanned { return compiled }
        let isNeeded = operations.contains {
            TypeKeeper.isNeeded(for: $0, isAlone: operations.count == 1, in: tree)
        }
        return isNeeded ? try keepingTypes(compiled, isSingle: write.path != nil) : compiled
    }

    /// Documents, copies, undo, rollbacks and imports write notes themselves.
    private var isPlanned: Bool { caller.identities.contains(.restorer) }

    private func keepingTypes(_ plain: Compiled, isSingle: Bool) throws(Refusal) -> Compiled {
        var (compiled, operations) = (plain, plain.operations)
        var keeper = TypeKeeper(tree, for: caller)
        for index in operations.indices {
            do throws(Refusal) { try keeper.check(&operations[index]) } catch {
                throw Refusal(
                    error.reason, operationIndex: compiled.indices?.firstIndex { $0 >= index })
            }
        }
        let notes = keeper.noteWrites
        compiled.writesNote = !notes.isEmpty
        // The answer to a single write is made from its last change.
        operations.insert(contentsOf: notes, at: operations.count - (isSingle ? 1 : 0))
        if isSingle, !notes.isEmpty { compiled.indices = [operations.count - 1] }
        compiled.operation = compiled.indices == nil ? operations[0] : .multi(operations)
        return compiled
    }

    private func request(for write: Write) throws(Refusal) -> Compiled {
        switch write {
        case .put(let path, let data, let condition, let creation):
            try put(path, data: data, condition: condition, creation: creation)
        case .create(let path, let data, let creation):
            try create(path, data: data, creation: creation)
        case .delete(let path, let condition, let recursive):
            try delete(path, condition: condition, recursive: recursive)
        case .setACL(let path, let acl, let condition):
            try setACL(path, acl: acl, condition: condition)
        case .transaction(let steps): try transaction(steps)
        case .createSession(let timeoutMs):
            Compiled(operation: .createSession(timeoutMs: timeoutMs))
        case .closeSession: Compiled(operation: .closeSession)
        case .barrier: Compiled(operation: .multi([]))
        case .changeMembers(let members, let expected):
            Compiled(operation: .reconfig(.init(members: members.lines, expected: expected)))
        case .handOver where !leaderTakesGuards: throw Refusal(.needsAviaryLeader)
        case .handOver(let successor): Compiled(operation: .handOver(to: successor))
        }
    }

    // MARK: One znode

    private func put(
        _ path: ZnodePath, data: [UInt8], condition: Condition, creation: CreateOptions?
    ) throws(Refusal) -> Compiled {
        let existing = tree.find(path)
        var condition = condition
        if let existing, let creation, !condition.mustBeMissing {
            if case .ephemeral? = creation.mode,
                case .ephemeral(let owner) = tree.mode(of: existing)
            {
                return try putEphemeral(
                    path, data: data, condition: condition, creation: creation, existing: existing,
                    owner: owner)
            }
            condition = try conditionForReplacing(of: existing, by: creation, condition)
        }
        if condition.mustBeMissing || (existing == nil && condition == .none) {
            return try create(path, data: data, creation: creation ?? CreateOptions())
        }
        var data = data
        if let existing {
            var protection = NoteProtection(for: caller, extraBytes: extraBytes)
            try protection.check(&data, version: &condition.version, for: existing, in: tree)
        }
        var compiled = try guarded(path, condition: condition) { version in
            .setData(path: path, data: data, version: version)
        }
        if let existing {
            compiled.keepsType = !TypeKeeper.isNeeded(toWrite: data, into: existing, in: tree)
        }
        return compiled
    }

    /// A write to an ephemeral. After the write, the ephemeral must belong to the caller's session.
    ///
    /// If the ephemeral belongs to another session, it is deleted and created again in one
    /// transaction. So a service that restarts does not lose its registration when its earlier
    /// session ends.
    private func putEphemeral(
        _ path: ZnodePath, data: [UInt8], condition: Condition, creation: CreateOptions,
        existing: ZnodeID, owner: SessionID
    ) throws(Refusal) -> Compiled {
        let stat = tree.stat(of: existing)
        guard owner == caller.session else {
            guard condition.holds(of: stat) else { throw Refusal(.conditionFailed) }
            guard condition == .none else { throw Refusal(.owned) }
            let acl = tree.acl(of: existing)
            // To replace another session's ephemeral, the client needs the permission to write.
            guard AccessPolicy.allows(.write, to: caller.identities, by: acl) else {
                throw Refusal(.forbidden(.write, on: path))
            }
            var creation = creation
            creation.acl = creation.acl ?? acl
            let created = try create(path, data: data, creation: creation).operation
            // The znode or its ACL may change before the leader handles the request. So the delete
            // gets a condition.
            let same =
                leaderTakesGuards
                ? Condition(unchangedSince: tree.lastApplied) : Condition(version: stat.version)
            var compiled = try guarded(path, condition: same) { .delete(path: path, version: $0) }
            compiled.indices = [compiled.operations.count]
            compiled.operation = .multi(compiled.operations + [created])
            compiled.isForOwner = true
            return compiled
        }
        let same = try conditionForReplacing(of: existing, by: creation, condition)
        var compiled = try guarded(path, condition: same) {
            .setData(path: path, data: data, version: $0)
        }
        compiled.isForOwner = condition == .none || condition == .exists
        return compiled
    }

    /// Refuses the write if `mode`, `ttl` or `acl` differ from those of the existing znode. If they
    /// are the same, the write is allowed. So a client can send the same request again.
    ///
    /// - Returns: `condition`, extended so that the write fails if the znode is deleted and created
    ///   again before the leader handles the request. An Aviary leader compares the czxid. A
    ///   ZooKeeper leader can only compare the version. But ordinary writes of other clients change
    ///   the version too. So the version is compared only for ephemerals.
    private func conditionForReplacing(
        of znode: ZnodeID, by creation: CreateOptions, _ condition: Condition
    ) throws(Refusal) -> Condition {
        if let acl = creation.acl {
            try requireRight(toCompare: acl, withACLOf: znode)
            if acl != tree.acl(of: znode) { throw Refusal(.creationOfExisting) }
        }
        switch (creation.mode, tree.mode(of: znode)) {
        case (nil, _), (.persistent, .persistent), (.ephemeral, .ephemeral),
            (.container, .container):
            break
        case (.ttl(let wanted, _), .ttl(let actual)):
            if wanted != actual { throw Refusal(.creationOfExisting) }
        default:
            throw Refusal(.modeMismatch)
        }
        var condition = condition
        if leaderTakesGuards {
            if creation.mode != nil || creation.acl != nil {
                condition.czxid = tree.stat(of: znode).czxid
            }
        } else if case .ephemeral? = creation.mode, condition == .none || condition == .exists {
            condition.version = tree.stat(of: znode).version
        }
        return condition
    }

    /// The answer to a write shows whether its ACL is that of the znode. A client must not be able
    /// to try passwords in this way. So it may name only its own passwords, unless it may read all.
    private func requireRight(toCompare acl: [ACL], withACLOf znode: ZnodeID) throws(Refusal) {
        let namesOthers = acl.contains {
            $0.identity.scheme == "digest" && !caller.identities.contains($0.identity)
        }
        for needed: Permissions in namesOthers ? [.write, .admin] : [.write]
        where !AccessPolicy.allows(needed, to: caller.identities, by: tree.acl(of: znode)) {
            throw Refusal(.forbidden(needed, on: tree.path(of: znode)))
        }
    }

    private func create(
        _ path: ZnodePath, data: [UInt8], creation: CreateOptions
    ) throws(Refusal) -> Compiled {
        var resolver = StepResolver(tree, for: caller, leaderCopiesACLs: leaderCopiesACLs)
        let ancestors = creation.parents ? try resolver.createAncestors(of: path) : []
        let operation = Operation.create(
            CreateOperation(
                path: path, data: data, acl: creation.acl ?? resolver.inheritedACL(for: path),
                mode: creation.mode ?? .persistent(sequential: false)))
        var compiled =
            ancestors.isEmpty
            ? Compiled(operation: operation)
            : Compiled(operation: .multi(ancestors + [operation]), indices: [ancestors.count])
        compiled.copiesACL = resolver.hasCopiedACL
        return compiled
    }

    private func delete(
        _ path: ZnodePath, condition: Condition, recursive: Bool
    ) throws(Refusal) -> Compiled {
        let deletion = { version in Operation.delete(path: path, version: version) }
        guard recursive else { return try guarded(path, condition: condition, operation: deletion) }
        guard let root = tree.find(path) else { throw Refusal(.code(.noNode)) }
        // The condition is checked first, because the search for all znodes to delete may take
        // long.
        guard condition.holds(of: tree.stat(of: root)) else { throw Refusal(.conditionFailed) }
        var compiled = try guarded(path, condition: condition, operation: deletion)
        var operations = compiled.operations
        operations.insert(contentsOf: try deletions(below: root), at: operations.count - 1)
        compiled.operation = .multi(operations)
        compiled.indices = [operations.count - 1]
        return compiled
    }

    /// Creates a delete operation for each znode below `top`, children before their parents.
    ///
    /// The leader checks the permissions and the size of the request too. This method checks them
    /// so that it can stop at the first failure, because there may be millions of znodes.
    private func deletions(below top: ZnodeID) throws(Refusal) -> [Operation] {
        var access = CachedAccessCheck(for: caller.identities)
        func requireDelete(below parent: ZnodeID) throws(Refusal) {
            // Slow checks are left to the leader, which limits the time for them.
            guard access.isSlow || access.allows(.delete, by: tree.acl(of: parent)) else {
                throw Refusal(.forbidden(.delete, on: tree.path(of: parent)))
            }
        }
        if let parent = tree.parent(of: top) { try requireDelete(below: parent) }
        // If the deletes of the direct children alone are too large, no znode needs to be visited.
        let children = Int(tree.stat(of: top).numChildren)
        if children > 0 { try requireDelete(below: top) }
        let minBytes = children * (tree.path(of: top).bytes.count + Self.deleteBytes)
        guard minBytes <= juteMaximumLength + extraBytes else {
            throw Refusal(.tooLarge(bytes: minBytes, operations: children))
        }
        var operations: [Operation] = []
        var bytes = 0
        try tree.forEachFromLeaves(to: top) { znode throws(Refusal) in
            guard znode != top, let parent = tree.parent(of: znode) else { return false }
            try requireDelete(below: parent)
            if tree.acl(of: znode).guardsDeletion { try requireDelete(below: znode) }
            let path = tree.path(of: znode)
            operations.append(.delete(path: path, version: -1))
            bytes += path.bytes.count + Self.deleteBytes
            guard bytes <= juteMaximumLength + extraBytes else {
                throw Refusal(.tooLarge(bytes: bytes, operations: operations.count))
            }
            return true
        }
        return operations
    }

    /// The size of a delete in a multi, without its path.
    static let deleteBytes = 17

    private func setACL(
        _ path: ZnodePath, acl: [ACL], condition: Condition
    ) throws(Refusal) -> Compiled {
        var target = path
        if let czxid = condition.czxid {
            if leaderTakesGuards {
                // A multi cannot contain a setACL, so the path of the setACL contains the
                // guard.
                target = guardPath("czxid", zxid: czxid, path: path)
            } else if let znode = tree.find(path), tree.stat(of: znode).czxid != czxid {
                // A Java leader cannot check the czxid in the ETag, so this node compares it with
                // the czxid of the znode. If they differ, the znode with this tag was deleted, so
                // the condition can never become true.
                throw Refusal(.conditionFailed)
            }
        }
        return Compiled(operation: .setACL(path: target, acl: acl, version: condition.version))
    }

    // MARK: Guards

    /// An operation on a znode with a condition, which the leader checks in the same transaction.
    private func guarded(
        _ path: ZnodePath, condition: Condition, operation: (Int32) -> Operation
    ) throws(Refusal) -> Compiled {
        var compiled = Compiled(operation: operation(condition.version))
        let needsGuard =
            condition.czxid != nil || condition.pzxid != nil || condition.unchangedSince != nil
        if condition.mzxids == nil, !needsGuard { return compiled }
        let stat = tree.stat(of: path)
        let tag = condition.mzxids?.first { $0 == stat?.mzxid } ?? condition.mzxids?.first
        if condition.mzxids != nil, tag == nil { throw Refusal(.conditionFailed) }
        guard leaderTakesGuards else {
            if needsGuard { throw Refusal(.needsAviaryLeader) }
            if tag != nil {
                // A ZooKeeper leader cannot check the ETag. So this node compares the tag with its
                // own tree, and the leader checks the version of the znode.
                guard let stat, condition.holds(of: stat) else { throw Refusal(.conditionFailed) }
                compiled.operation = operation(stat.version)
                compiled.usesVersionCheck = true
            }
            return compiled
        }
        let fields = [
            ("mzxid", tag), ("czxid", condition.czxid), ("pzxid", condition.pzxid),
            ("unchanged", condition.unchangedSince),
        ]
        let guards = fields.compactMap { field, zxid in
            zxid.map { Operation.check(path: guardPath(field, zxid: $0, path: path), version: -1) }
        }
        if !guards.isEmpty {
            compiled.operation = .multi(guards + [compiled.operation])
            compiled.indices = [guards.count]
        }
        return compiled
    }

    private func guardPath(_ field: String, zxid: Zxid, path: ZnodePath) -> ZnodePath {
        var bytes = SystemPath.guards.bytes
        bytes += "/\(field)/\(zxid)".utf8
        bytes += path.isRoot ? Array("/".utf8) : path.bytes
        return ZnodePath(bytes: bytes)
    }

    private func transaction(_ steps: [TransactionStep]) throws(Refusal) -> Compiled {
        var all: [Operation] = []
        var compiled = Compiled(operation: .multi([]), indices: [])
        var resolver =
            steps.contains { StepResolver.isNeeded(for: $0) || $0.copiesACL && !leaderCopiesACLs }
            ? StepResolver(tree, for: caller, leaderCopiesACLs: leaderCopiesACLs) : nil
        var protection = isPlanned ? nil : NoteProtection(for: caller, extraBytes: extraBytes)
        for (index, var step) in steps.enumerated() {
            do throws(Refusal) {
                if let ancestors = try resolver?.resolve(&step) { all += ancestors }
                if step.copiesACL, leaderCopiesACLs, case .create(var create) = step.operation {
                    create.acl = ACL.inherited
                    step.operation = .create(create)
                }
                try protection?.check(&step.operation, in: tree)
                if let acl = step.acl, case .setData(let path, _, _) = step.operation {
                    if let created = resolver?.createdACLs[path] {
                        guard created == acl else { throw Refusal(.creationOfExisting) }
                    } else if let znode = tree.find(path) {
                        step.condition = try conditionForReplacing(
                            of: znode, by: CreateOptions(acl: acl), step.condition)
                    }
                }
            } catch {
                throw Refusal(error.reason, operationIndex: index)
            }
            guard step.condition != .none, let path = step.operation.path else {
                compiled.indices?.append(all.count)
                all.append(step.operation)
                continue
            }
            var condition = step.condition
            condition.version = step.operation.version
            do throws(Refusal) {
                let guarded = try guarded(path, condition: condition) {
                    step.operation.with(version: $0)
                }
                all += guarded.operations
                if guarded.usesVersionCheck { compiled.usesVersionCheck = true }
            } catch {
                throw Refusal(error.reason, operationIndex: index)
            }
            compiled.indices?.append(all.count - 1)
        }
        compiled.operation = .multi(all)
        compiled.copiesACL = resolver?.hasCopiedACL == true
        return compiled
    }
}

extension Operation {
    /// The znode that the operation is about; nil for sessions and multis.
    package var path: ZnodePath? {
        switch self {
        case .create(let create): create.path
        case .delete(let path, _), .setData(let path, _, _), .setACL(let path, _, _),
            .check(let path, _), .deleteContainer(let path):
            path
        case .multi, .createSession, .closeSession, .reconfig, .handOver: nil
        }
    }

    /// The version that the znode must have; -1 for any, and for operations without a version.
    fileprivate var version: Int32 {
        switch self {
        case .delete(_, let version), .setData(_, _, let version), .check(_, let version): version
        default: -1
        }
    }

    fileprivate func with(version: Int32) -> Operation {
        switch self {
        case .delete(let path, _): .delete(path: path, version: version)
        case .setData(let path, let data, _): .setData(path: path, data: data, version: version)
        case .check(let path, _): .check(path: path, version: version)
        default: self
        }
    }
}
