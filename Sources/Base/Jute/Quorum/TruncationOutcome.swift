/// What a server's disk has done for a leader's TRUNC.
package enum TruncationOutcome: Equatable, Sendable {
    /// The log now ends with `last`. This is the requested transaction, or an earlier one if the
    /// log ends before the requested transaction. If `reload` is true, a snapshot was set aside
    /// too, so the state in memory must be read from the disk again.
    case truncated(last: Zxid, reload: Bool)
    /// The snapshots and the log do not contain the state at the requested transaction. The log
    /// was not cut, and the leader has to send its whole state.
    case needsSnapshot
}
