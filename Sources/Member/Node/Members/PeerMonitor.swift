import Basics
import Jute
package import Monitoring
import NodeCore
import PeerTransport
import Synchronization

/// Checks the health of the other members and this node's own clock, a few times a second. Each
/// change is logged once.
package final class PeerMonitor: Sendable {
    private struct State {
        var detector: FailureDetector
        var clock = ClockMonitor()
        var connected: Set<PeerID> = []
        var isDiskSlow = false
    }

    private let state: Mutex<State>

    /// - Parameter timeout: `syncLimit` ticks.
    init(timeout: Duration) {
        state = Mutex(State(detector: FailureDetector(timeout: timeout, now: .now)))
    }

    package var detector: FailureDetector { state.withLock { $0.detector } }

    package var clock: ClockMonitor { state.withLock { $0.clock } }

    /// Checks the health of the other members, and this node's clock and disk.
    ///
    /// - Parameters:
    ///   - evidence: What is known about each of the other members.
    ///   - status: This node's status.
    ///   - offsets: For each other member, the least time by which its clock is ahead of this
    ///     node's clock.
    /// - Returns: A line for each change since the last call, and the members whose connections
    ///   were lost since the last call.
    func checkHealth(
        _ evidence: [PeerID: PeerEvidence], _ status: NodeStatus, offsets: [Duration]
    ) -> (lines: [String], lost: Set<PeerID>) {
        state.withLock { state in
            let now = ContinuousClock.now
            var lines = state.detector.updateHealth(at: evidence, now: now).map(\.line)
            let wall = WallClock.now
            // A pause between the readings of the two clocks would look like a jump. Such readings
            // are not used.
            let steady = ContinuousClock.now
            if steady - now < .milliseconds(100),
                let jump = state.clock.detectJump(wall: wall, steady: steady)
            {
                lines.append("the wall clock has jumped by \(jump.milliseconds) ms")
            }
            if state.clock.checkSkew(offsets) {
                lines.append("the wall clock differs from the other members'")
            }
            if status.isDiskSlow, !state.isDiskSlow {
                lines.append("the disk is slow: a sync of the log takes longer than the limit")
            }
            state.isDiskSlow = status.isDiskSlow
            defer { state.connected = status.connected }
            return (lines, state.connected.subtracting(status.connected))
        }
    }
}

extension FailureDetector.HealthChange {
    fileprivate var line: String {
        let milliseconds = after.milliseconds
        guard let failure else { return "server \(peer) works again, after \(milliseconds) ms" }
        return
            "server \(peer) has failed: \(failure.explanation), last heard \(milliseconds) ms ago"
    }
}
