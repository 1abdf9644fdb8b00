package import Jute

/// Reads transactions from the log files. The log may be written at the same time.
package struct LogReader {
    private let disk: any Disk
    private let directory: String
    private var through: Zxid
    /// The last transaction that was read, or the zxid after which reading begins.
    package private(set) var last: Zxid
    /// Files that have not been read yet, ascending.
    private var files: ArraySlice<Zxid>
    private var scanner: LogFileScanner?
    /// The last transaction before the current file, from the file's sidecar. It shows whether
    /// transactions are missing before the file. If the file begins a new epoch, its first zxid
    /// cannot show such a gap.
    private var precedingFile = Zxid.zero

    /// - Parameters:
    ///   - directory: The data directory.
    ///   - zxid: The reader returns the transactions after this zxid.
    ///   - through: The last transaction to read. It must be synced if the log is being written.
    /// - Throws: `.disk`.
    package init(
        _ directory: DataDirectory, after zxid: Zxid, through: Zxid
    ) throws(StorageError) {
        disk = directory.disk
        self.directory = directory.logPath
        self.through = through
        last = zxid
        let logs = try directory.disk.logs(in: directory.logPath)
        let start = logs.lastIndex { $0 <= zxid.next } ?? 0
        files = logs[start...]
    }

    /// Lets `next` return newer transactions too. Called after more transactions were logged.
    ///
    /// - Parameter zxid: The new last transaction to read. It must be synced if the log is being
    ///   written.
    /// - Throws: `.disk`.
    package mutating func extend(through zxid: Zxid) throws(StorageError) {
        through = zxid
        guard let current = scanner?.name else { return }
        files = try disk.logs(in: directory).filter { $0 > current }[...]
        try scanner?.refresh()
    }

    /// The next transaction; nil when all requested transactions were read.
    ///
    /// - Throws: `.damagedLog` if a transaction is missing or cannot be read, `.disk`.
    package mutating func next() throws(StorageError) -> LoggedRecord? {
        while last < through {
            guard let record = try scanner?.next() else {
                try openNextFile()
                continue
            }
            if record.zxid <= last {
                precedingFile = last
                continue
            }
            guard record.zxid.directlyFollows(last), precedingFile <= last else {
                throw .damagedLog(
                    LogDamage(
                        path: scanner?.path ?? directory, offset: record.position.offset,
                        problem: .gap(after: last, found: record.zxid)))
            }
            if record.zxid > through { return nil }
            last = record.zxid
            precedingFile = last
            return record
        }
        return nil
    }

    private mutating func openNextFile() throws(StorageError) {
        if let scanner, let end = scanner.end, let problem = end.problem {
            let goesOn = files.first?.directlyFollows(last) ?? false
            guard end.isNormalEndInZooKeeper, goesOn else {
                throw .damagedLog(
                    LogDamage(
                        path: scanner.path, offset: end.offset, problem: problem,
                        expected: scanner.sidecar?.record(at: end.offset)))
            }
        }
        guard let name = files.popFirst() else {
            throw .damagedLog(
                LogDamage(
                    path: scanner?.path ?? directory, offset: scanner?.end?.offset ?? 0,
                    problem: scanner == nil ? .missingFile : .endOfFile))
        }
        let sidecar = try disk.sidecar(of: name, in: directory)
        precedingFile = sidecar?.previous ?? .zero
        scanner = try LogFileScanner(name, in: directory, sidecar: sidecar, on: disk)
        if scanner?.skip(through: last) != nil { precedingFile = last }
    }
}
