import Basics
package import Jute
import ZnodeTree

/// A folder of backups, perhaps on another disk. Each backup is a snapshot with ZooKeeper's file
/// name. A second file has the snapshot's SHA-256. `sha256sum -c *.sha256` checks all backups, and
/// `aviary data` can read each of them.
///
/// The operator creates the folder. If Aviary created it, the backups would go to the system's disk
/// when the backup disk is not mounted.
package struct BackupFolder: Sendable {
    private let disk: any Disk
    let path: String

    package init(_ path: String, on disk: any Disk) {
        self.path = path
        self.disk = disk
    }

    /// The backups that are complete, the highest zxid first.
    ///
    /// - Throws: `.disk`.
    package func list() throws(StorageError) -> [Zxid] {
        let names = Set(try disk.names(in: path))
        return names.compactMap(SnapshotName.init(fileName:))
            .filter {
                $0 == SnapshotName($0.zxid) && names.contains($0.fileName + Self.manifestSuffix)
            }
            .map(\.zxid).sorted(by: >)
    }

    /// The file of the backup with the highest zxid; nil if the path is no folder of backups.
    package func latestFile() throws(StorageError) -> String? {
        let names: [String]
        do throws(StorageError) {
            names = try disk.names(in: path)
        } catch  where error.reason == .notADirectory || error.reason == .notFound {
            return nil
        }
        if names.contains(FileNames.version) { return nil }
        let earlier = names.filter { $0.hasPrefix("ensemble-") }.sorted()
        let latest = try list().first.map { path + "/" + SnapshotName($0).fileName }
        guard Set(earlier).isSubset(of: try foldersReplaced(by: earlier.isEmpty ? nil : latest))
        else {
            throw .refused(
                """
                \(path) has backups of several ensembles, and the newest may be of a node that began \
                empty: name a snapshot file, or one of its folders \(earlier.joined(separator: ", "))
                """)
        }
        return latest
    }

    /// The folders of the ensembles from which that of a backup was restored.
    private func foldersReplaced(by file: String?) throws(StorageError) -> [String] {
        guard let file else { return [] }
        let lineage = Lineage(in: try SnapshotStore.verifiedTree(file, on: disk))
        return (lineage?.replaced ?? []).map { "ensemble-" + hexadecimal($0) }
    }

    /// The newest backup; nil if there is none. `time` is in milliseconds since 1970.
    ///
    /// - Throws: `.disk`.
    func newest() throws(StorageError) -> (sizeBytes: Int, time: Int64)? {
        var newest: (sizeBytes: Int, time: Int64)?
        for zxid in try list() {
            let file = path + "/" + SnapshotName(zxid).fileName
            let time = try disk.modificationTime(of: file).milliseconds
            if time > newest?.time ?? .min {
                newest = (try disk.size(of: file), time)
            }
        }
        return newest
    }

    /// Whether the folder has a backup of exactly this snapshot file.
    ///
    /// - Parameter entry: The snapshot.
    /// - Returns: True if there is a backup with the same zxid and the same SHA-256.
    /// - Throws: `.disk`.
    package func contains(_ entry: CatalogEntry) throws(StorageError) -> Bool {
        let file = path + "/" + SnapshotName(entry.zxid).fileName
        guard try disk.content(of: file + Self.manifestSuffix) == manifest(of: entry) else {
            return false
        }
        return try disk.exists(file)
    }

    /// The manifest: the content of the snapshot's `.sha256` file, in the format of `sha256sum`.
    private func manifest(of entry: CatalogEntry) -> [UInt8] {
        Array("\(entry.sha256.hexadecimal)  \(SnapshotName(entry.zxid).fileName)\n".utf8)
    }

    private static let manifestSuffix = ".sha256"

    /// Sets the backups of another ensemble aside, so that they are never replaced or removed. They
    /// may be the only remaining data of that ensemble. Durable on return.
    ///
    /// - Parameter ensemble: The name of the ensemble to which the next backups belong; nil if it
    ///   has no name yet.
    /// - Throws: `.disk`.
    package func claim(for ensemble: String?) throws(StorageError) {
        let owner = try disk.content(of: path + "/" + Self.owner)
        let ensemble = ensemble ?? ""
        guard owner != Array(ensemble.utf8) else { return }
        if let owner, !owner.isEmpty {
            let name = String(decoding: owner.filter { hexValue($0) != nil }, as: UTF8.self)
            let place = "\(path)/ensemble-\(name)"
            try disk.makeDirectory(place)
            for name in try disk.names(in: path) where name.hasPrefix("snapshot.") {
                try disk.rename("\(path)/\(name)", to: "\(place)/\(name)")
            }
            try disk.syncDirectory(place)
            try disk.syncDirectory(path)
        }
        try disk.write(Array(ensemble.utf8), as: Self.owner, in: path)
    }

    /// Whether the backups are known to belong to another ensemble than this one.
    func isForeign(to ensemble: String?) throws(StorageError) -> Bool {
        guard let ensemble, let owner = try disk.content(of: path + "/" + Self.owner) else {
            return false
        }
        return !owner.isEmpty && owner != Array(ensemble.utf8)
    }

    /// The file with the name of the ensemble to which the backups belong.
    private static let owner = "ensemble"

    /// Copies a snapshot into the folder, reads the copy back to compare it, and removes old
    /// backups. Durable on return. Only a correct copy gets its final name.
    ///
    /// - Parameters:
    ///   - entry: The snapshot.
    ///   - file: The snapshot's file.
    ///   - keep: How many backups to keep, including this one. Values below 1 count as 1.
    ///   - replaced: A backup that this one makes spare.
    /// - Returns: The backups that were removed.
    /// - Throws: `.disk`, `.damagedSnapshot` if the copy differs from the original.
    package func add(
        _ entry: CatalogEntry, _ file: any DiskFile, keep: Int, replacing replaced: Zxid? = nil
    ) throws(StorageError) -> [Zxid] {
        let name = SnapshotName(entry.zxid)
        let names = try disk.names(in: path)
        for name in names where name.hasPrefix("snapshot.") {
            // A crash may leave an unfinished copy, or a manifest without its snapshot.
            if name.hasSuffix(FileNames.temporarySuffix)
                || (name.hasSuffix(Self.manifestSuffix)
                    && !names.contains(String(name.dropLast(Self.manifestSuffix.count))))
            {
                try disk.remove(path + "/" + name)
            }
        }
        let temporary = path + "/" + name.fileName + FileNames.temporarySuffix
        try disk.open(temporary, .replace).write(of: file)
        // Checks that the bytes are the same, and that the snapshot is complete.
        let copy = try disk.open(temporary, .read)
        guard try copy.size() == entry.sizeBytes, try copy.sha256() == entry.sha256 else {
            throw .damagedSnapshot(path: temporary, problem: "the copy differs from the original")
        }
        var unnamed = name
        unnamed.fileName += FileNames.temporarySuffix
        try SnapshotStore(on: disk, in: path).verify(unnamed)
        // An earlier ensemble may have had another snapshot with this zxid. This old file does not
        // match the new manifest (the `.sha256` file), so it is removed first.
        if names.contains(name.fileName) {
            try disk.remove(path + "/" + name.fileName)
            try disk.syncDirectory(path)
        }
        // The manifest is written first, so a snapshot with its final name always has a manifest.
        try disk.write(manifest(of: entry), as: name.fileName + Self.manifestSuffix, in: path)
        try disk.rename(temporary, to: path + "/" + name.fileName)
        try disk.syncDirectory(path)
        let spare = try list().filter { $0 == replaced }
        try remove(spare)
        return try spare + removeOld(keep: keep, newest: entry.zxid)
    }

    /// The backups, the newest first. `newest` is the last one that the node has made.
    private func listByAge(newest: Zxid) throws(StorageError) -> [Zxid] {
        // The zxids of an ensemble only grow. So backups with a higher zxid than `newest` are from
        // an earlier ensemble, and count as the oldest. The times of the files are not used,
        // because a clock may have been wrong.
        let all = try list()
        let passedOver = try skippedBackups().subtracting([newest])
        let current = all.filter { $0 <= newest && !passedOver.contains($0) }
        return current + all.filter { !current.contains($0) }
    }

    /// The sizes of the backups, the newest first.
    func sizes(newest: Zxid) throws(StorageError) -> [Int] {
        try listByAge(newest: newest).map { zxid throws(StorageError) in
            try disk.size(of: path + "/" + SnapshotName(zxid).fileName)
        }
    }

    func removeOld(keep: Int, newest: Zxid) throws(StorageError) -> [Zxid] {
        let old = Array(try listByAge(newest: newest).dropFirst(max(1, keep)).reversed())
        try remove(old)
        return old
    }

    private func remove(_ old: [Zxid]) throws(StorageError) {
        for zxid in old {
            let file = path + "/" + SnapshotName(zxid).fileName
            // If a crash leaves only the manifest, the next `add` removes it.
            try disk.removeIfPresent(file)
            try disk.remove(file + Self.manifestSuffix)
        }
        if !old.isEmpty { try disk.syncDirectory(path) }
    }
}

// A backup is *ahead* if it has transactions that the ensemble has lost.
extension BackupFolder {
    private var aheadFolder: String { path + "/ahead" }
    /// The file that lists the older backups that are ahead too. The rotation removes them first.
    private static let passedOverName: String = "ahead.older"

    private func skippedBackups() throws(StorageError) -> Set<Zxid> {
        let lines =
            try disk.content(of: path + "/" + Self.passedOverName)?.split(separator: 0x0A) ?? []
        return Set(lines.compactMap { Zxid(parsing: String(decoding: $0, as: UTF8.self)) })
    }

    /// Moves the newest backup that is ahead out of the rotation. Durable on return.
    func preserveNewestAhead(where isAhead: (Zxid) -> Bool) throws(StorageError) {
        let ahead = try list().filter(isAhead)
        guard let newest = try Set(ahead).subtracting(skippedBackups()).max() else { return }
        let name = SnapshotName(newest).fileName
        let others = ahead.filter { $0 != newest }.flatMap { "\($0)\n".utf8 }
        try disk.write(others, as: Self.passedOverName, in: path)
        try disk.makeDirectory(aheadFolder)
        try disk.rename(path + "/" + name, to: aheadFolder + "/" + name)
        for changed in [aheadFolder, path] { try disk.syncDirectory(changed) }
        try disk.remove(path + "/" + name + Self.manifestSuffix)
    }

    /// The paths of the backups that `preserveNewestAhead` has moved.
    package func preservedPaths() throws(StorageError) -> [String] {
        guard try disk.exists(aheadFolder) else { return [] }
        return try disk.names(in: aheadFolder).filter(FileNames.isSnapshot).sorted().map {
            aheadFolder + "/" + $0
        }
    }
}
