import Jute
import Logging
package import Storage
import Synchronization

extension ChangeHistory {
    /// Removes the oldest files if the history is older or larger than the policy allows.
    package func purge(now: Duration) {
        writer.runAndWait { _ = removeOld(retention, now: now) }
    }

    /// Removes the oldest files so that a snapshot fits on the disk. Removes nothing if the snapshot
    /// would not fit anyway.
    ///
    /// - Parameters:
    ///   - bytes: The size of the snapshot.
    ///   - spare: How much more should be free, if possible.
    ///   - now: Time since 1970.
    /// - Returns: Whether the history has become shorter.
    package func freeSpace(for bytes: Int, spare: Int, now: Duration) -> Bool {
        writer.runAndWait {
            // Otherwise the unwritten part would take the space again.
            write()
            var policy = retention
            do throws(StorageError) {
                let base = ledger.withLock { $0.window.base }
                guard let limit = try files.maxSize(toFit: bytes, spare: spare, before: base) else {
                    return false
                }
                policy.historyBytes = min(limit, policy.historyBytes)
            } catch {
                logger.error("old history cannot be removed: \(error)")
                return false
            }
            return removeOld(policy, now: now)
        }
    }

    /// How much `shorten` can remove, so that at least `kept` bytes stay.
    ///
    /// - Throws: `.disk`.
    package func reclaimableBytes(keeping kept: Int) throws(StorageError) -> Int {
        try writer.runAndWait {
            Result { () throws(StorageError) in
                try files.bytes(keeping: kept, before: ledger.withLock { $0.window.base }).spare
            }
        }.get()
    }

    /// Removes the fewest old files that have `bytes` together.
    ///
    /// - Returns: Whether the history has become shorter.
    /// - Throws: `.disk`.
    package func shorten(by bytes: Int, now: Duration) throws(StorageError) -> Bool {
        try writer.runAndWait {
            Result { () throws(StorageError) in
                let all = try files.bytes(keeping: 0, before: ledger.withLock { $0.window.base })
                    .all
                var policy = retention
                policy.historyBytes = min(all - bytes, policy.historyBytes)
                return removeOld(policy, now: now)
            }
        }.get()
    }

    /// - Returns: Whether files were removed.
    @discardableResult
    func removeOld(_ policy: RetentionPolicy, now: Duration, unread: Zxid = .zero) -> Bool {
        files.bytesSincePurge = 0
        do throws(StorageError) {
            let base = ledger.withLock { $0.window.base }
            let expired = try files.expire(policy, now: now, before: base, unread: unread)
            // The floor is raised before the files are removed, so that no reader looks for them
            // any more.
            if let floor = files.floor { ledger.withLock { $0.note(.purged(floor: floor)) } }
            publishListing()
            guard !expired.isEmpty else { return false }
            try files.remove(expired)
            // This may need space, so it comes last.
            try files.saveWhatIsMissing()
            return true
        } catch {
            logger.error("old history cannot be removed: \(error)")
            return false
        }
    }

    /// Purges the history if it has grown much since the last purge. Purges normally follow a
    /// snapshot, but the history may grow much faster than the log.
    func purgeIfGrown() throws(StorageError) {
        guard files.bytesSincePurge > retention.historyBytes / 8,
            let newest = files.segments.last
        else { return }
        removeOld(retention, now: try disk.modificationTime(of: newest.path))
    }
}
