import Dispatch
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
    let history: ChangeHistory
    let log: LogWriter
    var epochs: EpochStore
    private let logger: Logger
    let snapshots: SnapshotKeeper
    private let readingQueue = DispatchQueue(label: "aviary.log.reading", qos: .utility)
    private let readers = PausedReaders()
    private var reception: Reception?
    /// Called when the next snapshot has been written or has failed.
    private var snapshotCompletion: SnapshotCompletion?

    /// The transactions of this batch that were not passed to the log thread yet.
    private var unsent: [Proposal] = []
    /// The generation of the transactions in `unsent`.
    private var unsentGeneration = 0
    /// Bytes of all transactions that were appended since the start.
    private var appendedBytes = 0
    /// Bytes of leaders' states that were received since the start.
    private var receivedBytes = 0
    /// The sum of `appendedBytes` and `receivedBytes` when `isBehind` last computed the backlog.
    private var lookedAt = 0
    /// Like `appendedBytes`, but as space on the disk. For small transactions, this is up to three
    /// times as much.
    private var position = 0
    /// A follower pauses if `position` exceeds this while a snapshot is being written. Nil
    /// before the first snapshot.
    private var limitDuringSnapshot: Int?
    /// `position` when the newest log file began.
    private var positionOfFile = 0
    private let longLogBytes: Int

    /// `found` is the part of the log that the start has found after its snapshot.
    init(
        directory: DataDirectory, log: LogWriter, epochs: EpochStore, history: ChangeHistory,
        found: (transactions: Int, bytes: Int), settings: NodeSettings, logger: Logger
    ) {
        self.directory = directory
        self.history = history
        self.log = log
        self.epochs = epochs
        snapshots = SnapshotKeeper(directory, history, settings.retention, logger)
        longLogBytes = settings.longLogBytes
        snapshots.savedPosition = -found.bytes - found.transactions * LogFormat.diskOverhead
        self.logger = logger
    }

    // MARK: Log

    func append(_ proposal: Proposal, generation: Int) {
        if generation != unsentGeneration { flushAppends() }
        unsentGeneration = generation
        unsent.append(proposal)
        appendedBytes += proposal.payload.count
        position += proposal.payload.count + LogFormat.diskOverhead
        // A snapshot often lacks the last transactions of a file, so that the whole file must stay.
        if position - positionOfFile > longLogBytes / 4 {
            flushAppends()
            beginLogFile()
        }
    }

    private func beginLogFile() {
        log.roll()
        positionOfFile = position
    }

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
        if !unsent.isEmpty, log.writeAtOnce(unsent, generation: unsentGeneration) {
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

    /// Waits until the whole log is on the disk, but only for a moment: if the disk hangs, the node
    /// must still refuse writes and tell its status.
    ///
    /// - Parameter late: Called on the log thread when the log is on the disk, if this method has
    ///   not waited for that. Not called if the log fails, because the log reports that itself.
    /// - Returns: Whether the log is on the disk.
    /// - Throws: The error of the log.
    func drain(late: @escaping @Sendable () -> Void) throws(StorageError) -> Bool {
        flushAppends()
        let done = DispatchSemaphore(value: 0)
        let state = Mutex<(result: Result<Void, StorageError>?, isAwaited: Bool)>((nil, true))
        log.perform { _ throws(StorageError) in
        } then: { result in
            let isAwaited = state.withLock { state in
                state.result = result
                return state.isAwaited
            }
            if isAwaited { done.signal() } else if case .success = result { late() }
        }
        _ = done.wait(timeout: .now() + .milliseconds(100))
        let result = state.withLock { state in
            state.isAwaited = false
            return state.result
        }
        try result?.get()
        return result != nil
    }

    /// Bytes that have arrived and are not on the disk yet.
    private var backlogBytes: Int {
        appendedBytes - log.counters.bytes + (reception?.waiting.load(ordering: .relaxed) ?? 0)
    }

    /// Whether the log after the newest saved snapshot is long, because snapshots are slow or fail.
    /// Only a snapshot lets the node remove logs. So if the log took the room for the next snapshot,
    /// the disk would stay full.
    var isLogLong: Bool { position - snapshots.savedPosition > longLogBytes }

    /// Whether the log must wait for the snapshot that is still being written. A follower must then
    /// slow down, because the others go on even if its disk is full.
    private var isSnapshotBehind: Bool {
        position > limitDuringSnapshot ?? .max && snapshots.isWriting
    }

    /// Whether too many bytes wait to be written, or the snapshot is too slow for the log. If so,
    /// the node should stop reading from the leader for some time. To save time, most calls return
    /// false without computing the backlog.
    var isBehind: Bool {
        if isSnapshotBehind { return true }
        let come = appendedBytes + receivedBytes
        guard come - lookedAt > NodeStorage.mostBacklog / 8 else { return false }
        lookedAt = come
        return backlogBytes > NodeStorage.mostBacklog
    }

    /// Whether the node can read from the leader again after `isBehind` was true. The node does not
    /// wait until the whole backlog is written, because the leader disconnects a node that reads
    /// nothing for too long.
    var hasCaughtUp: Bool { backlogBytes < NodeStorage.mostBacklog / 4 * 3 && !isSnapshotBehind }

    /// Whether a leader's disk is so slow that another server should lead. The other servers do not
    /// wait for the leader's disk, so the leader's backlog would fill its memory.
    var isTooSlowToLead: Bool { backlogBytes > 4 * NodeStorage.mostBacklog }

    private static let mostBacklog = 32 << 20

    func truncate(after zxid: Zxid) throws(StorageError) -> TruncationOutcome {
        let outcome = Mutex(TruncationOutcome.needsSnapshot)
        let directory = directory
        try performAndWait { log throws(StorageError) in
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
        let (directory, logger, readers) = (directory, logger, readers)
        readingQueue.async {
            var proposals: [Proposal] = []
            do throws(StorageError) {
                var reader = try readers.take(directory, after: zxid, through: last)
                var bytes = 0
                while bytes < NodeStorage.readingBytes, let record = try reader.next() {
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

    private static let readingBytes = 1 << 20

    private func performAndWait(_ work: @escaping LogWriter.Work) throws(StorageError) {
        flushAppends()
        let done = DispatchSemaphore(value: 0)
        let result = Mutex<Result<Void, StorageError>>(.success(()))
        log.perform(work) { outcome in
            result.withLock { $0 = outcome }
            done.signal()
        }
        done.wait()
        try result.withLock { $0 }.get()
    }

    // MARK: Snapshots

    /// Calls `complete` when the next snapshot has been written or has failed.
    ///
    /// - Returns: False if a snapshot is being written, or if another caller already waits for a
    ///   snapshot.
    func whenSaved(_ complete: @escaping SnapshotCompletion) -> Bool {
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
        // A long log before the first snapshot means that earlier processes did not finish theirs.
        // If each of them added to the log, a series of crashes would fill the disk.
        let isOverdue = limitDuringSnapshot == nil && isLogLong
        limitDuringSnapshot = isOverdue ? -1 : position + longLogBytes / 2
        // An open reader would keep the disk space of its log file after the file is purged.
        readingQueue.async { [readers] in readers.removeAll() }
        snapshots.save(
            view, ends, at: position, awaited: awaited, then: snapshotCompletion.take())
    }

    // MARK: A leader's state

    /// Starts to receive a leader's whole state. Each part is written to the disk when it arrives.
    func beginReceiving(_ zxid: Zxid) {
        let reception = Reception()
        self.reception = reception
        let directory = directory
        snapshots.queue.async { [snapshots] in
            // Remove the files that earlier repairs have set aside. The received state may need
            // their room, and newer files will be set aside when it is installed.
            snapshots.removeCopies()
            reception.write { writer throws(StorageError) in
                writer = try directory.snapshots.begin(zxid)
            }
        }
    }

    func receive(_ chunk: [UInt8]) {
        guard let reception else { return }
        receivedBytes += chunk.count
        reception.waiting.add(chunk.count, ordering: .relaxed)
        snapshots.queue.async {
            reception.write { writer throws(StorageError) in try writer?.append(chunk) }
            reception.waiting.subtract(chunk.count, ordering: .relaxed)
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
    ///   - complete: Called on another thread.
    func installReceived(
        bytes: Int, digest: SnapshotDigest?, _ ends: EpochEnds, losesTransactions: Bool,
        then complete: @escaping @Sendable (Result<Void, StorageError>) -> Void
    ) {
        guard let reception = reception.take() else { return }
        // Remove the readers, because they still have the replaced files open.
        readingQueue.async { [readers] in readers.removeAll() }
        flushAppends()
        let (directory, log, position) = (directory, log, position)
        snapshots.queue.async { [snapshots] in
            snapshots.savedPosition = position
            // The node leaves now, and comes back when there is room.
            if reception.lacksSpace {
                snapshots.removeAllOldFiles(forLeadersState: true)
                snapshots.shortenHistory(toFit: bytes)
            }
            log.perform(
                { open throws(StorageError) in
                    guard let writer = try reception.finish() else { return }
                    let zxid = writer.zxid
                    try directory.markers.noteEpochEnds(ends.list)
                    try directory.install(
                        writer, digest: digest, losesTransactions: losesTransactions, &open)
                    // Only now: after a failure, this zxid would mark the old log as committed. It
                    // can be lower than before, if the received state ends before the replaced one.
                    log.setCommitted(zxid)
                    snapshots.installedLeadersState()
                }, then: complete)
        }
    }

    func discardReceived() {
        reception = nil
    }

    /// Called when no more snapshots will be written. If a caller waits for a snapshot, it gets the
    /// outcome `unavailable`.
    func giveUpSnapshots() {
        snapshotCompletion.take()?(.unavailable)
    }

    func stop() {
        giveUpSnapshots()
        flushAppends()
        snapshots.queue.sync {}
        history.sync(through: history.last)
        history.close()
        log.stop()
        directory.close()
    }
}

/// The file into which a leader's state is written while it arrives. If this object is released
/// before `finish`, the file is removed.
private final class Reception: Sendable {
    private struct State: ~Copyable, Sendable {
        var writer: SnapshotWriter?
        var failure: StorageError?
    }

    private let state = Mutex(State())
    /// The number of received bytes that are not written yet.
    let waiting = Atomic(0)

    var lacksSpace: Bool { state.withLock { $0.failure?.isLackOfSpace ?? false } }

    /// Performs an action on the file, unless an earlier action has failed.
    func write(_ action: (inout SnapshotWriter?) throws(StorageError) -> Void) {
        state.withLock { state in
            do throws(StorageError) {
                try action(&state.writer)
            } catch {
                state.writer = nil
                state.failure = error
            }
        }
    }

    /// - Returns: The writer, with everything that was received; nil if it was taken before.
    /// - Throws: The error of an earlier `write` that failed.
    func finish() throws(StorageError) -> SnapshotWriter? {
        try state.withLock { state throws(StorageError) in
            if let failure = state.failure { throw failure }
            return state.writer.take()
        }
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
    private static let most = 4

    func take(
        _ directory: DataDirectory, after zxid: Zxid, through last: Zxid
    ) throws(StorageError) -> LogReader {
        guard let index = readers.firstIndex(where: { $0.last == zxid }) else {
            return try LogReader(directory, after: zxid, through: last)
        }
        var reader = readers.remove(at: index)
        try reader.goOn(through: last)
        return reader
    }

    func removeAll() { readers = [] }

    func keep(_ reader: LogReader) {
        if readers.count == Self.most { readers.removeFirst() }
        readers.append(reader)
    }
}
