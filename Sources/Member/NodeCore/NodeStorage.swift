import Jute
import Logging
import Storage
import Synchronization
import Zab
import ZnodeTree

/// Gives the replica's thread access to the disk. Passes work to the log thread and to the snapshot
/// thread, and waits for them only if the replica needs the result.
final class NodeStorage {
    let directory: DataDirectory
    let history: any HistoryThread
    let log: any LogThread
    private(set) var epochs: EpochStore
    private let logger: Logger
    let snapshots: SnapshotManager
    private let reading: any WorkQueue
    private let readingBytes: Int
    private var backpressure: LogBackpressure
    private let readers = PausedReaders()
    private var snapshotReceiver: SnapshotReceiver?
    /// Called when the next snapshot has been written or has failed.
    private var snapshotCompletion: SnapshotCompletion?

    /// The transactions of this batch that were not passed to the log thread yet.
    private var unsent: [Proposal] = []
    /// The generation of the transactions in `unsent`.
    private var unsentGeneration = 0

    /// `found` is the part of the log that the start has found after its snapshot.
    init(
        directory: DataDirectory, log: any LogThread, epochs: EpochStore,
        history: any HistoryThread,
        found: (transactions: Int, bytes: Int), settings: NodeSettings, threads: any NodeThreads,
        logger: Logger
    ) {
        self.directory = directory
        self.history = history
        self.log = log
        self.epochs = epochs
        snapshots = SnapshotManager(
            directory: directory, history: history, retention: settings.retention, threads: threads,
            logger: logger)
        backpressure = LogBackpressure(longLogBytes: settings.longLogBytes)
        reading = threads.makeQueue(.logReading)
        readingBytes = settings.pieceBytes.log
        snapshots.savedPosition = -found.bytes - found.transactions * LogFormat.diskOverhead
        self.logger = logger
    }

    // MARK: Epochs

    func save(accepted epoch: Epoch) throws(StorageError) {
        try directory.markers.checkFoldersNotReplaced()
        try epochs.setAccepted(epoch)
    }

    func save(current epoch: Epoch) throws(StorageError) {
        try directory.markers.checkFoldersNotReplaced()
        try directory.recordNewEpoch()
        try epochs.setCurrent(epoch)
    }

    // MARK: Log

    func append(_ proposal: Proposal, generation: Int) {
        if generation != unsentGeneration { flushAppends() }
        unsentGeneration = generation
        unsent.append(proposal)
        if backpressure.append(bytes: proposal.payload.count) {
            flushAppends()
            beginLogFile()
        }
    }

    var hasUnsentAppends: Bool { !unsent.isEmpty }

    private func beginLogFile() {
        log.perform({ log throws(StorageError) in try log.roll() }, then: { _ in })
    }

    private var progress: LogBackpressure.Progress {
        .init(
            writtenBytes: log.counters.bytes,
            waitingBytes: snapshotReceiver?.waiting.load(ordering: .relaxed) ?? 0)
    }

    // See `LogBackpressure`.
    private var isSnapshotBehind: Bool { backpressure.mustAwaitSnapshot && snapshots.isWriting }
    var isLogLong: Bool { backpressure.isLogLong(after: snapshots.savedPosition) }
    var isBehind: Bool { isSnapshotBehind || backpressure.isBehind(progress) }
    var hasCaughtUp: Bool { backpressure.hasCaughtUp(progress) && !isSnapshotBehind }
    var isTooSlowToLead: Bool { backpressure.isTooSlowToLead(progress) }

    /// Whether the batch is one small transaction. If so, the replica's thread should write the
    /// batch itself, after it has sent all packets.
    ///
    /// If the log thread writes, two threads must be woken. The two wake-ups take about as long as
    /// the sync of one small transaction. But during a sync, the replica's thread can do nothing
    /// else. So this thread does not write a large transaction, whose sync might take long. It does
    /// not write several transactions either, because under such a load it must stay free for the
    /// next transactions.
    var mayWriteAtOnce: Bool {
        unsent.count == 1 && unsent[0].payload.count <= NodeStorage.bytesAtOnce
    }

    private static let bytesAtOnce = 4 << 10

    /// Writes and syncs the batch on this thread, if the log thread sleeps and the last sync was
    /// quick. Otherwise passes the batch to the log thread.
    func writeAppends() {
        if !unsent.isEmpty, log.writeInline(unsent, generation: unsentGeneration) {
            unsent.removeAll(keepingCapacity: true)
        } else {
            flushAppends()
        }
    }

    /// Passes the batch to the log thread, which writes all its records with one sync.
    func flushAppends() {
        guard !unsent.isEmpty else { return }
        log.append(unsent, generation: unsentGeneration)
        unsent.removeAll(keepingCapacity: true)
    }

    func truncate(after zxid: Zxid) throws(StorageError) -> TruncationOutcome {
        let outcome = Mutex(TruncationOutcome.needsSnapshot)
        let directory = directory
        flushAppends()
        try log.performAndWait { log throws(StorageError) in
            let done = try directory.truncate(to: zxid, &log)
            outcome.withLock { $0 = done }
        }
        return outcome.withLock { $0 }
    }

    /// Reads committed transactions from the log files, on a separate thread.
    ///
    /// - Parameters:
    ///   - zxid: Reading begins after this transaction.
    ///   - last: The last transaction to read. It must already be on the disk.
    ///   - complete: Gets the next transactions, up to about a megabyte. Gets none if the log files
    ///     no longer have them.
    func readLog(
        after zxid: Zxid, through last: Zxid, complete: @escaping @Sendable ([Proposal]) -> Void
    ) {
        reading.run { [directory, logger, readers, readingBytes] in
            var proposals: [Proposal] = []
            do throws(StorageError) {
                var reader = try readers.take(directory, after: zxid, through: last)
                var bytes = 0
                while bytes < readingBytes, let record = try reader.next() {
                    proposals.append(Proposal(zxid: record.zxid, payload: record.payload))
                    bytes += record.payload.count
                }
                readers.keep(reader)
            } catch {
                logger.warning("the log cannot be read after \(zxid): \(error)")
            }
            complete(proposals)
        }
    }

    // MARK: Snapshots

    /// Calls `complete` when the next snapshot has been written or has failed.
    ///
    /// - Returns: False if a snapshot is being written, or if another caller already waits for a
    ///   snapshot.
    func awaitNextSnapshot(_ complete: @escaping SnapshotCompletion) -> Bool {
        guard snapshotCompletion == nil, !snapshots.isWriting else { return false }
        snapshotCompletion = complete
        return true
    }

    /// Writes a snapshot, while the log thread continues to write. The log starts a new file, so
    /// that old log files can be removed.
    ///
    /// - Parameters:
    ///   - view: The state.
    ///   - ends: The last transaction of each epoch up to this state.
    ///   - awaited: Transactions after this one must still be sent to other servers, so the log
    ///     keeps them.
    func saveSnapshot(of view: DataTree, _ ends: EpochEnds, awaited: Zxid?) {
        beginLogFile()
        backpressure.beginSnapshot(after: snapshots.savedPosition)
        // An open reader would keep the disk space of its log file after the file is purged.
        reading.run { [readers] in readers.removeAll() }
        snapshots.save(
            view, ends, at: backpressure.position, awaited: awaited, then: snapshotCompletion.take()
        )
    }

    // MARK: A leader's state

    /// Starts to receive a leader's whole state. Each part is written to the disk when it arrives.
    func beginReceivingState(_ zxid: Zxid) {
        let snapshotReceiver = SnapshotReceiver()
        self.snapshotReceiver = snapshotReceiver
        let directory = directory
        snapshots.queue.run { [snapshots] in
            // Remove the files that earlier repairs have set aside. The received state may need
            // their space, and newer files will be set aside when it is installed.
            snapshots.removeSetAsideFiles()
            snapshotReceiver.write { writer throws(StorageError) in
                writer = try directory.snapshots.begin(zxid)
            }
        }
    }

    func receiveStateChunk(_ chunk: [UInt8]) {
        guard let snapshotReceiver else { return }
        backpressure.receive(bytes: chunk.count)
        snapshotReceiver.waiting.add(chunk.count, ordering: .relaxed)
        snapshots.queue.run {
            snapshotReceiver.write { writer throws(StorageError) in try writer?.append(chunk) }
            snapshotReceiver.waiting.subtract(chunk.count, ordering: .relaxed)
        }
    }

    /// Replaces all data on the disk with the received state. The log then continues with the
    /// transaction after this state.
    ///
    /// - Parameters:
    ///   - bytes: The size of the state.
    ///   - digest: The digest of the state; nil if the state is not exact.
    ///   - ends: The last transaction of each epoch in the history of the state.
    ///   - losesTransactions: Whether the replaced data have committed transactions that the
    ///     received state does not contain.
    ///   - replacesWrongState: Whether the served state may be wrong, and so its history too.
    ///   - complete: Called on another thread.
    func installReceivedState(
        bytes: Int, digest: SnapshotDigest?, _ ends: EpochEnds, losesTransactions: Bool,
        replacesWrongState: Bool,
        then complete: @escaping @Sendable (Result<Void, StorageError>) -> Void
    ) {
        guard let snapshotReceiver = snapshotReceiver.take() else { return }
        // Remove the readers, because they still have the replaced files open.
        reading.run { [readers] in readers.removeAll() }
        flushAppends()
        let (directory, log, position) = (directory, log, backpressure.position)
        if replacesWrongState { history.restart(at: history.last, wasWrong: true) }
        snapshots.queue.run { [snapshots, history] in
            snapshots.savedPosition = position
            // Beside the right state, the next start would not know that the history is wrong.
            if replacesWrongState { history.sync(through: history.last) }
            // The node leaves now, and comes back when there is space.
            if snapshotReceiver.lacksSpace {
                snapshots.removeAllOldFiles(forLeadersState: true)
                snapshots.shortenHistory(toFit: bytes)
            }
            log.perform(
                { open throws(StorageError) in
                    guard let writer = try snapshotReceiver.finish() else { return }
                    let zxid = writer.zxid
                    try directory.markers.saveEpochEnds(ends.list)
                    try directory.install(
                        writer, digest: digest, losesTransactions: losesTransactions, &open)
                    // Only now: after a failure, this zxid would mark the old log as committed. It
                    // can be lower than before, if the received state ends before the replaced one.
                    log.setCommitted(zxid)
                    snapshots.installedLeadersState()
                }, then: complete)
        }
    }

    func discardReceivedState() {
        snapshotReceiver = nil
    }

    /// Called when no more snapshots will be written. If a caller waits for a snapshot, it gets the
    /// outcome `unavailable`.
    func cancelSnapshotWait() {
        snapshotCompletion.take()?(.unavailable)
    }

    func stop() {
        cancelSnapshotWait()
        flushAppends()
        snapshots.queue.drain()
        history.sync(through: history.last)
        history.close()
        log.stop()
        directory.close()
    }
}

/// Keeps log readers after they were used. If a learner then needs the next transactions, its
/// reader continues where it stopped. A new reader would have to read the log file from its
/// beginning.
// Unchecked: used only on the queue that reads the log.
private final class PausedReaders: @unchecked Sendable {
    private var readers: [LogReader] = []
    /// The largest number of readers. It is small, because each reader keeps a file open. Usually,
    /// only a few learners need the log at the same time.
    private static let maxCount = 4

    func take(
        _ directory: DataDirectory, after zxid: Zxid, through last: Zxid
    ) throws(StorageError) -> LogReader {
        guard let index = readers.firstIndex(where: { $0.last == zxid }) else {
            return try LogReader(directory, after: zxid, through: last)
        }
        var reader = readers.remove(at: index)
        try reader.extend(through: last)
        return reader
    }

    func removeAll() { readers = [] }

    func keep(_ reader: LogReader) {
        if readers.count == Self.maxCount { readers.removeFirst() }
        readers.append(reader)
    }
}
