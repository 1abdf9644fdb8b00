import Synchronization

// The folder of the snapshots and the folder of the logs have the same identity, which shows that
// they belong together. If one folder has no identity, perhaps its disk is not mounted. In this
// case, a starting node repairs no files, so nothing is lost if the disk is mounted later.
// If a leader's state replaces the data while the disk is missing, both folders get a new identity.
// The missing disk still has the old identity. So if it is mounted later, the next start notices
// the difference.
//
// An outdated copy of a folder has the right identity. So both folders also have a counter, which
// is raised at each start and in each new epoch. An earlier copy has a lower one.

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

    /// Whether the identity is damaged or missing, and no leader's state has replaced the data yet.
    package var lacksIdentity: Bool { nextIdentity.withLock { $0 != nil } }

    /// Saves the new identity if the old one is damaged or missing. Called before a leader's state
    /// replaces the data. Durable on return.
    func replaceIdentity() throws(StorageError) {
        guard let identity = nextIdentity.withLock({ $0 }) else { return }
        try store(.unknown)
        try save(identity)
        nextIdentity.withLock { $0 = nil }
    }

    /// Records that this start uses the separate folder of the logs, if there is one. Durable on
    /// return.
    func noteLogFolder() throws(StorageError) {
        guard let identity, folders.count > 1 else { return }
        guard try disk.exists(snapshotPath + "/" + FileNames.logFolder) else {
            return try save(identity)
        }
        do throws(StorageError) {
            try raiseCounter()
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
    package func noteNewEpoch() throws(StorageError) {
        guard folders.count > 1 else { return }
        try replaceIdentity()
        try raiseCounter()
    }

    /// `aviary.logdir` first allows the next counter, and requires it only when the folder of the
    /// logs has it. So the counters fit together after a crash at any step.
    private func raiseCounter() throws(StorageError) {
        let known = try disk.counters(snapshotPath, logPath)
        let present = max(known.lowest, known.found)
        let next = String(present &+ 1)
        func allow(from lowest: String) throws(StorageError) {
            try disk.write(
                values: ["folder": logDirectory, "counter": lowest, "highest": next],
                as: FileNames.logFolder, in: snapshotPath)
        }
        try allow(from: String(known.lowest))
        try disk.write(values: ["counter": next], as: FileNames.counter, in: logPath)
        try allow(from: next)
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
        if folders.count > 1 { try raiseCounter() }
    }
}

extension Disk {
    /// The counters that the folder of the logs may have, and the one that it has. A missing counter
    /// is 0. A damaged counter is no sign of an outdated copy, so it is accepted.
    func counters(
        _ snapshotPath: String, _ logPath: String
    ) throws(StorageError) -> (lowest: UInt64, found: UInt64, highest: UInt64) {
        func limit(_ key: String) throws(StorageError) -> UInt64? {
            try value(key, in: snapshotPath + "/" + FileNames.logFolder).flatMap { UInt64($0) }
        }
        // In this order, because a running node may raise the counters meanwhile.
        let lowest = try limit("counter") ?? 0
        let found = try content(of: logPath + "/" + FileNames.counter).map { bytes in
            ChecksummedText(bytes)?["counter"].flatMap { UInt64($0) } ?? lowest
        }
        // The file is written before the first counter. Earlier versions wrote no `highest`.
        guard try exists(snapshotPath + "/" + FileNames.logFolder) else {
            return (0, found ?? 0, 0)
        }
        let (highest, required) = (try limit("highest"), try limit("counter"))
        return (lowest, found ?? 0, highest ?? required.map { $0 &+ 1 } ?? .max)
    }

    /// Whether neither folder is an outdated copy.
    func countersFit(_ snapshotPath: String, _ logPath: String) throws(StorageError) -> Bool {
        let counters = try counters(snapshotPath, logPath)
        return counters.lowest <= counters.found && counters.found <= counters.highest
    }

    /// The separate folder that the logs had at the last start. Nil if the logs had no separate
    /// folder, or if they still have one.
    func missingLogFolder(_ folders: [String]) throws(StorageError) -> String? {
        guard folders.count == 1 else { return nil }
        return try content(of: folders[0] + "/" + FileNames.logFolder)
            .map { ChecksummedText($0)?["folder"] ?? "another folder" }
    }

    /// The identity in a folder; nil if it is damaged or missing.
    func identity(in folder: String) throws(StorageError) -> StorageIdentity? {
        try content(of: folder + "/" + FileNames.identity).flatMap { StorageIdentity($0) }
    }

    /// Checks that the two folders do not belong to different nodes. A start would otherwise
    /// replace the other node's data. A new identity keeps the history's id if it finds one in
    /// either folder.
    ///
    /// - Throws: `.layout`, `.disk`.
    func checkSameOwner(_ snapshotPath: String, _ logPath: String) throws(StorageError) {
        guard let one = try identity(in: snapshotPath), let other = try identity(in: logPath),
            one.history != other.history
        else { return }
        throw .layout(
            """
            \(snapshotPath) and \(logPath) were not used together: mount the right disks. If \
            they are right, move the second folder away
            """)
    }
}
