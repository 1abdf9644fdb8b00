private import Glibc
private import Synchronization

/// The real file system.
package final class PosixDisk: Disk {
    /// With fewer free inodes than this, a disk counts as full.
    private static let minInodes: fsfilcnt_t = 100

    /// Stands for the size of a file system that reports none, such as ramfs. Only a failed write
    /// shows that it is full.
    private static let unknownBytes: Int = 1 << 50

    package init() {}

    package func makeDirectory(_ path: String) throws(StorageError) {
        if try isDirectory(path) { return }
        let parent = parentDirectory(of: path)
        if parent != path { try makeDirectory(parent) }
        if mkdir(path, 0o700) != 0, errno != EEXIST { throw lastError(.makeDirectory, path) }
        guard try isDirectory(path) else {
            throw .disk(DiskError(reason: .notADirectory, operation: .makeDirectory, path: path))
        }
        try syncDirectory(parent)
    }

    package func restrictToOwner(_ directory: String) throws(StorageError) {
        if chmod(directory, 0o700) != 0, errno != EPERM {
            throw lastError(.restrict, directory)
        }
    }

    package func names(in directory: String) throws(StorageError) -> [String] {
        let descriptor = try openDescriptor(
            directory, flags: O_RDONLY | O_DIRECTORY, operation: .list)
        guard let stream = fdopendir(descriptor) else {
            defer { close(descriptor) }
            throw lastError(.list, directory)
        }
        defer { closedir(stream) }
        var names: [String] = []
        while true {
            errno = 0
            guard let entry = readdir(stream) else {
                if errno != 0 { throw lastError(.list, directory) }
                return names.sorted()
            }
            // An entry ends after its name. So `&` is needed: a copy would read beyond the entry.
            let name = withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
                String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            if name != ".", name != ".." { names.append(name) }
        }
    }

    package func exists(_ path: String) throws(StorageError) -> Bool {
        var status = stat()
        if stat(path, &status) == 0 { return true }
        if errno == ENOENT { return false }
        throw lastError(.examine, path)
    }

    package func open(_ path: String, _ access: FileAccess) throws(StorageError) -> any DiskFile {
        let flags =
            switch access {
            case .read: O_RDONLY
            case .update: O_RDWR
            case .create: O_RDWR | O_CREAT | O_EXCL
            case .replace: O_RDWR | O_CREAT | O_TRUNC
            }
        return PosixFile(try openDescriptor(path, flags: flags, operation: .open), path: path)
    }

    package func rename(_ path: String, to newPath: String) throws(StorageError) {
        if Glibc.rename(path, newPath) != 0 { throw lastError(.rename, path) }
    }

    package func remove(_ path: String) throws(StorageError) {
        if Glibc.remove(path) != 0 { throw lastError(.remove, path) }
    }

    package func syncDirectory(_ path: String) throws(StorageError) {
        let descriptor = try openDescriptor(
            path, flags: O_RDONLY | O_DIRECTORY, operation: .syncDirectory)
        defer { close(descriptor) }
        if fsync(descriptor) != 0 { throw lastError(.syncDirectory, path) }
    }

    package func lock(_ path: String) throws(StorageError) -> any DiskLock {
        let file = PosixFile(
            try openDescriptor(path, flags: O_RDWR | O_CREAT, operation: .lock), path: path)
        guard try file.lock(LOCK_EX) else {
            throw .disk(DiskError(reason: .locked, operation: .lock, path: path))
        }
        return file
    }

    package func isLocked(_ path: String) throws(StorageError) -> Bool {
        do throws(StorageError) {
            let file = PosixFile(
                try openDescriptor(path, flags: O_RDONLY, operation: .lock), path: path)
            // A shared lock, so that two simultaneous checks do not disturb each other.
            return try !file.lock(LOCK_SH)
        } catch .disk(let error) where error.reason == .notFound {
            return false
        }
    }

    package func statedModificationTime(of path: String) throws(StorageError) -> Duration {
        var status = stat()
        if stat(path, &status) != 0 { throw lastError(.examine, path) }
        return .seconds(status.st_mtim.tv_sec) + .nanoseconds(status.st_mtim.tv_nsec)
    }

    package func freeBytes(in directory: String) throws(StorageError) -> Int {
        let figures = try fileSystem(of: directory)
        if figures.f_blocks == 0 { return Self.unknownBytes }
        // Without free inodes, no new log or snapshot can be created. Some file systems have no
        // limit for inodes, and report a total of 0.
        if figures.f_files > 0, figures.f_favail < PosixDisk.minInodes { return 0 }
        return Int(clamping: UInt64(figures.f_bavail) &* UInt64(figures.f_frsize))
    }

    /// The size of the file system of a folder. If the folder does not exist, the nearest parent
    /// folder that exists is used.
    package func totalBytes(in directory: String) throws(StorageError) -> Int {
        var directory = directory
        while try !isDirectory(directory), directory != "/", directory != "." {
            directory = parentDirectory(of: directory)
        }
        let figures = try fileSystem(of: directory)
        if figures.f_blocks == 0 { return Self.unknownBytes }
        return Int(clamping: UInt64(figures.f_blocks) &* UInt64(figures.f_frsize))
    }

    private func fileSystem(of directory: String) throws(StorageError) -> statvfs {
        var figures = statvfs()
        if statvfs(directory, &figures) != 0 { throw lastError(.examine, directory) }
        return figures
    }

    private func isDirectory(_ path: String) throws(StorageError) -> Bool {
        var status = stat()
        if stat(path, &status) != 0 {
            if errno == ENOENT { return false }
            throw lastError(.makeDirectory, path)
        }
        guard status.st_mode & S_IFMT == S_IFDIR else {
            throw .disk(DiskError(reason: .notADirectory, operation: .makeDirectory, path: path))
        }
        return true
    }

    private func parentDirectory(of path: String) -> String {
        guard let slash = path.lastIndex(of: "/") else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }

    /// If no descriptor is free, waits for one, for up to five seconds. Such a failure changes
    /// nothing on the disk and usually passes, but it could end the process or an event stream.
    private func openDescriptor(
        _ path: String, flags: Int32, operation: DiskError.Operation
    ) throws(StorageError) -> Int32 {
        try retryOnInterrupt(operation, path: path) {
            var retries = 500
            while true {
                let descriptor = Glibc.open(path, flags | O_CLOEXEC, 0o600)
                guard descriptor < 0, errno == EMFILE || errno == ENFILE, retries > 0 else {
                    return descriptor
                }
                retries -= 1
                usleep(10_000)
            }
        }
    }
}

private final class PosixFile: DiskFile, DiskLock {
    private let descriptor: Int32
    private let path: String
    private let poisoned = Atomic(false)
    /// Up to where `fillHole` has written.
    private let filledBytes = Atomic(0)

    init(_ descriptor: Int32, path: String) {
        self.descriptor = descriptor
        self.path = path
    }

    deinit {
        // Data that must be durable were synced before, so an error of `close` does not matter.
        close(descriptor)
    }

    /// - Parameter kind: `LOCK_EX` or `LOCK_SH`. The lock is held until this object is released.
    /// - Returns: False if an existing lock prevents the new lock.
    /// - Throws: `.disk`.
    func lock(_ kind: Int32) throws(StorageError) -> Bool {
        while flock(descriptor, kind | LOCK_NB) != 0 {
            if errno == EWOULDBLOCK { return false }
            if errno != EINTR { throw lastError(.lock, path) }
        }
        return true
    }

    func size() throws(StorageError) -> Int {
        var status = stat()
        if fstat(descriptor, &status) != 0 { throw lastError(.examine, path) }
        return Int(status.st_size)
    }

    func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(StorageError)
        -> Int
    {
        var done = 0
        while done < buffer.count {
            let rest = UnsafeMutableRawBufferPointer(rebasing: buffer[done...])
            let count = try retryOnInterrupt(.read, path: path) {
                pread(descriptor, rest.baseAddress, rest.count, off_t(offset + done))
            }
            if count == 0 { break }
            done += count
        }
        return done
    }

    func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(StorageError) {
        try checkNotPoisoned(.write)
        var done = 0
        while done < bytes.count {
            let rest = UnsafeRawBufferPointer(rebasing: bytes[done...])
            done += try retryOnInterrupt(.write, path: path) {
                pwrite(descriptor, rest.baseAddress, rest.count, off_t(offset + done))
            }
        }
    }

    func resize(to size: Int) throws(StorageError) {
        try checkNotPoisoned(.resize)
        _ = try retryOnInterrupt(.resize, path: path) { ftruncate(descriptor, off_t(size)) }
        filledBytes.min(size, ordering: .relaxed)
    }

    func allocate(to size: Int) throws(StorageError) {
        try checkNotPoisoned(.resize)
        // `posix_fallocate` returns its error, and does not set `errno`.
        while true {
            let error = posix_fallocate(descriptor, 0, off_t(size))
            if error == 0 { return try fillHole(upTo: size) }
            errno = error
            if error != EINTR { throw lastError(.resize, path) }
        }
    }

    /// ZFS answers `posix_fallocate` with a hole, and would compress zeros. Only random bytes take
    /// space there.
    private func fillHole(upTo size: Int) throws(StorageError) {
        var status = stat()
        _ = try retryOnInterrupt(.resize, path: path) { fstat(descriptor, &status) }
        // ZFS counts written blocks only some seconds later.
        let start = max(Int(status.st_blocks) * 512, filledBytes.load(ordering: .relaxed))
        var noise = UInt64.random(in: 1 ... .max)
        for offset in stride(from: start, to: size, by: 1 << 20) {
            let piece: [UInt8] = (0..<min(1 << 20, size - offset)).map { _ in
                noise = noise &* 6_364_136_223_846_793_005 &+ 1
                return UInt8(truncatingIfNeeded: noise >> 56)
            }
            try write(piece, at: offset)
            filledBytes.store(offset + piece.count, ordering: .relaxed)
        }
    }

    func freeGradually() throws(StorageError) {
        var status = stat()
        _ = try retryOnInterrupt(.examine, path: path) { fstat(descriptor, &status) }
        guard status.st_nlink == 0, isOnlyOpenHere else { return }
        let step = 4 << 20
        for size in stride(from: Int(status.st_size) - step, to: 0, by: -step) {
            try resize(to: size)
            try sync()
            usleep(10_000)
        }
    }

    /// Linux gives a lease for writing only if a file is open nowhere else (fcntl(2), "Leases").
    private var isOnlyOpenHere: Bool {
        let (setSignal, setLease): (Int32, Int32) = (10, 1_024)
        // By default, a broken lease would end the process.
        guard fcntl(descriptor, setSignal, SIGURG) == 0, fcntl(descriptor, setLease, F_WRLCK) == 0
        else { return false }
        return fcntl(descriptor, setLease, F_UNLCK) == 0
    }

    func sync() throws(StorageError) {
        try checkNotPoisoned(.sync)
        // An interrupted call counts as failed too, because some data may not be on the disk.
        if fdatasync(descriptor) != 0 {
            let error = lastError(.sync, path)
            poisoned.store(true, ordering: .releasing)
            throw error
        }
    }

    private func checkNotPoisoned(_ operation: DiskError.Operation) throws(StorageError) {
        if poisoned.load(ordering: .acquiring) {
            throw .disk(DiskError(reason: .poisoned, operation: operation, path: path))
        }
    }
}

/// Makes a system call, and repeats it if a signal has interrupted it.
private func retryOnInterrupt<Number: SignedInteger>(
    _ operation: DiskError.Operation, path: String, _ call: () -> Number
) throws(StorageError) -> Number {
    while true {
        let result = call()
        if result >= 0 { return result }
        if errno != EINTR { throw lastError(operation, path) }
    }
}

private func lastError(_ operation: DiskError.Operation, _ path: String) -> StorageError {
    let number = errno
    let reason: DiskError.Reason =
        switch number {
        case ENOENT: .notFound
        case EEXIST: .alreadyExists
        case ENOTDIR: .notADirectory
        case ENOSPC, EDQUOT: .noSpace
        case EACCES, EPERM, EROFS: .notPermitted
        case EIO: .inputOutput
        default: .other(number: number, text: String(cString: strerror(number)))
        }
    return .disk(DiskError(reason: reason, operation: operation, path: path))
}
