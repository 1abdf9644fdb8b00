package import Jute

extension DataDirectory {
    /// Removes every transaction above `zxid`, for a leader's TRUNC. Durable on return.
    ///
    /// - Parameters:
    ///   - zxid: The last transaction to keep.
    ///   - log: The log. All records queued for it must have been written.
    /// - Returns: Whether the log was cut, and if so, whether the state must be read again.
    /// - Throws: `.disk`, `.damagedLog`, `.dead`.
    /// - Source: docs/internals/zookeeper/files.md, "Cutting a log back".
    package func truncate(
        to zxid: Zxid, _ log: inout TransactionLog
    ) throws(StorageError) -> TruncationOutcome {
        cleanups.close()
        defer { cleanups.open() }
        let all = try snapshots.names()
        var tainted: [SnapshotName] = []
        // Without a snapshot, the log is enough only if it begins with the first transaction.
        var base: Zxid? = all.isEmpty && log.contiguousFrom == .zero ? .zero : nil
        for name in all {
            if name.zxid <= zxid, let bound = try snapshots.upperBound(of: name), bound <= zxid {
                if name.zxid >= log.contiguousFrom { base = max(base ?? .zero, name.zxid) }
            } else {
                tainted.append(name)
            }
        }
        guard let base else { return .needsSnapshot }
        log.base = base
        let last = try log.truncate(to: zxid) { () throws(StorageError) in
            try disk.setAside(tainted.map(\.fileName), of: snapshotPath, because: .truncation)
        }
        guard let last else { return .needsSnapshot }
        return .truncated(last: last, reload: !tainted.isEmpty)
    }

    /// Replaces all data with a snapshot that a leader has sent (SNAP). Log files and other
    /// snapshots are moved to `aviary-detached`. Durable on return. After a crash, either all data
    /// are replaced, or nothing is changed.
    ///
    /// - Parameters:
    ///   - writer: The snapshot, with its whole body.
    ///   - digest: The digest of the tree at the snapshot's zxid.
    ///   - losesTransactions: Whether the old data contain committed transactions that are missing
    ///     in the snapshot.
    ///   - log: The log. All records queued for it must have been written. After the call, the next
    ///     transaction in the log is the one that follows the snapshot's zxid.
    /// - Throws: `.disk`, `.dead`.
    package func install(
        _ writer: consuming SnapshotWriter, digest: SnapshotDigest?,
        losesTransactions: Bool = false, _ log: inout TransactionLog
    ) throws(StorageError) {
        cleanups.close()
        defer { cleanups.open() }
        let zxid = writer.zxid
        try replaceIdentity()
        try log.roll()
        try writer.seal(digest: digest)
        try disk.syncDirectory(snapshotPath)
        // If a start finds the marker `aviary.install`, but no temporary file, it concludes that
        // the snapshot has its final name. So the temporary file must stay, even after an error.
        writer.keepFile()
        let cause: DetachmentCause = losesTransactions ? .lostTransactions : .receivedState
        let marker = ChecksummedText(["snapshot": "\(zxid)", "cause": cause.rawValue])
        try markers.install.write(marker.bytes)
        _ = try writer.publish()
        try InterruptedOperations(markers).finishInstall()
        log.startAfterSnapshot(zxid)
    }
}
