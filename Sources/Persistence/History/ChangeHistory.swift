package import Jute
package import Logging
package import Storage
import Synchronization
package import ZnodeTree

/// The changes of every committed transaction after `floor`, in the order of zxids. Events and
/// earlier states of znodes are read from this history.
///
/// The recent part of the history is in memory. The whole history is on the disk. The replica's
/// thread adds transactions when it applies them. Any thread may read.
package final class ChangeHistory: Sendable {
    /// The name of the history's folder, which is next to `version-2`.
    package static let folderName = "aviary-history"

    /// The answer to a request for the transactions after a zxid.
    package enum Excerpt: Sendable {
        /// All transactions after the requested zxid, up to and including `through`.
        case transactions([HistoricTransaction], through: Zxid)
        /// The transactions are no longer in memory. The method `readOlderTransactions` reads them
        /// from the disk.
        case onDisk
        /// The transactions are no longer in the history.
        case gone(floor: Zxid)
    }

    let ledger: Mutex<HistoryLedger>
    /// Must be used only on the queue `writer`.
    var files: HistoryFiles {
        writer.assertIsCurrent()
        return uncheckedFiles
    }
    private nonisolated(unsafe) let uncheckedFiles: HistoryFiles
    let listing: Mutex<Listing>
    let queues: HistoryQueues
    var writer: any WorkQueue { queues.writer }
    /// The time on the history's clock.
    package var now: Duration { queues.clock() }
    /// Where the last exported piece ended.
    let lastExport = Mutex<(path: String, place: HistoryPosition, offset: Int)?>(nil)
    /// The content of the file that was read last, cached for a while.
    let cache = Mutex<(path: String, content: HistorySegment.Content)?>(nil)
    /// The last search for a time.
    let lastTimeSearch: Mutex<SavedTimeSearch?> = Mutex(nil)
    let disk: any Disk
    let retention: RetentionPolicy
    let logger: Logger

    /// A copy of the lists in `files`, for readers on other threads.
    struct Listing: Sendable {
        /// The files, the oldest first.
        var segments: [HistorySegment]
        /// The index of the last file.
        var growing: GrowingIndex
        /// The size of the last file in bytes.
        var size: Int

        init(_ files: HistoryFiles) {
            segments = files.segments
            growing = files.growing
            size = files.size
        }

        /// The file with the transactions after a zxid, and the next file.
        func files(after zxid: Zxid) -> (segment: HistorySegment, next: HistorySegment?)? {
            guard let index = segments.lastIndex(where: { $0.base <= zxid }) else { return nil }
            return (segments[index], segments[(index + 1)...].first)
        }
    }

    /// Creates a history that continues the one in `files`.
    ///
    /// - Parameters:
    ///   - files: The part on the disk.
    ///   - snapshot: The zxid of the snapshot from which the log is replayed. The caller calls
    ///     `applied` for each transaction after the snapshot. If the files end before the snapshot,
    ///     the history has a hole.
    ///   - retention: How much history to keep on the disk.
    ///   - windowBytes: How much history to keep in memory.
    ///   - queues: Where the disk is written and read.
    ///   - logger: Logs errors of the disk.
    package init(
        _ files: HistoryFiles, from snapshot: Zxid, retention: RetentionPolicy,
        windowBytes: Int = 32 << 20, queues: HistoryQueues, logger: Logger
    ) {
        disk = files.disk
        self.retention = retention
        self.queues = queues
        self.logger = logger
        uncheckedFiles = files
        listing = Mutex(Listing(files))
        ledger = Mutex(
            HistoryLedger(
                files.extent, end: files.last, expired: files.expired, snapshot: snapshot,
                windowBytes: windowBytes))
    }

    func publishListing() {
        let new = Listing(files)
        listing.withLock { $0 = new }
    }

    // MARK: Writing, on the replica's thread

    /// Adds a committed transaction that was applied to the served tree.
    package func applied(_ result: TxnResult) {
        perform(ledger.withLock { $0.apply(result, now: now) })
    }

    private func perform(_ next: HistoryLedger.Next) {
        if let zxid = next.lostBefore {
            logger.error("the disk is slow or full: the history before \(zxid) is lost")
        }
        if let delay = next.writeAfter { writer.run(after: delay) { self.keepWriting() } }
    }

    /// How much of the history is not on the disk yet. Clients' writes wait unless it is `small`.
    package enum Backlog: Sendable {
        case small, behind
        /// Half way to `nearlyLost`.
        case farBehind
        /// A part of the history would soon be lost if clients continued to write, or the disk would
        /// fall far behind.
        case nearlyLost
    }

    package var backlog: Backlog { ledger.withLock { $0.backlog } }

    /// Whether the leader must also delay large deletions that it makes by itself. This limit is above
    /// `nearlyLost`, so these deletions come before the writes of this node's clients.
    package var isFull: Bool { ledger.withLock { $0.isFull } }

    /// Blocks the calling thread while the disk catches up. A start calls this, because it applies
    /// the log faster than the history is written, and has no clients that it could slow down.
    package func waitIfBehind() {
        if backlog != .small { writer.runAndWait { write() } }
    }

    /// Starts a new part of the history, because a received state has replaced the served tree. The
    /// history does not have the transactions that led to the received state.
    ///
    /// - Parameters:
    ///   - zxid: The last transaction of the new state.
    ///   - wasWrong: Whether the replaced state was wrong. If so, its history is wrong too, and is
    ///     removed.
    package func restart(at zxid: Zxid, wasWrong: Bool = false) {
        ledger.withLock { $0.restart(at: zxid, wasWrong: wasWrong) }
        // Writes without a delay: if the node crashed before this write, the next start would not
        // notice the hole.
        writer.run { self.write() }
    }

    /// Whether this node has lost a part of its history in the last ten minutes, and the part is
    /// still missing.
    package var isMissingPart: Bool { ledger.withLock { $0.isMissingPart(now: now) } }

    /// For the simulation: see `HistoryLedger.brokenInvariant`.
    package var brokenInvariant: String? { ledger.withLock { $0.brokenInvariant } }

    // MARK: Writing, on the writer's queue

    /// Writes, and plans the next write if more has arrived. Other work on the queue runs in between.
    private func keepWriting() {
        write()
        perform(HistoryLedger.Next(writeAfter: ledger.withLock { $0.planNextWrite() }))
    }

    /// Writes the transactions that were applied before this call. It does not wait for later ones,
    /// because they may never end.
    func write() {
        let last = ledger.withLock { $0.last }
        do throws(StorageError) {
            while let batch = ledger.withLock({ $0.takeBatch() }) {
                try write(batch)
                guard ledger.withLock({ $0.mustWrite(through: last) }) else { return }
            }
        } catch {
            writingFailed(error)
        }
    }

    private func write(_ batch: HistoryLedger.Batch) throws(StorageError) {
        for segment in batch.unreadable { try files.drop(segment) }
        var isContinued = false
        if let (zxid, cause) = batch.restart {
            // If the history begins at zxid 0, no earlier transaction can be missing.
            isContinued = try files.restart(at: zxid, cause) || zxid == .zero
            // The files have changed, so the remembered offset and content may be wrong.
            lastExport.withLock { $0 = nil }
            cache.withLock { $0 = nil }
        }
        try files.append(batch.transactions)
        publishListing()
        let continued = isContinued ? files.extent : nil
        perform(ledger.withLock { $0.finish(batch, continued: continued, now: now) })
        try purgeIfGrown()
    }

    func writingFailed(_ error: StorageError) {
        let (isFirst, delay) = ledger.withLock { $0.fail(now: now) }
        if isFirst { logger.error("the history cannot be written: \(error)") }
        guard let delay else { return }
        writer.run(after: delay) {
            self.ledger.withLock { $0.beginRetry() }
            self.keepWriting()
        }
    }

    /// Stops writing.
    package func close() {
        writer.runAndWait { ledger.withLock { $0.close() } }
    }

    /// Makes the history up to `zxid` durable. Must be called before a snapshot replaces the log.
    ///
    /// Blocks the calling thread. The replica's thread calls this only when the node stops.
    ///
    /// - Parameter zxid: The last transaction to make durable. All transactions up to this zxid
    ///   must have been applied.
    package func sync(through zxid: Zxid) {
        writer.runAndWait {
            write()
            // `files.sync` marks the files as complete. So it must not be called after a failed
            // write, when they are incomplete.
            guard ledger.withLock({ $0.continuesFiles }) else { return }
            do throws(StorageError) {
                try files.sync(through: zxid)
            } catch {
                writingFailed(error)
            }
        }
    }
}
