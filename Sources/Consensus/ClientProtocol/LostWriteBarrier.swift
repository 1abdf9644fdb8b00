import Jute
import Replica
import Zab

/// Finds out when the writes that are unanswered after the loss of a leader can no longer be
/// committed. Each loss has its own object, so a late answer cannot settle a later loss.
final class LostWriteBarrier {
    /// The epoch of the leader that was lost.
    private let epoch: Epoch
    private var hasBarrier = false
    private var isAsking = false
    private let onAnswer: () -> Void

    init(after epoch: Epoch, onAnswer: @escaping () -> Void) {
        self.epoch = epoch
        self.onAnswer = onAnswer
    }

    /// If the result is false, `onAnswer` is called when it is worth asking again.
    ///
    /// - Precondition: The replica is synchronized with an Aviary leader.
    func isSettled(at replica: Replica, _ now: Milliseconds) -> Bool {
        if hasBarrier || replica.status.epoch > epoch { return true }
        if exchange(&isAsking, with: true) { return false }
        // The same leader may still work on the requests of the earlier connection.
        replica.submit(.barrier, Caller(identities: []), deadline: now + 10_000, now: now) {
            [self] outcome in
            if case .committed = outcome { hasBarrier = true }
            isAsking = false
            onAnswer()
        }
        return false
    }
}
