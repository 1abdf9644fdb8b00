import Access
import JSON
import Jute
import Replica
import ZnodeTree

// A document is only text, so these are guesses at which of its values come from a protected znode. They
// use only values that the client may read. Otherwise a refusal would confirm a guess.
extension DocumentChange {
    /// Shorter values are often equal by chance.
    private static let minRepeatedBytes: Int = 8

    /// With `hasReadParts`, the client has left out the kept parts on purpose.
    func origins(in edit: Edit, hasReadParts: Bool) -> [ZnodePath: Origin] {
        var origins = renamings(in: edit, dropping: hasReadParts ? edit.keptParts : [])
        origins.merge(renamingsByValue(in: edit)) { renaming, _ in renaming }
        var pathsByValue: [[UInt8]: [ZnodePath]] = [:]
        let long = edit.operations.lazy.filter { $0.newValue?.count ?? 0 >= Self.minRepeatedBytes }
        guard !long.isEmpty, let top = edit.tree.find(path),
            !openDocuments.contains(path, in: edit.tree)
        else { return origins }
        for operation in long {
            guard let value = operation.newValue, value.mayBeSecret, let path = operation.path
            else { continue }
            pathsByValue[value, default: []].append(path)
        }
        for (value, acls) in protections(of: Set(pathsByValue.keys), below: top, edit.basis) {
            for path in pathsByValue[value] ?? [] {
                origins[path] = Origin(
                    acls: acls + (origins[path]?.acls ?? []), explanation: Self.repeatDetail)
            }
        }
        return origins
    }

    /// A new key may be a protected one of the same folder under another name, also with a new value.
    private func renamings(in edit: Edit, dropping omitted: [ZnodePath]) -> [ZnodePath: Origin] {
        let tree = edit.tree
        var dropped: [ZnodeID?: Set<[ACL]>] = [:]
        for path in edit.deletions + omitted {
            guard let znode = tree.find(path), case let acl = tree.acl(of: znode), acl.protects,
                tree.leafText(at: path)?.mayBeSecret == true
            else { continue }
            dropped[tree.parent(of: znode), default: []].insert(acl)
        }
        var origins: [ZnodePath: Origin] = [:]
        for case .create(let create) in edit.operations where !dropped.isEmpty {
            guard let acls = dropped[tree.nearestZnode(to: create.path)] else { continue }
            origins[create.path] = Origin(acls: Array(acls), explanation: Self.renameDetail)
        }
        return origins
    }

    /// A new key with the value of a key that the source lacks is that key, however short the value is.
    private func renamingsByValue(in edit: Edit) -> [ZnodePath: Origin] {
        if edit.keptParts.isEmpty { return [:] }
        let tree = edit.tree
        var access = ReadAccess(edit.basis.credentials)
        var omitted: [ZnodeID?: [[UInt8]: Set<[ACL]>]] = [:]
        for path in edit.keptParts {
            guard let znode = tree.find(path), access.allows(tree.acl(of: znode)),
                let value = tree.leafText(at: path), value.mayBeSecret
            else { continue }
            omitted[tree.parent(of: znode), default: [:]][value, default: []]
                .insert(tree.acl(of: znode))
        }
        var origins: [ZnodePath: Origin] = [:]
        for operation in edit.operations where !omitted.isEmpty {
            guard case .create(let create) = operation, let value = operation.newValue,
                let acls = omitted[tree.nearestZnode(to: create.path)]?[value]
            else { continue }
            origins[create.path] = Origin(acls: Array(acls), explanation: Self.repeatDetail)
        }
        return origins
    }

    /// The ACLs of the keys that have these values. A value that an open key has is no secret.
    private func protections(of values: Set<[UInt8]>, below top: ZnodeID, _ basis: PlanningContext)
        -> [[UInt8]: [[ACL]]]
    {
        let (tree, lengths) = (basis.tree, Set(values.map(\.count)))
        var access = ReadAccess(basis.credentials)
        var found: [[UInt8]: Set<[ACL]>] = [:]
        tree.forEachKey(from: top, limit: Document.maxZnodes + 1) { znode in
            if lengths.contains(Int(tree.stat(of: znode).dataLength)),
                let value = tree.data(of: znode), values.contains(value),
                access.allows(tree.acl(of: znode))
            {
                found[value, default: []].insert(tree.acl(of: znode))
            }
            return true
        }
        return found.filter { $0.value.allSatisfy(\.protects) }.mapValues(Array.init)
    }

    private static let repeatDetail: String = """
        This key would get the value of a protected key, but more clients can read it. Rename a secret \
        with `aviary mv`. If the value is no secret, write this key with `aviary set --acl world:anyone:cdrwa`, or state acl.
        """
    private static let renameDetail: String = """
        This write drops a protected key, and adds this one, which more clients can read. Rename a \
        secret with `aviary mv`. If the new key is no secret, add it in a write of its own.
        """
}
