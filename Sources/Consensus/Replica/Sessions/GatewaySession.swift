import Jute

/// The node's own session. The node uses it for writes of clients that have no session, because a
/// leader refuses a write without an open session.
///
/// - Source: docs/internals/zookeeper/semantics.md, "Sessions".
enum GatewaySession: Equatable {
    case none
    /// The node has sent a createSession, which is not applied yet.
    case creating(SessionID)
    case open(SessionID)

    var live: SessionID? {
        if case .open(let session) = self { session } else { nil }
    }
}
