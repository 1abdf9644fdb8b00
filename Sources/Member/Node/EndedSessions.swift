import Jute
import Synchronization
import ZnodeTree

/// How a session ended.
package enum SessionEnd: String, Sendable {
    /// A client closed it.
    case closed
    /// The client did not renew the session within its timeout.
    case expired
}

/// Remembers how the latest sessions ended. A client that still uses such a session is told how it
/// ended. Sessions that ended before this node's start are not included.
final class EndedSessions: Sendable {
    /// At least this many ended sessions are remembered.
    private static let limit = 10_000

    private let ends = Mutex((recent: [SessionID: SessionEnd](), older: [SessionID: SessionEnd]()))

    subscript(session: SessionID) -> SessionEnd? {
        ends.withLock { $0.recent[session] ?? $0.older[session] }
    }

    func applied(_ result: TxnResult) {
        guard result.header.type == .closeSession, result.error == .ok else { return }
        let session = result.header.session
        // When the leader closes an expired session, the transaction has the cxid 0
        // (docs/internals/zookeeper/quorum-protocol.md, "Requests").
        let end = result.header.cxid == 0 ? SessionEnd.expired : .closed
        ends.withLock { ends in
            if ends.recent.count == EndedSessions.limit { ends = ([:], ends.recent) }
            ends.recent[session] = end
        }
    }
}
