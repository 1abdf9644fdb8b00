import Replica
package import Storage
import Zab
import ZnodeTree

extension Core {
    /// Removes old files until the disk of the backups has `freeBytes`. See `ReclaimPlan`.
    ///
    /// - Parameters:
    ///   - freeBytes: How much should be free.
    ///   - kinds: The files that share their disk with the backups.
    ///   - complete: Called on any thread. A node that is not synchronized removes nothing, because a
    ///     repair or an administrator may need the old files. So the backups free space for a
    ///     leader's state.
    package func reclaim(
        freeBytes: Int, among kinds: Set<PurgePlanner.Kind>,
        complete: @escaping @Sendable (ReclaimResult) -> Void
    ) {
        guard let replica, participation.isActive, replica.status.isSynchronized else {
            return complete(ReclaimResult())
        }
        storage.snapshots.queue.run {
            [snapshots = storage.snapshots, longLogBytes, awaited = replica.peer.oldestAwaited] in
            complete(
                snapshots.reclaim(
                    freeBytes: freeBytes, among: kinds, longLogBytes: longLogBytes, awaited: awaited
                ))
        }
    }

    /// Takes a snapshot, unless another one has shortened the log since `reclaim`.
    func shortenLogForBackups() {
        if participation.isActive, longLogBytes > 0 { replica?.requestSnapshot() }
    }

    /// See `ReclaimPlan.Stock`.
    private var longLogBytes: Int {
        let logBytes = replica?.bytesSinceSnapshot ?? 0
        let snapshotBytes = served.read { $0.snapshotBytes }
        return ReclaimPlan.isWorthSnapshot(logBytes: logBytes, snapshotBytes: snapshotBytes)
            ? logBytes : 0
    }
}
