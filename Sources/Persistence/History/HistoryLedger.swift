import DequeModule
import Jute
import ZnodeTree

/// Decides what the history keeps in memory, writes, and lacks. `ChangeHistory` holds it under one lock,
/// and does the work on the disk.
struct HistoryLedger {
    /// What the files have.
    struct Files {
        /// They have every transaction after this zxid.
        let floor: Zxid
        /// Whether history before `floor` is missing.
        let hasHole: Bool
    }

    /// What the driver must do after a step.
    struct Next {
        /// When to call `takeBatch`, and afterwards `planNextWrite`; nil if that is planned or needless.
        var writeAfter: Duration?
        /// Report that the history before this zxid is lost.
        var lostBefore: Zxid?
    }

    /// Work for the files, in this order.
    struct Batch {
        /// Files to remove.
        let unreadable: [HistorySegment]
        /// Set if the transactions do not continue the files.
        let restart: (zxid: Zxid, cause: HistoryFiles.RestartCause)?
        fileprivate(set) var transactions: ArraySlice<HistoricTransaction> = []
        fileprivate var size: TransactionSize = TransactionSize()
    }

    /// What has happened to the files, apart from batches.
    enum FileChange {
        /// Old files were removed on purpose.
        case purged(floor: Zxid)
        /// A fetched piece was stored, or had no room.
        case storedPiece(hasRoom: Bool)
        /// Fetched pieces were added.
        case filled(Files, lacksRoom: Bool)
        /// The files before the hole were of another history.
        case revoked
    }

    private enum Writer { case idle, due, awaitingRetry, closed }

    /// Transactions that arrive in this time are written together. No request waits for that.
    private static let writeDelay: Duration = .milliseconds(100)
    private static let retryDelay: Duration = .seconds(2)
    private static let maxBatchBytes: Int = 8 << 20

    private let windowLimit: Int
    private(set) var window: HistoryWindow
    /// The last transaction of the served tree.
    private(set) var visible: Zxid
    /// The last transaction in the window or the files. After a start, it can be after `visible`.
    private(set) var last: Zxid
    /// Everything up to this zxid is on the disk or was discarded.
    private var written: Zxid
    /// The size of the window after `written`.
    private var unwritten: TransactionSize = TransactionSize()
    private var writer: Writer = .idle
    /// Whether the last write has failed.
    private var hasFailed: Bool = false

    /// The files have every transaction after `files.floor`, up to the window.
    private var files: Files
    /// If this is not nil, a new file must begin after this zxid, because the window does not continue
    /// the files.
    private var restartsAt: Zxid?
    /// Why `restartsAt` was set: the most serious reason since the last successful write.
    private var restartCause: HistoryFiles.RestartCause = .notWritten
    /// Files that could not be read. They are removed before the next write.
    private var unreadable: [HistorySegment] = []

    /// The part that is too old to be read, even if files or the memory still have it.
    private(set) var expired: ExpiredHistory?
    /// Whether the last attempt to fill a hole had no room for all of the missing history.
    private(set) var lacksSpace: Bool = false
    /// How often a part of the history has turned out to be wrong or never committed.
    private(set) var revocations: Int = 0
    /// When a part of the history was last lost, and when that was last reported.
    private var lostAt: Duration?
    private var reportedLossAt: Duration?

    /// - Parameters:
    ///   - found: What the files have; nil if there are none.
    ///   - end: Where the files end.
    ///   - expired: What the files say about expired history.
    ///   - snapshot: The log is replayed after this zxid.
    ///   - windowBytes: How much written history stays in memory.
    init(_ found: Files?, end: Zxid, expired: ExpiredHistory?, snapshot: Zxid, windowBytes: Int) {
        windowLimit = windowBytes
        window = HistoryWindow(after: end)
        (visible, last, written) = (snapshot, end, end)
        files = found ?? Files(floor: end, hasHole: false)
        // The log can fill a hole after the snapshot. But history that was removed to free space must
        // not come back.
        if let found, found.floor <= snapshot || !found.hasHole, end >= snapshot {
            self.expired = expired?.through == found.floor ? expired : nil
        } else {
            // If the files end before the snapshot, they may belong to another history.
            begin(at: snapshot, end >= snapshot ? .notWritten : .received)
        }
    }

    // MARK: What the history has

    /// The history has every transaction after this zxid.
    var floor: Zxid { max(min(files.floor, window.base), expired?.through ?? .zero) }

    /// Whether history before `floor` was lost or never received. Other members may have it.
    var hasHole: Bool { files.hasHole }

    /// Where the hole ends; nil if there is none, or if the files do not show it yet.
    var holeEnd: Zxid? { files.hasHole && areFilesCurrent ? files.floor : nil }

    /// Whether the next transaction can be appended to the files.
    var continuesFiles: Bool { restartsAt == nil && writer != .closed }

    private var areFilesCurrent: Bool { restartsAt == nil && unreadable.isEmpty }

    /// Whether the files have every change up to a zxid.
    func hasWritten(through zxid: Zxid) -> Bool {
        let next = window.transactions.firstIndex(after: written)
        return restartsAt == nil
            && (next == window.transactions.count || window.transactions[next].zxid > zxid)
    }

    /// Whether a part was lost in the last ten minutes, and is still missing.
    func isMissingPart(now: Duration) -> Bool {
        files.hasHole && lostAt.map { now - $0 < .seconds(600) } == true
    }

    func excerpt(after zxid: Zxid, limit: Int) -> ChangeHistory.Excerpt {
        if zxid < floor { return .gone(floor: floor) }
        if zxid >= visible { return .transactions([], through: visible) }
        if zxid < window.base { return .onDisk }
        let start = window.transactions.firstIndex(after: zxid)
        let found = window.transactions[start...].prefix(limit).prefix { $0.zxid <= visible }
        let isAll = start + found.count == window.transactions.count
        return .transactions(Array(found), through: isAll ? visible : found.last?.zxid ?? visible)
    }

    // After a failed write, no client waits for the disk until a write succeeds.

    var backlog: ChangeHistory.Backlog {
        guard !hasFailed, unwritten.total > 2 * windowLimit else { return .small }
        let bytes = unwritten.new + unwritten.oldACLs
        return bytes > 8 * windowLimit
            ? .nearlyLost : bytes > 4 * windowLimit ? .farBehind : .behind
    }

    var isFull: Bool { !hasFailed && unwritten.new > 10 * windowLimit }

    // MARK: The served tree

    mutating func apply(_ result: TxnResult, now: @autoclosure () -> Duration) -> Next {
        visible = max(visible, result.zxid)
        // After a start, the replayed transactions may already be in the files.
        guard result.zxid > last else { return Next() }
        last = result.zxid
        guard !result.changes.isEmpty else { return Next() }
        unwritten += window.append(HistoricTransaction(result))
        var next = Next(lostBefore: trimWindow(now: now()))
        if writer == .idle { (writer, next.writeAfter) = (.due, Self.writeDelay) }
        return next
    }

    /// Called when a received state has replaced the served tree. A write must follow at once.
    mutating func restart(at zxid: Zxid, wasWrong: Bool) {
        if wasWrong || zxid < visible {
            revocations += 1
            expired = nil
        }
        begin(at: zxid, wasWrong ? .wrong : .received)
    }

    private mutating func begin(at zxid: Zxid, _ cause: HistoryFiles.RestartCause) {
        window = HistoryWindow(after: zxid)
        unwritten = TransactionSize()
        (visible, last, written) = (zxid, zxid, zxid)
        files = Files(floor: zxid, hasHole: zxid > .zero)
        lacksSpace = false
        restartsAt = zxid
        restartCause = max(restartCause, cause)
    }

    /// If the window is too large, removes its oldest transactions that are on the disk. If too many
    /// are waiting to be written, also discards some of these, to limit the node's memory.
    ///
    /// - Returns: The end of a loss that must be reported.
    private mutating func trimWindow(now: @autoclosure () -> Duration) -> Zxid? {
        let limit = (hasFailed ? 4 : 16) * windowLimit
        var maxQueueLength = limit
        var report: Zxid?
        while window.size.total > windowLimit, window.sizes.count > 1 {
            let isOnDisk = window.transactions[0].zxid <= written && restartsAt == nil
            // The first transaction is not counted, so that a single transaction is kept even if it
            // is larger than the limit.
            guard isOnDisk || unwritten.new - window.sizes[0].new > maxQueueLength else { break }
            window.removeFirst()
            if isOnDisk { continue }
            let now = now()
            if reportedLossAt.map({ now - $0 > .seconds(60) }) ?? true {
                (reportedLossAt, report) = (now, window.base)
            }
            requestRewrite(now: now)
            // Each loss undoes the write in progress. Without a margin, every new transaction would
            // cause a loss, and the disk would never catch up.
            maxQueueLength = limit / 4 * 3
        }
        return report
    }

    /// The whole window must be written again, even if the files already have parts of it.
    private mutating func requestRewrite(now: Duration) {
        lose(before: window.base, now: now)
        (restartsAt, written, unwritten) = (window.base, window.base, window.size)
    }

    private mutating func lose(before zxid: Zxid, now: Duration) {
        files = Files(floor: zxid, hasHole: true)
        (lacksSpace, lostAt) = (false, now)
    }

    // MARK: Writing

    /// The next work for the files; nil if there is none. `finish` or `fail` must follow.
    mutating func takeBatch() -> Batch? {
        let start = window.transactions.firstIndex(after: written)
        guard writer != .closed, !areFilesCurrent || start < window.sizes.count else { return nil }
        var batch = Batch(
            unreadable: exchange(&unreadable, with: []),
            restart: restartsAt.take().map { [restartCause] in ($0, restartCause) })
        var end = start
        while end < window.sizes.count, batch.size.total < Self.maxBatchBytes {
            batch.size += window.sizes[end]
            end += 1
        }
        batch.transactions = ArraySlice(window.transactions[start..<end])
        return batch
    }

    /// Called when a batch is written. `continued` is what the files have, if the batch's restart has
    /// left no new hole.
    mutating func finish(_ batch: Batch, continued: Files?, now: @autoclosure () -> Duration)
        -> Next
    {
        hasFailed = false
        // During the write, a received state or a loss may have restarted the history. The batch does
        // not belong to the new one.
        guard restartsAt == nil else { return Next() }
        restartCause = .notWritten
        if let continued, areFilesCurrent { files = continued }
        guard let end = batch.transactions.last?.zxid else { return Next() }
        written = max(written, end)
        unwritten -= batch.size
        return Next(lostBefore: trimWindow(now: now()))
    }

    /// Called when a write or a sync has failed. The end of the file is unknown then, so only the window
    /// is available until it has been written again.
    ///
    /// - Returns: Whether the last write had succeeded; and when to call `beginRetry`, unless that is
    ///   planned.
    mutating func fail(now: Duration) -> (isFirst: Bool, retryAfter: Duration?) {
        requestRewrite(now: now)
        let isFirst = !exchange(&hasFailed, with: true)
        guard writer == .idle || writer == .due else { return (isFirst, nil) }
        writer = .awaitingRetry
        return (isFirst, Self.retryDelay)
    }

    mutating func beginRetry() { if writer == .awaitingRetry { writer = .due } }

    /// Called after a planned write. Returns when the next one is due; nil if none must be planned.
    mutating func planNextWrite() -> Duration? {
        guard writer == .idle || writer == .due else { return nil }
        writer = hasWritten(through: last) ? .idle : .due
        guard writer == .due else { return nil }
        return unwritten.total > Self.maxBatchBytes ? .zero : Self.writeDelay
    }

    /// Whether a caller that has waited for the transactions up to `zxid` must go on writing. After a
    /// restart, these are gone.
    func mustWrite(through zxid: Zxid) -> Bool { written < zxid && restartsAt == nil }

    mutating func close() { writer = .closed }

    // MARK: Changes of the files

    mutating func note(_ change: FileChange) {
        switch change {
        case .purged(let floor):
            if floor > files.floor { files = Files(floor: floor, hasHole: false) }
        case .storedPiece(let hasRoom): lacksSpace = !hasRoom
        case .filled(let filled, let lacksRoom):
            // Meanwhile, a leader's state may have replaced the history, or a reader may have found a
            // damaged file.
            if areFilesCurrent { (files, lacksSpace) = (filled, lacksRoom) }
        case .revoked: revocations += 1
        }
    }

    /// Called when a file is missing or damaged. `end` is nil for the file that grows.
    ///
    /// - Returns: Whether history is lost. If so, a write must follow.
    mutating func noteUnreadable(_ segment: HistorySegment, end: Zxid?, now: Duration) -> Bool {
        // If the file was purged before it could be read, nothing is lost.
        let end = end ?? window.base
        guard end > files.floor || segment.base >= files.floor else { return false }
        unreadable.append(segment)
        // What the memory still has is written again. Other members can fetch only from files.
        if end >= window.base { requestRewrite(now: now) } else { lose(before: end, now: now) }
        return true
    }

    /// Ends the history up to `found`, unless it was revoked since `revocations` had this value.
    ///
    /// - Returns: The part whose files may be removed now.
    mutating func expire(_ found: ExpiredHistory?, revocations: Int) -> ExpiredHistory? {
        guard revocations == self.revocations else { return nil }
        expired = found ?? expired
        return continuesFiles ? expired : nil
    }

    /// Called when the files of the expired part are gone.
    mutating func extendExpired(through zxid: Zxid) { expired?.through = zxid }

    // MARK: Invariants

    /// The first invariant that does not hold. It takes as long as the window is large.
    var brokenInvariant: String? {
        let zxids = [window.base] + window.transactions.map(\.zxid)
        let invariants: KeyValuePairs<String, Bool> = [
            "base <= written <= last": window.base <= written && written <= last,
            "visible <= last": visible <= last,
            "the window is in order": zip(zxids, zxids.dropFirst()).allSatisfy(<),
            "the window ends at last or before": zxids[zxids.count - 1] <= last,
            "the window's size is the sum of its transactions":
                window.size == window.size(after: window.base),
            "the backlog is the window after written": unwritten == window.size(after: written),
            "a restart writes the whole window":
                restartsAt == nil || (restartsAt == window.base && written == window.base),
            "the files reach the window": files.floor <= window.base || expired != nil,
        ]
        return invariants.first { !$0.value }?.key
    }
}
