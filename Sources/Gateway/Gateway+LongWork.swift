import Dispatch
import HTTPServer
import Jute
import Node
import Replica
import ZnodeTree

// Long work must not run on an HTTP thread, because this thread also serves other connections. Long
// work must not run on the replica's thread either: if that thread is busy for a long time, the
// other members consider the node dead. So this code checks how much data a request needs. If the
// amount is large, the work runs on a separate queue, where it delays only other long work.
extension Gateway {
    /// The largest number of znodes that a request can read on an HTTP thread or on the replica's
    /// thread.
    static let shortWorkZnodes = 500
    /// The largest number of bytes that a request can read, write or parse on an HTTP thread or on
    /// the replica's thread.
    static let shortWorkBytes = 64 * 1024

    /// How long it takes to check an ACL, as a number of bytes for `shortWorkBytes`.
    static func work(toCheck acl: [ACL]) -> Int { 128 * max(0, acl.count - 1) }

    /// The longest query of a URL, in bytes, that is parsed on an HTTP thread.
    static let shortQueryBytes = 1024

    /// Begins requests whose URLs have long queries, one at a time.
    static let queries = DispatchQueue(label: "aviary.queries", qos: .utility)
    /// Parses large bodies, one at a time. Also continues requests that had to wait until this node
    /// knew their session.
    static let parsing = DispatchQueue(label: "aviary.bodies", qos: .utility)
    /// Runs long reads, one at a time.
    static let reading = DispatchQueue(label: "aviary.reads", qos: .userInitiated)

    /// Continues a request on another queue.
    ///
    /// - Parameters:
    ///   - call: The request.
    ///   - queue: The queue.
    ///   - isBegun: Whether part of the work is already done. If false, a request that has waited
    ///     in the queue for longer than the request timeout is refused.
    ///   - proceed: Answers the request, immediately or later.
    func continueOnQueue(
        _ call: Call, _ queue: DispatchQueue = Gateway.reading, isBegun: Bool = false,
        _ proceed: @escaping @Sendable () -> Void
    ) {
        let latest = isBegun ? nil : ContinuousClock.now + call.timeLeft
        queue.async {
            if latest.map({ ContinuousClock.now < $0 }) ?? true {
                proceed()
            } else {
                self.fail(call, .queuedTooLong)
            }
            self.flush()
        }
    }

    /// Answers a request on this thread, or on another queue.
    ///
    /// - Parameters:
    ///   - call: The request.
    ///   - isLong: Whether it takes long to make the answer. If so, `make` runs on another queue.
    ///   - isBegun: Whether part of the work is already done, see `continueOnQueue`.
    ///   - make: Makes the answer, or returns nil if the answer comes later.
    func complete(
        _ call: Call, aside isLong: Bool, isBegun: Bool = false, _ make: @escaping AnswerMaker
    ) {
        guard isLong else { return complete(call, make) }
        continueOnQueue(call, isBegun: isBegun) { self.complete(call, make) }
    }

    /// Calls `make` on this thread and returns its answer. If `isLong` is true, returns nil
    /// instead, and the request is answered on another queue.
    func answer(
        _ call: Call, aside isLong: Bool, _ make: @escaping AnswerMaker
    ) throws(Problem) -> HTTPResponse? {
        guard isLong else { return try make() }
        complete(call, aside: true, make)
        return nil
    }

    /// Whether it takes long to look through all children of a znode.
    ///
    /// - Parameters:
    ///   - path: The path of the parent.
    ///   - includingValues: Whether the values and ACLs of the children are read too.
    /// - Returns: True if it takes long. False if it does not, or if the znode does not exist.
    func isCrowded(_ path: ZnodePath, includingValues: Bool = false) -> Bool {
        node.served.read { tree in
            guard let znode = tree.find(path) else { return false }
            guard tree.stat(of: znode).numChildren <= Self.shortWorkZnodes else { return true }
            var bytes = 0
            tree.forEachChild(of: znode) { child in
                bytes += tree.withName(of: child) { $0.count }
                if includingValues {
                    bytes +=
                        Int(tree.stat(of: child).dataLength)
                        + Self.work(toCheck: tree.acl(of: child))
                }
                return bytes <= Self.shortWorkBytes
            }
            return bytes > Self.shortWorkBytes
        }
    }

    /// Whether it takes long to look through the whole subtree below a znode, with its ACLs.
    func hasMuch(below path: ZnodePath) -> Bool {
        node.served.read { tree in
            var open = [tree.find(path)].compactMap { $0 }
            var count = 0
            while count <= Self.shortWorkZnodes, let next = open.popLast() {
                tree.forEachChild(of: next) { child in
                    count += tree.acl(of: child).count
                    open.append(child)
                    return count <= Self.shortWorkZnodes
                }
            }
            return count > Self.shortWorkZnodes
        }
    }
}

extension Problem {
    /// The problem of a request that has waited in a queue for longer than the request timeout.
    static var queuedTooLong: Problem {
        Problem(.busy, "Too many long requests came before this one.")
    }
}
