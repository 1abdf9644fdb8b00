package import Jute

extension TransactionLog {
    /// Removes all transactions after `zxid` from the log. Durable on return.
    ///
    /// The watermarks of the sidecars are lowered first. So a crash during the truncation may leave
    /// records after a watermark, but such records do not count as damage. If the records were
    /// removed first, a crash could leave a watermark after the last record, and the next start
    /// would report lost records.
    ///
    /// - Parameters:
    ///   - zxid: The last transaction to keep.
    ///   - prepare: Called before the first change, and only if the result is not nil.
    /// - Returns: The last transaction that is left. Nil if the log files do not have `zxid`, for
    ///   example because a file was deleted. Then nothing is changed, so that the next start still
    ///   finds the damage.
    /// - Throws: `.damagedLog` if a record up to `zxid` cannot be read, `.disk`, `.dead`.
    /// - Source: docs/internals/zookeeper/files.md, "Cutting a log back".
    package mutating func truncate(
        to zxid: Zxid, prepare: () throws(StorageError) -> Void = {}
    ) throws(StorageError) -> Zxid? {
        try roll()
        guard zxid < lastAppended else {
            try prepare()
            return lastAppended
        }
        return try poisonOnError { log throws(StorageError) in
            let base = min(log.base, zxid)
            guard try log.disk.truncateLogs(to: zxid, after: base, in: log.directory, prepare)
            else { return nil }
            log.lastAppended = zxid
            log.lastSynced = zxid
            return zxid
        }
    }
}

/// Removes the newest transactions from the log files and their sidecars.
extension Disk {
    /// Does not depend on the records up to the snapshot `base`, because no start checks them.
    ///
    /// - Returns: False if `zxid` is neither `base` nor in the log files. Then nothing is changed.
    fileprivate func truncateLogs(
        to zxid: Zxid, after base: Zxid, in directory: String,
        _ prepare: () throws(StorageError) -> Void
    ) throws(StorageError) -> Bool {
        let logs = try logs(in: directory)
        guard let index = logs.lastIndex(where: { $0 <= zxid }) else {
            guard zxid == base else { return false }
            try prepare()
            try clearExpectedLog(in: directory)
            try removeLogs(logs[...], in: directory)
            return true
        }
        let name = logs[index]
        let kept: (last: Zxid?, end: Int?) =
            logs.contains(base.next) && zxid == base
            ? (nil, nil) : try truncationPoint(ofLog: name, in: directory, after: base, upTo: zxid)
        guard zxid == base || zxid == kept.last else { return false }
        try prepare()
        try recordExpectedLog(name, in: directory)
        try removeLogs(logs[(index + 1)...], in: directory)
        if let end = kept.end {
            try cutLog(name, in: directory, at: end, last: kept.last ?? .zero)
            try syncDirectory(directory)
        }
        return true
    }

    /// Cuts a log file at `offset`. The part before `offset` is durable on return.
    ///
    /// After a failed sync, the system marks the pages in its cache as written, although they may
    /// not be on the disk. So the records from the watermark to `offset` are written again.
    func cutLog(
        _ name: Zxid, in directory: String, at offset: Int, last: Zxid
    ) throws(StorageError) {
        let sidecarPath = directory + "/" + FileNames.sidecar(name)
        let file = try open(directory + "/" + FileNames.log(name), .update)
        let watermark = try sidecar(of: name, in: directory)?.watermark
        try file.write(min(watermark?.offset ?? 0, offset)..<offset, of: file)
        if try exists(sidecarPath) {
            // Transactions that were committed and are not cut off stay committed.
            let committed = watermark?.committed ?? .zero
            var sidecar = try SidecarWriter(continuing: sidecarPath, log: name, on: self)
            try sidecar.write(
                Sidecar.Watermark(
                    zxid: last, offset: offset, committed: min(committed, last)))
            try sidecar.sync()
        }
        try file.resize(to: offset)
        try file.sync()
    }

    /// Removes log files and their sidecars, the newest first.
    private func removeLogs(_ names: ArraySlice<Zxid>, in directory: String) throws(StorageError) {
        for name in names.reversed() {
            if let sidecar = try sidecar(of: name, in: directory) {
                let start = LogFormat.header.count
                try cutLog(name, in: directory, at: start, last: sidecar.previous ?? .zero)
            }
            try remove(directory + "/" + FileNames.log(name))
            // The sidecar is removed last, because a log without a sidecar counts as written by
            // ZooKeeper.
            try syncDirectory(directory)
            try removeIfPresent(directory + "/" + FileNames.sidecar(name))
        }
    }

    /// - Returns: `last` is the last record up to `zxid`, or the transaction before the file; nil
    ///   if neither is known. `end` is the offset of the first record after `zxid`; nil if there is
    ///   no such record.
    private func truncationPoint(
        ofLog name: Zxid, in directory: String, after base: Zxid, upTo zxid: Zxid
    ) throws(StorageError) -> (last: Zxid?, end: Int?) {
        let sidecar = try sidecar(of: name, in: directory)
        var scanner = try LogFileScanner(name, in: directory, sidecar: sidecar, on: self)
        var last = scanner.skip(through: base) ?? sidecar?.previous
        while let record = try scanner.next() {
            if record.zxid > zxid { return (last, record.position.offset) }
            last = record.zxid
        }
        if let end = scanner.end, !end.isNormalEndInZooKeeper, let problem = end.problem {
            throw .damagedLog(
                LogDamage(path: scanner.path, offset: end.offset, problem: problem))
        }
        return (last, nil)
    }
}
