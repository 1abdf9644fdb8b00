package import Jute

/// Writes the transaction log. Only one thread may use it at a time.
///
/// A batch is one write and one `fdatasync`. Each log file has a sidecar that records what was
/// synced. After the first disk error, the log accepts no further writes. The page cache cannot be
/// trusted any more, so the node must restart to find out what is on the disk.
///
/// After each start of the node, the log begins a new file. It never appends to an older file.
///
/// - Source: docs/internals/zookeeper/files.md, "Transaction log";
///   docs/internals/storage.md, "Torn or rotten".
package struct TransactionLog: ~Copyable, Sendable {
    /// The last transaction in the log, or the snapshot's zxid if the log has no later transaction.
    /// The next record must follow this transaction.
    package internal(set) var lastAppended: Zxid
    /// The last transaction that is durable.
    package internal(set) var lastSynced: Zxid
    /// Whether the log accepts no further writes, because of an earlier error.
    package private(set) var isDead = false
    /// The size of the current file, without preallocated space.
    package var bytesSinceRoll: Int { file?.position ?? 0 }

    /// The data directory, which stays locked as long as the log exists.
    private let owner: DataDirectory
    var disk: any Disk { owner.disk }
    /// The `version-2` folder of the logs.
    var directory: String { owner.logPath }
    /// The zxid of the snapshot that the log files continue.
    var base: Zxid
    /// The log files have all transactions after this zxid, and these transactions belong to one
    /// history. So a leader can send them to learners.
    package private(set) var contiguousFrom: Zxid
    private var committed: Zxid
    private var file: OpenLogFile?
    /// The buffer for a batch. It is used again for each batch.
    private var batch: [UInt8] = []

    private struct OpenLogFile: Sendable {
        var handle: any DiskFile
        var sidecar: SidecarWriter
        /// The offset of the next record.
        var position: Int
        /// The size of the file with preallocated space.
        var size: Int
        /// Up to here, the file has records or written zeros.
        var writtenEnd: Int = 0
        var chain: UInt32
        /// The zxid in the name of a new file. It is set to nil as soon as this name is durable.
        var newName: Zxid?
    }

    /// See `DataDirectory.openLog`.
    init(in owner: DataDirectory, after state: RecoveredState) {
        self.owner = owner
        base = state.snapshot?.name.zxid ?? .zero
        contiguousFrom = state.contiguousFrom
        committed = state.committed
        lastAppended = state.lastLogged
        lastSynced = state.lastLogged
    }

    /// Appends records in one write. They are durable only after `sync`.
    ///
    /// - Parameter records: Each record must follow the record before it. The first record must
    ///   follow `lastAppended`.
    /// - Throws: `.doesNotFollow` and `.badRecordSize`, before anything is written. `.disk` and
    ///   `.dead`.
    package mutating func append(_ records: [Proposal]) throws(StorageError) {
        if isDead { throw .dead }
        try checkOrder(records)
        guard let first = records.first else { return }
        try poisonOnError { log throws(StorageError) in
            if log.file == nil { try log.create(first.zxid) }
            try log.write(records)
        }
    }

    /// Makes all appended records durable, with one `fdatasync`.
    ///
    /// - Throws: `.disk` and `.dead`.
    package mutating func sync() throws(StorageError) {
        if isDead { throw .dead }
        if lastSynced == lastAppended { return }
        try poisonOnError { log throws(StorageError) in
            try log.file?.handle.sync()
            if let name = log.file?.newName {
                try log.disk.recordExpectedLog(name, in: log.directory)
                log.file?.newName = nil
            }
            log.lastSynced = log.lastAppended
            try log.writeWatermark()
        }
    }

    /// Finishes the current file. The next append begins a new file.
    ///
    /// - Throws: `.disk` and `.dead`.
    package mutating func roll() throws(StorageError) {
        try sync()
        guard file != nil else { return }
        try poisonOnError { log throws(StorageError) in
            try log.file?.sidecar.sync()
            // Removes preallocated zeros. No sync is needed, because readers stop at zeros.
            try log.file?.handle.resize(to: log.bytesSinceRoll)
        }
        file = nil
    }

    /// Sets the last committed transaction. The next batch or `flushWatermark` saves it.
    package mutating func recordCommitted(_ zxid: Zxid) {
        committed = max(committed, zxid)
    }

    /// Whether the sidecar is up to date and synced.
    package var watermarkIsFlushed: Bool {
        guard let sidecar = file?.sidecar, file?.newName == nil else { return true }
        return sidecar.isSynced && sidecar.lastCommitted == knownCommitted
    }

    /// Makes the sidecar durable. Called only when the log is idle, or after several batches,
    /// because each call needs another sync.
    ///
    /// - Throws: `.disk` and `.dead`.
    package mutating func flushWatermark() throws(StorageError) {
        guard let sync = try beginWatermarkFlush() else { return }
        try endWatermarkFlush(sync.perform())
    }

    /// Like `flushWatermark`, but leaves the sync to another thread. Until `endWatermarkFlush`, the log
    /// may only append and sync.
    ///
    /// - Returns: Nil if there is nothing to sync.
    /// - Throws: `.disk` and `.dead`.
    mutating func beginWatermarkFlush() throws(StorageError) -> SidecarSync? {
        if isDead { throw .dead }
        if watermarkIsFlushed { return nil }
        return try poisonOnError { log throws(StorageError) in
            if log.lastSynced == log.lastAppended,
                log.file?.sidecar.lastCommitted != log.knownCommitted
            {
                try log.writeWatermark()
            }
            return log.file?.sidecar.pendingSync
        }
    }

    /// A failed sync is never repeated, so it ends the log.
    mutating func endWatermarkFlush(_ result: Result<SidecarSync, StorageError>)
        throws(StorageError)
    {
        try poisonOnError { log throws(StorageError) in log.file?.sidecar.note(try result.get()) }
    }

    /// Continues after a snapshot that has replaced all log files.
    mutating func startAfterSnapshot(_ zxid: Zxid) {
        precondition(file == nil, "the log must be rolled before its files are set aside")
        base = zxid
        contiguousFrom = zxid
        lastAppended = zxid
        lastSynced = zxid
        committed = zxid
    }

    /// Runs operations. If one of them throws, the log accepts no further writes.
    mutating func poisonOnError<Result>(
        _ body: (inout TransactionLog) throws(StorageError) -> Result
    ) throws(StorageError) -> Result {
        do throws(StorageError) {
            return try body(&self)
        } catch {
            isDead = true
            throw error
        }
    }

    private var knownCommitted: Zxid { min(committed, lastSynced) }

    private func checkOrder(_ records: [Proposal]) throws(StorageError) {
        var last = lastAppended
        for record in records {
            guard record.zxid.directlyFollows(last) else {
                throw .doesNotFollow(record.zxid, last: last)
            }
            guard LogFormat.payloadSizes.contains(record.payload.count) else {
                throw .badRecordSize(record.zxid, bytes: record.payload.count)
            }
            last = record.zxid
        }
    }

    /// Creates a log file and its sidecar. The sidecar's name is made durable before the log file
    /// is created, because a log without a sidecar counts as written by ZooKeeper.
    private mutating func create(_ name: Zxid) throws(StorageError) {
        // An open file stays on its disk. A new one would go to whatever is mounted here now.
        try owner.markers.checkFoldersNotReplaced()
        let path = directory + "/" + FileNames.log(name)
        if try disk.exists(path) {
            // The existing file has no valid record: otherwise the log would already have the
            // transaction `name`. The marker `aviary.begun` may contain this file's name. The
            // marker is removed first, so that a later start does not report the file as lost.
            try disk.clearExpectedLog(in: directory)
            try disk.setAside([FileNames.log(name)], of: directory, because: .truncation)
        }
        let sidecar = try SidecarWriter(
            creating: directory + "/" + FileNames.sidecar(name), log: name,
            previous: lastAppended, on: disk)
        try disk.syncDirectory(directory)
        file = OpenLogFile(
            handle: try disk.open(path, .create), sidecar: sidecar, position: 0, size: 0,
            chain: Sidecar.chainStart(log: name), newName: name)
    }

    private mutating func write(_ records: [Proposal]) throws(StorageError) {
        guard var file = file.take() else { return }
        defer { self.file = file }
        batch.removeAll(keepingCapacity: true)
        if file.position == 0 { batch.append(contentsOf: LogFormat.header) }
        for record in records {
            let start = batch.count
            LogFormat.append(record.payload, to: &batch)
            var chain = CRC32C(resumingAfter: file.chain)
            chain.update(batch[start...])
            file.chain = chain.value
            file.sidecar.append(
                .record(
                    ExpectedRecord(
                        zxid: record.zxid, offset: file.position + start,
                        length: record.payload.count, chain: chain.value)))
            lastAppended = record.zxid
        }
        let end = file.position + batch.count
        let size = LogFormat.preallocatedSize(
            from: file.position, to: end, size: file.size,
            block: owner.configuration.preallocationBytes)
        if size > file.size {
            try file.handle.resize(to: size)
            file.size = size
        }
        var zeros = end > file.writtenEnd ? zerosAhead(of: end, size: file.size) : 0
        batch.append(contentsOf: repeatElement(0, count: zeros))
        do {
            try file.handle.write(batch, at: file.position)
        } catch  where zeros > 0 && error.isLackOfSpace {
            // The sidecar may need the blocks that a part of the zeros has taken.
            try file.handle.resize(to: file.position)
            try file.handle.resize(to: file.size)
            try file.handle.write(Array(batch.dropLast(zeros)), at: file.position)
            zeros = 0
        }
        file.position = end
        if end > file.writtenEnd { file.writtenEnd = end + zeros }
        file.size = max(file.size, end)
    }

    /// How many zeros follow a batch that leaves the written part of the file. A sync that needs a new
    /// block also commits the file system's journal, and so flushes the device twice.
    private func zerosAhead(of end: Int, size: Int) -> Int {
        let configuration = owner.configuration
        let step = min(configuration.preallocationBytes / 32, 256 << 10)
        guard step > 0, configuration.overwritesInPlace else { return 0 }
        // If the free space is unknown, the write itself reports what is wrong.
        let free = (try? disk.freeBytes(in: directory)) ?? 0
        guard free >= configuration.preallocationBytes + batch.count else { return 0 }
        return max(0, min((end / step + 1) * step, size) - end)
    }

    private mutating func writeWatermark() throws(StorageError) {
        let watermark = Sidecar.Watermark(
            zxid: lastSynced, offset: bytesSinceRoll, committed: knownCommitted)
        try file?.sidecar.write(watermark)
    }
}
