import Jute
import Zab
import ZnodeTree

/// Decides which state is written as a snapshot, and when.
struct SnapshotPlan {
    private var schedule: SnapshotSchedule
    /// The state for the next snapshot. It is kept here until this node's disk has all of its
    /// transactions.
    private var dueState: (tree: DataTree, ends: EpochEnds)?
    /// The state that this node has started from; nil once a leader's state has replaced it.
    private var stateAtStart: (zxid: Zxid, members: Membership?)?

    init(
        _ schedule: SnapshotSchedule, startingWith tree: DataTree,
        using random: inout some RandomNumberGenerator
    ) {
        self.schedule = schedule
        self.schedule.randomizeThresholds(znodes: tree.nodeCount, using: &random)
        stateAtStart = (tree.lastApplied, Membership(in: tree))
    }

    var isDue: Bool { schedule.isDue }
    var bytesSinceSnapshot: Int { schedule.since.bytes }

    mutating func applied(_ payload: [UInt8]) { schedule.applied(payload) }

    mutating func requestSnapshot() {
        schedule.requestSnapshot()
        // The snapshot must have all transactions that were committed before the request.
        dueState = nil
    }

    /// The state to write now; nil until this node's own disk has all of its transactions.
    ///
    /// The other servers may commit transactions faster than this node's disk syncs them. Then the
    /// disk never has all of the served state. So a copy is kept when the snapshot becomes due.
    mutating func takeStateToSave(
        _ served: ServedTree, _ log: RecentLog, using random: inout some RandomNumberGenerator
    ) -> (tree: DataTree, ends: EpochEnds)? {
        assert(isDue)
        let state = dueState ?? (served.view(), log.ends)
        dueState = state
        guard log.durable >= state.tree.lastApplied else { return nil }
        schedule.restart(znodes: served.read { $0.nodeCount }, using: &random)
        return dueState.take()
    }

    /// Called when a leader's state is on the disk, and is served. If that state was fuzzy, the
    /// snapshot on the disk is fuzzy too, and a new one is due.
    mutating func replaced(
        by tree: DataTree, wasExact: Bool, using random: inout some RandomNumberGenerator
    ) {
        let needsSnapshot = !wasExact || schedule.isDemanded
        (dueState, stateAtStart) = (nil, nil)
        schedule.restart(znodes: tree.nodeCount, using: &random)
        if needsSnapshot { requestSnapshot() }
    }

    /// Undoes `setConfig` for a snapshot, if no leader has accepted this state yet. The disk may belong
    /// to another ensemble, which would take this node's members for its own.
    func withMembersOfDisk(_ tree: DataTree, time: Int64) -> DataTree {
        guard let (zxid, members) = stateAtStart, zxid == tree.lastApplied
        else { return tree }
        var tree = tree
        tree.setConfig(
            text: members?.text ?? [], mzxid: members?.version ?? .zero,
            mtime: time)
        return tree
    }
}
