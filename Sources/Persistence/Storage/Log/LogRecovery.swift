import Jute

/// Reads the log when the node starts. Decides whether unreadable records are damaged, or were
/// being written during a crash. Also decides which repairs are needed. The caller makes the
/// repairs.
///
/// - Source: docs/internals/storage.md, "Torn or rotten";
///   docs/internals/zookeeper/files.md, "Where a log ends".
struct LogRecovery {
    /// A change that the caller must make before it writes to the log.
    enum Repair: Equatable {
        /// Cut the file after its last valid record. If `isDamaged` is true, keep a copy first.
        case cut(log: Zxid, offset: Int, last: Zxid, isDamaged: Bool)
        /// Remove a file without records, or a sidecar without a log.
        case remove(log: Zxid)
        case setAside(log: Zxid)
        /// Write the file's records again and sync them, because they may only be in the page
        /// cache.
        case writeAgain(log: Zxid, through: Int)
    }

    struct Outcome {
        /// The last valid record; the snapshot's zxid if the log has no record after the snapshot.
        var last: Zxid
        /// The highest zxid that is known to be committed. It is never above `last`.
        var committed: Zxid
        /// The log files have all records after this zxid.
        var contiguousFrom: Zxid
        /// The highest transaction that may have been synced before this start.
        var bound: Zxid
        var isBoundKnown = true
        /// Whether transactions are missing before a record.
        var hasGap = false
        /// The zxids that lie between the end of one epoch and the beginning of the next one, where
        /// no sidecar tells which transaction came before. Transactions may be missing there.
        var unprovenJumps: [Range<Zxid>] = []
        var damage: LogDamage?
        var repairs: [Repair] = []
        /// Checksums of the transactions in logs that ZooKeeper may have written. After a
        /// synchronization, a ZooKeeper follower sometimes logs transactions a second time. The
        /// checksum shows whether a second record with the same zxid is the same transaction.
        var repeatable: [Zxid: UInt32] = [:]
    }

    private struct LogFile {
        var name: Zxid
        var sidecar: SidecarContent?
    }

    private let disk: any Disk
    private let directory: String
    /// The zxids in the names of the log files, ascending.
    private let logs: [Zxid]
    private let sidecars: [Zxid]
    /// The newest log that ZooKeeper has written; nil if there is none.
    private let lastForeign: Zxid?
    /// The log file whose name is in the marker `aviary.begun`, if this file and all newer log
    /// files are missing; otherwise nil.
    private let missing: Zxid?

    init(on disk: any Disk, in directory: String) throws(StorageError) {
        self.disk = disk
        self.directory = directory
        // The marker is read before the names of the files. If the names were read first, another
        // process could then create a log file and write its name into the marker. This new file
        // would seem to be missing.
        let expected = try disk.expectedLog(in: directory)
        let names = try disk.names(in: directory)
        let logs = names.compactMap(FileNames.log(named:)).sorted()
        self.logs = logs
        let sidecars = names.compactMap(FileNames.sidecar(named:)).sorted()
        self.sidecars = sidecars
        lastForeign = logs.last { !sidecars.contains($0) }
        missing = expected.flatMap { expected in logs.allSatisfy { $0 < expected } ? expected : nil
        }
    }

    /// Whether ZooKeeper has written the oldest log. If so, there must be a snapshot, because
    /// ZooKeeper always writes a snapshot before its first log.
    var beginsWithForeignLog: Bool {
        logs.first.map { !sidecars.contains($0) } ?? false
    }

    /// Whether ZooKeeper has written the newest log.
    var endsWithForeignLog: Bool { lastForeign != nil && lastForeign == logs.last }

    /// Reads all transactions after a snapshot.
    ///
    /// - Parameters:
    ///   - base: The snapshot's zxid.
    ///   - record: Called for each valid record after the snapshot, in order, up to the first
    ///     damage.
    /// - Returns: The result.
    /// - Throws: `.damagedLog` if a file that ZooKeeper has written is damaged: such a file does
    ///   not show which transactions were acknowledged. `.disk`, and the errors of `record`.
    func run(
        from base: Zxid, _ record: (LoggedRecord) throws(StorageError) -> Void
    ) throws(StorageError) -> Outcome {
        let start = logs.lastIndex { $0 <= base.next } ?? 0
        let files = try logs[start...].map { name throws(StorageError) in
            LogFile(name: name, sidecar: try disk.sidecar(of: name, in: directory))
        }
        var outcome = Outcome(last: base, committed: base, contiguousFrom: base, bound: base)
        for file in files where isTrusted(file.name) {
            recordWatermark(file.sidecar?.watermark, in: &outcome)
        }
        for (index, file) in files.enumerated() {
            let next = index + 1 < files.count ? files[index + 1].name : nil
            let goesOn = try read(file, next: next, base: base, into: &outcome, record)
            if !goesOn {
                outcome.repairs += files[(index + 1)...].map { .setAside(log: $0.name) }
                break
            }
        }
        try handleOrphanSidecars(into: &outcome)
        if let missing {
            outcome.damage = outcome.damage ?? missingFile(missing)
            outcome.isBoundKnown = false
        }
        if outcome.damage != nil || outcome.hasGap {
            try findLogEnd(of: files, into: &outcome)
        }
        outcome.committed = min(outcome.committed, outcome.last)
        if outcome.damage == nil {
            outcome.contiguousFrom = try contiguousFrom(base: base, start: start)
        }
        return outcome
    }

    private func recordWatermark(_ watermark: Sidecar.Watermark?, in outcome: inout Outcome) {
        guard let watermark else { return }
        if watermark.offset > LogFormat.header.count {
            outcome.bound = max(outcome.bound, watermark.zxid)
        }
        outcome.committed = max(outcome.committed, watermark.committed)
    }

    /// Finds out how far the log reached before it was damaged.
    ///
    /// After a power failure, the watermark may be too low, and later transactions may have been
    /// acknowledged too. So all records after the watermark are read. But if the last record before
    /// the watermark is damaged, later records may be damaged too, and the end is unknown.
    private func findLogEnd(
        of files: [LogFile], into outcome: inout Outcome
    ) throws(StorageError) {
        for file in files {
            guard isTrusted(file.name), let previous = file.sidecar?.previous else {
                outcome.isBoundKnown = false
                return
            }
            // All earlier transactions were synced before this file was created.
            outcome.bound = max(outcome.bound, previous)
        }
        guard let file = files.last else { return }
        var scanner = try LogFileScanner(file.name, in: directory, sidecar: nil, on: disk)
        if let watermark = file.sidecar?.watermark, watermark.offset > LogFormat.header.count {
            let last = file.sidecar?.records.last { $0.offset < watermark.offset }
            if let last { scanner.skip(to: last.offset) }
            guard let last, let record = try scanner.next(), record.zxid == last.zxid,
                scanner.offset == watermark.offset
            else {
                outcome.isBoundKnown = false
                return
            }
        }
        while let record = try scanner.next() {
            outcome.bound = max(outcome.bound, record.zxid)
        }
        if scanner.end?.offset == 0 { outcome.isBoundKnown = false }
    }

    /// Whether a log file is newer than all logs that ZooKeeper has written. ZooKeeper may have cut
    /// older files, so their watermarks are ignored.
    private func isTrusted(_ name: Zxid) -> Bool {
        guard let lastForeign else { return true }
        return name > lastForeign
    }

    /// - Returns: Whether to continue with the next file.
    private func read(
        _ file: LogFile, next: Zxid?, base: Zxid, into outcome: inout Outcome,
        _ deliver: (LoggedRecord) throws(StorageError) -> Void
    ) throws(StorageError) -> Bool {
        var scanner = try LogFileScanner(file.name, in: directory, sidecar: file.sidecar, on: disk)
        let path = scanner.path
        var lastHere = scanner.skip(through: base)
        while let record = try scanner.next() {
            defer { lastHere = record.zxid }
            if record.zxid <= base { continue }
            if !isTrusted(file.name) {
                let checksum = CRC32C.checksum(of: record.payload)
                // A repeated transaction is not accepted at the beginning of a file, because
                // `truncate` requires that each file begins with a new transaction.
                if lastHere != nil, file.sidecar == nil,
                    let first = outcome.repeatable[record.zxid],
                    first == checksum || (try? record.transaction())?.isFailedMulti == true
                {
                    continue
                }
                outcome.repeatable[record.zxid] = checksum
            }
            let missing = lastHere == nil ? try previousZxid(of: file) > outcome.last : false
            guard record.zxid.directlyFollows(outcome.last), !missing else {
                try handleGap(
                    record, path: path, in: file, last: lastHere ?? outcome.last, outcome: &outcome)
                return false
            }
            let isProven = file.sidecar.map { lastHere != nil || $0.previous != nil } ?? false
            if record.zxid != outcome.last.next, !isProven {
                outcome.unprovenJumps.append(outcome.last.next..<record.zxid)
            }
            try deliver(record)
            outcome.last = record.zxid
        }
        guard let end = scanner.end else { return true }
        if isTrusted(file.name) {
            try checkEnd(
                end, of: file, scanner: scanner,
                last: lastHere ?? file.sidecar?.previous ?? outcome.last, outcome: &outcome)
        } else {
            try checkForeignEnd(
                end, path: path, last: outcome.last, next: next, isEmpty: lastHere == nil)
            if next == nil, lastHere != nil {
                outcome.repairs.append(.writeAgain(log: file.name, through: end.offset))
            } else if end.problem == .shortHeader {
                // ZooKeeper has stopped while it began this file. Before a newer file, it would
                // look damaged.
                outcome.repairs.append(.remove(log: file.name))
            }
        }
        return outcome.damage == nil
    }

    /// The last transaction that is known to come before a log file; `.zero` if none is known.
    private func previousZxid(of file: LogFile) throws(StorageError) -> Zxid {
        if let previous = file.sidecar?.previous { return previous }
        // The header is damaged. But the sidecar of the file before may tell where that file ended.
        guard let earlier = sidecars.last(where: { $0 < file.name }), isTrusted(earlier),
            let watermark = try disk.sidecar(of: earlier, in: directory)?.watermark,
            watermark.offset > LogFormat.header.count
        else { return .zero }
        return watermark.zxid
    }

    private func checkEnd(
        _ end: LogFileScanner.End, of file: LogFile, scanner: LogFileScanner, last: Zxid,
        outcome: inout Outcome
    ) throws(StorageError) {
        let start = LogFormat.header.count
        let synced = file.sidecar?.watermark?.offset ?? start
        let isBelowWatermark = end.offset < synced && synced > start
        // A crash cannot damage the sidecar's header, because the header is synced before the log
        // file is created. If the disk has damaged the header, it is unknown how much of the log
        // was synced.
        let isSidecarRotten = file.sidecar?.previous == nil
        var isTorn = end.problem != nil && end.problem != .hole
        if isSidecarRotten, end.problem == .hole {
            isTorn = try hasData(after: end.offset, in: scanner.path)
        }
        if !isBelowWatermark && !(isSidecarRotten && isTorn) {
            if end.offset <= start {
                outcome.repairs.append(.remove(log: file.name))
            } else if scanner.fileSize > end.offset || end.offset > synced {
                outcome.repairs.append(
                    .cut(log: file.name, offset: end.offset, last: last, isDamaged: false))
            }
            return
        }
        outcome.damage = LogDamage(
            path: scanner.path, offset: end.offset, problem: end.problem ?? .endOfFile,
            expected: file.sidecar?.record(at: end.offset))
        outcome.isBoundKnown = outcome.isBoundKnown && !isSidecarRotten
        setAside(file.name, from: end.offset, last: last, outcome: &outcome)
    }

    /// Whether a file has other bytes than zeros from this offset on.
    private func hasData(after offset: Int, in path: String) throws(StorageError) -> Bool {
        let file = try disk.open(path, .read)
        let (size, step) = (try file.size(), 1 << 20)
        for start in stride(from: offset, to: size, by: step) {
            let bytes = try file.read(min(step, size - start), at: start)
            if bytes.contains(where: { $0 != 0 }) { return true }
        }
        return false
    }

    private func setAside(
        _ log: Zxid, from offset: Int, last: Zxid, outcome: inout Outcome
    ) {
        outcome.repairs.append(
            offset <= LogFormat.header.count
                ? .setAside(log: log)
                : .cut(log: log, offset: offset, last: last, isDamaged: true))
    }

    private func handleGap(
        _ record: LoggedRecord, path: String, in file: LogFile, last: Zxid,
        outcome: inout Outcome
    ) throws(StorageError) {
        let damage = LogDamage(
            path: path, offset: record.position.offset,
            problem: .gap(after: outcome.last, found: record.zxid))
        guard isTrusted(file.name) else { throw .damagedLog(damage) }
        outcome.hasGap = true
        let synced = file.sidecar?.watermark?.offset ?? LogFormat.header.count
        if record.position.offset < synced {
            outcome.damage = damage
            outcome.isBoundKnown = outcome.isBoundKnown && file.sidecar?.previous != nil
        }
        setAside(file.name, from: record.position.offset, last: last, outcome: &outcome)
    }

    /// Throws an error if a file ends because of damage. Used for files without a sidecar, and for
    /// files that ZooKeeper may have cut.
    private func checkForeignEnd(
        _ end: LogFileScanner.End, path: String, last: Zxid, next: Zxid?, isEmpty: Bool
    ) throws(StorageError) {
        guard let problem = end.problem else { return }
        if let next {
            if end.isNormalEndInZooKeeper, next.directlyFollows(last) { return }
        } else if end.isNormalEndInZooKeeper || (isEmpty && problem == .shortHeader) {
            return
        }
        throw .damagedLog(LogDamage(path: path, offset: end.offset, problem: problem))
    }

    /// Handles sidecars without a log. Either the node crashed while it was removing both files, or
    /// the log was lost.
    private func handleOrphanSidecars(into outcome: inout Outcome) throws(StorageError) {
        for name in sidecars where !logs.contains(name) {
            let watermark = try disk.sidecar(of: name, in: directory)?.watermark
            guard isTrusted(name), let watermark, watermark.zxid > outcome.last,
                watermark.offset > LogFormat.header.count
            else {
                outcome.repairs.append(.remove(log: name))
                continue
            }
            recordWatermark(watermark, in: &outcome)
            // Without a later log file, only the watermark tells where the missing log ended, and
            // the watermark may be too low.
            if logs.allSatisfy({ $0 < name }) { outcome.isBoundKnown = false }
            outcome.repairs.append(.setAside(log: name))
            outcome.damage = outcome.damage ?? missingFile(name)
        }
    }

    private func missingFile(_ log: Zxid) -> LogDamage {
        LogDamage(path: directory + "/" + FileNames.log(log), offset: 0, problem: .missingFile)
    }

    /// Goes back through Aviary's log files, as long as each file continues the file before it.
    /// Returns the last transaction before the oldest of these files.
    private func contiguousFrom(base: Zxid, start: Int) throws(StorageError) -> Zxid {
        var from = base
        for index in logs.indices.prefix(start + 1).reversed() {
            guard isTrusted(logs[index]), let ends = try sidecarEnds(of: logs[index]) else { break }
            // The file at `start` must reach the snapshot, and may end after it. Each earlier file
            // must end exactly where the next file begins.
            if index == start ? ends.last < base : ends.last != from { break }
            from = min(from, ends.previous)
        }
        return from
    }

    /// The last transaction before a log file, and the last synced transaction in the file. Reads
    /// only the beginning and the end of the file's sidecar.
    private func sidecarEnds(
        of name: Zxid
    ) throws(StorageError) -> (previous: Zxid, last: Zxid)? {
        let path = directory + "/" + FileNames.sidecar(name)
        guard try disk.exists(path) else { return nil }
        let file = try disk.open(path, .read)
        let slots = try file.size() / Sidecar.slotSize
        let header = try file.read(Sidecar.slotSize, at: 0)
        guard let previous = SidecarContent(bytes: header, log: name).previous,
            slots > Sidecar.headerSlots
        else { return nil }
        let bytes = try file.read(Sidecar.slotSize, at: (slots - 1) * Sidecar.slotSize)
        guard
            case .watermark(let watermark) = SidecarContent.slot(
                bytes[...], number: slots - 1, log: name)
        else { return nil }
        return (previous, watermark.zxid)
    }
}
