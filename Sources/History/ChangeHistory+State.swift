import DequeModule
import Jute

extension ChangeHistory {
    /// The part of the history in memory, and how much of it is on the disk. All threads share this
    /// state.
    struct State {
        /// The transactions in memory: all after `base`, up to `last`.
        var window = Deque<HistoricTransaction>()
        /// The approximate size of each transaction in `window`.
        var sizes = Deque<TransactionSize>()
        var windowSize = TransactionSize()
        /// The last change of each znode's ACL in `window`.
        var recentACLs: [Incarnation: (zxid: Zxid, acl: [ACL])] = [:]
        var base = Zxid.zero
        var last = Zxid.zero
        /// The last transaction of the served tree. After a start, the files may already have later
        /// transactions.
        var visible = Zxid.zero
        /// The files have every transaction after this zxid, up to the part in memory.
        var filesFloor = Zxid.zero
        /// The history has every transaction after this zxid. The part in memory may begin earlier
        /// than the files.
        var floor: Zxid { max(min(filesFloor, base), expired?.through ?? .zero) }
        /// The part that is too old to be read, even if files or the memory still have it.
        var expired: ExpiredHistory?
        /// Everything up to this zxid is on the disk or was discarded.
        var written = Zxid.zero
        /// The size of the part of `window` that is not on the disk yet.
        var unwritten = TransactionSize()
        var isWriterBusy = false
        var isRetryDue = false
        var hasFailed = false
        var isClosed = false
        /// If this is not nil, a new file must begin after this zxid, because `window` does not
        /// continue the existing files.
        var restartsAt: Zxid?
        /// Why `restartsAt` was set: the most serious reason since the last successful write.
        var restartCause = HistoryFiles.RestartCause.notWritten
        /// Files that could not be read. They are removed before the next write.
        var unreadable: [HistorySegment] = []
        /// Whether history before `floor` was lost or never received. Other members may have it.
        var hasHole = false
        var lacksSpace = false
        /// When this node last lost a part of its history.
        var lostAt: Duration?
        /// When this node last printed that it has discarded transactions.
        var reportedLossAt: Duration?
        /// How often this node has found out that a part of its history was wrong or never
        /// committed. Events from this part may already have been sent.
        var revocations = 0

        /// Empties the window and starts again after `zxid`, the last transaction of the served
        /// tree.
        mutating func restart(at zxid: Zxid, _ cause: HistoryFiles.RestartCause) {
            if cause == .wrong || zxid < visible { expired = nil }
            window = []
            sizes = []
            recentACLs = [:]
            windowSize = TransactionSize()
            unwritten = TransactionSize()
            base = zxid
            last = zxid
            visible = zxid
            filesFloor = zxid
            written = zxid
            hasHole = zxid > .zero
            lacksSpace = false
            restartsAt = zxid
            restartCause = max(restartCause, cause)
        }

        /// Raises the floor, because history before `zxid` is missing or may be missing.
        mutating func raiseFloor(before zxid: Zxid, now: Duration) {
            filesFloor = zxid
            hasHole = true
            lacksSpace = false
            lostAt = now
        }

        /// Requests that the whole window is written again, even if the files already have parts of
        /// it.
        mutating func requestRewrite(now: Duration) {
            raiseFloor(before: base, now: now)
            restartsAt = base
            written = base
            unwritten = windowSize
        }
    }
}

extension RandomAccessCollection where Element == HistoricTransaction, Index == Int {
    /// The index of the first transaction after a zxid.
    func firstIndex(after zxid: Zxid) -> Int { partitionIndex(where: { $0.zxid > zxid }) }
}
