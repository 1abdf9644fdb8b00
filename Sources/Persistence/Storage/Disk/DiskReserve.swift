import Synchronization

/// A file that occupies disk space in advance. When the disk is full, the file is shortened piece
/// by piece, so that important writes still succeed. Any thread may use a reserve.
package final class DiskReserve: Sendable {
    /// The configured size.
    let minBytes: Int
    /// The folder of the reserve's file; see `covers`.
    let folder: String

    /// The size of the file now. Can be read without waiting for the lock of `file`.
    private let held = Atomic(0)
    private let full: Atomic<Int>
    /// `release` leaves this much; see `keepPartForNextStart`.
    private let kept: Atomic<Int> = Atomic(0)

    private let disk: any Disk
    private let file = Mutex<(any DiskFile)?>(nil)

    /// Opens the file, and extends it to its full size if the disk has enough space.
    ///
    /// - Parameters:
    ///   - bytes: How much to reserve.
    ///   - folder: The folder of the reserve's file, and of the files that may use the reserve.
    ///   - disk: The disk of the folder.
    /// - Throws: `.disk`.
    init(bytes: Int, in folder: String, on disk: any Disk) throws(StorageError) {
        minBytes = bytes
        full = Atomic(bytes)
        self.folder = folder
        self.disk = disk
        let path = folder + "/" + FileNames.reserve
        if try disk.exists(path) {
            let file = try disk.open(path, .update)
            // A larger file keeps its size until `resize`, because deletes may need it.
            held.store(try file.size(), ordering: .releasing)
            try self.file.withLock { own throws(StorageError) in
                own = file
                // A copy of the file may have its size without its blocks.
                if heldBytes > 0 { try extend(&own, to: heldBytes) }
            }
        }
        try fill()
    }

    /// How many bytes of the reserve are left.
    package var heldBytes: Int { held.load(ordering: .acquiring) }

    /// The size of the file when no part of the reserve is used.
    package var fullBytes: Int { full.load(ordering: .acquiring) }

    package var isWhole: Bool { heldBytes >= fullBytes }

    /// Extends the file to its full size again, if the disk has enough space.
    ///
    /// - Returns: Whether the file has its full size.
    /// - Throws: `.disk` for any error except a lack of space.
    @discardableResult
    package func fill() throws(StorageError) -> Bool {
        try file.withLock { file throws(StorageError) in
            if !isWhole { try extend(&file, to: fullBytes) }
            return isWhole
        }
    }

    /// Changes the full size. The file grows by the same amount, if the disk has enough space.
    ///
    /// - Parameter extraBytes: How much larger than the configured size the reserve should be.
    /// - Throws: `.disk` for any error except a lack of space.
    func resize(extraBytes: Int) throws(StorageError) {
        let size = minBytes + extraBytes
        try file.withLock { file throws(StorageError) in
            // In this order, other threads do not see an incomplete reserve without a reason.
            let grown = min(size, heldBytes + size - fullBytes)
            if grown > heldBytes { try extend(&file, to: grown) }
            full.store(size, ordering: .releasing)
            guard heldBytes > size else { return }
            try file?.resize(to: size)
            held.store(size, ordering: .releasing)
        }
    }

    /// Does nothing if the disk has too little space.
    private func extend(_ file: inout (any DiskFile)?, to size: Int) throws(StorageError) {
        do throws(StorageError) {
            if file == nil { file = try disk.open(folder + "/" + FileNames.reserve, .replace) }
            try file?.allocate(to: size)
            held.store(size, ordering: .releasing)
        } catch {
            guard error.isLackOfSpace else { throw error }
            // The file may have grown a little before the error. It gets its old size again, so
            // that `heldBytes` is right.
            try file?.resize(to: heldBytes)
        }
    }

    /// Whether a file may use the reserve: it is in `folder`, or beside it like `aviary.members`.
    func covers(_ path: String) -> Bool {
        path.hasPrefix(folder + "/")
            || path.split(separator: "/").dropLast() == folder.split(separator: "/").dropLast()
    }

    /// From now on, a sixteenth of the configured size is not released. A node may have to restart
    /// on the disk that its log has filled, and a start writes markers and repairs the log.
    func keepPartForNextStart() { kept.store(minBytes / 16, ordering: .releasing) }

    /// Releases disk space.
    ///
    /// - Parameter bytes: How much is needed. At least 128 KiB are released, so that `release` is
    ///   not called for each small write.
    /// - Returns: False if nothing was left, apart from the part for the next start.
    /// - Throws: `.disk`.
    func release(_ bytes: Int) throws(StorageError) -> Bool {
        try file.withLock { file throws(StorageError) in
            let keptBytes = kept.load(ordering: .acquiring)
            guard let file, heldBytes > keptBytes else { return false }
            let rest = max(keptBytes, heldBytes - max(bytes, DiskReserve.minPieceBytes))
            try file.resize(to: rest)
            held.store(rest, ordering: .releasing)
            return true
        }
    }

    private static let minPieceBytes = 128 << 10
}

/// A disk with reserves. When the disk is full, a write uses the reserve of its folder. The write
/// fails only when this reserve is used up.
///
/// If a sync fails because the disk is full, the sync is not repeated: it is unknown which data the
/// sync has written.
final class ReservedDisk: Disk {
    private let disk: any Disk
    private let reserves: [DiskReserve]

    init(_ disk: any Disk, _ reserves: [DiskReserve]) {
        self.disk = disk
        self.reserves = reserves
    }

    /// Runs an operation. If it fails because the disk is full, releases a part of the reserve, and
    /// runs the operation again.
    ///
    /// - Parameters:
    ///   - path: The file or directory that is written.
    ///   - bytes: How much is written. The default is enough for a name in a directory.
    ///   - operation: The operation. It may run several times.
    /// - Returns: The result of `operation`.
    /// - Throws: The error of `operation` when the reserve is used up.
    func withReserve<Result>(
        _ path: String, bytes: Int = 64 << 10, _ operation: () throws(StorageError) -> Result
    ) throws(StorageError) -> Result {
        while true {
            do throws(StorageError) {
                return try operation()
            } catch {
                guard error.isLackOfSpace,
                    let reserve = reserves.first(where: { $0.covers(path) }),
                    try reserve.release(bytes)
                else { throw error }
            }
        }
    }

    func makeDirectory(_ path: String) throws(StorageError) {
        try withReserve(path) { () throws(StorageError) in try disk.makeDirectory(path) }
    }

    func restrictToOwner(_ directory: String) throws(StorageError) {
        try disk.restrictToOwner(directory)
    }

    func names(in directory: String) throws(StorageError) -> [String] {
        try disk.names(in: directory)
    }

    func exists(_ path: String) throws(StorageError) -> Bool {
        try disk.exists(path)
    }

    func open(_ path: String, _ access: FileAccess) throws(StorageError) -> any DiskFile {
        let file = try withReserve(path) { () throws(StorageError) in try disk.open(path, access) }
        return access == .read ? file : ReservedFile(file, path, on: self)
    }

    func rename(_ path: String, to newPath: String) throws(StorageError) {
        try withReserve(path) { () throws(StorageError) in try disk.rename(path, to: newPath) }
    }

    func remove(_ path: String) throws(StorageError) {
        try withReserve(path) { () throws(StorageError) in try disk.remove(path) }
    }

    func isLocked(_ path: String) throws(StorageError) -> Bool {
        try disk.isLocked(path)
    }

    func syncDirectory(_ path: String) throws(StorageError) {
        try disk.syncDirectory(path)
    }

    func lock(_ path: String) throws(StorageError) -> any DiskLock {
        try disk.lock(path)
    }

    func statedModificationTime(of path: String) throws(StorageError) -> Duration {
        try disk.statedModificationTime(of: path)
    }

    func freeBytes(in directory: String) throws(StorageError) -> Int {
        try disk.freeBytes(in: directory)
    }
}

extension DataDirectory {
    /// Lets an operation use the reserve, although it writes to `dataDir` through the plain disk. If
    /// the disk is full, the operation runs several times.
    package func withReserve<Result>(
        _ operation: () throws(StorageError) -> Result
    ) throws(StorageError) -> Result {
        guard let disk = disk as? ReservedDisk else { return try operation() }
        return try disk.withReserve(snapshotPath, operation)
    }
}

private final class ReservedFile: DiskFile {
    private let file: any DiskFile
    private let path: String
    private let disk: ReservedDisk

    init(_ file: any DiskFile, _ path: String, on disk: ReservedDisk) {
        self.file = file
        self.path = path
        self.disk = disk
    }

    func size() throws(StorageError) -> Int { try file.size() }

    func freeGradually() throws(StorageError) { try file.freeGradually() }

    func read(
        into buffer: UnsafeMutableRawBufferPointer, at offset: Int
    ) throws(StorageError) -> Int {
        try file.read(into: buffer, at: offset)
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(StorageError) {
        // Each attempt writes all bytes again, because a failed attempt may have written only some
        // of them.
        try disk.withReserve(path, bytes: bytes.count) { () throws(StorageError) in
            try file.write(bytes, at: offset)
        }
    }

    func resize(to size: Int) throws(StorageError) {
        try disk.withReserve(path, bytes: 0) { () throws(StorageError) in
            try file.resize(to: size)
        }
    }

    func allocate(to size: Int) throws(StorageError) { try file.allocate(to: size) }

    func sync() throws(StorageError) { try file.sync() }
}
