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
    }

    /// Takes a snapshot, and returns its zxid.
    package typealias Snapshot = @Sendable () async throws -> Zxid

    private let interval: Duration
    private let keep: Int
    private let catalog: SnapshotCatalog
    private let folder: BackupFolder
    private let logger: Logger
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
    ///   - logger: Logs a line for each backup.
    package init(
        to directory: String, every interval: Duration, keep: Int, from catalog: SnapshotCatalog,
        on disk: any Disk, clock: @escaping @Sendable () -> Int64,
        ensemble: @escaping @Sendable () -> String? = { nil }, logger: Logger
    ) {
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

    /// Takes backups until the task is cancelled.
    package func run(_ snapshot: @escaping Snapshot) async {
        var pause = await resume()
        while (try? await Task.sleep(for: pause)) != nil {
            await takeOne(snapshot)
            pause = interval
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
            fail(error)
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
    package func takeOne(_ snapshot: Snapshot) async {
        current.withLock { $0.busySince = .now }
        defer { current.withLock { $0.busySince = nil } }
        do {
            let zxid = try await snapshot()
            try await queue.run { () throws(StorageError) in try self.copy(zxid) }
        } catch {
            // If the node is stopping, this is not a failure: the next start takes the backup.
            if !Task.isCancelled { fail(error) }
        }
    }

    private func fail(_ error: any Error) {
        current.withLock { status in
            status.failed += 1
            status.isFailing = true
        }
        logger.error("the backup to \(folder.path) failed: \(error)")
    }

    private func copy(_ zxid: Zxid) throws(StorageError) {
        guard let (entry, file) = try catalog.open(zxid) else {
            throw .damagedSnapshot(
                path: SnapshotName(zxid).fileName, problem: "it was removed, or cannot be read")
        }
        try folder.claim(for: ensemble())
        // If there was no transaction since the last backup, the folder already has this snapshot.
        let isNew = try !folder.holds(entry)
        let removed = isNew ? try folder.add(entry, file, keep: keep) : []
        let now = clock()
        current.withLock { status in
            if isNew { status.taken += 1 }
            status.isFailing = false
            status.sizeBytes = entry.sizeBytes
            status.time = now
        }
        guard isNew else { return }
        let names = removed.map { SnapshotName($0).fileName }.joined(separator: ", ")
        logger.info(
            """
            backed up the state at \(zxid) to \(folder.path)\
            \(names.isEmpty ? "" : ", removed \(names)")
            """)
    }
}
