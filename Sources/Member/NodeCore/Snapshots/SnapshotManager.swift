import Basics
import Jute
import Logging
import Storage
import Synchronization
import Zab
import ZnodeTree

/// Writes snapshots, and removes old logs, snapshots and history, on a separate queue.
final class SnapshotManager: Sendable {
    private struct State {
        var isWriting = false
        var lastSaved: Zxid?
        var savedPosition = 0
        var hasLeadersState = false
        var purges = Throttle()
        var damagedViews = 0
    }

    let queue: any WorkQueue
    private let threads: any NodeThreads
    private let directory: DataDirectory
    private let history: any HistoryThread
    private let retention: RetentionPolicy
    private let logger: Logger
    private let state = Mutex(State())

    init(
        directory: DataDirectory, history: any HistoryThread, retention: RetentionPolicy,
        threads: any NodeThreads, logger: Logger
    ) {
        self.directory = directory
        self.history = history
        self.retention = retention
        self.logger = logger
        self.threads = threads
        queue = threads.makeQueue(.snapshot)
    }

    /// Whether a snapshot is being written. A second snapshot at the same time would only make both
    /// slower.
    var isWriting: Bool { state.withLock { $0.isWriting } }
    /// The zxid of the newest snapshot that this process has written.
    var lastSaved: Zxid? { state.withLock { $0.lastSaved } }
    /// `LogBackpressure.position` when the newest saved snapshot began. Negative if that was before the
    /// start of this process.
    var savedPosition: Int {
        get { state.withLock { $0.savedPosition } }
        set { state.withLock { $0.savedPosition = newValue } }
    }
    /// See `NodeStatus.damagedViews`.
    var damagedViews: Int { state.withLock { $0.damagedViews } }

    /// Called when a leader's state has replaced the data on the disk.
    func installedLeadersState() { state.withLock { $0.hasLeadersState = true } }

    func save(
        _ view: DataTree, _ ends: EpochEnds, at position: Int, awaited: Zxid?,
        then complete: SnapshotCompletion?
    ) {
        state.withLock { $0.isWriting = true }
        queue.run { [self] in
            let outcome: SnapshotOutcome
            var lackedSpace = false
            do throws(StorageError) {
                try writeFreeingSpace(view, ends, awaited: awaited)
                outcome = .saved(view.lastApplied)
                savedPosition = position
            } catch {
                // Nothing is lost: the log still has all transactions, and the next snapshot may
                // succeed.
                outcome = .failed("\(error)")
                lackedSpace = error.isLackOfSpace
                logger.error("the snapshot at \(view.lastApplied) failed: \(error)")
            }
            purge(awaited: awaited)
            queryDiskSpace { space throws(StorageError) in
                try space.recordSnapshotAttempt(lackedSpace: lackedSpace)
            }
            state.withLock { state in
                state.isWriting = false
                if case .saved(let zxid) = outcome { state.lastSaved = zxid }
            }
            complete?(outcome)
        }
    }

    /// Without a new snapshot, the log cannot become shorter. So if a snapshot does not fit, older
    /// snapshots are removed, then the logs that other servers still need, and then old history.
    private func writeFreeingSpace(
        _ view: DataTree, _ ends: EpochEnds, awaited: Zxid?
    ) throws(StorageError) {
        func fits() throws(StorageError) -> Bool {
            do throws(StorageError) {
                try write(view, ends)
                return true
            } catch  where error.isLackOfSpace {
                return false
            }
        }
        // An attempt that fails takes all free space from the log for a moment.
        func seemsToFit(spare: Int) -> Bool {
            queryDiskSpace { space throws(StorageError) in
                try space.fits(snapshotOf: view.snapshotBytes + spare)
            } ?? true
        }
        // The log and the history grow meanwhile, and writes must not be refused for that.
        let spare = view.snapshotBytes / 2 + (directory.space?.marginBytes ?? 0) / 2
        if seemsToFit(spare: spare), try fits() { return }
        removeSetAsideFiles()
        if awaited != nil {
            keepOneSnapshot(awaited: awaited)
            if seemsToFit(spare: 0), try fits() { return }
        }
        keepOneSnapshot(awaited: nil)
        do throws(StorageError) {
            try write(view, ends)
        } catch  where error.isLackOfSpace {
            // A short log is no reason to give up history.
            guard
                try directory.purger.logBytes(through: view.lastApplied) >= view.snapshotBytes / 4,
                shortenHistory(toFit: view.snapshotBytes)
            else { throw error }
            try write(view, ends)
        }
    }

    /// The last way to free space for a snapshot or a leader's state, unless purging is off. Called
    /// on `queue`.
    ///
    /// - Returns: Whether history was removed.
    @discardableResult
    func shortenHistory(toFit bytes: Int) -> Bool {
        guard retention.interval != nil else { return false }
        // The log and the history grow while the snapshot is written.
        let spare = bytes / 8 + (directory.space?.marginBytes ?? 0)
        guard history.freeSpace(for: bytes, spare: spare, now: threads.wallClock) else {
            return false
        }
        logger.warning("removed the history up to \(history.floor) to make room for a snapshot")
        return true
    }

    private func write(_ view: DataTree, _ ends: EpochEnds) throws(StorageError) {
        // If a bit has flipped in memory, the older snapshots and the log still have the right
        // state. So a snapshot of the damaged state must not replace them.
        guard view.recomputedDigest() == view.digest else {
            state.withLock { $0.damagedViews += 1 }
            throw .refused("the state in memory is damaged")
        }
        var writer = try directory.snapshots.begin(view.lastApplied)
        try writer.append(view)
        let digest = SnapshotDigest(zxid: view.lastApplied, digest: view.digest)
        try writer.seal(digest: digest)
        // When a node starts from this snapshot, it does not replay the transactions before the
        // snapshot. So these transactions must already be in the history files.
        history.sync(through: view.lastApplied)
        try directory.markers.saveEpochEnds(ends.list)
        let name = try writer.publish()
        logger.info("wrote \(name.fileName)")
    }

    /// Removes old logs, snapshots and history. Called on `queue`.
    ///
    /// - Parameter awaited: Transactions after this one must still be sent to other servers, so the
    ///   log keeps them, unless the disk is nearly full. Otherwise one slow server could stop all
    ///   writes.
    func purge(awaited: Zxid?) {
        let isShort = directory.space?.isLow ?? false
        let awaited = isShort ? nil : awaited
        if isShort { removeSetAsideFiles() }
        if let interval = retention.interval,
            isShort
                || state.withLock({
                    $0.purges.isDue(after: interval.milliseconds, now: threads.now)
                })
        {
            let policy = isShort ? retention.forLowSpace(keeping: 2) : retention
            // The second snapshot is needed only if the newest gets damaged. Writes matter more. But
            // if files were removed just now, the file system may not show the freed space yet.
            if !purge(policy, awaited: awaited), isShort, lacksSpace {
                keepOneSnapshot(awaited: awaited)
            }
        }
        history.purge(now: threads.wallClock)
    }

    /// Carries out a `ReclaimPlan`, unless purging is off. Called on `queue`.
    ///
    /// - Parameters:
    ///   - freeBytes: How much should be free.
    ///   - kinds: The files that share their disk with the backups. The history is with the snapshots.
    ///   - longLogBytes: See `ReclaimPlan.Stock`.
    ///   - awaited: Transactions after this one must still be sent to other servers.
    /// - Returns: What was done.
    func reclaim(
        freeBytes: Int, among kinds: Set<PurgePlanner.Kind>, longLogBytes: Int, awaited: Zxid?
    ) -> ReclaimResult {
        var reclaimed = ReclaimResult()
        guard retention.interval != nil else { return reclaimed }
        let policy = retention.forLowSpace(keeping: ReclaimPlan.keptSnapshots)
        let hasHistory = kinds.contains(.snapshot)
        do throws(StorageError) {
            var stock = ReclaimPlan.Stock(
                oldFileBytes: try directory.purger.removableBytes(
                    of: kinds, policy, awaited: awaited, now: threads.wallClock),
                longLogBytes: kinds.contains(.log) ? longLogBytes : 0,
                historyBytes: hasHistory
                    ? try history.reclaimableBytes(keeping: ReclaimPlan.keptHistoryBytes) : 0)
            let free = try directory.purger.freeBytes(beside: hasHistory ? .snapshot : .log)
            var plan = ReclaimPlan(missingBytes: freeBytes - free, from: stock)
            reclaimed.hasRemovedFiles =
                plan.purges && purge(policy, awaited: awaited, freesAtOnce: true)
            if plan.purges, !reclaimed.hasRemovedFiles {
                // The old files must stay, for example because a newer snapshot is damaged.
                stock.oldFileBytes = 0
                plan = ReclaimPlan(missingBytes: freeBytes - free, from: stock)
            }
            reclaimed.reclaimableBytes = plan.reclaimableBytes
            if plan.historyBytes > 0,
                try history.shorten(by: plan.historyBytes, now: threads.wallClock)
            {
                reclaimed.hasRemovedFiles = true
                logger.notice("removed the history up to \(history.floor) to make room for backups")
            }
            if plan.takesSnapshot { threads.post { $0.shortenLogForBackups() } }
        } catch {
            logger.error("old files cannot be removed to make room for backups: \(error)")
        }
        return reclaimed
    }

    /// Whether the disk has too little space at this moment.
    private var lacksSpace: Bool {
        queryDiskSpace { space throws(StorageError) in try space.hasSpace(for: 0) } == false
    }

    /// - Returns: Nil if no disk space is reserved, or if the disk does not tell its free space.
    @discardableResult
    private func queryDiskSpace<Answer>(
        _ question: (DiskSpaceTracker) throws(StorageError) -> Answer
    ) -> Answer? {
        do throws(StorageError) {
            return try directory.space.map(question)
        } catch {
            logger.error("cannot determine the free space of the disk: \(error)")
            return nil
        }
    }

    /// Removes the files that automatic repairs have set aside. Called on `queue`.
    func removeSetAsideFiles() {
        do throws(StorageError) {
            try directory.purger.removeRepairDetachments(
                hasLeadersState: state.withLock { $0.hasLeadersState })
        } catch {
            logger.error("the files that repairs have set aside cannot be removed: \(error)")
        }
    }

    /// Whether it would free much space to purge the newest log. Called on `queue`.
    var isNewestLogLong: Bool {
        guard retention.interval != nil else { return false }
        return queryDiskSpace { _ throws(StorageError) in try directory.purger.newestLogBytes() }
            ?? 0
            > 256 << 10
    }

    /// Called on `queue` while the node is out of the ensemble because its disk is full. The node's
    /// own old files must not keep it out.
    func freeSpaceToRejoin(logAfterSnapshot bytes: Int) {
        removeSetAsideFiles()
        removeAllOldFiles(forLeadersState: false)
        history.purge(now: threads.wallClock)
        directory.space?.recordLogAfterSnapshot(bytes: bytes)
    }

    /// Removes the files of earlier repairs. Unless purging is off, also removes all snapshots except
    /// the newest. Called on `queue` when the node leaves the ensemble because its disk is full.
    func removeAllOldFiles(forLeadersState: Bool) {
        do throws(StorageError) {
            try directory.purger.removeEarlierDetachments(forLeadersState: forLeadersState)
        } catch {
            logger.error("the files that repairs have set aside cannot be removed: \(error)")
        }
        keepOneSnapshot(awaited: nil)
    }

    /// Keeps only the newest intact snapshot, unless purging is off.
    private func keepOneSnapshot(awaited: Zxid?) {
        guard retention.interval != nil else { return }
        let policy = retention.forLowSpace(keeping: 1)
        while !purge(policy, awaited: awaited) {
            guard truncateDamagedSnapshot() else { return }
        }
    }

    private func truncateDamagedSnapshot() -> Bool {
        do throws(StorageError) {
            guard let name = try directory.purger.truncateDamagedSnapshot() else { return false }
            logger.notice("emptied the damaged \(name) to make room")
            return true
        } catch {
            logger.error("a damaged snapshot cannot be emptied: \(error)")
            return false
        }
    }

    /// - Returns: Whether files were removed.
    @discardableResult
    private func purge(_ policy: RetentionPolicy, awaited: Zxid?, freesAtOnce: Bool = false) -> Bool
    {
        do throws(StorageError) {
            let removed = try directory.purger.purge(
                policy, awaited: awaited, freesAtOnce: freesAtOnce, now: threads.wallClock)
            if !removed.isEmpty { logger.info("purged \(removed.joined(separator: ", "))") }
            return !removed.isEmpty
        } catch {
            logger.error("old logs and snapshots cannot be removed: \(error)")
            return false
        }
    }
}
