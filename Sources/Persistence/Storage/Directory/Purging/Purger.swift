import Dispatch
package import Jute

/// Removes the files of a data directory that it no longer needs.
package struct Purger: Sendable {
    private let directory: DataDirectory
    private var disk: any Disk { directory.disk }
    private var snapshots: SnapshotStore { directory.snapshots }
    private var folders: DataFolders { directory.folders }

    init(_ directory: DataDirectory) { self.directory = directory }

    /// Removes old logs and snapshots. Only one thread may call this at a time. Another thread may
    /// write the log at the same time. A TRUNC or SNAP ends the purge early.
    ///
    /// - Parameters:
    ///   - policy: How much to keep.
    ///   - awaited: Logs with transactions after this zxid are kept too.
    ///   - freesAtOnce: Whether the space is needed now. Otherwise large files shrink in steps.
    ///   - now: Time since 1970.
    /// - Returns: The names of the removed files.
    /// - Throws: `.damagedSnapshot` if one of the snapshots to keep is damaged. In this case,
    ///   nothing is removed, because an older snapshot may be needed. `.disk`.
    package func purge(
        _ policy: RetentionPolicy, awaited: Zxid? = nil, freesAtOnce: Bool = false, now: Duration
    ) throws(StorageError) -> [String] {
        guard let ticket = try cleanupTicket() else { return [] }
        let all = try snapshots.names()
        let complete = try readableAndComplete(among: all)
        let files = try files(with: complete)
        let removable = PurgePlanner.plan(files, policy: policy, awaited: awaited, now: now)
        if removable.isEmpty { return [] }
        for name in complete.prefix(policy.retainedSnapshots) { try snapshots.verify(name) }
        // Emptied or cut snapshots go when they are older than all that are kept.
        let oldestKept = files.last { $0.kind == .snapshot && !removable.contains($0) }
        let incomplete = all.filter {
            $0.zxid < oldestKept?.zxid ?? .zero && !complete.contains($0)
        }
        func remove(_ name: String, in folder: String) throws(StorageError) -> Bool {
            try directory.cleanups.perform(with: ticket) { () throws(StorageError) in
                try disk.removeIfPresent(folder + "/" + name)
            }
        }
        var removed: [String] = []
        for name in incomplete where try remove(name.fileName, in: folders.snapshots) {
            removed.append(name.fileName)
        }
        for file in removable {
            let folder = folder(of: file.kind)
            // A file that cannot be opened, such as one of another owner, is freed at once.
            let large =
                file.sizeBytes > 8 << 20 && !freesAtOnce && directory.space?.isLow != true
                ? try? disk.open(folder + "/" + file.fileName, .update) : nil
            guard try remove(file.fileName, in: folder) else { break }
            removed.append(file.fileName)
            try disk.syncDirectory(folder)
            if file.kind == .log { _ = try remove(FileNames.sidecar(file.zxid), in: folder) }
            // Only now: after a crash, no shortened file may have its name.
            // If this fails, closing the file frees the rest.
            if let large { Self.freeing.async { try? large.freeGradually() } }
        }
        try disk.syncDirectory(folders.logs)
        return removed
    }

    /// How many bytes `purge` would remove in files of these kinds.
    ///
    /// - Throws: `.disk`.
    package func removableBytes(
        of kinds: Set<PurgePlanner.Kind>, _ policy: RetentionPolicy, awaited: Zxid?, now: Duration
    ) throws(StorageError) -> Int {
        let files = try files(with: readableAndComplete(among: snapshots.names()))
        return PurgePlanner.plan(files, policy: policy, awaited: awaited, now: now)
            .filter { kinds.contains($0.kind) }.map(\.sizeBytes).reduce(0, +)
    }

    /// The free space in the folder that has this kind of files.
    ///
    /// - Throws: `.disk`.
    package func freeBytes(beside kind: PurgePlanner.Kind) throws(StorageError) -> Int {
        try disk.freeBytes(in: folder(of: kind))
    }

    /// Nothing waits for this queue, whereas writes and a stop can wait for a purge.
    private static let freeing: DispatchQueue = DispatchQueue(label: "aviary-freeing")

    /// These snapshots, and all logs that a purge may consider.
    private func files(with snapshots: [SnapshotName]) throws(StorageError) -> [PurgePlanner.File] {
        var found = snapshots.map { (PurgePlanner.Kind.snapshot, $0.zxid, $0.fileName) }
        // If a disk is missing or wrong, the snapshots do not show which logs are needed.
        if !directory.lacksIdentity {
            found += try disk.logs(in: folders.logs).map { (.log, $0, FileNames.log($0)) }
        }
        return try found.map { kind, zxid, name throws(StorageError) in
            let path = folder(of: kind) + "/" + name
            let sidecarBytes = kind == .log ? try sidecarBytes(ofLog: zxid) : 0
            return PurgePlanner.File(
                kind: kind, zxid: zxid, fileName: name,
                sizeBytes: try disk.size(of: path) + sidecarBytes,
                modified: try disk.modificationTime(of: path))
        }
    }

    /// 0 for a log without a sidecar, such as a log that ZooKeeper has written.
    private func sidecarBytes(ofLog zxid: Zxid) throws(StorageError) -> Int {
        let path = folders.logs + "/" + FileNames.sidecar(zxid)
        return try disk.exists(path) ? disk.size(of: path) : 0
    }

    /// Empties the newest snapshot that has content, if it is damaged and an older one is intact. A
    /// purge ignores empty snapshots. The name stays, because it tells a start how far the log must
    /// reach.
    ///
    /// - Returns: The name of the emptied file, or nil.
    /// - Throws: `.disk`.
    package func truncateDamagedSnapshot() throws(StorageError) -> String? {
        guard let ticket = try cleanupTicket() else { return nil }
        var filled: [SnapshotName] = []
        for name in try snapshots.names() where try disk.size(of: snapshots.path(of: name)) > 0 {
            filled.append(name)
        }
        guard filled.count > 1, let newest = filled.first, try !isIntact(newest) else { return nil }
        for older in filled.dropFirst() where try isIntact(older) {
            let isEmptied = try directory.cleanups.perform(with: ticket) {
                () throws(StorageError) in
                try disk.open(snapshots.path(of: newest), .update).resize(to: 0)
            }
            return isEmptied ? newest.fileName : nil
        }
        return nil
    }

    /// Nil during a TRUNC or SNAP. Also nil after an installation that has failed, because the
    /// newest snapshot may be one that it replaces.
    private func cleanupTicket() throws(StorageError) -> CleanupGate.Ticket? {
        let ticket = directory.cleanups.ticket
        return try directory.markers.install.exists() ? nil : ticket
    }

    private func readableAndComplete(
        among names: [SnapshotName]
    ) throws(StorageError) -> [SnapshotName] {
        var complete: [SnapshotName] = []
        for name in names {
            do throws(StorageError) {
                if try snapshots.looksComplete(name) { complete.append(name) }
            } catch  where error.isDamage {
                continue
            }
        }
        return complete
    }

    private func isIntact(_ name: SnapshotName) throws(StorageError) -> Bool {
        do throws(StorageError) {
            try snapshots.verify(name)
            return true
        } catch  where error.isDamage {
            return false
        }
    }

    /// The size of the newest log, which no purge removes; 0 if there is none.
    ///
    /// - Throws: `.disk`.
    package func newestLogBytes() throws(StorageError) -> Int {
        guard let newest = try disk.logs(in: folders.logs).max() else { return 0 }
        return try disk.size(of: folders.logs + "/" + FileNames.log(newest))
    }

    /// The size of the logs that begin at or before this transaction, with their sidecars.
    ///
    /// - Throws: `.disk`.
    package func logBytes(through zxid: Zxid) throws(StorageError) -> Int {
        try files(with: []).filter { $0.zxid <= zxid }.map(\.sizeBytes).reduce(0, +)
    }

    private func folder(of kind: PurgePlanner.Kind) -> String {
        kind == .log ? folders.logs : folders.snapshots
    }

    // MARK: Files that were set aside

    /// Frees disk space: deletes the files that automatic repairs have set aside, except those of
    /// the newest TRUNC. Does nothing as long as a known loss is not repaired.
    ///
    /// - Parameter hasLeadersState: Whether a leader's state was installed since the start. This
    ///   counts as the repair, because the transactions after it may need the space.
    /// - Throws: `.disk`.
    package func removeRepairDetachments(hasLeadersState: Bool = false) throws(StorageError) {
        // If a folder was missing, the loss is stored only together with the new identity.
        guard !directory.lacksIdentity, try directory.markers.storedLoss() == nil || hasLeadersState
        else { return }
        try removeRepairDetachments(keepsNewest: { $0 == .truncation })
    }

    /// Like `removeRepairDetachments`, but also during a repair that cannot continue without more
    /// space. The newest damaged files stay, because they may belong to this repair.
    ///
    /// - Parameter forLeadersState: Whether a leader's state did not fit. Then damaged snapshots go
    ///   too: they are as large as this state, and the leader has their content.
    /// - Throws: `.disk`.
    package func removeEarlierDetachments(forLeadersState: Bool) throws(StorageError) {
        try removeRepairDetachments(keepsNewest: { cause in
            cause != .receivedState && !(forLeadersState && cause == .damagedSnapshot)
        })
    }

    private func removeRepairDetachments(keepsNewest: (DetachmentCause) -> Bool)
        throws(StorageError)
    {
        try directory.cleanups.perform(with: directory.cleanups.ticket) { () throws(StorageError) in
            try disk.removeDetachments(in: folders.all, keepsNewest: keepsNewest)
        }
    }
}

extension StorageError {
    /// Whether a snapshot is damaged. btrfs and ZFS report damage as an input/output error.
    fileprivate var isDamage: Bool {
        if case .damagedSnapshot = self { true } else { reason == .inputOutput }
    }
}
