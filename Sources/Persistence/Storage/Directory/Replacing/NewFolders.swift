import Jute

/// The folders in which a node writes its state again, beside those whose files were deleted. They take
/// the place of the old ones only when they are complete, which they are as soon as they have a snapshot.
///
/// - Source: docs/internals/recovery.md, "Files that are deleted under a running node".
package struct NewFolders {
    private static let name: String = "aviary-new"

    /// They are a data directory of their own.
    let configuration: DataDirectory.Configuration
    private let old: MarkerFiles
    private let new: MarkerFiles
    private let disk: any Disk
    private let now: Int64

    /// `now` is in milliseconds since 1970.
    package init(beside present: DataDirectory.Configuration, now: Int64, on disk: any Disk) {
        var configuration = present
        configuration.dataDirectory += "/" + Self.name
        configuration.logDirectory? += "/" + Self.name
        configuration.reserveBytes = 0
        self.configuration = configuration
        self.disk = disk
        self.now = now
        old = MarkerFiles(present, on: disk)
        new = MarkerFiles(configuration, on: disk)
    }

    package func exist() throws(StorageError) -> Bool {
        if try disk.exists(new.folders.dataDirectory) { return true }
        return try disk.exists(new.folders.logDirectory)
    }

    func areComplete() throws(StorageError) -> Bool {
        try names(in: new.folders.snapshots).contains(where: FileNames.isSnapshot)
    }

    /// Finishes or drops what an interrupted process has left. A start calls this before it looks at its
    /// data. Does nothing while another process uses the folders.
    ///
    /// - Throws: `.disk`; `.layout` if the complete folders cannot take their place.
    package func recover() throws(StorageError) {
        guard try exist(), try !old.isInUse(), try !new.isInUse() else { return }
        guard try areComplete() else {
            // The disk of the logs was not mounted when the other folder got its place.
            if try hasLogsOfPresentData() { try swap(logs: true) }
            return try discard()
        }
        guard try hasOtherData() else {
            do { return try swap() } catch { throw .layout("\(error). \(adviceIfStuck)") }
        }
        let setAside = try unusedSetAside(for: Self.name, in: old.folders.dataDirectory)
        for root in [old.folders.logDirectory, old.folders.dataDirectory] {
            try setAside.take(Self.name, of: root)
        }
    }

    private var adviceIfStuck: String {
        "The whole state is in \(new.folders.snapshots). If \(old.folders.snapshots) cannot be renamed, replace its files with those"
    }

    /// Sets the old folders aside, and gives the new ones their place. Each step can be repeated. Durable
    /// on return.
    func swap() throws(StorageError) {
        // The process that has named the snapshot may have ended before its sync.
        try disk.syncDirectory(new.folders.snapshots)
        // The snapshot goes last, because it shows that the folders are complete.
        if new.folders.areSeparate, try disk.exists(new.folders.logs) { try swap(logs: true) }
        try swap(logs: false)
        try discard()
    }

    private func swap(logs: Bool) throws(StorageError) {
        let (root, newRoot) =
            logs
            ? (old.folders.logDirectory, new.folders.logDirectory)
            : (old.folders.dataDirectory, new.folders.dataDirectory)
        let folder = root + "/" + FileNames.version
        // It has no data, and the next start needs its space.
        try disk.removeIfPresent(folder + "/" + FileNames.reserve)
        try unusedSetAside(for: FileNames.version, in: root).take(FileNames.version, of: root)
        try disk.rename(newRoot + "/" + FileNames.version, to: folder)
        for changed in [root, newRoot] { try disk.syncDirectory(changed) }
    }

    /// Removes new folders that are not complete.
    func discard() throws(StorageError) {
        // Without its data's folder, the disk of the snapshots may just not be mounted.
        let isMounted = try disk.exists(new.folders.dataDirectory)
        for root in [new.folders.logDirectory, new.folders.dataDirectory] {
            let folder = root + "/" + FileNames.version
            let files = try names(in: folder)
            guard isMounted || files.isEmpty else { continue }
            // Without the snapshot, no remainder looks complete.
            for name in files.filter(FileNames.isSnapshot) {
                try disk.remove(folder + "/" + name)
                try disk.syncDirectory(folder)
            }
            for name in files { try disk.removeIfPresent(folder + "/" + name) }
            if !files.isEmpty { try disk.syncDirectory(folder) }
            try disk.removeIfPresent(folder)
            try disk.removeIfPresent(root)
        }
    }

    /// Whether the old folder has got restored data, those of another history, or newer ones from a
    /// release that does not know the new folders.
    private func hasOtherData() throws(StorageError) -> Bool {
        if try old.restored.exists() { return true }
        let followed = try EpochFiles(on: disk, in: old.folders.snapshots).highestCurrent
        let promised = try EpochFiles(on: disk, in: new.folders.snapshots).highestAccepted
        if let followed, let promised, followed > promised { return true }
        guard let present = try identity(old, old.folders.snapshots) else { return false }
        return try present.history != identity(new, new.folders.snapshots)?.history
    }

    private func hasLogsOfPresentData() throws(StorageError) -> Bool {
        guard new.folders.areSeparate, let logs = try identity(new, new.folders.logs) else {
            return false
        }
        return try logs == identity(old, old.folders.snapshots)
    }

    private func identity(_ markers: MarkerFiles, _ folder: String) throws(StorageError)
        -> StorageIdentity?
    {
        try markers.identity(in: folder).bytes().flatMap(StorageIdentity.init)
    }

    /// It is named after the present time, or a later one if a wrong clock has used that before.
    private func unusedSetAside(for name: String, in root: String) throws(StorageError)
        -> SetAsideFolder
    {
        var time = now
        while true {
            let folder = SetAsideFolder(in: .init(dataDirectory: root), now: time, on: disk)
            guard try disk.exists(folder.path + "/" + name) else { return folder }
            time += 1
        }
    }

    private func names(in folder: String) throws(StorageError) -> [String] {
        try disk.exists(folder) ? disk.names(in: folder) : []
    }
}
