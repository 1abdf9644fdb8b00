import Zab

/// Decides when the replica's timer fires, and when heartbeats cannot wait for it.
struct ReplicaTimer {
    private var isSet = false
    private var timerAt = Milliseconds.max
    private var nextBusyHeartbeat: Milliseconds = 0
    /// Whether a long step was announced since the timer last fired. Further long steps may follow,
    /// so all heartbeats until the next tick ask the learners for a grace period.
    var isInLongWork = false
    private let interval: Milliseconds?
    private let syncPeriod: Milliseconds

    init(_ timing: Timing) {
        interval = timing.heartbeatInterval
        syncPeriod = timing.syncPeriod
    }

    /// The new delay of the timer; nil if it already fires earlier. A timer that fires too early costs
    /// little. If it fires too late, the node can lose its leader.
    mutating func delay(until wanted: Milliseconds, now: Milliseconds) -> Milliseconds? {
        let deadline = max(now + 1, min(wanted, now + 250))
        guard deadline < timerAt || !isSet else { return nil }
        (timerAt, isSet) = (deadline, true)
        return deadline - now
    }

    mutating func fired() { (isSet, isInLongWork) = (false, false) }

    /// Whether to send heartbeats in the middle of a long turn, in which the timer cannot fire.
    /// Otherwise a burst of costly requests would cause an election. A turn that lasts for
    /// `syncLimit` ticks should cause one.
    mutating func isHeartbeatDue(_ now: Milliseconds) -> Bool {
        guard now > timerAt, now >= nextBusyHeartbeat, let interval, now - timerAt >= interval / 2,
            now - timerAt < syncPeriod
        else { return false }
        nextBusyHeartbeat = now + interval
        return true
    }
}
