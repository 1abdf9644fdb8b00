import APITypes
import HTTPServer
import Jute
import Node
import Replica

/// The value of the header `Aviary-Fence`: a lock, and the client's entry in the queue of this
/// lock. If the client does not hold the lock, its write is refused.
struct Fence: Equatable, Sendable {
    var lock: ZnodePath
    /// The name of the client's entry, which is a znode below the lock.
    var contender: [UInt8]

    /// The path of the client's entry. The write's transaction checks that this znode still exists.
    var path: ZnodePath { lock.appending(contender) }

    /// Parses the header.
    ///
    /// - Returns: Nil if the header is missing.
    /// - Throws: `bad-request` for a malformed header, `bad-path` for a lock whose path is not
    ///   valid.
    static func parse(_ headers: HTTPHeaders) throws(Problem) -> Fence? {
        let values = headers.values("Aviary-Fence")
        guard let value = values.first else { return nil }
        let malformed = Problem(
            .badRequest,
            "Aviary-Fence must be a percent-encoded lock path, a semicolon and an entry's name.")
        guard values.count == 1, let split = value.lastIndex(of: UInt8(ascii: ";")),
            let lock = PercentEncoding.decode(trimmed(value[..<split]), plusIsSpace: false)
        else { throw malformed }
        let token = Array(trimmed(value[(split + 1)...]))
        guard EntryName.isShared(token[...]) != nil, ZnodePath.isValidName(token) else {
            throw malformed
        }
        return Fence(lock: try ZnodePath.parseAllowingTrailingSlash(lock), contender: token)
    }
}

extension NodeInterface {
    /// Sends a write if its client holds the lock that `Aviary-Fence` names.
    ///
    /// This method checks that the client holds the lock. From then on, the client keeps the lock
    /// until its entry is deleted. So the write's transaction checks only that the entry still
    /// exists.
    ///
    /// - Parameters:
    ///   - fence: The lock and the client's entry.
    ///   - call: The request.
    ///   - proceed: Sends the write.
    /// - Returns: The answer, or the next step.
    /// - Throws: The errors of `proceed`.
    func fenced(
        by fence: Fence, _ call: Call, _ proceed: @escaping ReplyStep
    ) throws(Problem) -> Reply {
        if holdsLock(fence) { return try proceed() }
        // Perhaps the client got the lock through another node, and this node does not know it yet.
        // So check again when this node has applied all acknowledged writes.
        return .current { () throws(Problem) in
            return .queue(.reading) { () throws(Problem) in
                // If the client has disconnected, do not write: perhaps it has already written a
                // newer value through another node.
                if call.client.hasLeft { throw Problem(.abandoned) }
                try self.requireLock(fence)
                return try proceed()
            }
        }
    }

    /// Refuses a client that does not hold the lock. This node must have applied all acknowledged
    /// writes.
    func requireLock(_ fence: Fence) throws(Problem) {
        guard holdsLock(fence) else { throw Problem(.fenceLost, path: fence.lock) }
    }

    private func holdsLock(_ fence: Fence) -> Bool {
        let tree = served.view()
        guard let own = LockQueue.Contender(named: fence.contender, at: fence.lock, in: tree)
        else { return false }
        return Blockers(at: fence.lock, in: tree, isShared: own.isShared, before: own).count == 0
    }
}
