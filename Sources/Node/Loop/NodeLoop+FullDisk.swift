import Dispatch
import Jute
import Replica
import Storage
import Zab
import ZnodeTree

/// How a node frees its disk of its own old files.
extension NodeLoop {
    /// While the log is long, the size of a snapshot does not count as free space.
    func keepRoomForSnapshot() {
        spaceGuard.note(
            overdueSnapshotBytes: storage.isLogLong ? served.read { $0.snapshotBytes } : 0)
    }

    /// Called at the start. If the log is long, begins a snapshot before a leader adds to the log.
    func shortenLongLog() {
        // The folder of a held node may belong to another ensemble.
        guard storage.isLogLong, initialHold == nil else { return }
        batch { replica, _ in
            if replica.peer.state.integrity == .trusted { replica.requestSnapshot() }
        }
    }

    /// Called every few seconds while the disk is nearly full.
    func makeRoom(_ replica: Replica) {
        // If a disk is missing or wrong, the two folders do not belong together. A snapshot in one
        // of them must not replace files in the other.
        let isMismatched =
            storage.directory.lacksIdentity && replica.peer.state.integrity != .trusted
        if hasDiskFailed || isMismatched { return }
        let snapshots = storage.snapshots
        if spaceGuard.waitsForSpace {
            let bytes = replica.bytesSinceSnapshot
            snapshots.queue.async { snapshots.prepareComeback(logAfterSnapshot: bytes) }
        } else if !hasLeft {
            let awaited = replica.peer.oldestAwaited
            snapshots.queue.async { snapshots.purge(awaited: awaited) }
            let isSaved = snapshots.lastSaved == served.read { $0.lastApplied }
            if isSaved { endNewestLog() } else { replica.requestSnapshot() }
        }
    }

    /// The newest log can be purged only when a transaction has begun the next one. Clients may
    /// never send one, because their writes are refused. So the node sends an empty write.
    private func endNewestLog() {
        let snapshots = storage.snapshots
        snapshots.queue.async { [shared] in
            if snapshots.isNewestLogLong { shared.post { loop, _ in loop.sendEmptyWrite() } }
        }
    }

    /// Its outcome does not matter: if it fails, the next call of `makeRoom` sends another one.
    private func sendEmptyWrite() {
        submit(.barrier, Caller(identities: []), deadline: now + 5_000) { _ in }
    }
}
