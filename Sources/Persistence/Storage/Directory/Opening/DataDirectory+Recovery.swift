package import Jute

/// The data that a start has found on the disk.
package struct RecoveredState: Equatable, Sendable {
    /// The snapshot that was loaded; nil if no snapshot could be loaded.
    package var snapshot: SnapshotSummary?
    /// The zxid of the last transaction in the log, or of the snapshot if the log has no later
    /// transaction. `.zero` if there is no snapshot either.
    package var lastLogged: Zxid
    /// The highest zxid that is known to be committed. It is never above `lastLogged`.
    package var committed: Zxid
    /// The log files have all transactions after this zxid, and these transactions belong to one
    /// history.
    package var contiguousFrom: Zxid
    /// The damage that was found, in the order of reading.
    package var damage: [StorageError]
    /// Transactions that this node may have acknowledged and then lost. The loss was found at this
    /// start or at an earlier one.
    package var loss: DataLoss?
    /// Whether transactions could be missing before a new epoch, in logs without an intact sidecar.
    /// Only the digests in the transactions can show this.
    package var mayHaveGap = false
}

extension DataDirectory {
    /// Reads the newest intact snapshot, and all later transactions from the log.
    ///
    /// Removes incomplete records from the end of the log, and moves damaged files to
    /// `aviary-detached`. If data were lost, the method records this in `aviary.loss` before it
    /// repairs anything. It changes nothing if the directory is open for reading only. If
    /// `openingLoss` is set, it only replaces lost sidecars with empty ones. If a log is open for
    /// writing, call `roll` on it first.
    ///
    /// - Parameters:
    ///   - beginSnapshot: Called before each attempt to read a snapshot. It must discard what an
    ///     earlier attempt has read. Called with nil if there is no snapshot, or all snapshots are
    ///     damaged.
    ///   - body: Called with the next bytes of the snapshot. Returns nil if it needs more bytes. At
    ///     the end of the body, returns how many of the given bytes belong to the body.
    ///   - record: Called for each transaction after the snapshot, in order. The last transactions
    ///     are perhaps not committed.
    /// - Returns: The state of the disk.
    /// - Throws: `.damagedLog` if a log file that ZooKeeper has written is damaged. If ZooKeeper
    ///   has written the oldest log file, a snapshot is needed: `.layout` if there is none, and
    ///   `.damagedSnapshot` if all are damaged. Also `.disk`, and the errors
    ///   of `record`.
    /// - Source: docs/internals/zookeeper/files.md, "Loading and replay".
    package func recover(
        beginSnapshot: (SnapshotName?) -> Void,
        body: (UnsafeRawBufferPointer) throws -> Int?,
        record: (LoggedRecord) throws(StorageError) -> Void
    ) throws(StorageError) -> RecoveredState {
        var failed: [SnapshotName] = []
        var damage: [StorageError] = []
        let snapshot = try loadSnapshot(beginSnapshot, body, failed: &failed, damage: &damage)
        if findings.isOurs, !isReadOnly { try disk.replaceLostSidecars(in: logPath) }
        let recovery = try LogRecovery(on: disk, in: logPath)
        if snapshot == nil, recovery.beginsWithForeignLog {
            let problem =
                damage.first
                ?? .layout("\(logPath) has log files, but there is no snapshot to begin with")
            // In Aviary's own directory, the log's sidecar may be lost too. A leader's state
            // replaces all of this.
            guard findings.isOurs, configuration.isReplicated, !isReadOnly else { throw problem }
            if findings.openingLoss == nil { try markers.store(.unknown) }
            return RecoveredState(
                snapshot: nil, lastLogged: .zero, committed: .zero, contiguousFrom: .zero,
                damage: [problem], loss: .unknown)
        }
        let outcome = try recovery.run(from: snapshot?.name.zxid ?? .zero, record)
        if let found = outcome.damage { damage.append(.damagedLog(found)) }

        var loss = try knownLoss()
        let bound = max(outcome.bound, failed.map(\.zxid).max() ?? .zero)
        // ZooKeeper ignores `aviary.loss`. It may have acknowledged transactions after the zxid in
        // that file.
        if bound > outcome.last || (loss != nil && recovery.endsWithForeignLog) {
            loss = DataLoss.through(max(bound, outcome.last)).merged(with: loss)
        }
        if !outcome.isBoundKnown { loss = .unknown }
        // The log after a jump may continue a snapshot that is damaged or gone.
        for jump in outcome.unprovenJumps
        where snapshot == nil || failed.contains(where: { jump.contains($0.zxid) }) {
            loss = .unknown
        }
        // If a directory that looks new has damaged snapshots, these were copied into it. Perhaps
        // the directory was emptied before, so these snapshots do not show how far the log reached.
        if findings.isFresh, !failed.isEmpty { loss = .unknown }
        // If one of the folders has lost its identity, nothing is repaired: the repairs would
        // assume that the missing files never existed.
        if !isReadOnly, findings.openingLoss == nil {
            try recordLogFolder()
            if let loss { try markers.store(loss) }
            let damaged = failed.map(\.fileName)
            try disk.setAside(damaged, of: snapshotPath, because: .damagedSnapshot)
            try apply(outcome.repairs)
        }
        return RecoveredState(
            snapshot: snapshot, lastLogged: outcome.last, committed: outcome.committed,
            contiguousFrom: outcome.contiguousFrom, damage: damage, loss: loss,
            mayHaveGap: !outcome.unprovenJumps.isEmpty)
    }

    /// Opens the log for writing. This ends the start, so the reserves keep a part for the next one.
    ///
    /// - Parameter state: The result of `recover`. The log must not have changed after `recover`.
    /// - Returns: The log. Nothing else may write to its files.
    package func openLog(after state: RecoveredState) -> TransactionLog {
        precondition(!isReadOnly, "a directory opened for reading is not written")
        for reserve in space?.reserves ?? [] { reserve.keepPartForNextStart() }
        return TransactionLog(in: self, after: state)
    }

    /// Removes the files `aviary.loss` and `aviary.empty`, which record a loss and a start without
    /// data. Called when a synchronization has replaced the lost transactions, and the result is
    /// durable.
    ///
    /// - Throws: `.disk`.
    package func clearLoss() throws(StorageError) {
        try replaceIdentity()
        try markers.removeLossMarkers()
    }

    private func loadSnapshot(
        _ begin: (SnapshotName?) -> Void, _ body: (UnsafeRawBufferPointer) throws -> Int?,
        failed: inout [SnapshotName], damage: inout [StorageError]
    ) throws(StorageError) -> SnapshotSummary? {
        for name in try snapshots.names() {
            begin(name)
            do throws(StorageError) {
                guard try snapshots.looksComplete(name) else {
                    throw .damagedSnapshot(
                        path: snapshots.path(of: name), problem: "it does not end like a snapshot")
                }
                return try snapshots.read(name, body: body)
            } catch {
                guard case .damagedSnapshot = error else { throw error }
                failed.append(name)
                damage.append(error)
            }
        }
        begin(nil)
        return nil
    }

    /// The loss that was found by an earlier start, or when the directory was opened; nil if there
    /// is none.
    ///
    /// - Throws: `.disk`.
    package func knownLoss() throws(StorageError) -> DataLoss? {
        try markers.storedLoss()?.merged(with: findings.openingLoss) ?? findings.openingLoss
    }

    private func apply(_ repairs: [LogRecovery.Repair]) throws(StorageError) {
        let gone = repairs.compactMap { repair in
            switch repair {
            case .remove(let log), .setAside(let log): log
            case .cut, .writeAgain: nil
            }
        }
        if let newest = try disk.logs(in: logPath).last(where: { !gone.contains($0) }) {
            try disk.recordExpectedLog(newest, in: logPath, isStart: true)
        } else {
            try disk.clearExpectedLog(in: logPath)
        }
        let aside = try SetAside(on: disk, from: logPath, because: .damagedLog)
        // Begins with the repair that is nearest to the end of the log. So after a crash between
        // two repairs, the log only ends earlier, and has no gap.
        for repair in repairs.reversed() {
            switch repair {
            case .cut(let log, let offset, let last, let isDamaged):
                if isDamaged {
                    do throws(StorageError) {
                        try aside.copy(FileNames.log(log))
                        try aside.copy(FileNames.sidecar(log))
                    } catch {
                        guard error.isLackOfSpace, configuration.isReplicated else { throw error }
                    }
                    try aside.finish()
                }
                try disk.cutLog(log, in: logPath, at: offset, last: last)
            case .remove(let log):
                try disk.removeIfPresent(path(ofLog: log))
                try disk.syncDirectory(logPath)
                try disk.removeIfPresent(logPath + "/" + FileNames.sidecar(log))
            case .writeAgain(let log, let end):
                let file = try disk.open(path(ofLog: log), .update)
                try file.write(0..<end, of: file)
            case .setAside(let log):
                try aside.move(FileNames.log(log))
                try disk.syncDirectory(logPath)
                try aside.move(FileNames.sidecar(log))
            }
        }
        try aside.finish()
        try disk.syncDirectory(logPath)
    }
}
