package import Jute
import Logging
import Storage
import Synchronization

/// Functions that read the history. Any thread may call them.
extension ChangeHistory {
    /// The history has every transaction after this zxid.
    package var floor: Zxid { ledger.withLock { $0.floor } }

    /// The last transaction of the served tree, and so of the history.
    package var last: Zxid { ledger.withLock { $0.visible } }

    /// Transactions after a zxid, if they are in memory.
    ///
    /// - Parameters:
    ///   - zxid: The result begins after this zxid.
    ///   - limit: The largest number of transactions.
    /// - Returns: The transactions, or `.onDisk`, or `.gone`.
    package func recentTransactions(after zxid: Zxid, limit: Int = 256) -> Excerpt {
        ledger.withLock { $0.excerpt(after: zxid, limit: limit) }
    }

    /// Transactions after a zxid, read from the disk.
    ///
    /// - Parameters:
    ///   - zxid: The result begins after this zxid.
    ///   - hasLeft: Whether the client has left while this read was in the queue. If so, no file is
    ///     read, and the result is `.onDisk`.
    ///   - complete: Called on a background thread, with transactions from one file, or with
    ///     `.gone`.
    package func readOlderTransactions(
        after zxid: Zxid, hasLeft: @escaping @Sendable () -> Bool = { false },
        complete: @escaping @Sendable (Excerpt) -> Void
    ) {
        queues.feeder.run { complete(hasLeft() ? .onDisk : self.readFiles(after: zxid)) }
    }

    private func readFiles(after zxid: Zxid) -> Excerpt {
        let (floor, base, visible) = ledger.withLock { ($0.floor, $0.window.base, $0.visible) }
        if zxid < floor { return .gone(floor: floor) }
        guard let (segment, next) = listing.withLock({ $0.files(after: zxid) }) else {
            return .gone(floor: floor)
        }
        do throws(StorageError) {
            // The newest file may still grow, but it has everything that is no longer in memory.
            let content = try content(of: segment, through: next?.base ?? base)
            let start = content.transactions.firstIndex(after: zxid)
            let found = content.transactions[start...].prefix(ChangeHistory.maxExcerptCount)
                .prefix { $0.zxid <= visible }
            let isAll = start + found.count == content.transactions.count
            return .transactions(
                Array(found),
                through: isAll
                    ? min(next?.base ?? content.last, visible) : found.last?.zxid ?? visible)
        } catch {
            return .gone(floor: handleReadError(segment, next: next, error))
        }
    }

    private static let maxExcerptCount = 1_000
    private static let cacheTime = Duration.seconds(10)

    /// The content of a file. It is cached for a while, because a client that reads old events
    /// needs many excerpts of the same file.
    func content(
        of segment: HistorySegment, through end: Zxid
    ) throws(StorageError) -> HistorySegment.Content {
        if let cached = cache.withLock({ $0 }), cached.path == segment.path,
            cached.content.last >= end
        {
            return cached.content
        }
        let content = try segment.content(on: disk)
        guard content.last >= end else {
            throw .damagedFile(path: segment.path, problem: "a record is damaged")
        }
        cache.withLock { $0 = (segment.path, content) }
        queues.reader.run(after: ChangeHistory.cacheTime) {
            self.cache.withLock { if $0?.path == segment.path { $0 = nil } }
        }
        return content
    }

    /// Handles an error that occurred while a file was being read. If the file is missing or
    /// damaged, only the history after this file stays available. Other errors, such as too many
    /// open files, change nothing.
    ///
    /// - Returns: The floor of the history after the error.
    @discardableResult
    func handleReadError(_ segment: HistorySegment, next: HistorySegment?, _ error: StorageError)
        -> Zxid
    {
        let (isLoss, floor) = ledger.withLock { ledger in
            (
                error.isLasting && ledger.noteUnreadable(segment, end: next?.base, now: now),
                ledger.floor
            )
        }
        if isLoss {
            logger.error("part of the history is lost: \(error)")
            writer.run { self.write() }
        }
        return floor
    }
}

extension StorageError {
    /// Whether another attempt would fail in the same way.
    fileprivate var isLasting: Bool {
        if case .damagedFile = self { return true }
        return reason == .notFound || reason == .inputOutput
    }
}
