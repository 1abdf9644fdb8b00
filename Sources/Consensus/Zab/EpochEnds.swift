package import Jute

/// The end of each epoch in a log, the oldest first.
///
/// The ends show where two logs diverge. Take the newest epoch that both logs contain,
/// and the last transaction of this epoch in each log. The logs are equal up to the older
/// of these two transactions. The reason: all transactions of one epoch come from one leader, and a
/// leader writes its first transaction only after a quorum has all earlier ones.
package struct EpochEnds: Equatable, Sendable {
    /// At most one end for each epoch.
    package private(set) var list: [EpochEnd] = []

    /// How many epochs are remembered. If a learner is behind by more epochs than this, it gets the
    /// whole state.
    private static let maxCount = 4_096

    package init() {}

    /// - Parameter ends: The oldest first. Only the last end of each epoch is kept.
    package init(_ ends: some Sequence<EpochEnd>) {
        for end in ends { append(end) }
    }

    /// The end of the oldest remembered epoch; nil if this log is empty.
    var first: Zxid? { list.first?.last }
    /// The last transaction of the newest epoch; nil if this log is empty.
    var last: Zxid? { list.last?.last }

    /// Adds the next transaction of the log.
    mutating func append(_ proposal: Proposal) {
        let beginning = proposal.zxid.counter == 1 ? Self.checksum(of: proposal) : 0
        append(EpochEnd(last: proposal.zxid, beginning: beginning))
    }

    /// A checksum that is the same on all servers; 0 if there is none.
    private static func checksum(of proposal: Proposal) -> UInt32 {
        // Bytes that cannot be read are compared as they are.
        guard let record = try? TxnRecord(payload: proposal.payload) else {
            return CRC32C.checksum(of: proposal.payload)
        }
        // ZooKeeper has two forms of a failed multi, with the same header.
        if record.isFailedMulti {
            return CRC32C.checksum(of: proposal.payload.prefix(TxnHeader.size))
        }
        // ZooKeeper 3.5 logs a transaction without its digest. An error has none on any server.
        if record.digest == nil, record.header.type != .error { return 0 }
        return CRC32C.checksum(of: proposal.payload)
    }

    /// Adds a transaction whose content is not known.
    mutating func append(_ zxid: Zxid) { append(EpochEnd(last: zxid, beginning: 0)) }

    mutating func append(_ end: EpochEnd) {
        guard end.last > .zero else { return }
        if list.last?.last.epoch == end.last.epoch {
            list[list.count - 1].last = end.last
            if end.beginning != 0 { list[list.count - 1].beginning = end.beginning }
        } else {
            list.append(end)
            if list.count > EpochEnds.maxCount { list.removeFirst() }
        }
    }

    /// Removes everything after `zxid`, which is a transaction of this log.
    package mutating func truncate(after zxid: Zxid) {
        guard let last, last > zxid else { return }
        let cut = list.first { $0.last.epoch == zxid.epoch }
        list.removeAll { $0.last > zxid }
        append(EpochEnd(last: zxid, beginning: zxid.beginsEpoch ? 0 : cut?.beginning ?? 0))
    }

    /// The last transaction before the newest epoch.
    var beforeNewestEpoch: Zxid { list.dropLast().last?.last ?? .zero }

    /// The last transaction that this log and another one share.
    ///
    /// - Returns: Nil if the two logs have no epoch in common. One of them may have forgotten
    ///   the common epochs.
    func lastCommonZxid(with other: EpochEnds) -> Zxid? {
        if list.isEmpty || other.list.isEmpty { return .zero }
        var theirs = other.list[...]
        for mine in list.reversed() {
            while let end = theirs.last, end.last.epoch > mine.last.epoch { theirs.removeLast() }
            if let end = theirs.last, end.isSameEpoch(as: mine) { return min(mine.last, end.last) }
        }
        return nil
    }

    /// Counts the transactions after `first`, up to and including `last`.
    func count(after first: Zxid, through last: Zxid) -> Int {
        var count = 0
        for end in list.map(\.last) where end > first {
            // An epoch's transactions are numbered from 1.
            let start = end.epoch == first.epoch ? first.counter : 0
            let limit = end.epoch == last.epoch ? min(end.counter, last.counter) : end.counter
            if end.epoch <= last.epoch, limit > start { count += Int(limit - start) }
        }
        return count
    }
}
