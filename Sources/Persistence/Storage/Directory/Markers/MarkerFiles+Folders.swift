// Whether the folders of snapshots and logs belong together. Both have the same identity. An outdated
// copy of a folder has it too. So both also have a counter, which is raised at each start and in each
// new epoch. An earlier copy has a lower one.
extension MarkerFiles {
    /// Writes the identity into each folder, and then `aviary.logdir` if the logs have a separate
    /// folder.
    ///
    /// If `aviary.logdir` exists, but the folder of the logs has no identity, a start concludes
    /// that this folder was emptied. So `aviary.logdir` is written last: after a crash, a new
    /// folder must not look emptied. Logs are written only after `aviary.logdir` exists. Otherwise,
    /// a start would not notice that their folder was emptied.
    package func save(_ identity: StorageIdentity) throws(StorageError) {
        for folder in folders.all {
            try self.identity(in: folder).write(identity.bytes)
        }
        if folders.areSeparate { try raiseCounter() }
    }

    /// `aviary.logdir` first allows the next counter, and requires it only when the folder of the
    /// logs has it. So the counters fit together after a crash at any step.
    func raiseCounter() throws(StorageError) {
        let known = try counters()
        let present = max(known.lowest, known.found)
        let next = String(present &+ 1)
        func allow(from lowest: String) throws(StorageError) {
            try logFolder.write(values: [
                "folder": folders.logDirectory, "counter": lowest, "highest": next,
            ])
        }
        try allow(from: String(known.lowest))
        try counter.write(values: ["counter": next])
        try allow(from: next)
    }

    /// The counters that the folder of the logs may have, and the one that it has. A missing counter
    /// is 0. A damaged counter is no sign of an outdated copy, so it is accepted.
    private func counters() throws(StorageError) -> (lowest: UInt64, found: UInt64, highest: UInt64)
    {
        func limit(_ key: String) throws(StorageError) -> UInt64? {
            try logFolder.value(key).flatMap { UInt64($0) }
        }
        // In this order, because a running node may raise the counters meanwhile.
        let lowest = try limit("counter") ?? 0
        let found = try counter.bytes().map { bytes in
            ChecksummedText(bytes)?["counter"].flatMap { UInt64($0) } ?? lowest
        }
        // The file is written before the first counter. Earlier versions wrote no `highest`.
        guard try logFolder.exists() else {
            return (0, found ?? 0, 0)
        }
        let (highest, required) = (try limit("highest"), try limit("counter"))
        return (lowest, found ?? 0, highest ?? required.map { $0 &+ 1 } ?? .max)
    }

    /// Whether neither folder is an outdated copy.
    func countersMatch() throws(StorageError) -> Bool {
        let counters = try counters()
        return counters.lowest <= counters.found && counters.found <= counters.highest
    }

    /// The separate folder that the logs had at the last start. Nil if the logs had no separate
    /// folder, or if they still have one.
    package func missingLogFolder() throws(StorageError) -> String? {
        guard !folders.areSeparate else { return nil }
        return try logFolder.bytes()
            .map { ChecksummedText($0)?["folder"] ?? "another folder" }
    }

    /// Checks that the two folders do not belong to different nodes. A start would otherwise
    /// replace the other node's data. A new identity keeps the history's id if it finds one in
    /// either folder.
    ///
    /// - Throws: `.layout`, `.disk`.
    private func checkSameOwner() throws(StorageError) {
        guard let one = try identity(in: folders.snapshots).bytes().flatMap(StorageIdentity.init),
            let other = try identity(in: folders.logs).bytes().flatMap(StorageIdentity.init),
            one.history != other.history
        else { return }
        throw .layout(
            """
            \(folders.snapshots) and \(folders.logs) were not used together: mount the right disks. If \
            they are right, move the second folder away
            """)
    }

    /// - Throws: `.layout`, `.disk`.
    func checkBelongTogether() throws(StorageError) {
        if let missing = try missingLogFolder() {
            throw .layout(
                """
                the logs of \(folders.snapshots) are in \(missing), but dataLogDir is not set: set \
                it again. If the logs are lost, set it to an empty folder
                """)
        }
        try checkIsNoLogFolder(folders.snapshots)
        try checkSameOwner()
    }

    func checkLayout() throws(StorageError) {
        let (logs, snapshots) = (folders.logs, folders.snapshots)
        if logs == snapshots { return }
        if let name = try disk.names(in: snapshots).first(where: FileNames.belongsToLogs) {
            if try disk.exists(logs), try !disk.logsWithoutSidecar(in: logs).isEmpty,
                try disk.exists(snapshots + "/" + FileNames.begun)
            {
                throw .layout(
                    """
                    both \(snapshots) and \(logs) have logs: \(DataDirectory.remedyForMixedLogs). \
                    Otherwise move log.*, aviary.log.* and \(FileNames.begun) to \(logs)
                    """)
            }
            throw .layout(
                """
                \(snapshots)/\(name) belongs in dataLogDir: move all files log.*, aviary.log.* and \
                \(FileNames.begun) to \(logs), and no others
                """)
        }
        // A snapshot in the folder of the logs is always misplaced. A copy of an epoch there counts
        // as misplaced only if the folder of the snapshots has no identity file: an operator who
        // moves the copies by mistake moves that file too.
        let hasIdentity = try identity(in: snapshots).exists()
        if let name = try disk.names(in: logs).first(where: {
            FileNames.isSnapshot($0) || (!hasIdentity && FileNames.epochCopies.contains($0))
        }) {
            throw .layout(
                """
                \(logs)/\(name) belongs in dataDir: only log.*, aviary.log.* and \
                \(FileNames.begun) belong in dataLogDir; move all other files to \(snapshots)
                """)
        }
    }

    /// Checks that the folder of the snapshots is not a separate folder of logs. A start would find
    /// no snapshot there, and set the logs aside.
    private func checkIsNoLogFolder(_ folder: String) throws(StorageError) {
        let names = try disk.names(in: folder)
        guard names.contains(FileNames.counter), !names.contains(FileNames.currentEpoch),
            !names.contains(where: FileNames.isSnapshot)
        else { return }
        throw .layout("\(folder) is the folder of a dataLogDir: correct dataDir")
    }

    /// Whether the logs were moved away, and are not in their new folder. Perhaps its disk is not
    /// mounted. Only a member that has never entered an epoch, or has restored data, has no logs.
    func lacksMovedLogs() throws(StorageError) -> Bool {
        let names = try disk.names(in: folders.logs)
        if names.contains(where: FileNames.belongsToLogs) || names.contains(FileNames.restored) {
            return false
        }
        let epoch = try disk.content(of: folders.snapshots + "/" + FileNames.currentEpoch)
        return epoch != nil && epoch != Array("0".utf8)
    }
}
