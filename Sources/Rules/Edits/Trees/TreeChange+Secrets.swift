import APITypes
import Access
import Jute
import ZnodeTree

// What keeps a rollback or an import from opening a secret.
extension TreeChange {
    /// Whether the client has chosen the ACLs of the target, also the open ones.
    var statesOpenACLs: Bool { moment == nil ? openACLs == .keep : changesACL }

    func origins(in difference: TreeDifference, hasBegun: Bool) -> [ZnodePath: Origin] {
        let tree = difference.currentTree
        var origins: [ZnodePath: Origin] = [:]
        for entry in difference.create + difference.change + difference.acl {
            let stated = difference.targetACL(of: entry)
            guard stated.protects || !pastACLs.isEmpty || openACLs == nil else { continue }
            let path = difference.path(of: entry)
            let acls = (changesACL ? nil : pastACLs[path]?.all) ?? (stated.protects ? [stated] : [])
            if !acls.isEmpty {
                origins[path] = Origin(acls: acls, explanation: Self.exposureDetail)
            } else if openACLs == nil {
                // A folder that the import creates has the protection that its file has chosen.
                let hasFolder = path == self.path || path.parent.flatMap(tree.find) != nil
                guard entry.current != nil || hasFolder && !hasBegun,
                    case let place = tree.aclForChild(of: path), place.protects
                else { continue }
                origins[path] = Origin(
                    acls: [place], isOfPlace: true, explanation: Self.openingDetail)
            }
        }
        return origins
    }

    private static let openingDetail: String = """
        The import would open a protected znode to all clients, or create an open one in a protected \
        folder. Add acl=inherit to keep the protection, or acl=keep to use the file's ACL.
        """
    private static let exposureDetail: String = """
        An ACL has hidden the earlier value from clients that can read this znode. Restore its ACL too, \
        with --restore-acl or "restoreAcl":true, or leave it out with except.
        """

    /// Before a znode gets its value, the clients that its new ACL refuses must be unable to read it.
    /// New readers come only after the value, so that they never get the present one.
    func preparation(for difference: TreeDifference, by client: Credentials, rest: EntityTag)
        -> [PlannedWrite]
    {
        guard changesACL, !difference.acl.isEmpty else { return [] }
        let (tree, written) = (difference.currentTree, Set(difference.change.map(\.current)))
        return difference.acl.compactMap { entry in
            guard let znode = entry.current, written.contains(znode),
                entry.target.flatMap(difference.targetTree.data)?.mayBeSecret == true
            else { return nil }
            let (present, wanted) = (tree.acl(of: znode), difference.targetACL(of: entry))
            let leaving = present.readers(beyond: wanted)
            if leaving.isEmpty { return nil }
            let isFinal =
                wanted.readers(beyond: present).isEmpty
                && (client.role == .admin
                    || AccessPolicy.allows(.write, to: client.identities, by: wanted))
            let between =
                present.map {
                    leaving.contains($0) ? ACL($0.permissions.subtracting(.read), $0.identity) : $0
                } + wanted.filter { [$0].readers(beyond: present).isEmpty && !present.contains($0) }
            var write = PlannedWrite(
                giving: isFinal ? wanted : between, to: tree.path(of: znode), tree.stat(of: znode))
            (write.prepares, write.counts.acl) = (rest, isFinal ? 1 : 0)
            return write
        }
    }
}
