import Jute
import Logging
import Replica
import Storage
import Zab
import ZnodeTree

// If the files of a running node are deleted, its memory may have the only copy of the state. So
// the node leaves the ensemble, writes that state to new files, and restarts with them.
extension Core {
    /// Before its first leader, a node may know already that files are missing.
    private var hadAllFiles: Bool {
        statusBuilder.hasServed
            || replica.map { $0.peer.state.integrity == .trusted && $0.isStateTrusted } == true
    }

    /// Looks at the files twice a second, on a queue, so that a write costs nothing more. Only a
    /// finding that lasts counts.
    func watchFiles(on queue: any WorkQueue, wereMissing: Bool = false) {
        guard participation.isActive || participation == .waitingForSpace else { return }
        let isDue = hadAllFiles
        queue.run(after: .milliseconds(500)) { [threads, directory = storage.directory] in
            let loss = isDue ? directory.lossOfFiles : nil
            threads.post { core in
                guard let loss else { return core.watchFiles(on: queue) }
                guard wereMissing else { return core.watchFiles(on: queue, wereMissing: true) }
                core.storageFailed(loss, "the files of this node are gone")
            }
        }
    }

    /// Asked before a node that has left ends or restarts by itself. People delete files because the disk
    /// is full, and the room that this makes must not cost the last copy of the state.
    func mayForgetState() -> Bool {
        if participation != .rewriting, hadAllFiles, let loss = storage.directory.lossOfFiles {
            storageFailed(loss, "the files of this node are gone")
        }
        return participation != .rewriting
    }

    /// Called when the node has left the ensemble.
    func rewriteFiles() {
        guard let replica else { return }
        let (tree, known, status) = (served.view(), replica.peer.state, replica.status)
        // While a leader's state arrives, the log and the served tree belong to different histories.
        let isWhole =
            hadAllFiles && known.integrity == .trusted && replica.isStateTrusted
            && (status.phase != .synchronization || status.synchronizedBy != .snap)
            && known.log.floor <= tree.lastApplied && tree.lastApplied <= known.log.lastLogged
        let state = StateInMemory(
            tree: tree, tail: isWhole ? Array(known.log.logged(after: tree.lastApplied)) : nil,
            ends: known.log.ends.list, epochs: (storage.epochs.accepted, storage.epochs.current)
        )
        rewrite(state, known, isFirstAttempt: true)
    }

    private func rewrite(_ state: StateInMemory, _ known: PeerState, isFirstAttempt: Bool) {
        let (directory, hasLines, now) = (storage.directory, settings.own == nil, wallClock)
        storage.snapshots.queue.run { [threads] in
            let result = Result { () throws(StorageError) in
                try directory.rewrite(state, as: known.id, now: now) { new throws(StorageError) in
                    try new.setVoters(known.ensemble.voters)
                    try new.setZooKeeperHistory(known.hasZooKeeperLog)
                    guard let members = known.memberships else { return }
                    // This file is beside the folders that are replaced.
                    try directory.markers.save(
                        committed: members.committed, announced: members.announced,
                        own: members.own, hasLines: hasLines)
                }
            }
            threads.post { core in
                guard case .failure(let error) = result else {
                    core.logger.notice("this node has written its state again, and restarts")
                    return core.recoveryCoordinator.restartNow()
                }
                if isFirstAttempt || !error.mayPass { core.reportFailedRewriting(error) }
                guard error.mayPass else { return }
                core.schedule(after: 1_000) { core in
                    guard core.participation == .rewriting else { return }
                    core.rewrite(state, known, isFirstAttempt: false)
                }
            }
        }
    }

    private func reportFailedRewriting(_ error: StorageError) {
        if case .refused = error {
            participation = .failed(error, wasFull: false)
            publishStatus()
        }
        let advice =
            error.mayPass
            ? "Do not restart this node: it tries again every second"
            : "Unless other members have them, save the znodes that you need before a restart, from /v1/tree/?consistency=local"
        logger.critical("the state cannot be written again: \(error). \(advice)")
    }
}

extension DataDirectory {
    /// The log and the snapshots report a disk that fails, so other errors do not count here.
    fileprivate var lossOfFiles: StorageError? {
        do throws(StorageError) {
            try checkFilesRemain()
            return nil
        } catch {
            return if case .lostFiles = error { error } else { nil }
        }
    }
}

extension StorageError {
    /// Whether another attempt to write the state may succeed. It writes new files, so it repeats no
    /// failed sync.
    fileprivate var mayPass: Bool {
        switch self {
        case .lostFiles: true
        case .disk(let error):
            [.noSpace, .notFound, .notPermitted].contains(error.reason)
                && error.operation != .syncDirectory
        default: false
        }
    }
}
