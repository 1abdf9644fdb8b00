import Jute
import Logging
import Replica
import Storage
import Text
import Zab
import ZnodeTree

/// Gives measurements to `SpacePolicy`, and carries out its remedies. Used only on the replica's thread.
final class SpaceManager {
    private var policy: SpacePolicy
    /// Nil if no disk space is reserved.
    private let watch: SpaceMonitor?
    private let storage: NodeStorage
    private let threads: any NodeThreads
    private let logger: Logger
    private let fragmentedBytes: @Sendable () -> Int
    /// Limits how often the allocator is asked, because it locks all its arenas to answer.
    private var fragmentationChecks = Throttle()
    private var keyReserve: KeyReserve = KeyReserve()
    private var keyWarnings: Throttle = Throttle()

    init(_ settings: NodeSettings, _ storage: NodeStorage, threads: any NodeThreads, logger: Logger)
    {
        policy = SpacePolicy(settings.id, of: settings.ensemble.quorum, memory: settings.memory)
        watch = storage.directory.space.map { SpaceMonitor($0, threads, logger: logger) }
        self.storage = storage
        self.threads = threads
        self.logger = logger
        fragmentedBytes = settings.fragmentedBytes
    }

    var isWatched: Bool { watch != nil }

    var present: SpacePolicy {
        policy.isDiskLow = watch?.space.isLow == true
        return policy
    }

    /// Whether this node refuses writes that make data grow. A leader also refuses them if they
    /// come from other servers.
    func refusesGrowth(leader: PeerID?) -> Bool {
        policy.refusesGrowth(leader: leader, isDiskLow: watch?.space.isLow == true)
    }

    /// Whether there is no space for the idempotency key of a write. Otherwise counts the key.
    func refusesKey(of write: Write, by caller: Caller, in served: ServedTree) -> Bool {
        let (keys, tree) = served.read { (IdempotencyKey.recordBytes(in: $0), $0.liveBytes) }
        let level = policy.keyReserveLevel(keyBytes: keys, of: tree)
        // A delete frees space, so it keeps its key.
        guard level != .unused, WriteAdmission.needsSpace(write, of: caller) else { return false }
        let name =
            caller.identities.author ?? caller.identities.first { $0.scheme == "ip" }?.id ?? ""
        if keyReserve.admitsKey(of: name, at: level, now: threads.now) { return false }
        if keyWarnings.isDue(after: 600_000, now: threads.now) {
            logger.warning(
                "idempotency keys have used their share of the memory: each client gets only a few more, and \(name.printable) gets 429, until old keys expire"
            )
        }
        return true
    }

    func setQuorum(_ quorum: QuorumVerifier) { policy.quorum = quorum }

    func setMembersWithFullDisks(full: Set<PeerID>) { policy.setMembersWithFullDisks(full: full) }

    func start(with served: ServedTree) {
        reserveSpaceForSnapshot(of: served)
        watch?.startPolling()
    }

    func stop() { watch?.stop() }

    func didLeaveEnsemble(needing bytes: Int) {
        policy.didLeaveEnsemble(now: threads.now)
        watch?.space.reserve(forDeleting: 0)
        watch?.space.keepFree(forSnapshot: 0)
        watch?.didLeaveEnsemble(needing: bytes)
    }

    /// Makes the disk count as full before a long log takes the space for the next snapshot.
    private func reserveSpaceForSnapshot(of served: ServedTree) {
        watch?.space.keepFree(
            forSnapshot: policy.bytesToKeepFree(
                storage.isLogLong ? served.read { $0.snapshotBytes } : 0))
    }

    /// Called four times a second.
    ///
    /// - Returns: The inputs for the protocol.
    func checkSpaceAndLeadership(_ replica: Replica, now: Milliseconds) -> [Input] {
        let (treeBytes, pathBytes) = replica.served.read { ($0.liveBytes, $0.pathBytes) }
        let hasLeader = replica.status.isSynchronized
        // Until then, a leader's state may need the space.
        if hasLeader { watch?.space.reserve(forDeleting: policy.bytesToKeepFree(pathBytes)) }
        reserveSpaceForSnapshot(of: replica.served)
        if fragmentationChecks.isDue(after: 1_000, now: now) {
            policy.fragmentedBytes = fragmentedBytes()
        }
        if policy.recordMemoryUse(treeBytes: treeBytes) {
            if policy.isMemoryLow {
                logger.error("the memory is nearly full: only reads and deletes are served")
            } else {
                logger.notice("the memory has room again")
            }
        }
        return policy.resignIfUnfit(
            isSlow: storage.isTooSlowToLead, hasLeader: hasLeader,
            followers: Set(replica.peer.learners.filter { $0.isActive }.map { $0.id }), now: now)
    }

    /// Frees the disk of the node's own old files.
    ///
    /// - Returns: Whether a node that has left should restart now.
    func applyRemedies(
        _ found: SpaceMonitor.Measurement, replica: Replica, participation: Participation
    )
        -> Bool
    {
        let isMismatched =
            storage.directory.lacksIdentity && replica.peer.state.integrity != .trusted
        let snapshots = storage.snapshots
        for remedy in policy.remedies(
            for: found, participation, isMismatched: isMismatched, now: threads.now)
        {
            switch remedy {
            case .removeAllOldFiles:
                let bytes = replica.bytesSinceSnapshot
                snapshots.queue.run { snapshots.freeSpaceToRejoin(logAfterSnapshot: bytes) }
            case .shortenLog:
                let awaited = replica.peer.oldestAwaited
                snapshots.queue.run { snapshots.purge(awaited: awaited) }
                let isSaved = snapshots.lastSaved == replica.served.read { $0.lastApplied }
                if isSaved { forceLogRoll() } else { replica.requestSnapshot() }
            case .comeBack:
                return true
            }
        }
        return false
    }

    /// The newest log can be purged only when a transaction has begun the next one. Clients may
    /// never send one, because their writes are refused. So the node sends an empty write. If that
    /// fails, the next remedy sends another one.
    private func forceLogRoll() {
        storage.snapshots.queue.run { [threads, snapshots = storage.snapshots] in
            guard snapshots.isNewestLogLong else { return }
            threads.post { $0.submit(.barrier, Caller(identities: []), timeout: 5_000) { _ in } }
        }
    }
}
