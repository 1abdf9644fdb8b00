import HTTPServer
import Jute
import Node
import Replica
import ZnodeTree

// Long work must not run on an HTTP thread, because this thread also serves other connections. Long
// work must not run on the replica's thread either: if that thread is busy for a long time, the
// other members consider the node dead. So this code checks how much data a request needs. If the
// amount is large, the work runs on a separate queue, where it delays only other long work.
enum ShortWork {
    /// The largest number of znodes that a request can read on an HTTP thread or on the replica's
    /// thread.
    static let znodes = 500
    /// The largest number of bytes that a request can read, write or parse on an HTTP thread or on
    /// the replica's thread.
    static let bytes = 64 * 1024

    /// How long it takes to check an ACL, as a number of bytes for `bytes`.
    static func work(toCheck acl: [ACL]) -> Int { 128 * max(0, acl.count - 1) }

    /// The longest query of a URL, in bytes, that is parsed on an HTTP thread.
    static let queryBytes = 1024

}

extension NodeInterface {
    var servedZxid: Zxid { served.read { $0.lastApplied } }

    func exists(_ path: ZnodePath) -> Bool { served.read { $0.find(path) != nil } }

    /// Whether it takes long to look through all children of a znode.
    ///
    /// - Parameters:
    ///   - path: The path of the parent.
    ///   - includingValues: Whether the values and ACLs of the children are read too.
    /// - Returns: True if it takes long. False if it does not, or if the znode does not exist.
    func isCrowded(_ path: ZnodePath, includingValues: Bool = false) -> Bool {
        served.read { tree in
            guard let znode = tree.find(path) else { return false }
            guard tree.stat(of: znode).numChildren <= ShortWork.znodes else { return true }
            var bytes = 0
            tree.forEachChild(of: znode) { child in
                bytes += tree.withName(of: child) { $0.count }
                if includingValues {
                    bytes +=
                        Int(tree.stat(of: child).dataLength)
                        + ShortWork.work(toCheck: tree.acl(of: child))
                }
                return bytes <= ShortWork.bytes
            }
            return bytes > ShortWork.bytes
        }
    }

    /// Whether it takes long to look through the whole subtree below a znode, with its ACLs.
    func hasMuch(below path: ZnodePath) -> Bool {
        served.read { tree in
            var open = [tree.find(path)].compactMap { $0 }
            var count = 0
            while count <= ShortWork.znodes, let next = open.popLast() {
                tree.forEachChild(of: next) { child in
                    count += tree.acl(of: child).count
                    open.append(child)
                    return count <= ShortWork.znodes
                }
            }
            return count > ShortWork.znodes
        }
    }
}

extension Problem {
    /// The problem of a request that has waited in a queue for longer than the request timeout.
    static var queuedTooLong: Problem {
        Problem(.busy, "Too many long requests came before this one.")
    }
}
