import Jute
import Storage

extension HistoryFiles {
    /// Takes the oldest files out of the history, as long as the oldest file is too old or lost, or
    /// the whole history is too large.
    ///
    /// - Parameters:
    ///   - policy: How much to keep.
    ///   - now: Time since 1970.
    ///   - base: The history after this zxid is in memory.
    ///   - unread: No reader needs the history up to this zxid, however few files are left.
    /// - Returns: Paths of the files that no longer belong to the history. The caller removes these
    ///   files from the disk when no reader can find them any more.
    /// - Throws: `.disk`.
    func expire(
        _ policy: RetentionPolicy, now: Duration, before base: Zxid, unread: Zxid = .zero
    ) throws(StorageError) -> [String] {
        var files = allSegments
        var sizes = try sizes()
        var total = sizes.reduce(0, +)
        let unreadCount = files.dropFirst().prefix { $0.base <= unread }.count
        for _ in 0..<max(removableCount(before: base), unreadCount) {
            // A lost file must not stop the removal of the others.
            if total <= policy.historyBytes, try disk.exists(files[0].path),
                now - (try disk.modificationTime(of: files[0].path)) <= policy.statedHistoryTime
                    ?? .seconds(Int64.max)
            {
                break
            }
            total -= sizes.removeFirst()
            files.removeFirst()
        }
        // History before the oldest kept file is removed on purpose, so it does not count as missing.
        let expiredCount = allSegments.count - files.count
        if expiredCount > 0 {
            origin = expiredCount == older?.segments.count ? older?.end ?? origin : files[0].base
        }
        let kept = Set(files.map(\.path))
        segments.removeAll { !kept.contains($0.path) }
        older?.segments.removeAll { !kept.contains($0.path) }
        if older?.segments.isEmpty == true { older = nil }
        // The folder may also have unused files: if the history has two holes, the files before the
        // first hole are not used. The result includes them.
        return try paths(but: files)
    }

    /// How large the history may be, so that the disk has space for another file.
    ///
    /// - Parameters:
    ///   - bytes: The size of that file.
    ///   - spare: How much more should be free, if possible.
    ///   - base: The history after this zxid is in memory.
    /// - Returns: Nil if the disk has this space, or if the file would not fit anyway.
    /// - Throws: `.disk`.
    func maxSize(toFit bytes: Int, spare: Int, before base: Zxid) throws(StorageError) -> Int? {
        let (free, sizes) = (try disk.freeBytes(in: folder), try sizes())
        let removable = sizes.prefix(removableCount(before: base)).reduce(0, +)
        guard removable > 0, free < bytes + spare, free + removable >= bytes else { return nil }
        return sizes.reduce(0, +) - (bytes + spare - free)
    }

    /// The size of the history, and how much of it can go in whole files while `kept` bytes stay.
    ///
    /// - Throws: `.disk`.
    func bytes(keeping kept: Int, before base: Zxid) throws(StorageError) -> (all: Int, spare: Int)
    {
        let sizes = try sizes()
        let all = sizes.reduce(0, +)
        var spare = 0
        for size in sizes.prefix(removableCount(before: base)) {
            guard all - spare - size >= kept else { break }
            spare += size
        }
        return (all, spare)
    }

    private var allSegments: [HistorySegment] { (older?.segments ?? []) + segments }

    /// How many of the oldest files may go. The file that grows and the file before it stay. So does
    /// the history after `base`, because other members may request it.
    private func removableCount(before base: Zxid) -> Int {
        // At least one file is kept, even if `segments` is empty after a failed restart.
        let kept = max(1, min(2, segments.count))
        return allSegments.dropFirst().dropLast(kept - 1).prefix { $0.base <= base }.count
    }

    private func sizes() throws(StorageError) -> [Int] {
        try allSegments.map { segment throws(StorageError) in try size(of: segment) }
    }

    /// The size of a file and its index.
    func size(of segment: HistorySegment) throws(StorageError) -> Int {
        try size(ifPresent: segment.path) + size(ifPresent: segment.indexPath)
    }

    private func size(ifPresent path: String) throws(StorageError) -> Int {
        try disk.exists(path) ? disk.size(of: path) : 0
    }

    func remove(_ paths: [String]) throws(StorageError) {
        if paths.isEmpty { return }
        for path in paths { try disk.remove(path) }
        try disk.syncDirectory(folder)
    }
}
