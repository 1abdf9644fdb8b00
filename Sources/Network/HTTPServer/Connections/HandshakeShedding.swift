/// Load shedding: decides which new TLS connections are closed before their handshakes.
///
/// The kernel hands out the oldest connection first. Once the wait in its queue is longer than the
/// clients' timeout, each handshake would be for a client that gives up and queues again.
///
/// - Source: docs/internals/overload.md, "Storms of connections".
struct HandshakeShedding {
    enum Verdict {
        case serve
        /// The client has closed the connection.
        case abandoned
        /// The client would probably give up before its answer.
        case late
    }

    /// A connection that has waited for less than this shows that the loop keeps up.
    private static let shortWaitMs: UInt32 = 250
    private static let maxWaitMs: UInt32 = 1_000
    /// For how many nanoseconds the loop tries to catch up before it closes a live connection.
    private static let grace: UInt64 = 1_000_000_000
    /// A queue of this length is soon empty, however old its connections are.
    private static let shortQueue: UInt32 = 32

    /// Since this time, the loop has accepted connections without a pause, and all had to wait.
    private var behindSince: UInt64 = 0
    private var lastAccepted: UInt64 = 0

    mutating func verdict(
        hasLeft: Bool, waitedMs: UInt32, now: UInt64, queueLength: () -> UInt32
    ) -> Verdict {
        let hasPaused = now > lastAccepted + Self.grace
        lastAccepted = now
        if hasPaused { behindSince = now }
        if hasLeft { return .abandoned }
        if waitedMs < Self.shortWaitMs { behindSince = now }
        let isLate = waitedMs > Self.maxWaitMs && now > behindSince + Self.grace
        return isLate && queueLength() > Self.shortQueue ? .late : .serve
    }
}
