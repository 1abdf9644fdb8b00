import Basics
import DequeModule
package import Jute

/// The part of this server's log that the protocol needs: all uncommitted transactions, and the
/// newest committed ones, for learners that are a little behind.
///
/// Invariants: `lastCommitted <= lastLogged`, `durable <= lastLogged`. `window` has every
/// transaction after `floor`, up to `lastLogged`.
package struct RecentLog: Sendable {
    /// The limits for committed transactions in memory.
    package struct Limits: Equatable, Sendable {
        package var count: Int
        package var bytes: Int
        /// Roughly how many bytes are queued for a learner at a time. If too many bytes are queued
        /// on a connection, the connection is closed.
        package var batchBytes: Int

        package init(count: Int = 10_000, bytes: Int = 16 << 20, batchBytes: Int = 1 << 20) {
            self.count = count
            self.bytes = bytes
            self.batchBytes = batchBytes
        }
    }

    private var window: Deque<Proposal> = []
    private var committedCount = 0
    private var committedBytes = 0
    let limits: Limits

    /// The zxid of the last transaction before the window. A learner that has this transaction can
    /// get all later ones from memory.
    package private(set) var floor: Zxid
    /// The last transaction that is known to be committed and was delivered.
    package private(set) var lastCommitted: Zxid
    /// The last transaction that was given to the log. It may not be on disk yet.
    package private(set) var lastLogged: Zxid
    /// The last transaction on disk.
    package private(set) var durable: Zxid
    /// The ends of all epochs up to `lastLogged`, including the epochs before the window.
    package private(set) var ends: EpochEnds

    /// The log that a server finds on its disk when it starts. All of it is durable.
    ///
    /// - Parameters:
    ///   - floor: The last transaction before `proposals`.
    ///   - ends: The ends of the epochs up to `floor`, as far as they are known.
    ///   - proposals: The transactions in the log after `floor`, in order.
    ///   - lastCommitted: The last transaction that is known to be committed. If it is before
    ///     `floor`, `floor` is used.
    ///   - limits: How much of the committed part is kept in memory.
    /// - Precondition: The proposals have no gaps.
    package init(
        floor: Zxid, ends: EpochEnds = EpochEnds(), proposals: [Proposal] = [],
        lastCommitted: Zxid, limits: Limits = Limits()
    ) {
        self.ends = ends
        self.ends.append(floor)
        self.limits = limits
        self.floor = floor
        self.lastCommitted = floor
        lastLogged = floor
        durable = floor
        for proposal in proposals {
            restore(proposal, isCommitted: proposal.zxid <= lastCommitted)
        }
        precondition(lastCommitted <= lastLogged)
    }

    /// Adds the next transaction that a start has found on the disk.
    package mutating func restore(_ proposal: Proposal, isCommitted: Bool) {
        append(proposal)
        durable = lastLogged
        if isCommitted { _ = commitNext() }
    }

    /// All transactions up to this zxid are certainly committed. This includes all epochs before
    /// the newest one, because a leader writes its first transaction only after a quorum has all
    /// earlier transactions.
    package var knownCommitted: Zxid { max(lastCommitted, ends.beforeNewestEpoch) }

    package var hasUncommitted: Bool { committedCount < window.count }

    var uncommitted: Deque<Proposal>.SubSequence { window[committedCount...] }

    /// Everything that is logged and not known to be committed, in order.
    package var tail: [Proposal] { Array(uncommitted) }

    package var firstUncommitted: Proposal? { hasUncommitted ? window[committedCount] : nil }

    mutating func append(_ proposal: Proposal) {
        precondition(
            proposal.zxid.directlyFollows(lastLogged),
            "\(proposal.zxid) cannot follow \(lastLogged)")
        window.append(proposal)
        lastLogged = proposal.zxid
        ends.append(proposal)
    }

    /// Records that everything up to `zxid` is on disk.
    mutating func markDurable(_ zxid: Zxid) {
        precondition(zxid <= lastLogged, "\(zxid) is past \(lastLogged)")
        durable = max(durable, zxid)
    }

    /// Commits the oldest uncommitted transaction and returns it.
    mutating func commitNext() -> Proposal {
        precondition(hasUncommitted)
        let proposal = window[committedCount]
        committedCount += 1
        committedBytes += proposal.payload.count
        lastCommitted = proposal.zxid
        trim()
        return proposal
    }

    /// Removes every transaction after `zxid`, because the log on disk was cut there.
    ///
    /// - Precondition: No transaction after `zxid` is committed.
    mutating func truncate(after zxid: Zxid) {
        while let last = window.last, last.zxid > zxid {
            precondition(window.count > committedCount)
            window.removeLast()
        }
        lastLogged = window.last?.zxid ?? min(lastLogged, floor)
        durable = min(durable, lastLogged)
        ends.truncate(after: lastLogged)
    }

    /// Replaces this log after a leader's whole state was received.
    ///
    /// - Parameters:
    ///   - zxid: The zxid of the received state.
    ///   - ends: The ends of the epochs in the leader's log.
    mutating func restart(at zxid: Zxid, _ ends: EpochEnds) {
        var ends = ends
        ends.truncate(after: zxid)
        self = RecentLog(floor: zxid, ends: ends, lastCommitted: zxid, limits: limits)
    }

    /// Everything in the window after `zxid` and up to `last`.
    func entries(after zxid: Zxid, through last: Zxid) -> Deque<Proposal>.SubSequence {
        window[index(after: zxid)..<index(after: last)]
    }

    /// The transactions in the window after `zxid`, committed or not, in order.
    package func logged(after zxid: Zxid) -> some Sequence<Proposal> {
        entries(after: zxid, through: lastLogged)
    }

    /// Whether a transaction with exactly this zxid is in the window.
    func contains(_ zxid: Zxid) -> Bool {
        let index = index(after: zxid)
        return index > 0 && window[index - 1].zxid == zxid
    }

    /// Whether `zxid` is a transaction of this log, and all later transactions are in the
    /// window.
    func hasAllAfter(_ zxid: Zxid) -> Bool { zxid == floor || contains(zxid) }

    private func index(after zxid: Zxid) -> Int {
        window.partitionIndex { $0.zxid > zxid }
    }

    private mutating func trim() {
        // A transaction is removed from memory only if it can be read from the disk later.
        while committedCount > limits.count || committedBytes > limits.bytes, committedCount > 1,
            window[0].zxid <= durable
        {
            let first = window.removeFirst()
            floor = first.zxid
            committedCount -= 1
            committedBytes -= first.payload.count
        }
    }
}

extension RecentLog {
    /// Checking a longer window after each step would take most of the simulation's time.
    private static let maxScanCount: Int = 100

    func checkInvariants() throws(InvariantViolation) {
        try invariant(floor <= durable, "only durable transactions leave the window")
        try invariant(durable <= lastLogged, "only logged transactions are durable")
        try invariant(lastLogged == window.last?.zxid ?? floor, "the window ends at lastLogged")
        try invariant(committedCount <= window.count, "the window has the committed part")
        let committed = window.prefix(committedCount)
        try invariant(
            lastCommitted == committed.last?.zxid ?? floor,
            "the committed part ends at lastCommitted")
        guard window.count <= Self.maxScanCount else { return }
        let bytes = committed.reduce(0) { $0 + $1.payload.count }
        try invariant(committedBytes == bytes, "committedBytes equals its sum")
    }
}
