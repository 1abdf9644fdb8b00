package import Jute
import Logging
import Storage
import Synchronization
package import ZnodeTree

/// The history does not reach back far enough.
package struct HistoryGone: Error, Equatable, Sendable {
    /// The history has every transaction after this zxid.
    package var floor: Zxid

    /// The read was stopped before its end. The history itself may reach back far enough.
    /// `readInBackground` gives this result only if `hasLeft` has returned true.
    package static let interrupted = HistoryGone(floor: Zxid(rawValue: .max))
    /// The read needs a value of `HistoryReader.forgotten`.
    package static let forgotten = HistoryGone(floor: Zxid(rawValue: .max - 1))
}

extension ChangeHistory {
    /// Reads the history on a background thread.
    ///
    /// It is not known in advance how long a read takes. So each read begins on the queue for short
    /// reads. If the read takes longer than `shortRead`, it stops, and starts again on a queue for
    /// long reads. So each read delays the short reads after it by at most `shortRead`. Long reads
    /// of administrators wait only for each other.
    ///
    /// - Parameters:
    ///   - isUrgent: Whether an administrator has requested the read. If so, the read does not wait
    ///     for long reads of other clients.
    ///   - hasLeft: Whether the client has disconnected. If so, the read does not begin, or stops.
    ///     After `hasLeft` has returned true once, it must always return true.
    ///   - body: Reads the history. It may be called twice.
    ///   - complete: Called on the same thread as `body`, with its result, or with `.interrupted`
    ///     if `hasLeft` has returned true.
    package func readInBackground<Answer: Sendable>(
        isUrgent: Bool = false, hasLeft: @escaping @Sendable () -> Bool = { false },
        _ body: @escaping @Sendable (HistoryReader) throws(HistoryGone) -> Answer,
        complete: @escaping @Sendable (Result<Answer, HistoryGone>) -> Void
    ) {
        queues.reader.run {
            let end = self.now + ChangeHistory.shortRead
            let result = self.read(body, until: { self.now > end || hasLeft() })
            guard case .failure(let reason) = result, reason == .interrupted, !hasLeft() else {
                return complete(result)
            }
            let queue = isUrgent ? self.queues.urgentReader : self.queues.longReader
            queue.run { complete(self.read(body, until: hasLeft)) }
        }
    }

    /// A read that takes longer than this counts as a long read.
    private static let shortRead = Duration.milliseconds(50)

    private func read<Answer>(
        _ body: (HistoryReader) throws(HistoryGone) -> Answer,
        until mustStop: @escaping @Sendable () -> Bool
    ) -> Result<Answer, HistoryGone> {
        let reader = HistoryReader(history: self, mustStop: mustStop)
        return Result { () throws(HistoryGone) -> Answer in
            try reader.checkNotInterrupted()
            return try body(reader)
        }
    }

    /// See `HistoryWindow.transactions(through:limit:)`.
    func recentTransactions(
        through zxid: Zxid, limit: Int
    ) -> (transactions: [HistoricTransaction], after: Zxid)? {
        ledger.withLock { $0.window.transactions(through: zxid, limit: limit) }
    }
}

/// Reads the history. It uses the indices, and reads only the parts of files that it needs.
///
/// Only the body of `readInBackground` may use it.
package struct HistoryReader {
    let history: ChangeHistory
    /// Whether the read must stop before its end. After it has returned true once, it always
    /// returns true.
    let mustStop: @Sendable () -> Bool
    /// The values that no earlier state may have.
    package var forgotten = ForgottenValues()

    static let pieceLimit = 512

    /// - Throws: `.interrupted` if the read must stop.
    func checkNotInterrupted() throws(HistoryGone) {
        if mustStop() { throw .interrupted }
    }

    // MARK: Visiting

    /// Visits the transactions that concern a subject, the oldest first. Changes that do not
    /// concern the subject may be missing. A large transaction may come in several pieces.
    ///
    /// - Parameters:
    ///   - subject: The znodes of interest.
    ///   - after: Transactions up to this zxid are not visited.
    ///   - through: The last transaction to visit. It must not be after the history's last
    ///     transaction.
    ///   - isWanted: Called with the keys of a transaction, directly before the transaction is read
    ///     from the disk. If the result is false for all keys, the transaction is not read. So a
    ///     search for the first change of each znode can skip the later changes.
    ///   - body: Returns whether to continue.
    /// - Throws: An error if the history does not reach back to `after`.
    func forEach(
        _ subject: HistoryFilter, after: Zxid, through: Zxid,
        where isWanted: (HistoryKey) -> Bool = { _ in true },
        _ body: (HistoricTransaction) -> Bool
    ) throws(HistoryGone) {
        var position = after
        while position < through {
            try checkNotInterrupted()
            switch history.recentTransactions(after: position, limit: HistoryReader.pieceLimit) {
            case .gone(let floor):
                throw HistoryGone(floor: floor)
            case .transactions(let transactions, let end):
                for transaction in transactions
                where transaction.zxid <= through && subject.matches(transaction) {
                    guard body(transaction) else { return }
                }
                guard end > position else { return }
                position = end
            case .onDisk:
                let file = try file(after: position)
                let goesOn = try visit(
                    file, subject: subject, after: position, through: through, where: isWanted,
                    body: body)
                guard goesOn else { return try checkNotInterrupted() }
                position = file.end
            }
        }
    }

    /// Visits the changes of a subject, the oldest first.
    ///
    /// - Parameters:
    ///   - subject: The znodes of interest.
    ///   - after: Transactions up to this zxid are not visited.
    ///   - through: The last transaction to visit. It must not be after the history's last
    ///     transaction.
    ///   - isWanted: Whether transactions with this key are still of interest, see `forEach`.
    ///   - body: Called for each change, with its transaction.
    /// - Throws: An error if the history does not reach back to `after`.
    func forEachChange(
        _ subject: HistoryFilter, after: Zxid, through: Zxid,
        where isWanted: (HistoryKey) -> Bool, _ body: (Change, Zxid) -> Void
    ) throws(HistoryGone) {
        try forEach(subject, after: after, through: through, where: isWanted) { transaction in
            // A loop over the elements would copy each change.
            for index in transaction.changes.indices
            where subject.matches(transaction.changes[index]) {
                body(transaction.changes[index], transaction.zxid)
            }
            return true
        }
    }

    /// Visits the deletions of znodes at these paths, the oldest first.
    package func forEachDeletion(
        at paths: Set<ZnodePath>, after: Zxid, through: Zxid, _ body: (Change) -> Void
    ) throws(HistoryGone) {
        guard let subject = HistoryFilter(only: paths) else { return }
        try forEachChange(
            subject, after: after, through: through, where: { paths.contains($0.path) }
        ) { change, _ in
            if change.kind == .deleted, paths.contains(change.path) { body(change) }
        }
    }

    /// Visits the transactions that concern a subject, the newest first. Each transaction comes in
    /// one piece, without the data that the transaction has replaced or deleted. Changes that do
    /// not concern the subject may be missing.
    ///
    /// - Parameters:
    ///   - subject: The znodes of interest.
    ///   - after: Transactions up to this zxid are not visited; nil to visit the whole history.
    ///   - through: The last transaction to visit. It must not be after the history's last
    ///     transaction.
    ///   - body: Returns whether to continue.
    /// - Throws: An error if the history does not reach back to `after`.
    package func forEachBackward(
        _ subject: HistoryFilter, after: Zxid?, through: Zxid,
        _ body: (HistoricTransaction) -> Bool
    ) throws(HistoryGone) {
        try forEachBackward(
            subject, after: after, through: through, where: { _ in true },
            keepsReplaced: { _ in false }, body)
    }

    /// The same with `isWanted` as in `forEach`. `keepsReplaced` picks the changes that keep their
    /// replaced data.
    func forEachBackward(
        _ subject: HistoryFilter, after: Zxid?, through: Zxid, where isWanted: (HistoryKey) -> Bool,
        keepsReplaced: (Change) -> Bool, _ body: (HistoricTransaction) -> Bool
    ) throws(HistoryGone) {
        var position = through
        while true {
            try checkNotInterrupted()
            let floor = history.floor
            let after = after ?? floor
            guard position > after else { return }
            guard after >= floor else { throw HistoryGone(floor: floor) }
            if let recent = history.recentTransactions(
                through: position, limit: HistoryReader.pieceLimit)
            {
                for transaction in recent.transactions.reversed()
                where transaction.zxid > after && subject.matches(transaction) {
                    guard body(transaction) else { return }
                }
                position = recent.after
            } else {
                let file = try file(after: position.previous)
                let base = file.segment.base
                let goesOn = try visit(
                    file, subject: subject, after: max(after, base), through: position,
                    isBackward: true,
                    keepsReplaced: keepsReplaced, where: isWanted, body: body)
                guard goesOn else { return try checkNotInterrupted() }
                position = base
            }
        }
    }

    /// One transaction, with the data that it has replaced. If these exceed `maxReplacedBytes`, it is
    /// not whole. Nil if it has changed no znode.
    package func transaction(_ zxid: Zxid, maxReplacedBytes: Int) throws(HistoryGone) -> (
        HistoricTransaction, isWhole: Bool
    )? {
        var found: HistoricTransaction?
        let everything = HistoryFilter(.root, .subtree)
        try forEachBackward(everything, after: zxid.previous, through: zxid) { transaction in
            found = transaction
            return false
        }
        guard var found else { return nil }
        let sizes = found.changes.filter(\.replacesData).map {
            Int($0.znodeBefore?.stat.dataLength ?? 0)
        }
        guard sizes.reduce(0, +) <= maxReplacedBytes else { return (found, false) }
        found.changes = []
        try forEachChange(everything, after: zxid.previous, through: zxid, where: { _ in true }) {
            change, _ in found.changes.append(change)
        }
        if found.changes.contains(where: { forgotten.hasValue(replacedBy: $0, at: zxid) }) {
            throw .forgotten
        }
        return (found, true)
    }

    /// All changes of one transaction, perhaps without the data that they have replaced.
    ///
    /// - Parameters:
    ///   - zxid: The transaction. It must not be after the history's last one.
    ///   - path: A znode that the transaction has changed. The index finds the transaction by it.
    /// - Returns: The changes, in their order.
    /// - Throws: An error if the history does not have the transaction.
    package func changes(of zxid: Zxid, including path: ZnodePath) throws(HistoryGone) -> [Change] {
        if let found = history.recentTransactions(through: zxid, limit: 1)?.transactions.last,
            found.zxid == zxid
        {
            return found.changes
        }
        let file = try file(after: zxid.previous)
        var changes: [Change] = []
        do throws(StorageError) {
            let places = try places(of: HistoryFilter(path, .node), in: file)
            if let place = places.first(where: { $0.place.zxid == zxid })?.place {
                let open = try history.disk.open(file.segment.path, .read)
                _ = try file.segment.visit(HistoryFilter(.root, .subtree), at: place, in: open) {
                    var piece = $0.changes
                    piece.forgetReplacedData()
                    changes += piece
                    return !mustStop()
                }
            }
        } catch {
            throw handleReadError(file, error)
        }
        try checkNotInterrupted()
        if changes.isEmpty { throw HistoryGone(floor: history.floor) }
        return changes
    }

    // MARK: Files

    struct File {
        var segment: HistorySegment
        /// The next file; nil for the file that grows.
        var next: HistorySegment?
        var growing: GrowingIndex
        /// The file has every transaction up to this zxid. Later transactions are in memory or in
        /// the next file.
        var end: Zxid
    }

    /// The file with the next transactions after a zxid. Used when they are no longer in memory.
    func file(after zxid: Zxid) throws(HistoryGone) -> File {
        let (base, floor) = history.ledger.withLock { ($0.window.base, $0.floor) }
        let listing = history.listing.withLock { $0 }
        guard zxid >= floor, let (segment, next) = listing.files(after: zxid) else {
            throw HistoryGone(floor: floor)
        }
        return File(
            segment: segment, next: next, growing: listing.growing,
            end: next?.base ?? max(base, zxid.next))
    }

    /// Visits the transactions in a file that concern a subject. If `isBackward` is false, `body`
    /// gets each record of a transaction. Otherwise `body` gets each whole transaction, without
    /// replaced or deleted data. Returns whether to continue: false if `body` has returned false,
    /// or if the read must stop.
    private func visit(
        _ file: File, subject: HistoryFilter, after: Zxid, through: Zxid,
        isBackward: Bool = false, keepsReplaced: (Change) -> Bool = { _ in false },
        where isWanted: (HistoryKey) -> Bool,
        body: (HistoricTransaction) -> Bool
    ) throws(HistoryGone) -> Bool {
        do throws(StorageError) {
            let limit = min(through, file.end)
            let places = try places(of: subject, in: file)
                .filter { $0.place.zxid > after && $0.place.zxid <= limit }
            if places.isEmpty { return true }
            let open = try history.disk.open(file.segment.path, .read)
            var last: RecordPosition?
            for found in isBackward ? places.reversed() : places
            where found.place != last && isWanted(found.key) {
                last = found.place
                var whole: HistoricTransaction?
                let goesOn = try file.segment.visit(subject, at: found.place, in: open) { piece in
                    if mustStop() { return false }
                    guard isBackward else { return body(piece) }
                    var piece = piece
                    for index in piece.changes.indices where !keepsReplaced(piece.changes[index]) {
                        piece.changes[index].replaced.data = nil
                    }
                    if whole == nil { whole = piece } else { whole?.changes += piece.changes }
                    return true
                }
                guard goesOn else { return false }
                if let whole, !body(whole) { return false }
            }
            return true
        } catch {
            throw handleReadError(file, error)
        }
    }

    func places(
        of subject: HistoryFilter, in file: File
    ) throws(StorageError) -> [KeyedPosition] {
        guard file.next != nil else {
            return file.growing.content.withLock { $0.places(of: subject) }
        }
        if let places = try? index(of: file)?.places(of: subject) { return places }
        return try rebuildIndex(of: file).places(of: subject)
    }

    /// Opens the index of a file. The callers ignore errors, and build the index again.
    func index(of file: File) throws(StorageError) -> HistoryIndexFile? {
        try HistoryIndexFile(about: file.segment, on: history.disk)
    }

    /// Builds a missing or damaged index again from the file of the history.
    func rebuildIndex(of file: File) throws(StorageError) -> HistoryIndex {
        let open = try history.disk.open(file.segment.path, .read)
        let size = try open.size()
        guard let survey = try file.segment.survey(open), survey.size == size,
            survey.last >= file.end
        else {
            throw .damagedFile(path: file.segment.path, problem: "a record is damaged")
        }
        do throws(StorageError) {
            try file.segment.write(survey.index, size: size, on: history.disk)
        } catch {
            history.logger.warning("the history's index cannot be written: \(error)")
        }
        return survey.index
    }

    func handleReadError(_ file: File, _ error: StorageError) -> HistoryGone {
        HistoryGone(floor: history.handleReadError(file.segment, next: file.next, error))
    }
}
