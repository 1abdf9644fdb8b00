/// The small files that say what a member's logs and snapshots are worth: where each one is, and what
/// it means if it is missing or damaged. Unless noted, the content is a `ChecksummedText`.
///
/// The log, the epochs and the reserve keep their own files.
///
/// - Source: docs/internals/zookeeper/files.md, "Files of Aviary".
package struct MarkerFiles: Sendable {
    let folders: DataFolders
    let disk: any Disk

    package init(_ configuration: DataDirectory.Configuration, on disk: any Disk) {
        folders = DataFolders(configuration)
        self.disk = disk
    }

    private func marker(_ name: String, in folder: String? = nil) -> MarkerFile {
        MarkerFile(name: name, folder: folder ?? folders.snapshots, disk: disk)
    }

    /// In each folder, empty. The process that has the folder open locks it.
    func lock(in folder: String) -> MarkerFile { marker(FileNames.lock, in: folder) }
    /// In each folder, the same. `DirectorySurvey` judges a missing or damaged one.
    func identity(in folder: String) -> MarkerFile { marker(FileNames.identity, in: folder) }
    /// Missing: the logs have no separate folder. Damaged: any counter fits.
    var logFolder: MarkerFile { marker(FileNames.logFolder) }
    /// Missing: 0. Damaged: it fits.
    var counter: MarkerFile { marker(FileNames.counter, in: folders.logs) }
    /// Missing: no acknowledged write is lost. Damaged: an unknown amount is.
    var loss: MarkerFile { marker(FileNames.loss) }
    /// Empty. It exists from a start without data until the first synchronization.
    var emptiness: MarkerFile { marker(FileNames.empty) }
    /// Empty. With this file, the operator allows one start without data.
    package var initialize: MarkerFile { marker(FileNames.initialize, in: folders.logDirectory) }
    /// A leader's state is replacing the data. Damaged: the start fails.
    var install: MarkerFile { marker(FileNames.install) }
    /// The next start sets the data aside. Damaged: it fails.
    var rebuild: MarkerFile { marker(FileNames.rebuild) }
    /// Restored data that no node has used. Damaged: a start with separate folders fails.
    package var restored: MarkerFile { marker(FileNames.restored) }
    /// A copy of the last `restored`, in a separate folder of the logs.
    var usedRestoration: MarkerFile { marker(FileNames.restored, in: folders.logs) }
    /// Missing or damaged: the configured name is accepted.
    var cluster: MarkerFile { marker(FileNames.cluster) }
    /// Missing or damaged: the voters of the last start are unknown.
    var lastVoters: MarkerFile { marker(FileNames.voters) }
    /// Empty. It exists while the last leader was ZooKeeper.
    package var zooKeeperHistory: MarkerFile { marker(FileNames.zooKeeper) }
    /// Missing or damaged: the ends of the epochs before the snapshot are unknown.
    var ends: MarkerFile { marker(FileNames.epochEnds) }
    /// See `SavedMembers`. Missing: the members have never changed.
    package var members: MarkerFile { marker(FileNames.members, in: folders.dataDirectory) }

    /// Aviary's files that exist only in special states: after a loss, after a start without data,
    /// or while the data are being replaced.
    ///
    /// - Throws: `.disk`.
    package func specialStateFiles() throws(StorageError) -> [String] {
        let ordinary =
            [
                FileNames.identity, FileNames.lock, FileNames.setAside, FileNames.reserve,
                FileNames.epochEnds, FileNames.begun, FileNames.restored, FileNames.cluster,
                FileNames.logFolder, FileNames.counter, FileNames.voters, FileNames.zooKeeper,
            ] + FileNames.epochCopies
        var found: [String] = []
        for folder in folders.all {
            found += try disk.names(in: folder).filter { name in
                name.hasPrefix("aviary.")
                    && FileNames.sidecar(named: name) == nil && !ordinary.contains(name)
            }.map { folder + "/" + $0 }
        }
        return found
    }

    /// Whether the next start will replace the data, because the installation of a leader's
    /// snapshot is not finished, or because an order to replace the data was saved.
    ///
    /// - Throws: `.disk`.
    package func hasPendingReplacement() throws(StorageError) -> Bool {
        if try install.exists() { return true }
        return try rebuild.exists()
    }

    /// Whether an Aviary process has the directory open now. A ZooKeeper process is not noticed,
    /// because it takes no lock.
    ///
    /// - Throws: `.disk`.
    package func isInUse() throws(StorageError) -> Bool {
        for folder in folders.all where try disk.isLocked(lock(in: folder).path) {
            return true
        }
        return false
    }

    /// Checks that no folder was emptied or replaced after it was opened.
    ///
    /// - Throws: `.lostFiles` if a folder was emptied, or another folder is mounted in its place. In
    ///   both cases, everything that is written to the open files is lost.
    package func checkFoldersNotReplaced() throws(StorageError) {
        for folder in folders.all where try !disk.isLocked(lock(in: folder).path) {
            throw .lostFiles("\(folder) was emptied or replaced")
        }
    }

    /// Creates the folders if they are missing, and locks them.
    func takeLocks() throws(StorageError) -> [any DiskLock] {
        try folders.all.map { folder throws(StorageError) in
            try disk.makeDirectory(folder)
            try disk.restrictToOwner(folder)
            do throws(StorageError) {
                return try disk.lock(lock(in: folder).path)
            } catch {
                throw error.reason == .locked ? .locked(path: folder) : error
            }
        }
    }
}
