/// Measures how long a leader's heartbeats wait in the network during one transfer.
///
/// When a long queue overflows, TCP delivers nothing for one or more round trips. That looks like a
/// frozen leader, except that the delay has grown before.
struct QueueDelay: Sendable {
    /// The difference between the two servers' clocks, by the fastest heartbeat.
    private var leastOffset: Int32?

    /// Returns by how much this heartbeat was slower than the fastest one.
    mutating func measure(sentAt clock: Int32, now: Milliseconds) -> Milliseconds {
        let offset = Int32(truncatingIfNeeded: now) &- clock
        let delay = offset &- (leastOffset ?? offset)
        if delay <= 0 { leastOffset = offset }
        return Milliseconds(max(0, delay))
    }
}
