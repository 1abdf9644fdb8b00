/// Decides whether a pause of the process extends a session. It begins anew with each renewal.
///
/// A server cannot read renewals during a pause, so the length of the pause is added to the
/// session. But a server that is overloaded seems to pause all the time, and must still end the
/// session of a dead client. Between its pauses, it does read renewals. So only a few pauses are
/// added after the time by which a live client would have renewed the session.
package struct PauseGrace: Sendable {
    private let renewedUntil: Int64
    private var latePausesLeft = 4

    /// - Parameter renewedUntil: When the timeout of the last renewal ends, without any pause.
    package init(renewedUntil: Int64) { self.renewedUntil = renewedUntil }

    /// Counts a pause, and returns whether it extends the session.
    package mutating func admitsPause(since start: Int64) -> Bool {
        if start < renewedUntil { return true }
        guard latePausesLeft > 0 else { return false }
        latePausesLeft -= 1
        return true
    }
}
