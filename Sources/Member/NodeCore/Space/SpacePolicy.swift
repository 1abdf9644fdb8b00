package import Jute
package import Zab

/// Decides whether data may grow. Data must not grow if this node or the leader has too little
/// space on its disk or in its memory. Data must not grow either if the voters with enough space
/// are not a quorum. So a quorum always has space for the data that it accepts.
///
/// Writes that make data smaller are always accepted. No data are lost if a decision is wrong,
/// because a node acknowledges only what it has written to its log.
///
/// It also decides what a node without space does: purge, write a snapshot, resign, come back. It
/// gets measurements and the time, and touches nothing.
package struct SpacePolicy {
    private let id: PeerID
    var quorum: QuorumVerifier
    private let memory: MemoryPlan
    /// `DiskSpaceTracker.isLow`.
    package var isDiskLow = false
    /// Whether the tree needs too much memory. Once this is true, it stays true until the tree is a
    /// sixteenth smaller than the limit. This hysteresis keeps a tree near the limit from switching
    /// the refusal of writes on and off.
    private(set) var isMemoryLow = false
    /// How much of its limit the tree used at the last `recordMemoryUse`.
    private(set) var treePercent: Int = 0
    /// The last measurement of `NodeSettings.fragmentedBytes`.
    package var fragmentedBytes = 0
    /// Other members that report too little space.
    private var full: Set<PeerID> = []
    /// When this node has left the ensemble because its disk was full.
    private var leftAt: Milliseconds?
    private var isComingBack = false
    private var purges = Throttle()
    /// The time when this node became unfit to lead, or when it last gave up the leadership because
    /// it was unfit. See `resignIfUnfit`.
    private var unfitSince: Milliseconds?
    /// When this node last had too little space.
    private var lastFullAt: Milliseconds?
    /// How long a leader that is unfit to lead waits before it gives up the leadership.
    private var delayBeforeResigning = SpacePolicy.minDelayBeforeResigning

    private static let minDelayBeforeResigning: Milliseconds = 5_000
    /// The shortest time for which a node stays out of the ensemble after its disk was full.
    private static let minAbsence: Milliseconds = 2_000
    /// How long the node waits until the disk has space for a leader's state. This time begins
    /// after `minAbsence`. When it is over, the node comes back even without this space.
    private static let maxWait: Milliseconds = 120_000
    private static let betweenPurges: Milliseconds = 5_000

    package init(_ id: PeerID, of quorum: QuorumVerifier, memory: MemoryPlan = MemoryPlan()) {
        self.id = id
        self.quorum = quorum
        self.memory = memory
    }

    /// Whether this node itself has too little space.
    package var isFullHere: Bool { isDiskLow || leftAt != nil || isMemoryLow }

    /// Stores how much memory the tree needs. Fragmented memory counts too, as far as it exceeds a
    /// quarter of the memory, because a small ACL can keep a whole slab of the allocator in use.
    ///
    /// - Parameter treeBytes: `DataTree.liveBytes`.
    /// - Returns: Whether `isMemoryLow` has changed.
    package mutating func recordMemoryUse(treeBytes: Int) -> Bool {
        let wasLow = isMemoryLow
        treePercent = 100 * includingFragmentation(treeBytes) / max(1, memory.treeBytes)
        isMemoryLow =
            includingFragmentation(treeBytes)
            > (wasLow ? memory.treeBytes / 16 * 15 : memory.treeBytes)
        return isMemoryLow != wasLow
    }

    /// Idempotency keys may use half of the space that the data leave. A small share is always
    /// theirs, so that clients learn the true cause if the data fill the tree. Beyond that, the
    /// reserve takes at most a thirty-second of the tree's limit, or a fifth of the space that is
    /// left.
    func keyReserveLevel(keyBytes: Int, of treeBytes: Int) -> KeyReserve.Level {
        let free = memory.treeBytes - includingFragmentation(treeBytes)
        let space = free + min(keyBytes, treeBytes)
        let share = max(space / 2, memory.treeBytes / 64)
        let reserve = min(memory.treeBytes / 32, (space - share) / 5)
        let used = keyBytes - share
        if used <= 0 { return .unused }
        return used <= reserve / 2 ? .firstHalf : used <= reserve ? .secondHalf : .full
    }

    private func includingFragmentation(_ treeBytes: Int) -> Int {
        treeBytes + max(0, fragmentedBytes - memory.fragmentedBytes)
    }

    /// How much to keep free for deletes, or for an overdue snapshot. A node that has left does not
    /// wait for this space, because it can delete and purge only when it is back.
    func bytesToKeepFree(_ wantedBytes: Int) -> Int { leftAt == nil ? wantedBytes : 0 }

    mutating func didLeaveEnsemble(now: Milliseconds) { leftAt = now }

    package enum Remedy: Equatable {
        /// The node has left, and its own old files must not keep it out.
        case removeAllOldFiles
        /// Purge, and then write a snapshot, so that more of the log can go.
        case shortenLog
        case comeBack
    }

    /// What to do after a look at the disk.
    ///
    /// - Parameters:
    ///   - found: What the disk has said.
    ///   - participation: That of this node.
    ///   - isMismatched: Whether a disk is missing or wrong. A snapshot in one folder must then not
    ///     replace files in the other.
    ///   - now: The time.
    /// - Returns: The steps, in order.
    mutating func remedies(
        for found: SpaceMonitor.Measurement, _ participation: Participation, isMismatched: Bool,
        now: Milliseconds
    ) -> [Remedy] {
        var remedies: [Remedy] = []
        if found.isLow, purges.isDue(after: Self.betweenPurges, now: now), !isMismatched {
            if participation == .waitingForSpace { remedies.append(.removeAllOldFiles) }
            if participation.isActive { remedies.append(.shortenLog) }
        }
        guard let leftAt, !isComingBack, now >= leftAt + Self.minAbsence else {
            return remedies
        }
        // Without snapshots, a separate disk of the log fills up with old logs. A node that has left
        // writes no snapshot, so it must restart before it can remove them. And it does not wait
        // forever for space for a leader's state: perhaps the leader can now send single
        // transactions.
        isComingBack =
            found.isLow
            ? found.hasNewSpaceForSnapshot
            : found.hasNeededSpace || now >= leftAt + Self.minAbsence + Self.maxWait
        return isComingBack ? remedies + [.comeBack] : remedies
    }

    /// Lets another server lead if this one has too little space, or if its disk is much too slow.
    /// A leader first waits some seconds, so that the members can tell each other whose disks are
    /// full.
    ///
    /// - Returns: The inputs for the protocol.
    mutating func resignIfUnfit(
        isSlow: Bool, hasLeader: Bool, followers: @autoclosure () -> Set<PeerID>, now: Milliseconds
    ) -> [Input] {
        if isFullHere { lastFullAt = now }
        guard isSlow || isFullHere else {
            // A disk that has space only for a moment does not make the leader wait again.
            if let lastFullAt, now - lastFullAt < Self.minDelayBeforeResigning { return [] }
            (unfitSince, delayBeforeResigning) = (nil, Self.minDelayBeforeResigning)
            return []
        }
        // Ask the other voters to prefer other candidates in the next election. Stop asking when
        // there is no leader, because perhaps only this server can lead.
        let inputs: [Input] = hasLeader ? [.pause] : []
        let since = unfitSince ?? now
        unfitSince = since
        guard now - since >= delayBeforeResigning,
            isSlow ? quorum.isQuorum(followers()) : prefersOtherLeader(among: followers())
        else { return inputs }
        // This server may be elected again, if only its history is complete. So the next time, it
        // waits twice as long before it gives up the leadership.
        unfitSince = now
        delayBeforeResigning *= 2
        let reason =
            isSlow
            ? "the disk of this server is too slow"
            : "this server has too little room, and others have enough"
        return inputs + [.resign(reason: reason)]
    }

    /// Stores which other members report too little space.
    package mutating func setMembersWithFullDisks(full: Set<PeerID>) {
        self.full = full.subtracting([id])
    }

    /// Whether this leader should give up its role, because it has too little space, and others
    /// have enough.
    ///
    /// - Parameter followers: The servers that follow this leader.
    /// - Returns: True if this leader has too little space, and the followers with enough space are
    ///   a quorum. A follower that reports nothing, such as a ZooKeeper server, counts as having
    ///   space.
    package func prefersOtherLeader(among followers: Set<PeerID>) -> Bool {
        isFullHere && quorum.isQuorum(followers.subtracting(full))
    }

    /// Whether to refuse writes that make data grow.
    ///
    /// - Parameter leader: The leader, if there is one.
    /// - Returns: True if such writes must be refused.
    package func refusesGrowth(leader: PeerID?) -> Bool {
        if isFullHere { return true }
        if full.isEmpty { return false }
        if let leader, full.contains(leader) { return true }
        return !quorum.isQuorum(quorum.voters.subtracting(full))
    }
}

extension SpacePolicy {
    /// Notes `isDiskLow`, and decides in the same step, so that no write copies the policy.
    mutating func refusesGrowth(leader: PeerID?, isDiskLow: Bool) -> Bool {
        self.isDiskLow = isDiskLow
        return refusesGrowth(leader: leader)
    }
}
