import Jute
package import Storage

/// A disk that reports how far its snapshots and logs have been read or written. So the tools can
/// show their progress, whichever files they need.
package final class MeteredDisk: Disk {
    package enum Transfer: Equatable, Sendable {
        /// `file` is for people: `log 2 of 5`. A read has ended at `offset`.
        case read(file: String, offset: Int, sizeBytes: Int)
        case wrote(offset: Int)
    }

    private let disk: any Disk
    private let report: @Sendable (Transfer) -> Void

    /// Markers and the like are smaller.
    fileprivate static let minReportedBytes: Int = 64 << 10

    package init(_ disk: any Disk, report: @escaping @Sendable (Transfer) -> Void) {
        self.disk = disk
        self.report = report
    }

    package func open(_ path: String, _ access: FileAccess) throws(StorageError) -> any DiskFile {
        let file = try disk.open(path, access)
        return MeteredFile(file, label: label(of: path), report: report)
    }

    /// The kind of a file, and its place among those of its folder.
    private func label(of path: String) -> String {
        let slash = path.lastIndex(of: "/")
        let name = slash.map { String(path[path.index(after: $0)...]) } ?? path
        let isLog = FileNames.log(named: name) != nil
        func zxid(in name: String) -> Zxid? {
            isLog ? FileNames.log(named: name) : SnapshotName(fileName: name)?.zxid
        }
        guard let own = zxid(in: name) else { return "the file" }
        let kind = isLog ? "log" : "snapshot"
        // A file can be readable in a folder that cannot be listed.
        let names = try? disk.names(in: slash.map { String(path[..<$0]) } ?? ".")
        let all = (names ?? []).compactMap(zxid)
        return all.count > 1 ? "\(kind) \(all.count { $0 <= own }) of \(all.count)" : "the \(kind)"
    }

    package func makeDirectory(_ path: String) throws(StorageError) { try disk.makeDirectory(path) }

    package func restrictToOwner(_ directory: String) throws(StorageError) {
        try disk.restrictToOwner(directory)
    }

    package func names(in directory: String) throws(StorageError) -> [String] {
        try disk.names(in: directory)
    }

    package func exists(_ path: String) throws(StorageError) -> Bool { try disk.exists(path) }

    package func rename(_ path: String, to newPath: String) throws(StorageError) {
        try disk.rename(path, to: newPath)
    }

    package func remove(_ path: String) throws(StorageError) { try disk.remove(path) }

    package func syncDirectory(_ path: String) throws(StorageError) { try disk.syncDirectory(path) }

    package func lock(_ path: String) throws(StorageError) -> any DiskLock { try disk.lock(path) }

    package func isLocked(_ path: String) throws(StorageError) -> Bool { try disk.isLocked(path) }

    package func statedModificationTime(of path: String) throws(StorageError) -> Duration {
        try disk.statedModificationTime(of: path)
    }

    package func freeBytes(in directory: String) throws(StorageError) -> Int {
        try disk.freeBytes(in: directory)
    }
}

private final class MeteredFile: DiskFile {
    private let file: any DiskFile
    private let label: String
    private let report: @Sendable (MeteredDisk.Transfer) -> Void

    init(
        _ file: any DiskFile, label: String,
        report: @escaping @Sendable (MeteredDisk.Transfer) -> Void
    ) {
        self.file = file
        self.label = label
        self.report = report
    }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(StorageError)
        -> Int
    {
        let count = try file.read(into: buffer, at: offset)
        let sizeBytes = try file.size()
        if sizeBytes >= MeteredDisk.minReportedBytes {
            report(.read(file: label, offset: offset + count, sizeBytes: sizeBytes))
        }
        return count
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(StorageError) {
        try file.write(bytes, at: offset)
        let end = offset + bytes.count
        if end >= MeteredDisk.minReportedBytes { report(.wrote(offset: end)) }
    }

    func size() throws(StorageError) -> Int { try file.size() }

    func resize(to size: Int) throws(StorageError) { try file.resize(to: size) }

    func allocate(to size: Int) throws(StorageError) { try file.allocate(to: size) }

    func freeGradually() throws(StorageError) { try file.freeGradually() }

    func sync() throws(StorageError) { try file.sync() }
}
