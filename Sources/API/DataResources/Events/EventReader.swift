import APITypes
import Access
import History
import Jute
import Node
import Pipeline
import Replica
import ZnodeTree

/// Some of the events after a cursor.
struct EventBatch: Sendable {
    var events: [Event] = []
    /// Where the next batch begins. Between the last one of `events` and this cursor, there are no
    /// events for the client.
    var next: EventCursor
    /// Whether the history continues after `next`.
    var hasMore = false
    /// How far the transaction at `next` has been read. With this value, it is faster to read the
    /// next batch.
    var progress = EventProgress()

    /// Whether it takes long to write the events as JSON.
    func isLong(_ filter: EventFilter) -> Bool {
        let bytes = events.reduce(0) { $0 + $1.valueBytes(filter) }
        return events.count > InlineWork.znodes || bytes > InlineWork.bytes
    }
}

/// Reads the events that a client wants and is allowed to see.
struct EventReader: Sendable {
    enum Outcome: Sendable {
        case batch(EventBatch)
        /// The events are no longer in memory, but on disk.
        case onDisk
        /// There are many changes, long paths or large ACLs, and `isQuick` is set.
        case slow
        /// This node no longer has the events: its history begins after `floor`.
        case expired(floor: Zxid)
    }

    let filter: EventFilter
    let credentials: Credentials
    let source: EventSource
    /// The number of events at which a batch ends.
    var limit = 500
    /// Whether a batch can end within a transaction. If false, a batch that has reached the limit
    /// still gets the remaining events of its last transaction.
    var partsTransactions = false
    /// Whether the read runs on a thread that other clients need. If so, it gives up early.
    var isQuick = false
    /// For events from the disk: the later ACLs of their paths.
    var laterACLs: GivenACLs = GivenACLs()

    /// This reader, with `isQuick` set.
    var quick: EventReader {
        var reader = self
        reader.isQuick = true
        return reader
    }

    private static let maxTransactions = 1_000
    /// A batch ends when its values and paths have this total size. The size is limited because the
    /// answer stays in memory until the client has read it. `maxPieceBytes` is for batches that can
    /// end within a transaction, and `maxBatchBytes` is for other batches.
    private static let maxPieceBytes = 256 << 10
    /// A client that reads an answer slowly is disconnected if the answer uses more than half of the
    /// memory for answers. So a batch must be smaller, or such a client could never continue.
    private var maxBatchBytes: Int { min(8 << 20, source.context.options.unreadEventBytes / 4) }
    /// A batch also ends after a transaction if this many bytes of paths and ACLs were examined.
    /// Otherwise events that the client does not get could keep the thread busy.
    private static let maxExaminedBytes = 1 << 20
    /// Like `maxExaminedBytes`, for `isQuick`.
    private static let maxQuickBytes = 32 << 10

    /// Reads events from memory.
    ///
    /// - Parameters:
    ///   - cursor: Where to begin.
    ///   - progress: The `progress` of the previous batch, if there is one.
    /// - Returns: A batch of events, or the reason why they are not in memory.
    func read(from cursor: EventCursor, _ progress: EventProgress = EventProgress()) -> Outcome {
        outcome(
            source.node.history.recentTransactions(
                after: cursor.after, limit: EventReader.maxTransactions), cursor: cursor,
            progress: progress)
    }

    /// Reads events from memory or from disk.
    ///
    /// - Parameters:
    ///   - cursor: Where to begin.
    ///   - progress: The `progress` of the previous batch, if there is one.
    ///   - hasLeft: Whether the client has left. If so, the result may be `.onDisk`.
    ///   - complete: Gets the result, either before this method returns, or later on the history's
    ///     thread.
    func read(
        from cursor: EventCursor, _ progress: EventProgress = EventProgress(),
        hasLeft: @escaping @Sendable () -> Bool, complete: @escaping @Sendable (Outcome) -> Void
    ) {
        let outcome = read(from: cursor, progress)
        guard case .onDisk = outcome else { return complete(outcome) }
        source.node.history.readOlderTransactions(after: cursor.after, hasLeft: hasLeft) {
            excerpt in
            withLaterACLs(for: excerpt, after: cursor.after, hasLeft: hasLeft) { result in
                switch result {
                case .success(let reader):
                    complete(reader.outcome(excerpt, cursor: cursor, progress: progress))
                case .failure(let gone):
                    complete(gone == .interrupted ? .onDisk : .expired(floor: gone.floor))
                }
            }
        }
    }

    /// Searches the later history for the znodes of an excerpt that have been deleted since, or have got
    /// another ACL.
    private func withLaterACLs(
        for excerpt: ChangeHistory.Excerpt, after zxid: Zxid,
        hasLeft: @escaping @Sendable () -> Bool,
        complete: @escaping @Sendable (Result<EventReader, HistoryGone>) -> Void
    ) {
        guard case .transactions(let transactions, _) = excerpt else {
            return complete(.success(self))
        }
        var paths: Set<ZnodePath> = []
        let tree = source.node.served.view()
        for change in transactions.lazy.flatMap(\.changes)
        where filter.mayMatch(changeOf: change.path) && !SystemPath.isPrivate(change.path) {
            if !tree.hasKeptACL(of: change.znode, at: change.path) { paths.insert(change.path) }
            if let parent = change.parent, let folder = change.path.parent,
                !tree.hasKeptACL(of: parent, at: folder), filter.matches(.children, at: folder)
            {
                paths.insert(folder)
            }
        }
        if paths.isEmpty { return complete(.success(self)) }
        source.node.history.readInBackground(
            hasLeft: hasLeft,
            { [paths] history throws(HistoryGone) -> EventReader in
                var reader = self
                reader.laterACLs = try history.givenACLs(of: paths, after: zxid, present: tree)
                return reader
            }, complete: complete)
    }

    private func outcome(
        _ excerpt: ChangeHistory.Excerpt, cursor: EventCursor, progress: EventProgress
    ) -> Outcome {
        switch excerpt {
        case .transactions(let transactions, let through):
            batch(transactions, through: through, cursor: cursor, progress: progress).map(
                Outcome.batch) ?? .slow
        case .onDisk: .onDisk
        case .gone(let floor): .expired(floor: floor)
        }
    }

    /// - Returns: Nil if the read is too slow for `isQuick`.
    private func batch(
        _ transactions: [HistoricTransaction], through: Zxid, cursor: EventCursor,
        progress: EventProgress
    ) -> EventBatch? {
        var batch = EventBatch(next: cursor)
        var progress = progress
        var access = ReadAccess(credentials)
        let forgotten = source.node.served.forgotten
        let published = credentials.isAnonymous ? source.context.access.publicSubtrees : nil
        var (bytes, examinedBytes) = (0, 0)
        let maxBytes = partsTransactions ? EventReader.maxPieceBytes : maxBatchBytes
        var isFull: Bool { batch.events.count >= limit || bytes >= maxBytes }
        var mustEnd: Bool { isFull || examinedBytes >= EventReader.maxExaminedBytes }
        var isTooSlow: Bool { isQuick && examinedBytes > EventReader.maxQuickBytes }
        for transaction in transactions {
            let start = transaction.zxid == cursor.zxid ? cursor.position ?? .max : 0
            // The changes that the client does not want must be searched too.
            if isQuick { examinedBytes += 32 * transaction.changes.count }
            if isTooSlow { return nil }
            var previousBytes = 0
            let attribution =
                filter.includesAuthor
                ? (
                    Attribution(stored: transaction.author).author,
                    transaction.message(unless: forgotten)
                )
                : nil
            transaction.forEachEvent(from: start, &progress, where: filter.mayMatch) { event in
                examinedBytes += event.path.bytes.count
                guard !isTooSlow, filter.matches(event.kind, at: event.path) else {
                    return !isTooSlow
                }
                let later =
                    laterACLs.of(event.path, from: event.zxid)
                    + source.node.history.recentACLs(of: event.path, from: event.zxid)
                let acls = source.node.served.read {
                    PastACLs(of: event.path, then: event.znode, later: later, present: $0)
                }
                examinedBytes += acls.all.reduce(0) { $0 + InlineWork.cost(toCheck: $1) }
                if isTooSlow { return false }
                if access.allowsPast(of: event.path, by: acls) {
                    var event = event
                    if let published, credentials.role(at: event.path) < .read {
                        guard source.node.served.read({ published.isPublic(event, in: $0) }) else {
                            return true
                        }
                        event.previous = nil
                    }
                    if attribution != nil, credentials.maySeeAuthors(at: event.path) {
                        event.attribution = attribution
                    }
                    event.isProtected =
                        acls.protect && (filter.includesValue || filter.includesPrevious)
                    if forgotten.covers(event.path, at: event.zxid) {
                        event.forgetValues(present: source.node.served.view())
                    }
                    previousBytes += event.previous?.data?.count ?? 0
                    if previousBytes > HistoricTransaction.maxPreviousBytes {
                        event.previous?.data = nil
                    }
                    batch.events.append(event)
                    bytes += event.path.bytes.count + event.valueBytes(filter)
                    if !partsTransactions { bytes += event.escapingOverhead(filter) }
                }
                return !partsTransactions || !isFull
            }
            if isTooSlow { return nil }
            if partsTransactions, isFull, let last = batch.events.last {
                // This transaction may have more events. So the next batch begins within this
                // transaction.
                batch.next = last.cursor(cursor.history)
                batch.hasMore = true
                batch.progress = progress
                return batch
            }
            batch.next.advance(through: transaction.zxid)
            if transaction.zxid == cursor.zxid { batch.next.position = nil }
            if mustEnd { break }
        }
        if !mustEnd {
            batch.next.advance(through: through)
            // The cursor may point into a transaction that the history does not have, because it
            // has changed nothing.
            if batch.next.zxid == through { batch.next.position = nil }
        }
        batch.hasMore = batch.next.zxid < source.node.history.last
        return batch
    }
}
