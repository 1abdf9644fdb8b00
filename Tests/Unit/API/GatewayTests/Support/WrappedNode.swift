import History
import Jute
import Monitoring
import Node
import NodeCore
import Replica

/// A real node, of which a test replaces some parts.
protocol WrappedNode: NodeInterface {
    var node: Node { get }
}

extension WrappedNode {
    var wallClock: Int64 { node.wallClock }
    var steadyTime: Duration { node.steadyTime }
    var id: PeerID { node.id }
    var startedAt: Int64 { node.startedAt }
    var served: ServedTree { node.served }
    var history: ChangeHistory { node.history }
    var recovery: RecoveryCoordinator { node.recovery }
    var digests: [Zxid: UInt64] { node.digests }
    var waits: WaitService { node.waits }
    var sessionUses: SessionRenewer { node.sessionUses }
    /// It plays one of several voters.
    var roleSummary: RoleSummary {
        RoleSummary(role: node.roleSummary.role, hasServed: node.roleSummary.hasServed)
    }
    var leaderlessFor: Duration? { node.leaderlessFor }
    var status: NodeStatus { node.status }

    func distrust(_ reason: String) { node.distrust(reason) }
    func takeSnapshot(complete: @escaping SnapshotCompletion) {
        node.takeSnapshot(complete: complete)
    }
    func touch(_ session: SessionID) { node.touch(session) }
    func setMembersWithFullDisks(full: Set<PeerID>) { node.setMembersWithFullDisks(full: full) }
    func end(of session: SessionID) -> SessionEnd? { node.end(of: session) }
    func takeChangeMarks() -> [ChangeMark] { node.takeChangeMarks() }

    func wait(for zxid: Zxid, timeout: Duration, complete: @escaping SendableReadCompletion) {
        node.wait(for: zxid, timeout: timeout, complete: complete)
    }

    func openSession(
        timeoutMs: Int32, timeout: Duration,
        complete: @escaping @Sendable (SessionID, WriteOutcome) -> Void
    ) {
        node.openSession(timeoutMs: timeoutMs, timeout: timeout, complete: complete)
    }

    func keepAlive(
        _ session: SessionID, timeout: Duration, complete: @escaping @Sendable (Bool?) -> Void
    ) {
        node.keepAlive(session, timeout: timeout, complete: complete)
    }

    func submit(
        _ write: Write, _ caller: Caller, timeout: Duration,
        complete: @escaping SendableWriteCompletion
    ) {
        node.submit(write, caller, timeout: timeout, complete: complete)
    }

    func linearize(timeout: Duration, complete: @escaping SendableReadCompletion) {
        node.linearize(timeout: timeout, complete: complete)
    }
}
