import Jute

/// How a leader gives its log to a learner.
enum SyncPlan: Equatable {
    /// Send everything after the learner's last zxid, which is `after`. The DIFF packet contains
    /// `zxid`, the last transaction that the learner will have.
    case diff(zxid: Zxid, after: Zxid)
    /// The learner removes all transactions after this zxid from its log. After that, a ZooKeeper
    /// server is up to date. An Aviary server also gets the leader's transactions after this zxid.
    case trunc(Zxid)
    /// Send the whole state.
    case snap

    /// For an Aviary learner, finds the last common transaction from the ends of its epochs. For a
    /// ZooKeeper learner, checks the same cases as a ZooKeeper leader, in the same order.
    ///
    /// ZooKeeper's case 5, a DIFF from old log files, is left out on purpose: these files do not
    /// always hold all committed transactions (ZOOKEEPER-2846). Instead, more transactions are
    /// kept in memory.
    ///
    /// - Parameters:
    ///   - last: The learner's last logged zxid.
    ///   - told: The data of the learner's ACKEPOCH.
    ///   - log: The leader's log.
    ///   - committed: The end of the log that learners get. Until the leader is established,
    ///     this is the end of its log. Afterwards, it is the last committed zxid.
    /// - Returns: The plan.
    /// - Source: docs/internals/zookeeper/quorum-protocol.md, "DIFF, TRUNC or SNAP".
    static func choose(
        last: Zxid, _ told: AckEpoch, log: RecentLog, committed: Zxid
    ) -> SyncPlan {
        if told.needsSnapshot { return .snap }
        if let ends = told.ends {
            guard let common = ends.lastCommonZxid(with: log.ends).map({ min($0, committed) }),
                log.hasAllAfter(common)
            else { return .snap }
            return common == last ? .diff(zxid: committed, after: last) : .trunc(common)
        }
        if last == committed { return .diff(zxid: last, after: last) }
        guard last >= .zero else { return .snap }
        // `committed` has the counter 0 only if this server itself started from a snapshot with
        // this zxid. It is unknown which transactions such a snapshot contains.
        if committed.beginsEpoch { return .snap }
        if last > committed { return last.beginsEpoch ? .snap : .trunc(committed) }
        guard last >= log.floor else { return .snap }
        if log.hasAllAfter(last) || last.beginsEpoch {
            return .diff(zxid: committed, after: last)
        }
        // The learner's last transaction is not in this log. An epoch has no gaps, so the next
        // transaction in this log is of a later epoch. In this case, ZooKeeper sends the whole
        // state. A TRUNC that is followed by transactions would leave a gap in a Java learner's
        // memory. If this learner became leader later, it would send its log with the gap
        // (ZOOKEEPER-4925).
        return .snap
    }
}
