import Storage

/// The content of a `MemoryDisk`. The disk protects it with a lock.
struct MemoryVolume: Sendable {
    /// The files. The index is the inode. Files are never removed, so an inode always means the
    /// same file.
    var files: [MemoryContent] = []
    /// The inode of each path, as processes see it.
    private var names: [String: Int] = [:] { didSet { listings = [:] } }
    /// The inode of each path after a loss of power.
    private var durableNames: [String: Int] = [:]
    /// Changes of names that are not durable yet, in order.
    private var unsyncedChanges: [NameChange] = []
    private var directories: Set<String> = ["", "/", "."] { didSet { listings = [:] } }
    /// The results of `names(in:)` since the last change. Each node lists its folders twice a second.
    private var listings: [String: [String]] = [:]
    private var locks: Set<String> = []

    /// The number of restarts. Files that were opened before the last restart are invalid.
    private(set) var start = 0
    private(set) var changes = 0
    var bytesRead = 0
    var changesUntilPowerLoss: Int?
    var freeBytes: Int?
    var limitedFolder = ""
    var syncsUntilFailure: Int?
    var failsNextWrite = false
    var syncFailure = DiskError.Reason.inputOutput
    /// The bytes that were allocated to each file, by inode. They are free again when the file
    /// becomes shorter.
    private var allocated: [Int: Int] = [:]
    var time: Duration = .zero

    /// A change of names. After a loss of power, it has happened completely or not at all, as in a
    /// file system with a journal.
    private struct NameChange {
        var removed: String?
        var added: String?
        var inode: Int

        func touches(_ directory: String) -> Bool {
            [removed, added].contains { $0.map(MemoryVolume.parent) == directory }
        }

        func apply(to names: inout [String: Int]) {
            if let removed { names[removed] = nil }
            if let added { names[added] = inode }
        }
    }

    // MARK: Operations

    mutating func makeDirectory(_ path: String) throws(StorageError) {
        try checkPower(.makeDirectory, path)
        if directories.contains(path) { return }
        if names[path] != nil {
            throw .disk(DiskError(reason: .notADirectory, operation: .makeDirectory, path: path))
        }
        try countChange(.makeDirectory, path)
        var path = path
        // Directories are always durable, as `Disk.makeDirectory` requires.
        while directories.insert(path).inserted { path = MemoryVolume.parent(path) }
    }

    mutating func names(in directory: String) throws(StorageError) -> [String] {
        try checkPower(.list, directory)
        try checkDirectory(directory, .list)
        if let known = listings[directory] { return known }
        let prefix = directory + "/"
        let listing = (Array(names.keys) + directories).filter { $0.hasPrefix(prefix) }
            .map { String($0.dropFirst(prefix.count)) }
            .filter { !$0.isEmpty && !$0.utf8.contains(UInt8(ascii: "/")) }.sorted()
        listings[directory] = listing
        return listing
    }

    func exists(_ path: String) throws(StorageError) -> Bool {
        try checkPower(.examine, path)
        return names[path] != nil || directories.contains(path)
    }

    mutating func open(_ path: String, _ access: FileAccess) throws(StorageError) -> Int {
        try checkPower(.open, path)
        switch (access, names[path]) {
        case (.read, let inode?), (.update, let inode?):
            return inode
        case (.read, nil), (.update, nil):
            throw .disk(DiskError(reason: .notFound, operation: .open, path: path))
        case (.create, _?):
            throw .disk(DiskError(reason: .alreadyExists, operation: .open, path: path))
        case (.replace, let inode?):
            try countChange(.open, path)
            files[inode].resize(to: 0)
            return inode
        case (.create, nil), (.replace, nil):
            try checkDirectory(MemoryVolume.parent(path), .open)
            try countChange(.open, path)
            files.append(MemoryContent(modified: time))
            apply(NameChange(removed: nil, added: path, inode: files.count - 1))
            return files.count - 1
        }
    }

    mutating func rename(_ path: String, to newPath: String) throws(StorageError) {
        if directories.contains(path) { return try renameDirectory(path, to: newPath) }
        let inode = try inode(of: path, .rename)
        try checkDirectory(MemoryVolume.parent(newPath), .rename)
        try countChange(.rename, path)
        apply(NameChange(removed: path, added: newPath, inode: inode))
    }

    /// Durable at once, like all changes of directories here.
    private mutating func renameDirectory(_ path: String, to newPath: String) throws(StorageError) {
        try checkDirectory(MemoryVolume.parent(newPath), .rename)
        if try exists(newPath) {
            throw .disk(DiskError(reason: .alreadyExists, operation: .rename, path: newPath))
        }
        try countChange(.rename, path)
        func moved(_ name: String) -> String {
            name == path || name.hasPrefix(path + "/") ? newPath + name.dropFirst(path.count) : name
        }
        directories = Set(directories.map(moved))
        names = Dictionary(names.map { (moved($0), $1) }) { $1 }
        durableNames = Dictionary(durableNames.map { (moved($0), $1) }) { $1 }
        unsyncedChanges = unsyncedChanges.map {
            NameChange(removed: $0.removed.map(moved), added: $0.added.map(moved), inode: $0.inode)
        }
    }

    mutating func remove(_ path: String) throws(StorageError) {
        if directories.contains(path) { return try removeDirectory(path) }
        let inode = try inode(of: path, .remove)
        try countChange(.remove, path)
        apply(NameChange(removed: path, added: nil, inode: inode))
    }

    private mutating func removeDirectory(_ path: String) throws(StorageError) {
        guard try names(in: path).isEmpty else {
            throw .disk(DiskError(reason: .alreadyExists, operation: .remove, path: path))
        }
        try countChange(.remove, path)
        directories.remove(path)
    }

    mutating func write(
        _ bytes: [UInt8], at offset: Int, inode: Int, path: String
    ) throws(StorageError) {
        if failsNextWrite {
            failsNextWrite = false
            files[inode].write(bytes.prefix(bytes.count / 2), at: offset)
            throw .disk(DiskError(reason: .inputOutput, operation: .write, path: path))
        }
        let isLimited = freeBytes != nil && path.hasPrefix(limitedFolder)
        let space = isLimited ? min(bytes.count, freeBytes ?? .max) : bytes.count
        files[inode].write(bytes.prefix(space), at: offset)
        files[inode].modified = time
        if isLimited { freeBytes? -= space }
        if space < bytes.count {
            throw .disk(DiskError(reason: .noSpace, operation: .write, path: path))
        }
    }

    func availableBytes(in directory: String) throws(StorageError) -> Int {
        try checkPower(.examine, directory)
        return (directory.hasPrefix(limitedFolder) ? freeBytes : nil) ?? .max / 4
    }

    mutating func allocate(to size: Int, inode: Int, path: String) throws(StorageError) {
        let growth = size - files[inode].size
        guard growth > 0 else { return }
        if path.hasPrefix(limitedFolder) {
            if growth > freeBytes ?? .max {
                throw .disk(DiskError(reason: .noSpace, operation: .resize, path: path))
            }
            freeBytes? -= growth
        }
        allocated[inode, default: 0] += growth
        files[inode].resize(to: size)
    }

    mutating func resize(to size: Int, inode: Int) {
        let released = min(max(0, files[inode].size - size), allocated[inode] ?? 0)
        if released > 0 {
            freeBytes? += released
            allocated[inode, default: 0] -= released
        }
        files[inode].resize(to: size)
    }

    mutating func sync(inode: Int, path: String) throws(StorageError) {
        if takeSyncFailure() {
            files[inode].forgetUnsynced()
            throw .disk(DiskError(reason: syncFailure, operation: .sync, path: path))
        }
        files[inode].sync()
    }

    mutating func syncDirectory(_ path: String) throws(StorageError) {
        try checkPower(.syncDirectory, path)
        try checkDirectory(path, .syncDirectory)
        try countChange(.syncDirectory, path)
        let changes = unsyncedChanges.filter { $0.touches(path) }
        // If this sync fails, a later sync does not make these changes durable either.
        unsyncedChanges.removeAll { $0.touches(path) }
        if takeSyncFailure() {
            throw .disk(DiskError(reason: .inputOutput, operation: .syncDirectory, path: path))
        }
        for change in changes { change.apply(to: &durableNames) }
    }

    mutating func lock(_ path: String) throws(StorageError) {
        try checkPower(.lock, path)
        guard locks.insert(path).inserted else {
            throw .disk(DiskError(reason: .locked, operation: .lock, path: path))
        }
        if names[path] == nil { _ = try open(path, .create) }
    }

    func isLocked(_ path: String) -> Bool { locks.contains(path) && names[path] != nil }

    mutating func unlock(_ path: String, start: Int) {
        if start == self.start { locks.remove(path) }
    }

    func modificationTime(of path: String) throws(StorageError) -> Duration {
        files[try inode(of: path, .examine)].modified
    }

    // MARK: Faults

    func checkPower(_ operation: DiskError.Operation, _ path: String) throws(StorageError) {
        if changesUntilPowerLoss == 0 {
            throw .disk(DiskError(reason: .powerLoss, operation: operation, path: path))
        }
    }

    mutating func countChange(
        _ operation: DiskError.Operation, _ path: String
    ) throws(StorageError) {
        try checkPower(operation, path)
        changes += 1
        changesUntilPowerLoss? -= 1
    }

    mutating func crash(using generator: inout some RandomNumberGenerator) {
        for change in unsyncedChanges where Bool.random(using: &generator) {
            change.apply(to: &durableNames)
        }
        names = durableNames
        for inode in files.indices {
            files[inode].crash(using: &generator)
        }
        restart()
        unsyncedChanges = []
    }

    mutating func restart() {
        start += 1
        locks = []
        changesUntilPowerLoss = nil
        syncsUntilFailure = nil
        failsNextWrite = false
    }

    mutating func flip(bit: Int, at offset: Int, of path: String) {
        guard let inode = names[path] else { preconditionFailure("\(path) does not exist") }
        files[inode].flip(bit: bit, at: offset)
    }

    // MARK: Inside

    private mutating func apply(_ change: NameChange) {
        change.apply(to: &names)
        unsyncedChanges.append(change)
    }

    private mutating func takeSyncFailure() -> Bool {
        guard let left = syncsUntilFailure else { return false }
        syncsUntilFailure = left == 0 ? nil : left - 1
        return left == 0
    }

    private func inode(
        of path: String, _ operation: DiskError.Operation
    ) throws(StorageError) -> Int {
        try checkPower(operation, path)
        guard let inode = names[path] else {
            throw .disk(DiskError(reason: .notFound, operation: operation, path: path))
        }
        return inode
    }

    private func checkDirectory(
        _ path: String, _ operation: DiskError.Operation
    ) throws(StorageError) {
        guard directories.contains(path) else {
            throw .disk(DiskError(reason: .notFound, operation: operation, path: path))
        }
    }

    private static func parent(_ path: String) -> String {
        guard let slash = path.utf8.lastIndex(of: UInt8(ascii: "/")) else { return "." }
        return String(path[..<slash])
    }
}
