import APITypes
import HTTPServer
import Jute
import Node
import Pipeline
import Replica
import Routes
import ZnodeTree

/// Asks a quorum before this node tells a client that its entry holds a lock or leads.
///
/// The served tree alone proves nothing. If this node is behind, or has lost its leader, the
/// entry's session may have ended, and another client may hold the lock.
struct HolderCheck: Sendable {
    let node: any NodeInterface
    let freshness: Freshness
    let call: Call
    let entry: ZnodePath

    /// Whether so much time has passed that the entry's session may have expired meanwhile.
    func isSlow(since start: Uptime) -> Bool {
        node.served.read { tree in
            guard let owner = tree.stat(of: entry)?.ephemeralOwner else { return true }
            // A ZooKeeper client can create an entry that has no session.
            guard let timeoutMs = tree.timeout(of: owner) else { return false }
            return .now - start > .milliseconds(timeoutMs / 4)
        }
    }

    /// Does a linearizable read. A slow one proves nothing either, so it is repeated once.
    ///
    /// - Parameters:
    ///   - mayRepeat: False for the second read.
    ///   - next: Gets `ready` if the served tree now tells the truth about the entry, which may be
    ///     gone. Called on the replica's thread.
    /// - Returns: The next step of the request.
    func confirm(
        mayRepeat: Bool = true,
        then next: @escaping @Sendable (ReadOutcome) throws(Problem) -> Reply
    ) -> Reply {
        let askedAt = Uptime.now
        return .after({ freshness.confirmRead(within: call.timeLeft, $0) }) {
            outcome throws(Problem) in
            guard outcome == .ready, node.exists(entry), isSlow(since: askedAt) else {
                return try next(outcome)
            }
            return mayRepeat ? confirm(mayRepeat: false, then: next) : try next(.late)
        }
    }

    /// Answers a read that has found the entry among the holders.
    ///
    /// - Parameters:
    ///   - response: The answer from the served tree.
    ///   - hasWaited: Whether the request has waited for a change since it arrived.
    ///   - readAgain: Makes the answer after the confirmation.
    /// - Returns: The answer, or the next step.
    /// - Throws: `electing`, `no-quorum` or `node-behind`, like a linearizable read.
    func answer(
        _ response: HTTPResponse, hasWaited: Bool, readAgain: @escaping ReplyStep
    ) throws(Problem) -> Reply {
        if call.query.has("consistency", "local") { return .now(response) }
        let wanted = try ReadOptions(headers: call.headers, query: call.query)
        if wanted.consistency == .linearizable, !hasWaited, !isSlow(since: call.receivedAt) {
            return .now(response)
        }
        return confirm { outcome throws(Problem) in
            guard outcome == .ready else { throw node.readFailureProblem(outcome) }
            freshness.recordStateAge(call)
            return try freshness.readAfterWaiting(
                { !node.hasManyChildren(entry.parent ?? entry, includingValues: true) }, readAgain)
        }
    }
}
