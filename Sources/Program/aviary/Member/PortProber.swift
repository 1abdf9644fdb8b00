import Basics
import Monitoring
import Node
import NodeCore
import PeerTransport
import Replica
import Synchronization
import Zab

/// Tries the ports of the other members of a managed ensemble, when `PortChecks` says so.
final class PortProber: Sendable {
    private let node: Node
    private let members: ClusterMonitor
    private let tls: MemberTLS
    private let checks = Mutex(PortChecks())
    private let startedAt: ContinuousClock.Instant = .now

    init(_ node: Node, _ members: ClusterMonitor, tls: MemberTLS) {
        self.node = node
        self.members = members
        self.tls = tls
    }

    var report: PortReport { checks.withLock { $0.report } }

    private var now: Milliseconds { (ContinuousClock.now - startedAt).milliseconds }

    /// - Returns: Whether a member refuses this node's key as that of a removed member.
    func run() async -> Bool {
        let status = node.status
        let others = status.membership.servers.filter { $0.id != node.id }
        let running = status.connected.union(members.datedReports.filter(\.value.isReachable).keys)
        let due = checks.withLock { $0.dueAddresses(among: others, running: running, now: now) }
        let results = await PortProbe.run(due.map { PeerAddress($0) }, with: tls)
        checks.withLock { checks in
            for address in due {
                checks.recordResult(
                    address, isReached: results[PeerAddress(address)] != .failed, now: now)
            }
        }
        return results.values.contains(.revoked)
    }
}
