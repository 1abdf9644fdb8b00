package import Jute
import Synchronization
package import ZnodeTree

/// One znode, as opposed to the earlier and later ones at its path.
package struct Incarnation: Hashable, Sendable {
    package let path: ZnodePath
    package let czxid: Zxid

    package init(_ path: ZnodePath, _ znode: ZnodeAttributes) {
        self.path = path
        czxid = znode.stat.czxid
    }

    package func exists(in tree: borrowing DataTree) -> Bool { tree.stat(of: path)?.czxid == czxid }
}

// The last ACL of a deleted znode still protects its earlier values.
extension ChangeHistory {
    /// The ACL that a znode has last got, if that change is in memory.
    package func recentACL(of znode: Incarnation) -> [ACL]? {
        ledger.withLock { $0.window.acl(of: znode) }
    }
}

extension HistoryReader {
    /// The ACLs that these znodes had when they were deleted. All of them existed after `zxid`.
    package func lastACLs(of deleted: Set<Incarnation>, after zxid: Zxid) throws(HistoryGone)
        -> [Incarnation: [ACL]]
    {
        guard let top = ZnodePath.commonAncestor(of: deleted.map(\.path)) else { return [:] }
        let paths = Set(deleted.map(\.path))
        var found: [Incarnation: [ACL]] = [:]
        try forEach(
            HistoryFilter(top, paths.count == 1 ? .node : .subtree), after: zxid,
            through: history.last, where: { paths.contains($0.path) }
        ) { transaction in
            for change in transaction.changes where change.kind == .deleted {
                let znode = Incarnation(change.path, change.znode)
                if deleted.contains(znode) { found[znode] = change.znode.acl }
            }
            return found.count < deleted.count
        }
        return found
    }

    /// Visits the deletions of znodes at these paths, the oldest first.
    package func forEachDeletion(
        at paths: Set<ZnodePath>, after: Zxid, through: Zxid, _ body: (Change) -> Void
    ) throws(HistoryGone) {
        guard let top = ZnodePath.commonAncestor(of: Array(paths)) else { return }
        try forEachChange(
            HistoryFilter(top, paths.count == 1 ? .node : .subtree), after: after, through: through,
            where: { paths.contains($0.path) }
        ) { change, _ in
            if change.kind == .deleted, paths.contains(change.path) { body(change) }
        }
    }
}
