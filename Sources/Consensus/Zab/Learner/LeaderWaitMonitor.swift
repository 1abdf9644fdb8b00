import Jute

/// Measures how long a learner has waited for its leader, and decides when to give the leader up.
///
/// At the limit, the learner *doubts* its leader: it stays connected, and asks the voters whether
/// they have a leader. It leaves only if a quorum has none, or has another one. So a single slow
/// link or disk costs neither a promise nor a half-received state.
///
/// This resembles Raft's pre-vote: a server asks the others before it disturbs a working leader.
/// Unlike there, it does not ask for votes, only whether the voters still have this leader.
///
/// - Source: docs/internals/zab.md, "Doubts".
struct LeaderWaitMonitor: Sendable {
    /// For how long the leader has kept this server waiting, without this server's own pauses.
    private(set) var waited: Milliseconds = 0
    /// The part of `waited` since the leader's last sign of life. It is less only in discovery.
    private(set) var silence: Milliseconds = 0
    /// For how long the leader may be silent even if a quorum waits, by its last heartbeat.
    private(set) var expectedSilence: Milliseconds = 0
    private var queueDelay: QueueDelay = QueueDelay()
    private var measuredAt: Milliseconds
    /// The longest time between two measurements, and the time between two questions.
    private let interval: Milliseconds
    private var nextQuestion: Milliseconds = .min
    /// When each voter last said that it does not work with this leader.
    private var dissentedAt: [PeerID: Milliseconds] = [:]

    /// Nil without a `silenceLimit`.
    init?(_ timing: Timing, now: Milliseconds) {
        guard let silenceLimit = timing.silenceLimit else { return nil }
        interval = max(1, silenceLimit / 2)
        measuredAt = now
    }

    /// Called when the leader has sent something, or when this server does not wait for it.
    mutating func restart(_ now: Milliseconds) {
        waited = 0
        silence = 0
        measuredAt = now
    }

    /// Called when the leader has taken one step of the discovery, which has one limit for all steps.
    mutating func noteDiscoveryStep(_ now: Milliseconds) {
        updateWaitTime(now)
        silence = 0
    }

    mutating func expectSilence(
        after heartbeat: Heartbeat, usualLimit: Milliseconds, _ now: Milliseconds
    ) {
        if let clock = heartbeat.transferClock {
            expectedSilence = max(usualLimit, 4 * queueDelay.measure(sentAt: clock, now: now))
        } else {
            expectedSilence = heartbeat.limit
            queueDelay = QueueDelay()
        }
    }

    /// When `updateWaitTime` must be called next.
    var nextMeasurement: Milliseconds { measuredAt + interval }

    /// If this call comes late, this server was paused. The delay does not count.
    mutating func updateWaitTime(_ now: Milliseconds) {
        let elapsed = min(max(0, now - measuredAt), interval)
        waited += elapsed
        silence += elapsed
        measuredAt = now
    }

    /// Returns whether a question to the voters is due. The caller must then send it.
    mutating func takeDueDoubt(_ now: Milliseconds) -> Bool {
        guard now >= nextQuestion else { return false }
        nextQuestion = now + interval
        return true
    }

    mutating func noteDissent(of voter: PeerID, now: Milliseconds) { dissentedAt[voter] = now }

    /// The voters that do not work with this leader now. They say so after each question, so older
    /// statements no longer count.
    func dissenters(_ now: Milliseconds) -> Set<PeerID> {
        Set(dissentedAt.filter { now - $0.value <= 2 * interval }.keys)
    }
}
