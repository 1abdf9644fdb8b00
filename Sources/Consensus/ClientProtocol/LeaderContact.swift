import Replica
import Zab

/// When this node last had contact with a leader that had a quorum.
///
/// - Source: docs/internals/client-protocol.md, "Elections".
final class LeaderContact {
    private(set) var last: Milliseconds = 0
    private var isAsking = false
    /// When the last pause of this process ended.
    private var resumedAt: Milliseconds = 0
    private var lookedAt: Milliseconds = 0

    /// Called when a quorum has confirmed something that was sent at this time.
    func recordConfirmation(sentAt time: Milliseconds) { last = max(last, time) }

    /// Asks for a new confirmation, if one is due for sessions with this timeout.
    func renew(with replica: Replica, timeoutMs: Int64, _ now: Milliseconds) {
        if now - exchange(&lookedAt, with: now) > max(250, timeoutMs / 16) { resumedAt = now }
        guard replica.canRelay else { return }
        let isCheap = replica.status.isLedByAviary
        // A PING may have waited in the socket during a pause. So a read must succeed first.
        if !isCheap, last >= resumedAt, let time = replica.pingedAt {
            recordConfirmation(sentAt: time)
        }
        guard !isAsking, now - last >= (isCheap ? min(500, timeoutMs / 16) : timeoutMs / 3) else {
            return
        }
        isAsking = true
        replica.linearize(deadline: now + timeoutMs, now: now) { [self] outcome in
            isAsking = false
            if outcome == .ready { recordConfirmation(sentAt: now) }
        }
    }
}
