package import Jute

/// The result of reading every record of every log file.
package struct LogAudit: Sendable {
    /// The records of one file that could be read.
    package struct File: Sendable {
        package var name: Zxid
        package var records = 0
        package var first: Zxid?
        package var last: Zxid?
    }

    /// The log files, the oldest first.
    package var files: [File] = []
    /// Places where transactions are missing or cannot be read.
    package var damage: [LogDamage] = []
    /// Gaps in the log that are not damage. A leader has sent its whole state instead of the
    /// missing transactions, and a snapshot contains this state.
    package var bridgedGaps: [LogDamage] = []
    /// Ends of log files that were not completely written before a crash. The next start cuts them
    /// off.
    package var tornTails: [(path: String, offset: Int, sizeBytes: Int)] = []

    fileprivate mutating func add(_ record: LoggedRecord) {
        guard let index = files.firstIndex(where: { $0.name == record.position.file }) else {
            return
        }
        files[index].records += 1
        if files[index].first == nil { files[index].first = record.zxid }
        files[index].last = record.zxid
    }
}

extension DataDirectory {
    /// Reads every record of every log file, and reports damage by the same rules as a starting
    /// node.
    ///
    /// Changes nothing. After damage, continues with the next file.
    ///
    /// - Parameter record: Called for each valid record, in the order of the files. After damage,
    ///   transactions may be missing before the next record.
    /// - Returns: The result.
    /// - Throws: `.disk`, and the errors of `record`.
    package func auditLogs(
        _ record: (LoggedRecord) throws(StorageError) -> Void = { _ in }
    ) throws(StorageError) -> LogAudit {
        let names = try disk.logs(in: logPath)
        let snapshots = try self.snapshots.list().map(\.zxid)
        let recovery = try LogRecovery(on: disk, in: logPath)
        var audit = LogAudit(files: names.map { LogAudit.File(name: $0) })
        // Reading begins with the first transaction of the oldest log. The file's name contains the
        // zxid of this transaction.
        var base = names.first.map { $0.previous } ?? .zero
        while true {
            let found: LogDamage?
            var mayBeBridged = false
            do throws(StorageError) {
                let outcome = try recovery.run(from: base) { logged throws(StorageError) in
                    audit.add(logged)
                    try record(logged)
                }
                try recordTornTails(outcome.repairs, besides: outcome.damage, in: &audit)
                found = outcome.damage
            } catch .damagedLog(let damage) {
                found = damage
                mayBeBridged = true
            }
            guard let found else { return audit }
            if mayBeBridged, found.isBridged(by: snapshots) {
                audit.bridgedGaps.append(found)
            } else if !audit.damage.contains(found) {
                audit.damage.append(found)
            }
            guard let next = found.resumePoint(among: names, in: logPath, after: base) else {
                return audit
            }
            base = next
        }
    }

    /// Finds the ends of files that the next start will cut off, and adds them to `tornTails`.
    /// Ignores ends that have only zeros, because these are preallocated space.
    private func recordTornTails(
        _ repairs: [LogRecovery.Repair], besides damage: LogDamage?, in audit: inout LogAudit
    ) throws(StorageError) {
        for repair in repairs {
            let (log, offset): (Zxid, Int)
            switch repair {
            case .cut(let name, let start, _, let isDamaged) where damage == nil || !isDamaged:
                (log, offset) = (name, start)
            case .setAside(let name) where damage == nil: (log, offset) = (name, 0)
            case .remove, .cut, .setAside, .writeAgain: continue
            }
            let path = path(ofLog: log)
            guard try disk.exists(path) else { continue }
            let file = try disk.open(path, .read)
            let size = try file.size()
            var hasContent = false
            try file.forEachPiece(of: min(offset, size)..<size) { piece, _ throws(StorageError) in
                hasContent = hasContent || piece.contains { $0 != 0 }
            }
            if hasContent { audit.tornTails.append((path, offset, size - offset)) }
        }
    }
}

extension LogDamage {
    /// Whether a snapshot contains the missing transactions. When a leader sends its whole state to
    /// a ZooKeeper follower, the follower saves a snapshot and keeps its old logs. So there is a
    /// gap between the old logs and the next log.
    fileprivate func isBridged(by snapshots: [Zxid]) -> Bool {
        guard case .gap(let last, let found) = problem else { return false }
        return snapshots.contains { $0 > last && $0 < found && found.directlyFollows($0) }
    }

    /// The transaction after which reading can continue; nil if there are no further files.
    fileprivate func resumePoint(
        among names: [Zxid], in directory: String, after base: Zxid
    ) -> Zxid? {
        if case .gap(_, let found) = problem, found.previous > base {
            return found.previous
        }
        let file = names.last { path == directory + "/" + FileNames.log($0) }
        // If the damaged file is not in `names`, the file is missing. This damage is reported last,
        // when all other files were already read.
        guard let file, let next = names.first(where: { $0 > file }) else { return nil }
        return next.previous > base ? next.previous : nil
    }
}
