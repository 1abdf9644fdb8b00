import DequeModule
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

    let state: Mutex<State>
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
    private let windowLimit: Int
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
        windowLimit = windowBytes
        uncheckedFiles = files
        listing = Mutex(Listing(files))
        var state = State()
        // The log can fill a hole after the snapshot. But history that was removed to free space
        // must not come back.
        if let floor = files.floor, floor <= snapshot || !files.hasHole, files.last >= snapshot {
            state = State(
                base: files.last, last: files.last, visible: snapshot, filesFloor: floor,
                written: files.last, hasHole: files.hasHole)
            state.expired = files.expired?.through == floor ? files.expired : nil
        } else {
            // If the files end before the snapshot, they may belong to another history, so the
            // cause is `.received`.
            state.restart(at: snapshot, files.last >= snapshot ? .notWritten : .received)
        }
        self.state = Mutex(state)
    }

    func publishListing() {
        let new = Listing(files)
        listing.withLock { $0 = new }
    }

    // MARK: Writing, on the replica's thread

    /// Adds a committed transaction that was applied to the served tree.
    package func applied(_ result: TxnResult) {
        let mustWrite = state.withLock { state in
            state.visible = max(state.visible, result.zxid)
            // After a start, the replayed transactions may already be in the files.
            guard result.zxid > state.last else { return false }
            state.last = result.zxid
            guard !result.changes.isEmpty else { return false }
            let transaction = HistoricTransaction(result)
            let size = transaction.size
            state.window.append(transaction)
            state.rememberACL(of: transaction)
            state.sizes.append(size)
            state.windowSize += size
            state.unwritten += size
            trimWindow(&state)
            return !exchange(&state.isWriterBusy, with: true)
        }
        // Transactions that arrive during the delay are written together. No request waits for this
        // write.
        if mustWrite {
            writer.run(after: Self.writeDelay) { self.keepWriting() }
        }
    }

    private static let writeDelay = Duration.milliseconds(100)
    private static let retryDelay = Duration.seconds(2)

    /// Whether clients' writes should wait until more of the history is on the disk. After a failed
    /// write of the history, this is false until a write succeeds.
    package var isBehind: Bool {
        state.withLock { !$0.hasFailed && $0.unwritten.total > 2 * windowLimit }
    }

    /// Blocks the calling thread while the disk catches up. A start calls this, because it applies
    /// the log faster than the history is written, and has no clients that it could slow down.
    package func waitIfBehind() {
        if isBehind { writer.runAndWait { write() } }
    }

    /// Whether a part of the history would soon be lost if clients continued to write, or the disk
    /// would fall far behind.
    package var isNearlyLost: Bool { hasBacklog(above: 8 * windowLimit) }

    /// Whether the leader must also delay large deletions that it makes by itself. This limit is above
    /// `isNearlyLost`, so these deletions come before the writes of this node's clients.
    package var isFull: Bool {
        state.withLock { !$0.hasFailed && $0.unwritten.new > 10 * windowLimit }
    }

    /// Whether the history is half way to `isNearlyLost`.
    package var isFarBehind: Bool { hasBacklog(above: 4 * windowLimit) }

    /// How much of the history is not on the disk yet.
    package enum Backlog: Sendable {
        case small, behind, farBehind, nearlyLost
    }

    package var backlog: Backlog {
        !isBehind ? .small : isNearlyLost ? .nearlyLost : isFarBehind ? .farBehind : .behind
    }

    private func hasBacklog(above bytes: Int) -> Bool {
        state.withLock { !$0.hasFailed && $0.unwritten.new + $0.unwritten.oldACLs > bytes }
    }

    /// Starts a new part of the history, because a received state has replaced the served tree. The
    /// history does not have the transactions that led to the received state.
    ///
    /// - Parameters:
    ///   - zxid: The last transaction of the new state.
    ///   - wasWrong: Whether the replaced state was wrong. If so, its history is wrong too, and is
    ///     removed.
    package func restart(at zxid: Zxid, wasWrong: Bool = false) {
        state.withLock { state in
            if wasWrong || zxid < state.visible { state.revocations += 1 }
            state.restart(at: zxid, wasWrong ? .wrong : .received)
        }
        // Writes without a delay: if the node crashed before this write, the next start would not
        // notice the hole.
        writer.run { self.write() }
    }

    /// If the window (the history in memory) is too large, removes its oldest transactions that are
    /// already on the disk. If too many transactions are waiting to be written, also discards some
    /// of these, to limit the node's memory.
    private func trimWindow(_ state: inout State) {
        let limit = (state.hasFailed ? 4 : 16) * windowLimit
        var maxQueueLength = limit
        while state.windowSize.total > windowLimit, state.window.count > 1 {
            let (first, size) = (state.window[0], state.sizes[0])
            let isOnDisk = first.zxid <= state.written && state.restartsAt == nil
            // The first transaction is not counted, so that a single transaction is kept even if it
            // is larger than the limit.
            let queue = state.unwritten.new
            guard isOnDisk || queue - size.new > maxQueueLength else { return }
            let oldest = state.window.removeFirst()
            state.forgetACL(of: oldest)
            state.sizes.removeFirst()
            state.windowSize -= size
            state.base = first.zxid
            if isOnDisk { continue }
            state.unwritten -= size
            if state.reportedLossAt.map({ now - $0 > .seconds(60) }) ?? true {
                state.reportedLossAt = now
                logger.error("the disk is slow or full: the history before \(first.zxid) is lost")
            }
            state.requestRewrite(now: now)
            // Each loss undoes the write in progress. Without a margin, every new transaction would
            // cause a loss, and the disk would never catch up.
            maxQueueLength = limit / 4 * 3
        }
    }

    /// Whether this node has lost a part of its history in the last ten minutes, and the part is
    /// still missing.
    package var isMissingPart: Bool {
        state.withLock { state in
            guard state.hasHole, let lostAt = state.lostAt else { return false }
            return now - lostAt < .seconds(600)
        }
    }

    // MARK: Writing, on the writer's queue

    /// Writes, and plans the next write if more has arrived. Other work on the queue runs in between.
    private func keepWriting() {
        write()
        let delay = state.withLock { state -> Duration? in
            if state.isClosed || state.isRetryDue { return nil }
            state.isWriterBusy =
                state.restartsAt != nil || state.window.last?.zxid ?? .zero > state.written
            guard state.isWriterBusy else { return nil }
            return state.unwritten.total > Batch.maxBytes ? .seconds(0) : Self.writeDelay
        }
        if let delay { writer.run(after: delay) { self.keepWriting() } }
    }

    /// Writes the transactions that were applied before this call. It does not wait for later ones,
    /// because they may never end. For the same reason, it returns if the history is restarted
    /// meanwhile.
    func write() {
        let last = state.withLock { $0.last }
        do throws(StorageError) {
            while let batch = takeBatch() {
                try write(batch)
                if state.withLock({ $0.written >= last || $0.restartsAt != nil }) { return }
            }
        } catch {
            writingFailed(error)
        }
    }

    private func takeBatch() -> Batch? {
        state.withLock { state in
            if state.isClosed { return nil }
            let batch = Batch(state)
            state.restartsAt = nil
            state.unreadable = []
            return batch
        }
    }

    private func write(_ batch: Batch) throws(StorageError) {
        for segment in batch.unreadable { try files.drop(segment) }
        var isWhole = false
        if let zxid = batch.restartsAt {
            // If the history begins at zxid 0, no earlier transaction can be missing.
            isWhole = try files.restart(at: zxid, batch.restartCause) || zxid == .zero
            // The files have changed, so the remembered offset and content may be wrong.
            lastExport.withLock { $0 = nil }
            cache.withLock { $0 = nil }
        }
        try files.append(batch.transactions)
        publishListing()
        let (floor, hasHole) = (files.floor, files.hasHole)
        state.withLock { state in
            state.hasFailed = false
            // During the write, a received state or a loss may have restarted the history. If so,
            // the written transactions do not belong to the new history.
            guard state.restartsAt == nil else { return }
            state.restartCause = .notWritten
            if isWhole, let floor, state.unreadable.isEmpty {
                state.filesFloor = floor
                state.hasHole = hasHole
            }
            guard let last = batch.transactions.last else { return }
            state.written = max(state.written, last.zxid)
            state.unwritten -= batch.size
            trimWindow(&state)
        }
        try purgeIfGrown()
    }

    private struct Batch {
        var unreadable: [HistorySegment]
        var restartsAt: Zxid?
        var restartCause: HistoryFiles.RestartCause
        var transactions: ArraySlice<HistoricTransaction> = []
        var size = TransactionSize()

        /// Nil when there is nothing to do.
        init?(_ state: State) {
            unreadable = state.unreadable
            restartsAt = state.restartsAt
            restartCause = state.restartCause
            let start = state.window.firstIndex(after: state.written)
            if unreadable.isEmpty, restartsAt == nil, start == state.window.count { return nil }
            var end = start
            while end < state.window.count, size.total < Batch.maxBytes {
                size += state.sizes[end]
                end += 1
            }
            transactions = ArraySlice(state.window[start..<end])
        }

        static let maxBytes = 8 << 20
    }

    /// Handles a failed write. The end of the file is unknown after such a write. So only the part
    /// of the history in memory is available, until this part has been written again.
    func writingFailed(_ error: StorageError) {
        let (wasFailing, isRetryDue) = state.withLock { state in
            state.requestRewrite(now: now)
            state.isWriterBusy = true
            defer { (state.hasFailed, state.isRetryDue) = (true, true) }
            return (state.hasFailed, state.isRetryDue)
        }
        if !wasFailing { logger.error("the history cannot be written: \(error)") }
        // A retry is already planned, and will write everything that is waiting.
        if isRetryDue { return }
        writer.run(after: ChangeHistory.retryDelay) {
            self.state.withLock { $0.isRetryDue = false }
            self.keepWriting()
        }
    }

    /// Stops writing.
    package func close() {
        writer.runAndWait { state.withLock { $0.isClosed = true } }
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
            if state.withLock({ $0.isClosed || $0.restartsAt != nil }) { return }
            do throws(StorageError) {
                try files.sync(through: zxid)
            } catch {
                writingFailed(error)
            }
        }
    }
}
