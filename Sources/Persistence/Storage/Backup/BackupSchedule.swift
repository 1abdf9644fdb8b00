internal import Dispatch
package import Jute
package import Logging
import Synchronization

/// Takes backups at a regular interval. The schedule continues after a restart of the node.
///
/// If a backup fails, the next attempt is made one interval later, or after a restart.
package final class BackupSchedule: Sendable {
    /// The state of the backups, for metrics and alarms.
    package struct Status: Equatable, Sendable {
        package var taken = 0
        package var failed = 0
        /// Whether the last backup has failed, or the current one takes longer than the interval.
        package var isFailing = false
        /// The start time of the current operation, such as a backup; nil if there is none.
        fileprivate var busySince: ContinuousClock.Instant?
        package var sizeBytes = 0
        /// The time of the last successful backup, in milliseconds since 1970; 0 if none is known.
        package var time: Int64 = 0
        /// How many backups fit beside the node's data; nil if they are on another disk.
        package var capacity: Int?
        /// The paths of kept backups with transactions that the ensemble has lost.
        package var ahead: [String] = []
        /// The zxid of the last backup that this process has made.
        package fileprivate(set) var newest: Zxid = Zxid(rawValue: .max)
        /// Whether that backup was taken before its time.
        fileprivate var isNewestUrgent: Bool = false
        /// The last measurement; nil if the backups have a disk of their own.
        fileprivate var backupSpace: BackupSpace?
        /// The epoch in which the backups were last compared with the ensemble's history.
        fileprivate var comparedIn: Epoch?
    }

    /// What the schedule must know of its node. The closures are called on the schedule's queue.
    package struct Environment: Sendable {
        /// Nil if the backups have a disk of their own.
        package var backupSpace: @Sendable () -> BackupSpace? = { nil }
        /// The free space of `backupSpace`, which is cheaper to get; nil if the disk does not tell it.
        package var freeBytes: @Sendable () -> Int? = { nil }
        /// Asks the node to remove its own old files until so many bytes are free. Nil if it cannot
        /// do that at once.
        package var reclaim: @Sendable (_ freeBytes: Int) -> ReclaimResult? = { _ in ReclaimResult()
        }
        /// Makes `backupSpace` count the files that were just removed.
        package var settle: @Sendable () -> Void = {}
        /// Whether fewer backups than `keep` may remain, if the space is short.
        package var mayGiveWay: Bool = false
        /// Nil until the node has synchronized.
        package var synchronizations: @Sendable () -> SyncPoints? = { nil }

        package init() {}
    }

    /// Takes a snapshot, and returns its zxid.
    package typealias Snapshot = @Sendable () async throws -> Zxid

    package let interval: Duration
    private let keep: Int
    private let catalog: SnapshotCatalog
    private let folder: BackupFolder
    private let logger: Logger
    private let environment: Environment
    private let current = Mutex(Status())
    private let clock: @Sendable () -> Int64
    private let ensemble: @Sendable () -> String?
    /// The queue for copies and syncs, because they block their thread.
    private let queue = DispatchQueue(label: "aviary.backup", qos: .utility)

    /// - Parameters:
    ///   - directory: The folder of the backups (`backup.directory`).
    ///   - interval: The time between two backups (`backup.interval`).
    ///   - keep: How many backups to keep (`backup.keep`).
    ///   - catalog: The node's snapshots.
    ///   - disk: The disk of the backup folder.
    ///   - clock: Returns the time in milliseconds since 1970.
    ///   - ensemble: Returns the name of the node's ensemble; nil if it has no name yet.
    ///   - environment: The space and the history of the node.
    ///   - logger: Logs a line for each backup.
    package init(
        to directory: String, every interval: Duration, keep: Int, from catalog: SnapshotCatalog,
        on disk: any Disk, clock: @escaping @Sendable () -> Int64,
        ensemble: @escaping @Sendable () -> String? = { nil },
        environment: Environment = Environment(), logger: Logger
    ) {
        self.environment = environment
        self.ensemble = ensemble
        self.interval = interval
        self.keep = keep
        self.catalog = catalog
        self.clock = clock
        self.logger = logger
        folder = BackupFolder(directory, on: disk)
    }

    package var status: Status {
        var status = current.withLock { $0 }
        // If the disk of the backups hangs, an operation never ends. So it counts as failed if it
        // takes too long.
        if let start = status.busySince, ContinuousClock.now - start > interval {
            status.isFailing = true
        }
        return status
    }

    /// Takes backups until the task is cancelled. `isUrgent` tells whether one is due before its time.
    /// Such backups replace each other, so a burst of them pushes no regular one out.
    package func run(_ snapshot: @escaping Snapshot, isUrgent: @Sendable () -> Bool = { false })
        async
    {
        var due = ContinuousClock.now + (await resume())
        var nextUrgent = ContinuousClock.now
        // The sleep throws only on cancellation, which ends the schedule.
        while (try? await Task.sleep(until: min(due, .now + .milliseconds(500)))) != nil {
            let start = ContinuousClock.now
            if due <= start {
                await takeBackup(snapshot)
                due = .now + interval
            } else if nextUrgent <= start, isUrgent() {
                await takeBackup(snapshot, isUrgent: true)
                // They take at most a fifth of the time, and a failure is not repeated at once.
                nextUrgent =
                    .now + max(status.isFailing ? .seconds(60) : .seconds(1), (.now - start) * 4)
            }
        }
    }

    /// Continues the schedule of an earlier process: sets the status to the newest backup in the
    /// folder. If the folder cannot be read, this counts as a failed backup.
    ///
    /// - Returns: The time until the next backup is due.
    package func resume() async -> Duration {
        current.withLock { $0.busySince = .now }
        defer { current.withLock { $0.busySince = nil } }
        do {
            return try await queue.run { () throws(StorageError) in try self.readNewest() }
        } catch {
            recordFailure(error)
            return interval
        }
    }

    private func readNewest() throws(StorageError) -> Duration {
        guard let newest = try folder.newest(), try !folder.isForeign(to: ensemble()) else {
            return .zero
        }
        current.withLock { status in
            status.sizeBytes = newest.sizeBytes
            status.time = newest.time
        }
        // The backup's time may be in the future, because clocks can be wrong.
        let distance = Duration.milliseconds(abs(clock() - newest.time))
        return max(.zero, interval - distance)
    }

    /// Takes one backup.
    package func takeBackup(_ snapshot: Snapshot, isUrgent: Bool = false) async {
        current.withLock { $0.busySince = .now }
        defer { current.withLock { $0.busySince = nil } }
        do {
            let zxid = try await snapshot()
            try await queue.run { () throws(StorageError) in try self.copy(zxid, isUrgent: isUrgent)
            }
        } catch {
            // If the node is stopping, this is not a failure: the next start takes the backup.
            if !Task.isCancelled { recordFailure(error) }
        }
    }

    private func recordFailure(_ error: any Error) {
        current.withLock { status in
            status.failed += 1
            status.isFailing = true
        }
        logger.error("the backup to \(folder.path) failed: \(error)")
    }

    private func copy(_ zxid: Zxid, isUrgent: Bool) throws(StorageError) {
        guard let (entry, file) = try catalog.open(zxid) else {
            throw .damagedSnapshot(
                path: SnapshotName(zxid).fileName, problem: "it was removed, or cannot be read")
        }
        try folder.claim(for: ensemble())
        try preserveBackupAhead()
        // If there was no transaction since the last backup, the folder already has this snapshot.
        let isNew = try !folder.contains(entry)
        // No review runs during the copy, and the new snapshot has made an older one spare.
        if isNew,
            let wanted = environment.backupSpace()?.wantedFreeBytes(for: [entry.sizeBytes], keep: 1)
        {
            _ = environment.reclaim(wanted)
        }
        let replaced = isUrgent && status.isNewestUrgent ? status.newest : nil
        let removed = isNew ? try folder.add(entry, file, keep: keep, replacing: replaced) : []
        let now = clock()
        current.withLock { status in
            if isNew { status.taken += 1 }
            status.isFailing = false
            status.sizeBytes = entry.sizeBytes
            status.time = now
            status.newest = zxid
            status.isNewestUrgent = isUrgent && (isNew || status.isNewestUrgent)
        }
        try freeSpace()
        guard isNew else { return }
        let names = removed.map { SnapshotName($0).fileName }.joined(separator: ", ")
        logger.info(
            """
            backed up the state at \(zxid) to \(folder.path)\
            \(names.isEmpty ? "" : ", removed \(names)")
            """)
    }
}

extension BackupSchedule {
    /// Looks for backups that are ahead of the ensemble, and frees space for the node's data. The
    /// node calls this every few seconds, because its log grows between two backups.
    package func maintainFolder() async {
        do {
            try await queue.run { [self] () throws(StorageError) in
                let ahead = try folder.preservedPaths()
                current.withLock { $0.ahead = ahead }
                if try folder.isForeign(to: ensemble()) { return }
                // On a full disk, only this frees space for the comparison's small file.
                try freeSpace()
                try preserveBackupAhead()
            }
        } catch {
            // The next backup meets the same error, and raises the alarm.
            logger.debug("the backups in \(folder.path) cannot be examined: \(error)")
        }
    }

    /// Does a `maintainFolder` if the disk has lost much space since the last one. The node calls
    /// this between two reviews.
    package func maintainFolderIfFilling() async {
        guard let backupSpace = status.backupSpace else { return }
        let free = await withCheckedContinuation { continuation in
            queue.async { [environment] in continuation.resume(returning: environment.freeBytes())
            }
        }
        if let free, backupSpace.hasShrunk(to: free) { await maintainFolder() }
    }

    /// Runs once in each epoch, before its first backup, which is ahead of the synchronization too.
    private func preserveBackupAhead() throws(StorageError) {
        guard let known = environment.synchronizations(), known.epoch != status.comparedIn else {
            return
        }
        let histories = status.comparedIn == nil ? [known.first, known.latest] : [known.latest]
        try folder.preserveNewestAhead { zxid in histories.contains { Self.isAhead(zxid, of: $0) } }
        current.withLock { $0.comparedIn = known.epoch }
    }

    /// Whether a history with these ends lacks a transaction. It may have forgotten its oldest epochs.
    static func isAhead(_ zxid: Zxid, of ends: [EpochEnd]) -> Bool {
        guard !zxid.beginsEpoch, let end = ends.last(where: { $0.last.epoch <= zxid.epoch }) else {
            return false
        }
        return end.last < zxid
    }

    /// The node's old files go first. Backups go only if the disk then still lacks space.
    private func freeSpace() throws(StorageError) {
        guard var backupSpace = environment.backupSpace(), ensemble() != nil else { return }
        defer { current.withLock { $0.backupSpace = backupSpace } }
        let newest = status.newest
        let sizes = try folder.sizes(newest: newest)
        guard let wanted = backupSpace.wantedFreeBytes(for: sizes, keep: keep) else {
            return current.withLock { $0.capacity = backupSpace.capacity(for: sizes) }
        }
        if backupSpace.freeBytes < wanted { environment.settle() }
        let reclaimed = environment.reclaim(wanted)
        var staying: Int {
            environment.mayGiveWay
                ? backupSpace.retainedCount(of: sizes, isNodeBusy: reclaimed == nil) : sizes.count
        }
        if reclaimed?.hasRemovedFiles == true || staying < sizes.count { environment.settle() }
        backupSpace = environment.backupSpace() ?? backupSpace
        let givesWay = staying < sizes.count
        if givesWay || reclaimed != nil {
            let reclaimable = givesWay ? 0 : reclaimed?.reclaimableBytes ?? 0
            let capacity = backupSpace.capacity(for: sizes, reclaimableBytes: reclaimable)
            current.withLock { $0.capacity = capacity }
        }
        guard givesWay else { return }
        for zxid in try folder.removeOld(keep: staying, newest: newest) {
            logger.notice(
                "the disk needs the room of the backup \(SnapshotName(zxid).fileName), so it was removed"
            )
        }
        environment.settle()
    }
}
