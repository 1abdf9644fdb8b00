import Jute

extension HistoryFiles {
    /// Takes the oldest files out of the history, as long as the oldest file is too old or lost, or
    /// the whole history is too large. Always keeps the file that grows and the file before it.
    ///
    /// - Parameters:
    ///   - policy: How much to keep.
    ///   - now: Time since 1970.
    ///   - base: The history after this zxid is in memory. It stays on the disk too, because other
    ///     members may request it.
    /// - Returns: Paths of the files that no longer belong to the history. The caller removes these
    ///   files from the disk when no reader can find them any more.
    /// - Throws: `.disk`.
    func expire(
        _ policy: RetentionPolicy, now: Duration, before base: Zxid
    ) throws(StorageError) -> [String] {
        var files = (older?.segments ?? []) + segments
        var sizes = try files.map { segment throws(StorageError) in
            try size(ifPresent: segment.path) + size(ifPresent: segment.indexPath)
        }
        var total = sizes.reduce(0, +)
        // At least one file is kept, even if `segments` is empty after a failed restart.
        while files.count > max(1, min(2, segments.count)), files[1].base <= base {
            // A lost file must not stop the removal of the others.
            if total <= policy.historyBytes, try disk.exists(files[0].path),
                now - (try disk.modificationTime(of: files[0].path)) <= policy.historyTime
            {
                break
            }
            total -= sizes.removeFirst()
            files.removeFirst()
        }
        let kept = Set(files.map(\.path))
        segments.removeAll { !kept.contains($0.path) }
        older?.segments.removeAll { !kept.contains($0.path) }
        if older?.segments.isEmpty == true { older = nil }
        // History before the oldest kept file was removed on purpose, so it does not count as
        // missing.
        if let gap, files.first?.base ?? gap.base > gap.base { try note(nil) }
        // The folder may also have unused files: if the history has two holes, the files before the
        // first hole are not used. The result includes them.
        return try paths(but: files)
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
