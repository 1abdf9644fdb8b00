package import Jute
import Logging
import Replica
package import Storage
package import Zab
package import ZnodeTree

extension Core {
    package func perform(_ effect: DiskEffect) {
        guard participation.isActive else { return }
        switch effect {
        case .append(let proposal, let generation):
            storage.append(proposal, generation: generation)
        case .readLog(let zxid, let learner):
            guard let log = replica?.peer.state.log else { return }
            storage.readLog(after: zxid, through: min(log.durable, log.lastCommitted)) {
                [threads] proposals in
                threads.post { $0.step(.logRead(proposals, for: learner)) }
            }
        case .saveAcceptedEpoch(let epoch):
            performSlowDiskOperation("the accepted epoch cannot be saved") {
                () throws(StorageError) in
                try storage.save(accepted: epoch)
            }
        case .saveCurrentEpoch(let epoch):
            performSlowDiskOperation("the current epoch cannot be saved") {
                () throws(StorageError) in
                try storage.save(current: epoch)
            }
        case .saveLoss(let zxid):
            performDiskOperation("the integrity of the history cannot be saved") {
                () throws(StorageError) in
                try storage.directory.markers.recordLoss(.through(zxid))
            }

        case .saveMembers(let committed, let announced):
            saveMembers(committed, announced)

        case .trustLog:
            performDiskOperation("the integrity of the history cannot be saved") {
                () throws(StorageError) in
                try storage.directory.clearLoss()
            }

        case .restart(let reason):
            restart(because: reason)
        }
    }

    /// Performs an operation on the disk. If it fails, the node leaves the ensemble.
    private func performDiskOperation(_ failure: String, _ action: () throws(StorageError) -> Void)
    {
        do throws(StorageError) {
            try action()
        } catch {
            storageFailed(error, failure)
        }
    }

    /// Like `performDiskOperation`, and tells the protocol that others were not silent in this time.
    private func performSlowDiskOperation(
        _ failure: String, _ action: () throws(StorageError) -> Void
    ) {
        let start = now
        performDiskOperation(failure, action)
        step(.wasBusy(for: now - start))
    }

    func saveKindOfLeader() {
        guard participation.isActive, let isZooKeeper = replica?.peer.state.hasZooKeeperLog,
            exchange(&hasZooKeeperLog, with: isZooKeeper) != isZooKeeper
        else { return }
        performDiskOperation("the kind of the leader cannot be saved") { () throws(StorageError) in
            try storage.directory.markers.setZooKeeperHistory(isZooKeeper)
        }
    }

    func saveMembers(_ committed: Membership, _ announced: Membership?) {
        performSlowDiskOperation("the members cannot be saved") { () throws(StorageError) in
            try storage.directory.markers.save(
                committed: committed, announced: announced,
                own: replica?.peer.state.memberships?.own, hasLines: settings.own == nil)
        }
        operatorLog.report(committed, at: settings.id)
        guard replica?.peer.state.memberships?.wrongAddress != nil else { return }
        // In this second, the node can name its successor, or learn of newer members.
        schedule(after: 1_000) { $0.failIfDisplaced() }
    }

    private func failIfDisplaced() {
        guard let replica else { return }
        if let problem = replica.peer.state.memberships?.wrongAddress {
            logger.critical("\(problem)")
            return host.fail(problem)
        }
        // The protocol has stopped looking for a leader meanwhile.
        if !replica.status.isSynchronized { restart(because: "the members have its address again") }
    }

    // MARK: The log

    package func handleLogCompletion(_ completion: LogCompletion) {
        switch completion {
        case .persisted(let generation, let zxid):
            replica?.logged(through: zxid, generation: generation, now: now)
        case .failed(let error): storageFailed(error, "the log cannot be written")
        }
    }

    package func drainLog() -> Bool {
        guard participation.isActive else { return false }
        var isDrained = false
        performDiskOperation("the log cannot be written") { () throws(StorageError) in
            storage.flushAppends()
            isDrained = try storage.log.drain { [threads] in
                threads.post { core in
                    if core.participation.isActive { core.step(.drained) }
                }
            }
        }
        return isDrained && participation.isActive
    }

    package func truncateLog(after zxid: Zxid) -> TruncationOutcome {
        var outcome = TruncationOutcome.needsSnapshot
        guard participation.isActive else { return outcome }
        logger.info("cutting the log after \(zxid)")
        performDiskOperation("the log cannot be cut") { () throws(StorageError) in
            outcome = try storage.truncate(after: zxid)
        }
        return outcome
    }

    // MARK: Whole states

    package func beginReceivingState(_ zxid: Zxid) {
        if participation.isActive { storage.beginReceivingState(zxid) }
    }

    package func discardReceivedState() { storage.discardReceivedState() }

    package func receiveStateChunk(_ chunk: [UInt8]) {
        guard participation.isActive else { return }
        storage.receiveStateChunk(chunk)
    }

    package func installReceivedState(
        _ zxid: Zxid, digest: UInt64?, _ ends: EpochEnds, losesTransactions: Bool
    ) {
        guard participation.isActive else { return }
        if losesTransactions {
            logger.warning(
                """
                this node discards committed writes that the leader lacks; its old files will be in \
                aviary-detached (docs/operations/recovery.md)
                """)
        }
        let bytes = replica?.receivedBytes ?? 0
        storage.installReceivedState(
            bytes: bytes, digest: digest.map { SnapshotDigest(zxid: zxid, digest: $0) }, ends,
            losesTransactions: losesTransactions, replacesWrongState: replica?.isDistrusted == true
        ) { [threads] result in
            threads.post { core in
                switch result {
                case .success: core.step(.snapshotInstalled)
                case .failure(let error):
                    core.storageFailed(
                        error, "the leader's state cannot be written", needing: bytes)
                }
            }
        }
    }

    package var isHistoryFull: Bool { storage.history.isFull }
    package var isSavingSnapshot: Bool { storage.snapshots.isWriting }

    package func saveSnapshot(of view: DataTree, _ ends: EpochEnds) {
        guard participation.isActive else { return }
        // A snapshot also begins a new log file, which must not be created in another folder.
        performDiskOperation("no snapshot can be written") { () throws(StorageError) in
            try storage.directory.markers.checkFoldersNotReplaced()
        }
        guard participation.isActive else { return }
        storage.saveSnapshot(of: view, ends, awaited: replica?.peer.oldestAwaited)
    }
}
