package import History
package import Jute
package import Monitoring
package import NodeCore
package import Replica

/// The part of a node that other modules use. Tests can replace it. Any thread may use it. Each
/// completion is called exactly once, on a thread of the node.
package protocol NodeInterface: AnyObject, Sendable {
    var id: PeerID { get }
    /// Milliseconds since 1970.
    var startedAt: Int64 { get }
    /// Milliseconds since 1970. This clock can jump in both directions.
    var wallClock: Int64 { get }
    /// A clock that never jumps. Only the difference between two readings has a meaning.
    var steadyTime: Duration { get }
    var served: ServedTree { get }
    /// What every transaction changed.
    var history: ChangeHistory { get }
    /// Lets an administrator decide about this node while it is held.
    var recovery: RecoveryCoordinator { get }
    /// Digests of the served state, by zxid.
    var digests: [Zxid: UInt64] { get }
    /// Replaces the served state, which is wrong, with the leader's state.
    func distrust(_ reason: String)
    /// All requests and streams that wait for a change.
    var waits: WaitService { get }
    /// The sessions of requests that are in progress.
    var sessionUses: SessionRenewer { get }
    var roleSummary: RoleSummary { get }
    /// How long this node has been without a leader that has a quorum; nil if it has one.
    var leaderlessFor: Duration? { get }
    var status: NodeStatus { get }

    func submit(
        _ write: Write, _ caller: Caller, timeout: Duration,
        complete: @escaping SendableWriteCompletion)
    func linearize(timeout: Duration, complete: @escaping SendableReadCompletion)
    func wait(for zxid: Zxid, timeout: Duration, complete: @escaping SendableReadCompletion)
    func openSession(
        timeoutMs: Int32, timeout: Duration,
        complete: @escaping @Sendable (SessionID, WriteOutcome) -> Void)
    /// Writes a snapshot of the current state while writes continue.
    func takeSnapshot(complete: @escaping SnapshotCompletion)
    func touch(_ session: SessionID)
    /// Stores which other members have disks that are almost full.
    func setMembersWithFullDisks(full: Set<PeerID>)
    /// How a session ended; nil if this node does not know.
    func end(of session: SessionID) -> SessionEnd?
    /// The marks of the transactions that were applied since the last call.
    func takeChangeMarks() -> [ChangeMark]
    func keepAlive(
        _ session: SessionID, timeout: Duration, complete: @escaping @Sendable (Bool?) -> Void)
}
