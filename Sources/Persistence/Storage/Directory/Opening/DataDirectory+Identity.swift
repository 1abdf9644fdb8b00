import Synchronization

// The folder of the snapshots and the folder of the logs have the same identity, which shows that
// they belong together. If one folder has no identity, perhaps its disk is not mounted. In this
// case, a starting node repairs no files, so nothing is lost if the disk is mounted later.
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
    package func saveIdentity(_ identity: StorageIdentity) throws(StorageError) {
        historyID.store(identity.history, ordering: .relaxed)
        if findings.openingLoss == nil { return try markers.save(identity) }
        nextIdentity.withLock { $0 = identity }
    }

    /// Whether the identity is damaged or missing, and no leader's state has replaced the data yet.
    package var lacksIdentity: Bool { nextIdentity.withLock { $0 != nil } }

    /// Saves the new identity if the old one is damaged or missing. Called before a leader's state
    /// replaces the data. Durable on return.
    func replaceIdentity() throws(StorageError) {
        guard let identity = nextIdentity.withLock({ $0 }) else { return }
        try markers.store(.unknown)
        try markers.save(identity)
        nextIdentity.withLock { $0 = nil }
    }

    /// Records that this start uses the separate folder of the logs, if there is one. Durable on
    /// return.
    func recordLogFolder() throws(StorageError) {
        guard let identity = findings.identity, folders.areSeparate else { return }
        guard try markers.logFolder.exists() else {
            return try markers.save(identity)
        }
        do throws(StorageError) {
            try markers.raiseCounter()
        } catch {
            // A node must be able to start with a full disk, because only then it removes old logs.
            guard error.isLackOfSpace else { throw error }
        }
    }

    /// Makes all existing copies of the two folders outdated. Called before a new current
    /// epoch is saved: with this epoch and an old log, a member would win elections against members
    /// that have more transactions. Durable on return.
    ///
    /// - Throws: `.disk`.
    package func recordNewEpoch() throws(StorageError) {
        guard folders.areSeparate else { return }
        try replaceIdentity()
        try markers.raiseCounter()
    }

}
