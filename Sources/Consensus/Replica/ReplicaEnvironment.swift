package import Jute
package import Zab
package import ZnodeTree

/// What a replica needs from outside: sockets, disk and clocks, real or simulated.
///
/// Everything is called on the replica's thread. A method that is "durable on return" waits until
/// the data are on the disk. The methods throw no errors: if the disk fails, the node leaves the
/// ensemble.
package protocol ReplicaEnvironment: AnyObject {
    func perform(_ effect: NetworkEffect)
    /// Anything that must be durable is durable on return.
    func perform(_ effect: DiskEffect)
    func report(_ notice: Notice)

    // MARK: Disk

    /// Cuts the log after a transaction. Durable on return.
    ///
    /// - Parameter zxid: The last transaction to keep.
    /// - Returns: What the disk has done. After a failure of the disk, the result has no meaning.
    func truncateLog(after zxid: Zxid) -> TruncationOutcome
    /// Called when the served tree has this transaction.
    func applied(_ result: TxnResult)
    /// Called when another state has replaced the served tree. The new state contains all
    /// transactions up to `zxid`, but `applied` is not called for any transaction that is only in
    /// the new state.
    ///
    /// - Parameters:
    ///   - zxid: The last transaction of the new state.
    ///   - former: How the replaced state differs from the new one.
    func replacedState(through zxid: Zxid, insteadOf former: ReplacedStateDifference)
    /// Called when a leader begins to send its whole state.
    func beginReceivingState(_ zxid: Zxid)
    func discardReceivedState()
    /// Writes the next part of a leader's state to the disk.
    func receiveStateChunk(_ chunk: [UInt8])
    /// Replaces the old state on disk by the received one, and then sends `Input.snapshotInstalled`.
    ///
    /// - Parameters:
    ///   - zxid: The last transaction of the state.
    ///   - digest: The digest of the state; nil if the state is not exact.
    ///   - ends: The ends of the epochs in the state's history.
    ///   - losesTransactions: Whether the old state has committed transactions that the new state
    ///     lacks.
    func installReceivedState(
        _ zxid: Zxid, digest: UInt64?, _ ends: EpochEnds, losesTransactions: Bool)
    /// Waits until everything appended to the log is on the disk. If this takes long, the
    /// environment may return false, and send `Input.drained` itself later.
    ///
    /// - Returns: Whether the log is on the disk. Also false if the node has left the ensemble.
    func drainLog() -> Bool
    /// Whether so much of the history is not on the disk yet that further changes could be lost from
    /// it. The writes of clients stop earlier.
    var isHistoryFull: Bool { get }
    /// Whether a snapshot is being written. There is only one at a time.
    var isSavingSnapshot: Bool { get }
    /// Writes a snapshot in the background, for the next start.
    ///
    /// - Parameters:
    ///   - view: The state.
    ///   - ends: The ends of the epochs in the state's history.
    func saveSnapshot(of view: DataTree, _ ends: EpochEnds)

    // MARK: Others

    func statusChanged(_ status: Status)
    /// Called when the node's own session is open, so that the node can publish its address.
    func announceNode(_ session: SessionID)
    /// Called before one step that keeps the thread busy for long. Sends
    /// `Peer.heartbeatsWhileBusy(isBeforeLongWork: true)` at once.
    func beginLongWork()
    /// Called between many short steps. Sends heartbeats if they are overdue. It must not use the
    /// served tree, which may be locked.
    func continueWork()
    /// Milliseconds since 1970, for the time of transactions.
    var wallClock: Int64 { get }
}

/// How a replaced state differs from the new one.
package enum ReplacedStateDifference: Sendable {
    /// The old state is the same as the new one.
    case same
    /// The old state was older, or it came from another history.
    case other
    /// The old state may have been wrong.
    case wrong
}

extension ReplicaEnvironment {
    /// Call this before one step that may keep this thread busy for long. Otherwise the learners
    /// would give up this leader, and the next leader might fail at the same step.
    ///
    /// - Parameter microseconds: A rough estimate for a slow machine.
    package func expectWork(microseconds: Int) {
        if microseconds >= 100_000 { beginLongWork() }
    }

    /// Call this before the end of a session is prepared or applied.
    func expectWork(closing session: SessionID, in served: ServedTree) {
        expectWork(microseconds: 5 * served.read { $0.ephemeralCount(of: session) })
    }
}
