import Jute

/// Measures for how long a leader has been unsteady without committing anything.
///
/// A leader that loses packets may be heard before each single wait is over, and still get no write
/// through. So this adds the waits up, also across connections to the same leader. A slow disk or a thin
/// line does not count, because the leader's bytes then arrive steadily.
///
/// - Source: docs/internals/zab.md, "A leader that loses packets".
struct StallMeter: Sendable {
    /// From the beginning of the first delay to the end of the last one, without this server's pauses.
    private(set) var length: Milliseconds = 0
    /// For how long a commit has been due. While none is due, the leader's delays cost no write.
    private(set) var waitForCommit: Milliseconds = 0
    /// Whether this server has forwarded a write since the last commit.
    var hasForwarded: Bool = false
    private var leader: PeerID?
    private var steadyFor: Milliseconds = 0
    private var measuredAt: Milliseconds = 0

    /// Called when this server begins to follow. If it only returns, the time in between counts too.
    mutating func follow(_ next: PeerID, _ timing: Timing, now: Milliseconds) {
        if next == leader, length > 0, now - measuredAt < timing.syncPeriod {
            length += now - measuredAt
            waitForCommit += now - measuredAt
        } else {
            end()
        }
        (leader, measuredAt) = (next, now)
    }

    /// - Parameters:
    ///   - delay: For how long the leader has been late now; nil if it is not.
    ///   - awaitsCommit: Whether a proposal or a synchronization is under way.
    ///   - silenceLimit: The stall ends if the leader is steady for twice this time.
    ///   - now: The time. A late call shows a pause of this server.
    mutating func measure(
        delay: Milliseconds?, awaitsCommit: Bool, silenceLimit: Milliseconds, now: Milliseconds
    ) {
        let step = min(now - measuredAt, silenceLimit / 2)
        steadyFor += step
        waitForCommit = awaitsCommit || hasForwarded ? waitForCommit + step : 0
        measuredAt = now
        if let delay {
            length = length == 0 ? delay : length + steadyFor
            steadyFor = 0
        } else if length > 0, steadyFor >= 2 * silenceLimit {
            end()
        }
    }

    /// Called for each commit, and while the leader has announced a delay.
    mutating func end() { (length, waitForCommit, hasForwarded) = (0, 0, false) }
}
