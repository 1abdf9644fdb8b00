package import Jute
import Storage
package import ZnodeTree

/// The newest change of a state that an operator would miss: in the clients' znodes, or in the
/// access list. Unlike a file's time, it stays the same in a copy.
package struct LastWrite: Equatable, Sendable {
    package private(set) var zxid: Zxid = .zero
    /// In milliseconds since 1970; 0 if nothing was written. A deletion leaves no time.
    package private(set) var time: Int64 = 0

    package init(in tree: DataTree) {
        guard let root = tree.find(.root) else { return }
        add(tree.stat(of: root))
        if let access = tree.stat(of: SystemPath.access) { add(access) }
        for (_, top) in tree.namedChildren(of: root)
        where !SystemPath.roots.contains(tree.path(of: top)) {
            tree.forEachFromLeaves(to: top) { znode in
                add(tree.stat(of: znode))
                return true
            }
        }
    }

    private mutating func add(_ stat: Stat) {
        zxid = max(zxid, stat.mzxid, stat.pzxid)
        time = max(time, stat.mtime)
    }
}
