import APITypes
package import Jute
import Node
import Replica
import ZnodeTree

extension NodeInterface {
    package var servedZxid: Zxid { served.read { $0.lastApplied } }

    package func exists(_ path: ZnodePath) -> Bool { served.read { $0.find(path) != nil } }

    /// Whether it takes long to look through all children of a znode.
    ///
    /// - Parameters:
    ///   - path: The path of the parent.
    ///   - includingValues: Whether the values and ACLs of the children are read too.
    /// - Returns: True if it takes long. False if it does not, or if the znode does not exist.
    package func hasManyChildren(_ path: ZnodePath, includingValues: Bool = false) -> Bool {
        served.read { tree in
            guard let znode = tree.find(path) else { return false }
            guard tree.stat(of: znode).numChildren <= InlineWork.znodes else { return true }
            var bytes = 0
            tree.forEachChild(of: znode) { child in
                bytes += tree.withName(of: child) { $0.count }
                if includingValues {
                    bytes +=
                        Int(tree.stat(of: child).dataLength)
                        + InlineWork.cost(toCheck: tree.acl(of: child))
                }
                return bytes <= InlineWork.bytes
            }
            return bytes > InlineWork.bytes
        }
    }

    /// Whether it takes long to look through the whole subtree below a znode, with its ACLs.
    package func hasLargeSubtree(below path: ZnodePath) -> Bool {
        served.read { tree in
            var open = [tree.find(path)].compactMap { $0 }
            var count = 0
            while count <= InlineWork.znodes, let next = open.popLast() {
                tree.forEachChild(of: next) { child in
                    count += tree.acl(of: child).count
                    open.append(child)
                    return count <= InlineWork.znodes
                }
            }
            return count > InlineWork.znodes
        }
    }
}

extension Problem {
    /// The problem of a request that has waited in a queue for longer than the request timeout.
    static var queuedTooLong: Problem {
        Problem(.busy, "Too many long requests came before this one.")
    }
}
