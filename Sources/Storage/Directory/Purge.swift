package import Jute
import Synchronization

/// How many snapshots and how much history to keep.
package struct RetentionPolicy: Equatable, Sendable {
    /// The setting `autopurge.snapRetainCount`: how many snapshots to keep. Values below 3 count as
    /// 3.
    package var snapshots = 3
    /// The setting `autopurge.purgeInterval`: the shortest time between two purges; nil for no
    /// purges.
    package var interval: Duration? = .zero
    /// The setting `history.retention.time`: files that are older than this can be removed.
    package var historyTime: Duration = .seconds(7 * 24 * 3600)
    /// The setting `history.retention.bytes`: if all files together are larger than this, the
    /// oldest ones can be removed.
    package var historyBytes = 4 << 30

    /// At least this many snapshots are kept, even if `snapshots` is lower.
    fileprivate var leastSnapshots = 3

    package init() {}

    /// The policy when the disk is nearly full.
    ///
    /// - Parameter snapshots: How many snapshots to keep. Two are safer than one, because the
    ///   newest snapshot may get damaged.
    /// - Returns: A policy that keeps these snapshots, and the logs after the oldest of them.
    package func withoutPast(keeping snapshots: Int) -> RetentionPolicy {
        var policy = self
        policy.historyTime = .zero
        policy.snapshots = snapshots
        policy.leastSnapshots = snapshots
        return policy
    }

    fileprivate var retainedSnapshots: Int { max(leastSnapshots, snapshots) }
}

/// Decides which old logs and snapshots can be removed.
package struct Purge: Sendable {
    package enum Kind: Sendable {
        case log
        case snapshot
    }

    package struct File: Equatable, Sendable {
        package var kind: Kind
        package var zxid: Zxid
        package var fileName: String
        /// For a log, this includes its sidecar, which can be a third of all bytes.
        package var sizeBytes: Int
        /// When the file was last written, as time since 1970.
        package var modified: Duration
    }

    /// The files that can be removed, the oldest first.
    ///
    /// The result never contains a file that is needed to start from one of the snapshots that the
    /// policy keeps. Any other file can be removed if it is older than `historyTime`, or if this
    /// file and all newer files together are larger than `historyBytes`.
    ///
    /// - Parameters:
    ///   - files: Snapshots that look complete, and all logs.
    ///   - policy: How much to keep.
    ///   - awaited: Logs with transactions after this zxid are kept too, because these transactions
    ///     are being sent to other members.
    ///   - now: Time since 1970.
    /// - Returns: The files. Empty if there are fewer snapshots than the policy keeps.
    package static func plan(
        _ files: [File], policy: RetentionPolicy, awaited: Zxid? = nil, now: Duration
    ) -> [File] {
        let retained = retainedSnapshots(files, policy: policy)
        guard retained.count == policy.retainedSnapshots, let oldest = retained.last else {
            return []
        }
        // If a snapshot and a log have the same zxid, the log counts as newer, because it has later
        // transactions.
        let newestFirst = files.sorted {
            ($0.zxid, $0.kind == .log ? 1 : 0) > ($1.zxid, $1.kind == .log ? 1 : 0)
        }
        var bytes = 0
        let firstExpired =
            newestFirst.firstIndex { file in
                bytes += file.sizeBytes
                return now - file.modified > policy.historyTime || bytes > policy.historyBytes
            } ?? newestFirst.endIndex
        let expired = newestFirst[firstExpired...]
        let goingSnapshots = expired.filter { $0.kind == .snapshot && $0.zxid < oldest.zxid }
        let first =
            files.filter { $0.kind == .snapshot && !goingSnapshots.contains($0) }
            .map(\.zxid).min() ?? oldest.zxid
        // The first record that is still needed: for a start from the oldest remaining snapshot, or
        // because it is being sent to another member.
        let firstRecord = min(first, awaited ?? first).next
        let firstLog =
            files.filter { $0.kind == .log && $0.zxid <= firstRecord }.map(\.zxid).max()
        return expired.reversed().filter { file in
            switch file.kind {
            case .snapshot: file.zxid < first
            case .log: file.zxid < firstLog ?? firstRecord
            }
        }
    }

    /// The snapshots that are kept regardless of their age, the newest first.
    package static func retainedSnapshots(
        _ files: [File], policy: RetentionPolicy
    ) -> ArraySlice<File> {
        files.filter { $0.kind == .snapshot }.sorted { $0.zxid > $1.zxid }
            .prefix(policy.retainedSnapshots)
    }
}

extension DataDirectory {
    /// Removes old logs and snapshots. Only one thread may call this at a time. Another thread may
    /// write the log at the same time. A TRUNC or SNAP ends the purge early.
    ///
    /// - Parameters:
    ///   - policy: How much to keep.
    ///   - awaited: Logs with transactions after this zxid are kept too.
    ///   - now: Time since 1970.
    /// - Returns: The names of the removed files.
    /// - Throws: `.damagedSnapshot` if one of the snapshots to keep is damaged. In this case,
    ///   nothing is removed, because an older snapshot may be needed. `.disk`.
    package func purge(
        _ policy: RetentionPolicy, awaited: Zxid? = nil, now: Duration
    ) throws(StorageError) -> [String] {
        guard let ticket = try cleanupTicket() else { return [] }
        let all = try snapshots.names()
        let complete = try readableAndComplete(among: all)
        let files = try files(with: complete)
        let removable = Purge.plan(files, policy: policy, awaited: awaited, now: now)
        if removable.isEmpty { return [] }
        for name in complete.prefix(policy.retainedSnapshots) { try snapshots.verify(name) }
        // Emptied or cut snapshots go when they are older than all that are kept.
        let oldestKept = files.last { $0.kind == .snapshot && !removable.contains($0) }
        let incomplete = all.filter {
            $0.zxid < oldestKept?.zxid ?? .zero && !complete.contains($0)
        }
        func remove(_ name: String, in folder: String) throws(StorageError) -> Bool {
            try cleanups.pass(with: ticket) { () throws(StorageError) in
                try disk.removeIfPresent(folder + "/" + name)
            }
        }
        var removed: [String] = []
        for name in incomplete where try remove(name.fileName, in: snapshotPath) {
            removed.append(name.fileName)
        }
        for file in removable {
            let folder = folder(of: file.kind)
            guard try remove(file.fileName, in: folder) else { break }
            removed.append(file.fileName)
            try disk.syncDirectory(folder)
            if file.kind == .log { _ = try remove(FileNames.sidecar(file.zxid), in: folder) }
        }
        try disk.syncDirectory(logPath)
        return removed
    }

    /// These snapshots, and all logs that a purge may consider.
    private func files(with snapshots: [SnapshotName]) throws(StorageError) -> [Purge.File] {
        var found = snapshots.map { (Purge.Kind.snapshot, $0.zxid, $0.fileName) }
        // If a disk is missing or wrong, the snapshots do not show which logs are needed.
        if !lacksIdentity {
            found += try disk.logs(in: logPath).map { (.log, $0, FileNames.log($0)) }
        }
        return try found.map { kind, zxid, name throws(StorageError) in
            let path = folder(of: kind) + "/" + name
            let sidecarBytes = kind == .log ? try sidecarBytes(ofLog: zxid) : 0
            return Purge.File(
                kind: kind, zxid: zxid, fileName: name,
                sizeBytes: try disk.size(of: path) + sidecarBytes,
                modified: try disk.modificationTime(of: path))
        }
    }

    /// 0 for a log without a sidecar, such as a log that ZooKeeper has written.
    private func sidecarBytes(ofLog zxid: Zxid) throws(StorageError) -> Int {
        let path = logPath + "/" + FileNames.sidecar(zxid)
        return try disk.exists(path) ? disk.size(of: path) : 0
    }

    /// Empties the newest snapshot that has content, if it is damaged and an older one is intact. A
    /// purge ignores empty snapshots. The name stays, because it tells a start how far the log must
    /// reach.
    ///
    /// - Returns: The name of the emptied file, or nil.
    /// - Throws: `.disk`.
    package func emptyDamagedSnapshot() throws(StorageError) -> String? {
        guard let ticket = try cleanupTicket() else { return nil }
        var filled: [SnapshotName] = []
        for name in try snapshots.names() where try disk.size(of: snapshots.path(of: name)) > 0 {
            filled.append(name)
        }
        guard filled.count > 1, let newest = filled.first, try !isIntact(newest) else { return nil }
        for older in filled.dropFirst() where try isIntact(older) {
            let isEmptied = try cleanups.pass(with: ticket) { () throws(StorageError) in
                try disk.open(snapshots.path(of: newest), .update).resize(to: 0)
            }
            return isEmptied ? newest.fileName : nil
        }
        return nil
    }

    /// Nil during a TRUNC or SNAP. Also nil after an installation that has failed, because the
    /// newest snapshot may be one that it replaces.
    private func cleanupTicket() throws(StorageError) -> CleanupGate.Ticket? {
        let ticket = cleanups.ticket
        return try disk.exists(snapshotPath + "/" + FileNames.install) ? nil : ticket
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
        guard let newest = try disk.logs(in: logPath).max() else { return 0 }
        return try disk.size(of: logPath + "/" + FileNames.log(newest))
    }

    /// The size of the logs that begin at or before this transaction, with their sidecars.
    ///
    /// - Throws: `.disk`.
    package func logBytes(through zxid: Zxid) throws(StorageError) -> Int {
        try files(with: []).filter { $0.zxid <= zxid }.map(\.sizeBytes).reduce(0, +)
    }

    private func folder(of kind: Purge.Kind) -> String { kind == .log ? logPath : snapshotPath }
}

extension StorageError {
    /// Whether a snapshot is damaged. btrfs and ZFS report damage as an input/output error.
    fileprivate var isDamage: Bool {
        if case .damagedSnapshot = self { true } else { reason == .inputOutput }
    }
}
