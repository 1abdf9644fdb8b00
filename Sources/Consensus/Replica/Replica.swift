package import Basics
package import Jute
package import Zab
import ZnodeTree

/// Runs the protocol on one node, and applies committed transactions to the node's tree. It turns
/// clients' writes into requests, and transactions into answers.
///
/// Used only on the replica's thread. The caller passes the present time as `now`. Each method
/// performs the resulting effects before it returns.
package final class Replica {
    package struct Options: Sendable {
        /// The longest session timeout. The node's own session uses it.
        package var maxSessionTimeoutMs: Int32 = 40_000
        package var minSessionTimeoutMs: Int32 = 4_000
        package var tickMs: Int32 = 2_000
        package var snapshots = SnapshotSchedule.Limits()
        package var extendedTypes = true
        /// How many times a write may be sent. A write is sent again if the leader has refused it
        /// because this node's tree was out of date.
        package var maximumAttempts = 16
        /// How many ephemerals of ended sessions the leader may delete in an eighth of a tick, in
        /// each part of `SessionClosingQueue`.
        package var ephemeralsAtOnce = 10_000
        /// For how long the record of an idempotency key is kept at least.
        package var keyRetentionMs: Milliseconds = 600_000
        /// The time between two searches for empty containers and expired TTL znodes.
        package var sweepIntervalMs: Milliseconds = 60_000
        /// Whether TTL znodes are deleted when they expire, and not only by these searches.
        package var expiresPromptly = true
        /// The observers, if the members are static.
        package var observers: [PeerID] = []
        /// By how much `jute.maxbuffer` exceeds its default.
        package var extraBytes = 0
        /// `cluster.maxbufferConfirmed`.
        package var isExtraConfirmed = false

        package init() {}
    }

    package let served: ServedTree
    package let link = WeakLink<Replica>()
    /// The node's role and phase. It changes later than `peer.status`: only when all earlier
    /// effects are performed, for example when earlier transactions are applied.
    package internal(set) var status: Status
    let options: Options
    unowned let environment: any ReplicaEnvironment
    var random: any RandomNumberGenerator & Sendable

    // The parts. Each keeps its state private, and none knows the replica.
    let consensus: SharedPeer
    var leadership: Leadership?
    var incoming: IncomingState?
    var digests: DigestCheck
    var snapshots: SnapshotPlan
    var writes: WritesInFlight
    var reads = PendingReads()
    var gateway = GatewaySession.none
    var sessionIDs: SessionIDGenerator
    var ownership = SessionOwnership()
    var restoreWait: RestoreWait
    var keepalives = Keepalives()
    var used = UsedSessions()
    var kinds = MemberKinds()
    var keySweep: KeySweep

    /// Whether a leader must refuse forwarded requests that make data grow, because a disk or the
    /// memory is full.
    package var refusesGrowth = false {
        didSet { if refusesGrowth != oldValue { updateLeadershipLimits() } }
    }
    private(set) var isStopping = false
    private var isSettling = false
    /// What no part counts.
    var counted = Counters()

    package var counters: Counters {
        var all = counted
        (all.proposed, all.forwarded) = (consensus.proposed, consensus.forwarded)
        (all.digestMismatches, all.unrepairedMismatches) = (digests.mismatches, digests.unrepaired)
        return all
    }

    package internal(set) var peer: Peer {
        @inline(__always) _read { yield consensus.peer }
        @inline(__always) _modify { yield &consensus.peer }
    }

    /// What happened since the start, for metrics.
    package struct Counters: Sendable {
        package var proposed = 0
        package var committed = 0
        package var forwarded = 0
        package var retried = 0
        package var elections = 0
        package var digestMismatches = 0
        /// Mismatches since the served state was last replaced.
        package var unrepairedMismatches = 0
        package var snapshotsReceived = 0
        /// How often the served state was found to differ from the quorum's.
        package var repairs = 0
    }

    /// Creates the replica of a node that starts.
    ///
    /// - Parameters:
    ///   - peer: The protocol. It is not started yet.
    ///   - served: The state up to `peer.state.log.lastCommitted`.
    ///   - options: The options from the configuration.
    ///   - environment: Sockets and disk. Must outlive the replica.
    ///   - random: The source of random numbers, real or seeded.
    ///   - clock: The time in milliseconds, for the ids of new sessions.
    ///   - exactAfter: The state may come from a fuzzy snapshot with some effects of transactions
    ///     up to this zxid. So only later digests can be compared
    ///     (docs/internals/zookeeper/files.md, "Fuzzy snapshots").
    ///   - sinceSnapshot: How much of the log was applied after the snapshot.
    @export(interface)
    package init(
        peer: Peer, served: ServedTree, options: Options, environment: any ReplicaEnvironment,
        random: any RandomNumberGenerator & Sendable, clock: Int64, exactAfter: Zxid = .zero,
        sinceSnapshot: SnapshotSchedule.Amount = SnapshotSchedule.Amount()
    ) {
        consensus = SharedPeer(peer)
        status = peer.status
        self.served = served
        digests = DigestCheck(
            exactAfter: exactAfter, applied: served.read { $0.lastApplied }, peer.state.integrity)
        self.options = options
        self.environment = environment
        self.random = random
        restoreWait = RestoreWait(timeoutMs: options.maxSessionTimeoutMs)
        keySweep = KeySweep(retention: options.keyRetentionMs)
        writes = WritesInFlight(
            numbers: RequestNumbers(
                node: peer.state.id, after: .random(in: 0...0xFF_FFFF, using: &self.random)))
        sessionIDs = SessionIDGenerator(serverID: peer.state.id, clockMs: clock)
        snapshots = SnapshotPlan(
            SnapshotSchedule(options.snapshots, since: sinceSnapshot), startingWith: served.view(),
            using: &self.random)
        served.write { consensus.setConfig(in: &$0, time: environment.wallClock) }
        consensus.loadLineage(from: served)
        consensus.loadLoggedLineage(from: served)
        link.attach(self)
    }

    deinit { link.detach() }

    // MARK: Time

    package var nextDeadline: Milliseconds {
        ownership.hasAnswers
            ? 0 : min(consensus.withPeer { $0.nextDeadline }, reads.nextDeadline, nextHousekeeping)
    }

    var nextHousekeeping: Milliseconds = 0

    /// Must be called at `nextDeadline` or earlier.
    @export(interface)
    package func tick(now: Milliseconds) {
        used.extendIfPaused(now: now, maxInterval: Int64(options.tickMs) / 2)
        peer.step(.tick, now: now)
        resumeRevalidatedWrites(now)
        if now >= nextHousekeeping {
            nextHousekeeping = now + min(500, Int64(options.tickMs) / 8)
            writes.refillListingBudget()
            deleteStaleMemberRecords(now)
            updateRecordSizeLimit()
            if let own = gateway.live {
                leadership?.renew(own, for: options.maxSessionTimeoutMs, now: now)
            }
            leadership?.expireSessionsAndZnodes(now)
            if status.isSynchronized, restoreWaitLeft(now) == 0 { leadership?.endRestoreWait(now) }
            openGatewaySession(now)
            expireRequests(now)
            endKeepalives(dueAt: now)
            retryKeepalives(now)
            sweepKeys(now)
            // A snapshot may have become due while the last one was written.
            if status.isSynchronized { snapshotIfDue() }
            beginReads(now)
        }
        performPendingEffects(now)
    }

    /// Performs the effects of the protocol until there are no more.
    func performPendingEffects(_ now: Milliseconds) {
        // Performing an effect may call this method again. The loop of the first call then performs
        // the new effects too.
        guard !isSettling else { return }
        isSettling = true
        defer { isSettling = false }
        repeat {
            if peer.state.hasEffects {
                // Taking the last one moves an effect. A loop over the array would copy it.
                var effects = peer.takeEffects()
                effects.reverse()
                while let effect = effects.popLast() { perform(effect, now) }
                peer.recycle(consume effects)
            }
            reads.expire(now)
            guard reads.haveEnded else { continue }
            for (completion, outcome) in reads.takeEnded() {
                completeRead(completion, outcome: outcome, now: now)
                environment.continueWork()
            }
        } while peer.state.hasEffects || reads.haveEnded
    }

    /// By how much a write may exceed the default limits now. A member that could not read it would
    /// never synchronize again.
    package private(set) var extraBytes = 0 { didSet { updateLeadershipLimits() } }

    func updateLeadershipLimits() {
        leadership?.setLimits(refusesGrowth: refusesGrowth, extraBytes: extraBytes)
    }

    func updateRecordSizeLimit() {
        guard options.extraBytes > 0 else { return }
        // Every Aviary reads large records. For ZooKeeper, the operator must confirm it.
        let tree = served.view()
        let isAgreed =
            options.isExtraConfirmed || otherMembers.allSatisfy { kinds.isAviary($0, in: tree) }
        extraBytes = isAgreed ? options.extraBytes : 0
    }

    /// See `ReplicaEnvironment.expectWork`.
    package func expectWork(microseconds: Int) {
        environment.expectWork(microseconds: microseconds)
    }

    /// Call this between the many short steps of long work, so that heartbeats can be sent.
    package func continueWork() { environment.continueWork() }

    /// How many bytes of a leader's state have arrived; nil unless one is being received.
    package var receivedBytes: Int? { incoming?.receivedBytes }
    /// When the last PING of a leader was read.
    package var pingedAt: Milliseconds? { used.reportedAt }
    package var pendingCount: Int { writes.pendingCount }
    package var parkedCount: Int { writes.parkedCount }
    /// The session under which this node writes; nil if it is not open.
    package var gatewaySession: SessionID? { gateway.live }

    /// Ends everything that waits, because the node stops.
    @export(interface)
    package func stop() {
        isStopping = true
        for write in writes.takeAll() {
            completeWrite(write, write.sentIn == nil ? .unavailable(.stopping) : .unknown)
        }
        endKeepalives()
        retryKeepalives(peer.state.now)
        reads.abandonAll()
        for (completion, outcome) in reads.takeEnded() {
            completeRead(completion, outcome: outcome, now: peer.state.now)
        }
    }
}

extension Replica {
    /// `committedBefore` is the last transaction that was committed before the present step.
    @export(interface)
    package func checkInvariants(committedBefore: Zxid) throws(InvariantViolation) {
        let peer = peer
        try peer.checkInvariants(committedBefore: committedBefore)
        try writes.checkInvariants()
        try invariant(!peer.state.hasEffects, "each step performs its effects")
        try invariant(status.phase == peer.status.phase, "each change of the phase is reported")
        let leads = status.role == .leading && status.isSynchronized
        try invariant((leadership != nil) == leads, "exactly an established leader proposes")
        guard status.isSynchronized else { return }
        try invariant(incoming == nil, "a synchronized node receives no state")
        try invariant(
            served.read { $0.lastApplied } == peer.state.log.lastCommitted,
            "a synchronized node serves all that it has committed")
    }
}
