package import Storage
package import Synchronization

/// A disk in memory. Like a real disk, it loses what was not synced when its power is cut.
///
/// For each file, the disk stores the written bytes and the synced bytes. For each directory, it
/// stores the present names and the synced names. `crash` keeps everything that was synced. It also
/// keeps a random part of everything else: some pages, parts of pages, and some names.
package final class MemoryDisk: Disk {
    private let state = Mutex(MemoryVolume())
    private let interruption = Mutex<(@Sendable () -> Void)?>(nil)
    /// Called before each write to a file, so that a test can do something in the meantime.
    package let beforeWrite = Mutex<(@Sendable () -> Void)?>(nil)
    /// Called with the path before each sync of a file.
    package let beforeSync: Mutex<(@Sendable (String) -> Void)?> = Mutex(nil)

    /// Called after each write, sync and change of a name, also if it has failed.
    let afterChange: Mutex<(@Sendable () -> Void)?> = Mutex(nil)

    package init() {}

    /// Whether the next sync of a file or directory fails. After a failed sync of a file, its data
    /// count as synced, as on a real system, although they are not on the disk.
    package var failsNextSync: Bool {
        get { state.withLock { $0.syncsUntilFailure == 0 } }
        set { state.withLock { $0.syncsUntilFailure = newValue ? 0 : nil } }
    }

    /// How many syncs succeed before one fails; nil if none fails.
    package var syncsUntilFailure: Int? {
        get { state.withLock { $0.syncsUntilFailure } }
        set { state.withLock { $0.syncsUntilFailure = newValue } }
    }

    /// The reason that the error reports when the sync of a file fails.
    package var syncFailure: DiskError.Reason {
        get { state.withLock { $0.syncFailure } }
        set { state.withLock { $0.syncFailure = newValue } }
    }

    /// Whether the next write to a file fails. If so, only the first half of its bytes is written.
    package var failsNextWrite: Bool {
        get { state.withLock { $0.failsNextWrite } }
        set { state.withLock { $0.failsNextWrite = newValue } }
    }

    /// How many more bytes can be written before the disk is full; nil for no limit.
    package var freeBytes: Int? {
        get { state.withLock { $0.freeBytes } }
        set { state.withLock { $0.freeBytes = newValue } }
    }

    /// `freeBytes` limits only the paths that begin with this, as if the others had their own disk.
    func limitSpace(_ folder: String) { state.withLock { $0.limitedFolder = folder } }

    /// The number of changes until the power is cut; nil for never. When the power is cut, every
    /// operation throws `.powerLoss` until `crash` or `restart`.
    package var changesUntilPowerLoss: Int? {
        get { state.withLock { $0.changesUntilPowerLoss } }
        set { state.withLock { $0.changesUntilPowerLoss = newValue } }
    }

    /// The number of writes, syncs and changes of names so far.
    package var changes: Int { state.withLock { $0.changes } }

    /// The number of bytes that were read from files so far.
    package var bytesRead: Int { state.withLock { $0.bytesRead } }

    /// The modification time of files that are written from now on.
    package var time: Duration {
        get { state.withLock { $0.time } }
        set { state.withLock { $0.time = newValue } }
    }

    /// Cuts the power and turns it on again. Only a random part of the unsynced data is kept. Open
    /// files and locks become invalid.
    package func crash(using generator: inout some RandomNumberGenerator) {
        state.withLock { $0.crash(using: &generator) }
    }

    /// Ends the process, but not the machine, so everything that was written is kept. Open files
    /// and locks become invalid.
    package func restart() {
        state.withLock { $0.restart() }
    }

    /// Flips a bit of a file, like damage on a real disk.
    ///
    /// - Precondition: The file exists and is longer than `offset`.
    package func flip(bit: Int, at offset: Int, of path: String) {
        state.withLock { $0.flip(bit: bit, at: offset, of: path) }
    }

    /// A copy of the disk as it is now, without open files and locks.
    package func copy() -> MemoryDisk {
        let copy = MemoryDisk()
        let volume = state.withLock { $0 }
        copy.state.withLock {
            $0 = volume
            $0.restart()
        }
        return copy
    }

    package func makeDirectory(_ path: String) throws(StorageError) {
        try withVolume { volume throws(StorageError) in try volume.makeDirectory(path) }
    }

    /// Does nothing, because there are no other users.
    package func restrictToOwner(_ directory: String) throws(StorageError) {}

    package func names(in directory: String) throws(StorageError) -> [String] {
        try withVolume { volume throws(StorageError) in try volume.names(in: directory) }
    }

    package func exists(_ path: String) throws(StorageError) -> Bool {
        try withVolume { volume throws(StorageError) in try volume.exists(path) }
    }

    package func open(
        _ path: String, _ access: FileAccess
    ) throws(StorageError) -> any DiskFile {
        let (inode, start) = try withVolume { volume throws(StorageError) in
            (try volume.open(path, access), volume.start)
        }
        return MemoryFile(self, inode: inode, start: start, path: path)
    }

    package func rename(_ path: String, to newPath: String) throws(StorageError) {
        try withVolume { volume throws(StorageError) in try volume.rename(path, to: newPath) }
    }

    package func remove(_ path: String) throws(StorageError) {
        try withVolume { volume throws(StorageError) in try volume.remove(path) }
    }

    package func syncDirectory(_ path: String) throws(StorageError) {
        try withVolume { volume throws(StorageError) in try volume.syncDirectory(path) }
        interruption.withLock { $0.take() }?()
    }

    /// Runs an action in the middle of an operation, as another thread could.
    package func afterNextDirectorySync(_ action: @escaping @Sendable () -> Void) {
        interruption.withLock { $0 = action }
    }

    package func lock(_ path: String) throws(StorageError) -> any DiskLock {
        let start = try withVolume { volume throws(StorageError) in
            try volume.lock(path)
            return volume.start
        }
        return MemoryLock(self, path: path, start: start)
    }

    package func isLocked(_ path: String) throws(StorageError) -> Bool {
        try withVolume { volume throws(StorageError) in volume.isLocked(path) }
    }

    package func statedModificationTime(of path: String) throws(StorageError) -> Duration {
        try withVolume { volume throws(StorageError) in try volume.modificationTime(of: path) }
    }

    package func freeBytes(in directory: String) throws(StorageError) -> Int {
        try withVolume { volume throws(StorageError) in try volume.availableBytes(in: directory) }
    }

    fileprivate func unlock(_ path: String, start: Int) {
        state.withLock { $0.unlock(path, start: start) }
    }

    /// Like `Mutex.withLock`, but keeps the type of the error.
    fileprivate func withVolume<Result: Sendable>(
        _ body: (inout MemoryVolume) throws(StorageError) -> Result
    ) throws(StorageError) -> Result {
        var isChanged = false
        defer { if isChanged { afterChange.withLock { $0 }?() } }
        return try state.withLock { volume throws(StorageError) in
            let before = volume.changes
            defer { isChanged = volume.changes != before }
            return try body(&volume)
        }
    }
}

private final class MemoryFile: DiskFile {
    private let disk: MemoryDisk
    private let inode: Int
    private let start: Int
    private let path: String
    private let isPoisoned = Atomic(false)

    init(_ disk: MemoryDisk, inode: Int, start: Int, path: String) {
        self.disk = disk
        self.inode = inode
        self.start = start
        self.path = path
    }

    /// Freeing memory delays no sync, so it needs no steps.
    func freeGradually() {}

    func size() throws(StorageError) -> Int {
        try withVolume(.examine) { volume throws(StorageError) in volume.files[inode].size }
    }

    func read(
        into buffer: UnsafeMutableRawBufferPointer, at offset: Int
    ) throws(StorageError) -> Int {
        let bytes = try withVolume(.read) { volume throws(StorageError) in
            let bytes = volume.files[inode].read(buffer.count, at: offset)
            volume.bytesRead += bytes.count
            return bytes
        }
        buffer.copyBytes(from: bytes)
        return bytes.count
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(StorageError) {
        disk.beforeWrite.withLock { $0 }?()
        let bytes = Array(bytes)
        try change(.write) { volume throws(StorageError) in
            try volume.write(bytes, at: offset, inode: inode, path: path)
        }
    }

    func resize(to size: Int) throws(StorageError) {
        try change(.resize) { volume throws(StorageError) in
            volume.resize(to: size, inode: inode)
        }
    }

    func allocate(to size: Int) throws(StorageError) {
        try change(.resize) { volume throws(StorageError) in
            try volume.allocate(to: size, inode: inode, path: path)
        }
    }

    func sync() throws(StorageError) {
        disk.beforeSync.withLock { $0 }?(path)
        do throws(StorageError) {
            try change(.sync) { volume throws(StorageError) in
                try volume.sync(inode: inode, path: path)
            }
        } catch {
            isPoisoned.store(true, ordering: .relaxed)
            throw error
        }
    }

    private func change(
        _ operation: DiskError.Operation,
        _ body: (inout MemoryVolume) throws(StorageError) -> Void
    ) throws(StorageError) {
        if isPoisoned.load(ordering: .relaxed) {
            throw .disk(DiskError(reason: .poisoned, operation: operation, path: path))
        }
        try withVolume(operation) { volume throws(StorageError) in
            try volume.countChange(operation, path)
            try body(&volume)
        }
    }

    private func withVolume<Result: Sendable>(
        _ operation: DiskError.Operation,
        _ body: (inout MemoryVolume) throws(StorageError) -> Result
    ) throws(StorageError) -> Result {
        try disk.withVolume { volume throws(StorageError) in
            guard volume.start == start else {
                throw .disk(DiskError(reason: .powerLoss, operation: operation, path: path))
            }
            try volume.checkPower(operation, path)
            return try body(&volume)
        }
    }
}

private final class MemoryLock: DiskLock {
    private let disk: MemoryDisk
    private let path: String
    private let start: Int

    init(_ disk: MemoryDisk, path: String, start: Int) {
        self.disk = disk
        self.path = path
        self.start = start
    }

    deinit {
        disk.unlock(path, start: start)
    }
}
