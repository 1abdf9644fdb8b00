package import History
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
    package var hold: HoldReason?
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
        var opening = try NodeOpener(settings, on: disk, logger: logger)
        let directory = opening.directory
        let identity =
            directory.findings.identity
            ?? StorageIdentity(
                history: directory.findings.historyID ?? .random(in: .min ... .max),
                node: settings.id,
                disk: .random(in: .min ... .max))
        // If the snapshot is not exact, it already has some effects of later transactions. When
        // these transactions are applied again, they change less than they did at first. The
        // history would record these changes wrongly, so it begins after them.
        let start = max(opening.floor, opening.exactAfter)
        let committed = max(start, opening.state.committed)
        let history = try keepHistory.map { keep throws(StorageError) in
            // The history uses the reserve only here, because a node cannot start without it.
            try directory.withReserve { () throws(StorageError) in
                try keep(start, committed, identity)
            }
        }
        let (sinceSnapshot, recent) = try opening.applyCommitted(recordingIn: history)
        try opening.chooseMembers()
        try opening.checkConfiguredVoters()
        try opening.checkMayRunAlone()
        let (integrity, epochs) = try opening.assessIntegrity()
        let hasZooKeeperLog = try opening.hasZooKeeperLog()
        if directory.findings.identity == nil { try directory.saveIdentity(identity) }
        let hold = try opening.holdReason()
        // The data of another ensemble keep their voters, because their owner may get them back.
        if hold == nil {
            try opening.saveVoters()
            // The operator's file must not allow a second empty start.
            if directory.findings.hasInitializeMarker { try directory.markers.initialize.remove() }
        }
        let (tree, state) = (opening.tree, opening.state)
        logger.info(
            "state at \(tree.lastApplied), log to \(state.lastLogged), \(tree.nodeCount) znodes")
        return OpenedNode(
            peer: Peer(
                id: settings.id, ensemble: opening.ensemble, observers: opening.observers,
                memberships: opening.memberships,
                clusterName: settings.clusterName, timing: settings.timing,
                log: recent, acceptedEpoch: epochs.accepted, currentEpoch: epochs.current,
                integrity: integrity,
                maxLostTransactions: settings.maxLostTransactions,
                hasZooKeeperLog: hasZooKeeperLog,
                startNumber: .random(in: .min ... .max), now: now),
            tree: tree, directory: directory,
            log: directory.openLog(after: state), epochs: epochs,
            exactAfter: opening.exactAfter, sinceSnapshot: sinceSnapshot, hold: hold,
            history: history, hasOutdatedMembers: opening.hasOutdatedMembers)
    }
}
