import Jute
import Synchronization
import ZnodeTree

/// Remembers the documents that have no protected znode, so that their writes need not look for one.
package final class OpenDocuments: Sendable {
    private static let maxCount: Int = 4_096
    private static let maxPathBytes: Int = 1_024

    /// The paths that were open while `DataTree.lastProtection` had this value.
    private let known: Mutex<(since: Zxid, paths: Set<ZnodePath>)> = Mutex((.zero, []))

    package init() {}

    func contains(_ path: ZnodePath, in tree: DataTree) -> Bool {
        let stamp = tree.lastProtection
        if known.withLock({ $0.since == stamp && $0.paths.contains(path) }) { return true }
        if tree.hasProtection(below: path) { return false }
        known.withLock { known in
            if known.since != stamp || known.paths.count >= Self.maxCount { known = (stamp, []) }
            if path.bytes.count <= Self.maxPathBytes { known.paths.insert(path) }
        }
        return true
    }
}

extension DataTree {
    fileprivate func hasProtection(below path: ZnodePath) -> Bool {
        guard let top = find(path) else { return false }
        var isFound = false
        forEachKey(from: top) { znode in
            isFound = isFound || acl(of: znode).protects
            return !isFound
        }
        return isFound
    }
}
