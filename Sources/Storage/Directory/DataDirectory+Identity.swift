import Synchronization

// The folder of the snapshots and the folder of the logs have the same identity, which shows that
// they belong together. If one folder has no identity, perhaps its disk is not mounted. In this
// case, a starting node does not change the files, so nothing is lost if the disk is mounted later.
// If a leader's state replaces the data while the disk is missing, both folders get a new identity.
// The missing disk still has the old identity. So if it is mounted later, the next start notices
// the difference.

extension DataDirectory {
    /// Saves the identity of the data. Called after the epochs were saved. Durable on return.
    ///
    /// Exception: if `openingLoss` is set, the new identity is saved only when a leader's state
    /// replaces the data.
    ///
    /// - Parameter identity: The identity. It never changes while the data exist.
    /// - Throws: `.disk`.
    package func establish(_ identity: StorageIdentity) throws(StorageError) {
        if openingLoss == nil { return try save(identity) }
        nextIdentity.withLock { $0 = identity }
    }

    /// Saves the new identity if the old one is damaged or missing. Called before a leader's state
    /// replaces the data. Durable on return.
    func replaceIdentity() throws(StorageError) {
        guard let identity = nextIdentity.withLock({ $0.take() }) else { return }
        try store(.unknown)
        try save(identity)
    }

    /// Records that the logs have a separate folder. Does nothing if this is already recorded.
    /// Durable on return.
    func noteLogFolder() throws(StorageError) {
        guard let identity, folders.count > 1 else { return }
        let known = try disk.content(of: snapshotPath + "/" + FileNames.logFolder)
        if known != logFolderNote { try save(identity) }
    }

    /// Writes the identity into each folder, and then `aviary.logdir` if the logs have a separate
    /// folder.
    ///
    /// If `aviary.logdir` exists, but the folder of the logs has no identity, a start concludes
    /// that this folder was emptied. So `aviary.logdir` is written last: after a crash, a new
    /// folder must not look emptied. Logs are written only after `aviary.logdir` exists. Otherwise,
    /// a start would not notice that their folder was emptied.
    private func save(_ identity: StorageIdentity) throws(StorageError) {
        for folder in folders {
            try disk.write(identity.bytes, as: FileNames.identity, in: folder)
        }
        if folders.count > 1 {
            try disk.write(logFolderNote, as: FileNames.logFolder, in: snapshotPath)
        }
    }

    private var logFolderNote: [UInt8] { ChecksummedText(["folder": logDirectory]).bytes }
}
