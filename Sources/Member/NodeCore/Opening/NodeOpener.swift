import History
import Jute
import Logging
import Replica
import Storage
import Zab
import ZnodeTree

/// The steps of `OpenedNode.open`, in their order, and what they have found so far.
struct NodeOpener {
    let directory: DataDirectory
    private(set) var tree: DataTree
    private(set) var state: RecoveredState
    /// Set by `chooseMembers`; nil if the members cannot change at run time.
    private(set) var memberships: MembershipState?

    private let settings: NodeSettings
    private let logger: Logger
    private let log: LogAfterSnapshot
    /// What `aviary.members` says.
    private var saved: MembershipState?
    /// Whether this is the first start with restored data.
    private let isRestored: Bool

    /// The zxid of the snapshot.
    var floor: Zxid { state.snapshot?.name.zxid ?? .zero }
    /// See `OpenedNode.exactAfter`.
    var exactAfter: Zxid { state.snapshot.map { $0.upperBound ?? state.lastLogged } ?? .zero }
    var ensemble: EnsembleMembers { memberships?.ensemble ?? settings.ensemble }

    var observers: Set<PeerID> {
        let members = memberships?.committed ?? settings.membership
        return Set(members.servers.map(\.id)).subtracting(ensemble.voters)
    }

    private var isAlone: Bool { ensemble.voters == [settings.id] }
    private var hasNoState: Bool { state.snapshot == nil && state.lastLogged == .zero }
    private var hasServerLines: Bool { !settings.membership.servers.isEmpty }
    /// Whether the voters come from the configuration. Only then can an operator have changed them
    /// between two starts.
    private var hasConfiguredVoters: Bool { memberships?.hasChanged != true }

    // MARK: Reading the data

    /// Opens the data directory, loads the snapshot and reads the log.
    init(_ settings: NodeSettings, on disk: any Disk, logger: Logger) throws(StorageError) {
        self.settings = settings
        self.logger = logger
        saved = try OpenedNode.savedMembers(settings, on: disk, logger: logger)
        isRestored = try MarkerFiles(settings.directory, on: disk).restored.exists()
        if isRestored, settings.own != nil {
            // The members from before the restore could form a second quorum beside the new ones.
            throw .layout(
                "restored data need the lines server.N of all members of the new ensemble")
        }
        directory = try OpenedNode.openDirectory(settings, saved: saved, on: disk, logger: logger)
        try directory.check(belongsTo: settings.id)
        if settings.directory.mayLackSnapshot { try directory.addFirstSnapshot() }
        var options = DataTree.Options()
        options.extendedTypes = settings.replica.extendedTypes
        // Every process has its own seed. So an attacker cannot know which paths have the same
        // hash.
        options.hashSeed = .random(in: .min ... .max)
        var log = LogAfterSnapshot(recent: settings.recentLog)
        (tree, state) = try directory.recoverTree(options) { log.append($0) }
        self.log = log
        for damage in state.damage { logger.error("\(damage)") }
        // A snapshot of ZooKeeper may have effects of transactions after its zxid. ZooKeeper had
        // applied them, so they are committed.
        let applied = min(state.snapshot?.upperBound ?? .zero, state.lastLogged)
        state.committed = max(state.committed, applied)
        if directory.findings.openingLoss != nil {
            logger.error(
                """
                \(FileNames.identity) is damaged, or missing in one of the node's folders, or \
                one of them is an outdated copy: if a disk is not mounted, mount it and restart the node
                """)
        }
    }

    /// Applies the transactions that are known to be committed.
    ///
    /// - Returns: How much was applied, and the part of the log that the protocol needs.
    mutating func applyCommitted(
        recordingIn history: ChangeHistory?
    ) throws(StorageError) -> (applied: SnapshotSchedule.Amount, recent: RecentLog) {
        if state.mayHaveGap, try !digestsMatch() {
            logger.error("the log does not fit the state before it: transactions are missing")
            try noteUnknownLoss()
        }
        if let finding = try directory.unappliedLog(before: floor) { logger.error("\(finding)") }
        var (isExact, exactAfter) = (true, exactAfter)
        var amount = SnapshotSchedule.Amount()
        var recent = RecentLog(
            floor: floor, ends: EpochEnds(try directory.markers.epochEnds(through: floor)),
            lastCommitted: floor, limits: settings.recentLog)
        try log.forEach(in: directory, after: floor) { proposal throws(StorageError) in
            let isCommitted = proposal.zxid <= state.committed
            recent.restore(proposal, isCommitted: isCommitted)
            guard isCommitted else { return }
            amount.add(proposal.payload)
            let result = tree.apply(try Self.record(of: proposal))
            if result.digestMatches == false, proposal.zxid > exactAfter,
                exchange(&isExact, with: false)
            {
                logger.error(
                    """
                    after transaction \(proposal.zxid), the tree does not match the digest in the \
                    log: \(DataDirectory.remedyForMixedLogs)
                    """)
            }
            history?.applied(result)
            history?.waitIfBehind()
        }
        return (amount, recent)
    }

    /// Whether the first digest of each epoch is right. A new leader computes it from its whole
    /// tree, so it is wrong if anything before it is missing here. The transactions are applied to
    /// a copy of the tree.
    private func digestsMatch() throws(StorageError) -> Bool {
        // Even if a snapshot does not say where it ends, it has nothing of a later epoch.
        let snapshotEnd = state.snapshot?.upperBound ?? floor
        var tree = tree
        var checkedEpoch = tree.lastApplied.epoch
        var allMatch = true
        try log.forEach(in: directory, after: floor) { proposal throws(StorageError) in
            guard allMatch else { return }
            let result = tree.apply(try Self.record(of: proposal))
            guard proposal.zxid > snapshotEnd, proposal.zxid.epoch > checkedEpoch,
                let matches = result.digestMatches
            else { return }
            allMatch = matches
            checkedEpoch = proposal.zxid.epoch
        }
        return allMatch
    }

    private static func record(of proposal: Proposal) throws(StorageError) -> TxnRecord {
        do throws(JuteError) {
            return try TxnRecord(payload: proposal.payload)
        } catch {
            throw .layout("transaction \(proposal.zxid) in the log cannot be read: \(error)")
        }
    }

    // MARK: The members

    /// Chooses between the configured members, the saved ones and those in the tree.
    mutating func chooseMembers() throws(StorageError) {
        // If the first start with restored data was interrupted, their marker is already gone.
        let isCopied =
            isRestored || (!directory.findings.isOurs && floor > .zero && settings.own == nil)
        if isCopied, Lineage(in: tree) == nil, saved.take() != nil {
            // Restored data of ZooKeeper have no lineage that would show that the file is outdated.
            try directory.markers.members.remove()
        }
        memberships = OpenedNode.memberships(settings, saved: saved, tree: tree)
        if let problem = memberships?.wrongAddress { throw .layout(problem) }
        if let other = displacing {
            logger.warning(
                "this node was at \(other.addresses): it can join only if the members have its new address"
            )
        }
        if !hasConfiguredVoters, memberships?.committed.lines != settings.membership.lines {
            logger.info("the members have changed: of the lines server.N, only the own one is used")
        }
    }

    /// The member that has this node's number, if it has another address.
    private var displacing: Server? {
        memberships?.own.flatMap { memberships?.memberDisplacing($0) }
    }

    /// See `OpenedNode.hasOutdatedMembers`.
    var hasOutdatedMembers: Bool {
        saved?.committed.version ?? .zero != memberships?.committed.version ?? .zero
            || (memberships?.ownChangedAt != nil && !hasConfiguredVoters && displacing == nil)
    }

    func checkConfiguredVoters() throws(StorageError) {
        guard hasConfiguredVoters, state.lastLogged > .zero else { return }
        var present = settings
        present.ensemble = ensemble
        try directory.checkMayContinue(with: present, members: Membership(in: tree))
    }

    /// Refuses a start as the only voter that is probably a mistake.
    ///
    /// As the only voter, this node would elect itself, although it may lack acknowledged writes.
    /// Its epoch would then be higher than the epochs of the other members. So it would win a later
    /// election, and its data would replace theirs.
    func checkMayRunAlone() throws(StorageError) {
        guard isAlone else { return }
        // ZooKeeper does not save its voters. But only an ensemble begins an epoch above 0.
        let hadOthers = Membership(in: tree).map { !$0.voters.allSatisfy(ensemble.voters.contains) }
        if !hasServerLines || hadOthers == true, !directory.findings.isOurs, !isRestored,
            state.lastLogged.epoch > 0,
            try directory.hasLogs()
        {
            throw .layout(
                """
                the data come from a ZooKeeper ensemble, but the configuration lacks its lines \
                server.N: add them, even if only one server is left, or use aviary data restore
                """)
        }
        if hasNoState, directory.findings.identity == nil, !directory.findings.hasInitializeMarker,
            settings.own != nil || !hasConfiguredVoters
        {
            throw .layout(
                """
                this node is the only voter, and has no data: use aviary data restore with the data \
                of an observer, or create the file initialize to begin without data
                """)
        }
    }

    /// Whether the configuration makes this node a voter, and it was an observer at its last start.
    private func isPromoted() throws(StorageError) -> Bool {
        guard hasConfiguredVoters, settings.ensemble.voters.contains(settings.id) else {
            return false
        }
        return try directory.markers.voters().map { !$0.contains(settings.id) } ?? false
    }

    // MARK: Trusting the data

    /// Finds out whether this node may lack writes that were acknowledged, and records this.
    mutating func assessIntegrity() throws(StorageError) -> (LogIntegrity, EpochStore) {
        if try mayLackWrites() { try noteUnknownLoss() }
        let mayVoteEmpty =
            (isAlone && observers.isEmpty)
            || (directory.findings.hasInitializeMarker && state.lastLogged == .zero)
        let isUnprovenEmpty =
            state.loss == nil && (directory.findings.isFresh || directory.findings.isUnproven)
            && !mayVoteEmpty
        if isUnprovenEmpty {
            try directory.markers.recordEmptyStart()
        } else if directory.findings.isUnproven, state.loss == nil {
            try directory.clearLoss()
        }
        // ZooKeeper does not open a log without an earlier snapshot.
        if hasNoState { try directory.snapshots.write(tree) }
        let epochs = try directory.epochs(
            lastZxid: state.lastLogged, afterLoss: state.loss != nil || !isAlone)
        if epochs.wereLost { logger.error("the epoch files are lost, with the promises in them") }
        guard let loss = epochs.wereLost ? .unknown : state.loss else {
            return (isUnprovenEmpty ? .empty : .trusted, epochs)
        }
        let way =
            isAlone
            ? "no other member has them: aviary data restore can start a new history"
            : "this node votes again when it has received a leader's state"
        logger.error("this node may have lost writes that it has acknowledged; \(way)")
        return (.mayHaveLost(bound: Self.logEnd(of: loss, epochs)), epochs)
    }

    /// Whether acknowledged writes may be missing, although no file is damaged.
    private func mayLackWrites() throws(StorageError) -> Bool {
        // The first start writes a snapshot before the identity. So if only the identity exists, a
        // snapshot has disappeared. No log shows how much this snapshot contained.
        if hasNoState { return directory.findings.identity != nil && state.loss == nil }
        guard !isAlone, state.lastLogged > .zero else { return false }
        // No server has used this directory yet. So its snapshot was copied from elsewhere, and
        // this member may have acknowledged newer transactions.
        if directory.findings.isFresh { return true }
        // Writes were acknowledged without an observer.
        return try isPromoted() && !directory.findings.hasInitializeMarker
    }

    private mutating func noteUnknownLoss() throws(StorageError) {
        try directory.markers.recordLoss(.unknown)
        state.loss = .unknown
    }

    /// The newest transaction that this node may have had before the loss; nil if it is unknown.
    private static func logEnd(of loss: DataLoss, _ epochs: EpochStore) -> LogEnd? {
        guard case .through(let zxid) = loss else { return nil }
        // Perhaps the log already had transactions of a new epoch, and the epoch file still had the
        // old epoch (ZOOKEEPER-1653). So the higher epoch is used.
        return LogEnd(epoch: max(epochs.current, zxid.epoch), zxid: zxid)
    }

    // MARK: What the next start compares

    /// Returns `.otherName` if the configured name of the ensemble differs from the name that is
    /// stored with the data. If no name is stored, or there are no data yet, stores the configured
    /// name.
    func holdReason() throws(StorageError) -> HoldReason? {
        guard let name = settings.clusterName else { return nil }
        let known = try directory.markers.clusterName()
        if known == name { return nil }
        if known != nil, directory.mayHaveData(readTo: max(state.lastLogged, tree.lastApplied)) {
            return .otherName
        }
        try directory.markers.setClusterName(name)
        return nil
    }

    /// Whether the last leader was ZooKeeper. So it was if ZooKeeper has written the data.
    func hasZooKeeperLog() throws(StorageError) -> Bool {
        if !directory.findings.isOurs, !isRestored, state.lastLogged > .zero {
            try directory.markers.setZooKeeperHistory(true)
        }
        return try directory.markers.zooKeeperHistory.exists()
    }

    func saveVoters() throws(StorageError) {
        let isChosen = directory.findings.isFresh || directory.findings.hasInitializeMarker
        if try isPromoted() || !isAlone || isChosen {
            try directory.markers.setVoters(ensemble.voters)
        }
        if isAlone, !observers.isEmpty { try directory.markers.recordObservers() }
    }
}

extension DataDirectory {
    /// Whether this node has transactions, if `last` is the last one that could be read. If a disk
    /// is missing or wrong, they may be on the right one.
    func mayHaveData(readTo last: Zxid) -> Bool { last > .zero || findings.openingLoss != nil }
}
