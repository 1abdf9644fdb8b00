package import Jute
package import Logging
package import Replica
package import Storage
package import Zab
package import ZnodeTree

/// What a node finds on its disk when it starts.
package struct OpenedNode: ~Copyable {
    package var peer: Peer
    package var tree: DataTree
    package var directory: DataDirectory
    /// The log. Nil after it was passed to the log thread.
    package var log: TransactionLog?
    package var epochs: EpochStore
    /// The state is exact when it has all transactions up to this zxid. Until then, the state can
    /// be fuzzy: it can contain some effects of transactions that are not applied yet. The reason
    /// is that ZooKeeper writes a snapshot while the state changes.
    package var exactAfter: Zxid
    /// How much of the log was applied after the snapshot.
    package var sinceSnapshot: SnapshotSchedule.Amount
    /// The reason to exclude the node from the ensemble; nil if its data show no reason.
    package var hold: Hold?
    /// What the transactions changed; nil if no history is kept.
    package var history: ChangeHistory?
    /// Whether `aviary.members` differs from the members in use, for example after a restore.
    package var hasOutdatedMembers: Bool
}

extension OpenedNode {
    /// Creates the history. The parameters are the zxid after which the history begins, the last
    /// zxid that is known to be committed, and the identity of the data.
    package typealias HistoryKeeping =
        (Zxid, Zxid, StorageIdentity) throws(StorageError) -> ChangeHistory

    /// Opens the data directory and restores the state.
    ///
    /// - Parameters:
    ///   - settings: The node's settings.
    ///   - disk: The disk with the data directory.
    ///   - now: The time in milliseconds.
    ///   - logger: Gets a line for each damage that is found.
    ///   - keepHistory: Creates the history; nil to keep none.
    /// - Returns: The state, and the protocol, which is ready to start.
    /// - Throws: One line that names the file and its problem.
    package static func open(
        _ settings: NodeSettings, on disk: any Disk, now: Milliseconds, logger: Logger,
        keepHistory: HistoryKeeping? = nil
    ) throws(StorageError) -> OpenedNode {
        var saved = try savedMembers(settings, on: disk, logger: logger)
        let isRestored = try disk.exists(
            "\(settings.directory.dataDirectory)/\(FileNames.version)/\(FileNames.restored)")
        if isRestored, settings.own != nil {
            // The members from before the restore could form a second quorum beside the new ones.
            throw .layout(
                "restored data need the lines server.N of all members of the new ensemble")
        }
        let directory = try openDirectory(settings, saved: saved, on: disk, logger: logger)
        if let stored = directory.myID, stored != settings.id {
            throw .layout(
                "myid says \(stored), but the node is configured as \(settings.id)")
        }
        if let owner = directory.owner, owner != settings.id {
            throw .layout(
                """
                the data belong to node \(owner), and this is node \(settings.id): correct \
                myid, or empty dataDir and dataLogDir to join as a new member
                """)
        }
        var options = DataTree.Options()
        options.extendedTypes = settings.replica.extendedTypes
        // Every process has its own seed. So an attacker cannot know which paths have the same
        // hash.
        options.hashSeed = .random(in: .min ... .max)
        var proposals: [Proposal] = []
        var (tree, state) = try directory.recoverTree(options) { record throws(StorageError) in
            proposals.append(Proposal(zxid: record.zxid, payload: record.payload))
        }
        for damage in state.damage { logger.error("\(damage)") }
        // A snapshot of ZooKeeper may have effects of transactions after its zxid. ZooKeeper had
        // applied them, so they are committed.
        let applied = min(state.snapshot?.upperBound ?? .zero, state.lastLogged)
        state.committed = max(state.committed, applied)
        if directory.openingLoss != nil {
            logger.error(
                """
                \(FileNames.identity) is damaged, or missing in one of the node's folders, or \
                one of them is an outdated copy: if a disk is not mounted, mount it and restart the node
                """)
        }
        let floor = state.snapshot?.name.zxid ?? .zero
        let exactAfter = state.snapshot.map { $0.upperBound ?? state.lastLogged } ?? .zero
        let identity =
            directory.identity
            ?? StorageIdentity(
                history: directory.historyID ?? .random(in: .min ... .max), node: settings.id,
                disk: .random(in: .min ... .max))
        // If the snapshot is not exact, it already has some effects of later transactions. When
        // these transactions are applied again, they change less than they did at first. The
        // history would record these changes wrongly, so it begins after them.
        let history = try keepHistory.map { keep throws(StorageError) in
            let start = max(floor, exactAfter)
            // The history uses the reserve only here, because a node cannot start without it.
            return try directory.withReserve { () throws(StorageError) in
                try keep(start, max(start, state.committed), identity)
            }
        }
        // Even if a snapshot does not say where it ends, it has nothing of a later epoch.
        let snapshotEnd = state.snapshot?.upperBound ?? floor
        if state.mayHaveGap, try !digestsMatch(of: proposals, after: snapshotEnd, appliedTo: tree) {
            logger.error("the log does not fit the state before it: transactions are missing")
            try directory.noteLoss(.unknown)
            state.loss = .unknown
        }
        var sinceSnapshot = SnapshotSchedule.Amount()
        for proposal in proposals where proposal.zxid <= state.committed {
            sinceSnapshot.add(proposal.payload)
            let result = tree.apply(try record(of: proposal))
            history?.applied(result)
        }
        // If the first start with restored data was interrupted, their marker is already gone.
        let isCopied = isRestored || (!directory.isOurs && floor > .zero && settings.own == nil)
        if isCopied, Lineage(in: tree) == nil, saved.take() != nil {
            // Restored data of ZooKeeper have no lineage that would show that the file is outdated.
            try directory.removeMembers()
        }
        let memberships = memberships(settings, saved: saved, tree: tree)
        if let problem = memberships?.wrongAddress { throw .layout(problem) }
        let displacing = memberships?.own.flatMap { memberships?.displacing($0) }
        if let other = displacing {
            logger.warning(
                "this node was at \(other.addresses): it can join only if the members have its new address"
            )
        }
        let ensemble = memberships?.ensemble ?? settings.ensemble
        // Only then can an operator have changed the voters between two starts.
        let hasConfiguredVoters = memberships?.hasChanged != true
        if !hasConfiguredVoters, memberships?.committed.lines != settings.membership.lines {
            logger.info("the members have changed: of the lines server.N, only the own one is used")
        }
        let isAlone = ensemble.voters == [settings.id]
        // One of two voters may continue alone, and so may an observer that has a line as the only
        // voter. But not because its `aviary.members` is lost.
        let changed = Membership(in: tree).flatMap { $0.version.beginsEpoch ? nil : $0 }
        let hasLostMembers = settings.membership.servers.isEmpty && changed != nil
        if isAlone, hasConfiguredVoters, state.lastLogged > .zero,
            let voters = try directory.voters(),
            hasLostMembers
                ? voters.union(changed?.voters ?? []) != [settings.id]
                : voters.contains(settings.id)
                    ? voters.count > 2 : voters.count > 1 && settings.membership.servers.isEmpty
        {
            // As the only voter, this node would elect itself, although it may lack acknowledged
            // writes. Its epoch would then be higher than the epochs of the other members. So it
            // would win a later election, and its data would replace theirs.
            throw .layout(
                """
                the data belong to an ensemble with \(voters.count) voters, but the configuration \
                has no other server: add all lines server.N, or use aviary data restore
                """)
        }
        if isAlone, settings.membership.servers.isEmpty, !directory.isOurs, !isRestored,
            state.lastLogged.epoch > 0, try directory.hasLogs()
        {
            // ZooKeeper does not save its voters. But only an ensemble begins an epoch above 0.
            throw .layout(
                """
                the data come from a ZooKeeper ensemble, but the configuration has no lines \
                server.N: add them, even if only one server is left, or use aviary data restore
                """)
        }
        let isPromoted = try wasObserver(settings, directory) && hasConfiguredVoters
        let mustAskLeader = isPromoted && !directory.hasInitializeMarker
        if !isAlone, state.lastLogged > .zero, mustAskLeader || directory.isFresh {
            // Acknowledged writes may be missing here, for one of two reasons. Either this node was
            // an observer, so writes were acknowledged without it. Or no server has used this
            // directory yet. Then its snapshot was copied from elsewhere, and this member may have
            // acknowledged transactions that are newer than the snapshot.
            try directory.noteLoss(.unknown)
            state.loss = .unknown
        }
        let hasNoState = state.snapshot == nil && state.lastLogged == .zero
        if hasNoState, isAlone, directory.identity == nil, !directory.hasInitializeMarker,
            settings.own != nil || !hasConfiguredVoters
        {
            throw .layout(
                """
                this node is the only voter, and has no data: use aviary data restore with the data \
                of an observer, or create the file initialize to begin without data
                """)
        }
        if hasNoState, directory.identity != nil, state.loss == nil {
            // The first start writes a snapshot before the identity. The identity exists, so a
            // snapshot has disappeared. No log shows how much this snapshot contained.
            try directory.noteLoss(.unknown)
            state.loss = .unknown
        }
        let mayVoteEmpty =
            isAlone || (directory.hasInitializeMarker && state.lastLogged == .zero)
        let isUnprovenEmpty =
            state.loss == nil && (directory.isFresh || directory.isUnproven) && !mayVoteEmpty
        if isUnprovenEmpty {
            try directory.noteEmptiness()
        } else if directory.isUnproven, state.loss == nil {
            try directory.clearLoss()
        }
        if hasNoState {
            // Write a snapshot of the empty tree. ZooKeeper does not open a log without an earlier
            // snapshot.
            try directory.snapshots.write(tree)
        }
        let epochs = try directory.epochs(
            lastZxid: state.lastLogged, afterLoss: state.loss != nil || !isAlone)
        if epochs.wereLost { logger.error("the epoch files are lost, with the promises in them") }
        let integrity: Integrity =
            if let loss = epochs.wereLost ? .unknown : state.loss {
                .mayHaveLost(bound: bound(of: loss, epochs))
            } else {
                isUnprovenEmpty ? .empty : .trusted
            }
        if case .mayHaveLost = integrity { report(isAlone, logger) }
        if directory.identity == nil { try directory.establish(identity) }
        // If a disk is missing or wrong, the data may be on the right one.
        let hasData =
            max(state.lastLogged, tree.lastApplied) > .zero || directory.openingLoss != nil
        let hold = try hold(settings, directory, hasData: hasData)
        // The data of another ensemble keep their voters, because their owner may get them back.
        if hold == nil {
            if !isAlone || directory.isFresh || isPromoted {
                try directory.setVoters(ensemble.voters)
            }
            let servers = (memberships?.committed ?? settings.membership).servers
            if isAlone, servers.count > 1 { try directory.noteObservers() }
            try directory.removeInitializeMarker()
        }
        logger.info(
            "state at \(tree.lastApplied), log to \(state.lastLogged), \(tree.nodeCount) znodes")
        return OpenedNode(
            peer: Peer(
                id: settings.id, ensemble: ensemble, memberships: memberships,
                clusterName: settings.clusterName, timing: settings.timing,
                history: History(
                    floor: floor, ends: EpochEnds(try directory.epochEnds(through: floor)),
                    proposals: proposals, lastCommitted: tree.lastApplied,
                    limits: settings.recentHistory),
                acceptedEpoch: epochs.accepted, currentEpoch: epochs.current,
                integrity: integrity,
                mostLost: settings.mostLostTransactions,
                startNumber: .random(in: .min ... .max), now: now),
            tree: tree, directory: directory,
            log: directory.openLog(after: state), epochs: epochs,
            exactAfter: exactAfter, sinceSnapshot: sinceSnapshot, hold: hold, history: history,
            hasOutdatedMembers: saved?.committed.version ?? .zero != memberships?.committed.version
                ?? .zero
                || (memberships?.ownChangedAt != nil && !hasConfiguredVoters && displacing == nil))
    }

    private static func record(of proposal: Proposal) throws(StorageError) -> TxnRecord {
        do throws(JuteError) {
            return try TxnRecord(payload: proposal.payload)
        } catch {
            throw .layout("transaction \(proposal.zxid) in the log cannot be read: \(error)")
        }
    }

    /// Whether the first digest of each epoch is right. A new leader computes it from its whole
    /// tree, so it is wrong if anything before it is missing here. The transactions are applied to
    /// a copy of the tree.
    private static func digestsMatch(
        of proposals: [Proposal], after exactAfter: Zxid, appliedTo tree: DataTree
    ) throws(StorageError) -> Bool {
        var tree = tree
        var checkedEpoch = tree.lastApplied.epoch
        for proposal in proposals {
            let result = tree.apply(try record(of: proposal))
            guard proposal.zxid > exactAfter, proposal.zxid.epoch > checkedEpoch,
                let matches = result.digestMatches
            else { continue }
            if !matches { return false }
            checkedEpoch = proposal.zxid.epoch
        }
        return true
    }

    /// Whether this node is a voter now, but was an observer at its last start.
    private static func wasObserver(
        _ settings: NodeSettings, _ directory: DataDirectory
    ) throws(StorageError) -> Bool {
        guard settings.ensemble.voters.contains(settings.id) else { return false }
        return try directory.voters().map { !$0.contains(settings.id) } ?? false
    }

    /// The newest transaction that this node may have had before the loss; nil if it is unknown.
    private static func bound(of loss: Loss, _ epochs: EpochStore) -> Bound? {
        guard case .through(let zxid) = loss, !epochs.wereLost else { return nil }
        // Perhaps the log already had transactions of a new epoch, and the epoch file still had the
        // old epoch (ZOOKEEPER-1653). So the higher epoch is used.
        return Bound(epoch: max(epochs.current, zxid.epoch), zxid: zxid)
    }

    private static func report(_ isAlone: Bool, _ logger: Logger) {
        let way =
            isAlone
            ? "no other member has them: aviary data restore can start a new history"
            : "this node votes again when it has received a leader's state"
        logger.error("this node may have lost writes that it has acknowledged; \(way)")
    }

    /// Returns `.otherName` if the configured name of the ensemble differs from the name that is
    /// stored with the data. If no name is stored, or there are no data yet, stores the configured
    /// name.
    private static func hold(
        _ settings: NodeSettings, _ directory: DataDirectory, hasData: Bool
    ) throws(StorageError) -> Hold? {
        guard let name = settings.clusterName else { return nil }
        let known = try directory.clusterName()
        if known == name { return nil }
        if known != nil, hasData { return .otherName }
        try directory.setClusterName(name)
        return nil
    }
}
