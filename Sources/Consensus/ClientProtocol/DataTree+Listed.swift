import Jute
import ZnodeTree

// Tools that walk the whole tree stop at a znode that they may not read or change, and some wait for
// as many children as a stat has counted. So Aviary's own znodes are neither listed nor counted from
// above. A client that knows `/aviary` can still read it.
extension DataTree {
    /// The children of a znode that ZooKeeper's clients are not told of.
    func hiddenChildren(of path: ZnodePath) -> [ZnodeID] {
        guard path.bytes.count <= 1 || path == SystemPath.aviary else { return [] }
        let paths =
            path.isRoot
            ? [SystemPath.aviary] : [SystemPath.secret, SystemPath.access, SystemPath.outcomes]
        return paths.compactMap { find($0) }
    }

    func visibleStat(_ stat: Stat, at path: ZnodePath) -> Stat {
        var stat = stat
        stat.numChildren -= Int32(hiddenChildren(of: path).count)
        return stat
    }

    func visibleDescendantCount(of znode: ZnodeID, at path: ZnodePath) -> Int {
        hiddenChildren(of: path).reduce(descendantCount(of: znode)) {
            $0 - 1 - descendantCount(of: $1)
        }
    }
}

extension ClientConnection.Write {
    /// The result of this write as its client sees it.
    func visibleResult(_ result: TxnResult, in tree: @autoclosure () -> DataTree) -> TxnResult {
        guard result.hasChanged(.root) else { return result }
        var result = result
        for (index, part) in zip(result.results.indices, parts.isEmpty ? [operation] : parts) {
            switch part {
            case .setData(.root, _, _), .setACL(.root, _, _):
                result.results[index].stat = result.results[index].stat.map {
                    tree().visibleStat($0, at: .root)
                }
            default: break
            }
        }
        return result
    }
}
