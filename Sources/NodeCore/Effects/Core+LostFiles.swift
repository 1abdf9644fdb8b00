import Jute
import Logging
import Replica
import Storage
import Zab
import ZnodeTree

// If the files of a running node are deleted, its memory may have the only copy of the state. So
// the node leaves the ensemble, writes that state to new files, and restarts with them.
extension Core {
    /// Looks at the files twice a second, on a queue, so that a write costs nothing more. Only a
    /// finding that lasts counts.
    func watchFiles(on queue: any WorkQueue, wereMissing: Bool = false) {
        guard participation.isActive else { return }
        // Before its first leader, a node may know already that files are missing.
        let isDue = statusBuilder.hasServed
        queue.run(after: .milliseconds(500)) { [threads, directory = storage.directory] in
            let result = Result { () throws(StorageError) in
                if isDue { try directory.checkFilesRemain() }
            }
            threads.post { core in
                // The log and the snapshots report a disk that fails.
                guard case .failure(let error) = result, case .lostFiles = error else {
                    return core.watchFiles(on: queue)
                }
                guard wereMissing else { return core.watchFiles(on: queue, wereMissing: true) }
                core.storageFailed(error, "the files of this node are gone")
            }
        }
    }

    /// Called when the node has left the ensemble, before its replica stops.
    func rewriteFiles() {
        guard let replica else { return }
        let (tree, known) = (served.view(), replica.peer.state)
        let isWhole =
            statusBuilder.hasServed && known.integrity == .trusted && replica.isStateTrusted
            && replica.status.phase != .synchronization && known.log.floor <= tree.lastApplied
        let state = StateInMemory(
            tree: tree, tail: isWhole ? Array(known.log.logged(after: tree.lastApplied)) : nil,
            ends: known.log.ends.list, epochs: (storage.epochs.accepted, storage.epochs.current)
        )
        let (directory, hasLines, now) = (storage.directory, settings.own == nil, wallClock)
        storage.snapshots.queue.run { [logger, recoveryCoordinator] in
            do throws(StorageError) {
                try directory.rewrite(state, as: known.id, now: now) {
                    markers throws(StorageError) in
                    try markers.setVoters(known.ensemble.voters)
                    try markers.setZooKeeperHistory(known.hasZooKeeperLog)
                    guard let members = known.memberships else { return }
                    try markers.save(
                        committed: members.committed, announced: members.announced,
                        own: members.own,
                        hasLines: hasLines)
                }
                logger.notice("this node has written its state again, and restarts")
                recoveryCoordinator.restartNow()
            } catch {
                logger.critical(
                    """
                    the state cannot be written again: \(error). Unless other members have them, save \
                    the znodes that you need before a restart, from /v1/tree/?consistency=local
                    """)
            }
        }
    }
}
