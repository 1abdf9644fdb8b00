import DequeModule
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
        /// each lane of `ClosingQueue`.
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

    package internal(set) var peer: Peer
    package let served: ServedTree
    /// The node's role and phase. It changes later than `peer.status`: only when all earlier
    /// effects are performed, for example when earlier transactions are applied.
    package internal(set) var status: Status
    let options: Options
    let exactAfter: Zxid
    unowned let environment: any ReplicaEnvironment
    var random: any RandomNumberGenerator & Sendable

    // These properties are used while this node leads.
    var preparer = RequestPreparer()
    var tracker: SessionTracker
    var closings: ClosingQueue
    var nextSweep: Milliseconds = 0
    var expiries: ExpirySchedule?
    /// The last transaction of the previous sweep. A sweep deletes empty containers and expired TTL
    /// znodes. The next sweep does not begin before this transaction is committed.
    var lastSwept = Zxid.zero
    /// Transactions that this leader has proposed and that are not committed yet, in order.
    var prepared: Deque<TxnRecord> = []
    /// Whether this node leads, and its tree has all transactions of earlier epochs. Only then can
    /// the node validate requests.
    var canPropose = false

    // A leader's whole state: `loader` reads the bytes as they arrive, and `staged` is the complete
    // state until clients can read it.
    var loader: SnapshotLoader?
    var staged: DataTree?
    var stagedZxid = Zxid.zero
    /// Whether the staged state is exact, not fuzzy. Only an Aviary leader sends exact states.
    var isStagedExact = false
    /// The digest that an Aviary leader has sent with its state.
    var stagedDigest: UInt64?
    /// The epoch of the last transaction whose digest was compared with the served tree.
    var comparedEpoch: Epoch
    /// Whether the served state may be wrong.
    var isDistrusted = false
    /// How many bytes of the leader's state have arrived. Nil again when the state is served or
    /// discarded.
    package internal(set) var receivedBytes: Int?
    /// The state that this node has started from; nil once a leader's state has replaced it.
    var stateAtStart: (zxid: Zxid, members: Membership?)?

    // Writes of this node: those in `pending` were sent and have no answer yet, and those in
    // `parked` cannot be sent yet.
    var pending: [RequestKey: PendingWrite] = [:]
    var parked: [PendingWrite] = []
    /// The size of the large subtrees that recursive deletes have listed since the last housekeeping.
    var listedBytes = 0
    var numbers: RequestNumbers
    var gateway = GatewaySession.none
    var sessionIDs: SessionIDGenerator
    /// Client sessions under which this node writes. Cleared when a new leader is elected, because
    /// a new leader does not know which node uses which session.
    var owned: [SessionID: SessionStanding] = [:]
    /// The transaction that was last in the log when the current leader took over. After such a
    /// change, this node does not know where a session was used.
    var lastChange = Zxid.zero
    /// For each open session that changed its owner in the last minutes: the last logged
    /// transaction at that time.
    var moves: [SessionID: (after: Zxid, at: Milliseconds)] = [:]
    /// If `moves` has more sessions than this, old ones are removed.
    var mostMoves = 1_024
    var kinds = MemberKinds()
    /// When the last PING of a leader was read.
    package internal(set) var pingedAt: Milliseconds?
    var keySweep: KeySweep
    var reads = PendingReads()
    var keepalives = Keepalives()
    /// After the loss of a leader: until this time, renewals of sessions wait for the next one.
    var leaderExpectedBy = Milliseconds.min

    var used = UsedSessions()
    /// How many requests about a session the leader has not answered yet.
    var revalidations: [SessionID: Int] = [:]
    /// The leader's answers that `useAnswers` has not used yet: whether each session exists.
    var answered: [SessionID: Bool] = [:]
    var snapshots: SnapshotSchedule
    /// The state for the next snapshot. It is kept here until this node's disk has all of its
    /// transactions.
    var dueState: (tree: DataTree, ends: EpochEnds)?
    /// Whether a leader must refuse forwarded requests that make data grow, because a disk or the
    /// memory is full.
    package var refusesGrowth = false
    var isStopping = false
    private var isSettling = false
    package internal(set) var counters = Counters()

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
    ///   - served: The state up to `peer.state.history.lastCommitted`.
    ///   - options: The options from the configuration.
    ///   - environment: Sockets and disk. Must outlive the replica.
    ///   - random: The source of random numbers, real or seeded.
    ///   - clock: The time in milliseconds, for the ids of new sessions.
    ///   - exactAfter: The state may come from a fuzzy snapshot with some effects of transactions
    ///     up to this zxid. So only later digests can be compared (docs/internals/files.md, "Fuzzy
    ///     snapshots").
    ///   - sinceSnapshot: How much of the log was applied after the snapshot.
    package init(
        peer: Peer, served: ServedTree, options: Options, environment: any ReplicaEnvironment,
        random: any RandomNumberGenerator & Sendable, clock: Int64, exactAfter: Zxid = .zero,
        sinceSnapshot: SnapshotSchedule.Amount = SnapshotSchedule.Amount()
    ) {
        self.exactAfter = exactAfter
        self.peer = peer
        status = peer.status
        self.served = served
        comparedEpoch = served.read { $0.lastApplied.epoch }
        self.options = options
        self.environment = environment
        self.random = random
        tracker = SessionTracker(tickMs: Int64(options.tickMs))
        closings = ClosingQueue(ephemeralsAtOnce: options.ephemeralsAtOnce)
        keySweep = KeySweep(retention: options.keyRetentionMs)
        numbers = RequestNumbers(
            node: peer.state.id, after: .random(in: 0...0xFF_FFFF, using: &self.random))
        sessionIDs = SessionIDGenerator(serverID: peer.state.id, clockMs: clock)
        snapshots = SnapshotSchedule(options.snapshots, since: sinceSnapshot)
        snapshots.draw(znodes: served.read { $0.nodeCount }, using: &self.random)
        if case .mayHaveLost = peer.state.integrity { isDistrusted = true }
        stateAtStart = served.read { ($0.lastApplied, Membership(in: $0)) }
        served.write { setConfig(in: &$0) }
        learnLineage()
        learnLoggedLineage()
    }

    /// Asks the protocol a question. Before a plain call such as `peer.nextDeadline`, Swift copies
    /// all of `peer`, which is too slow for every request. `inout` only avoids this copy, so
    /// `question` must change nothing.
    func ask<Answer>(_ question: (inout Peer) -> Answer) -> Answer { question(&peer) }

    // MARK: Time

    package var nextDeadline: Milliseconds {
        answered.isEmpty ? min(ask { $0.nextDeadline }, reads.nextDeadline, nextHousekeeping) : 0
    }

    var nextHousekeeping: Milliseconds = 0

    /// Must be called at `nextDeadline` or earlier.
    package func tick(now: Milliseconds) {
        used.look(now: now, longest: Int64(options.tickMs) / 2)
        peer.step(.tick, now: now)
        useAnswers(now)
        if now >= nextHousekeeping {
            nextHousekeeping = now + min(500, Int64(options.tickMs) / 8)
            listedBytes = 0
            agreeOnSizes()
            keepSessions(now)
            openGateway(now)
            expireRequests(now)
            endKeepalives(dueAt: now)
            repeatKeepalives(now)
            sweepKeys(now)
            // A snapshot may have become due while the last one was written.
            if status.isSynchronized { snapshotIfDue() }
            beginReads(now)
        }
        settle(now)
    }

    /// Performs the effects of the protocol until there are no more.
    func settle(_ now: Milliseconds) {
        // Performing an effect may call this method again. The loop of the first call then performs
        // the new effects too.
        guard !isSettling else { return }
        isSettling = true
        defer { isSettling = false }
        while true {
            let effects = peer.takeEffects()
            let hadEffects = !effects.isEmpty
            if hadEffects {
                perform(effects.span, now)
                peer.recycle(consume effects)
            }
            reads.expire(now)
            let ended = reads.takeEnded()
            for (completion, outcome) in ended {
                end(completion, outcome, now)
                environment.continueWork()
            }
            if !hadEffects, ended.isEmpty { break }
        }
    }

    /// Performs effects in order. They are a span, because a loop over an array copies each one.
    private func perform(_ effects: Span<Effect>, _ now: Milliseconds) {
        for index in effects.indices { perform(effects[index], now) }
    }

    /// A part of a member's announcement.
    package static let largeRecordsMark: String = #""largeRecords":true"#

    /// By how much a write may exceed the default limits now. A member that could not read it would
    /// never synchronize again.
    package var extraBytes: Int { preparer.extraBytes }

    func agreeOnSizes() {
        guard options.extraBytes > 0 else { return }
        let members = otherMembers
        let isAgreed = kinds.allReadLargeRecords(
            members, in: served.view(), isConfirmed: options.isExtraConfirmed)
        preparer.extraBytes = isAgreed ? options.extraBytes : 0
    }

    package var pendingCount: Int { pending.count }
    package var parkedCount: Int { parked.count }
    /// The session under which this node writes; nil if it is not open.
    package var gatewaySession: SessionID? { gateway.live }

    /// Ends everything that waits, because the node stops.
    package func stop() {
        isStopping = true
        let waiting = parked + pending.values
        parked = []
        pending = [:]
        for write in waiting {
            end(write, write.sentIn == nil ? .unavailable(.stopping) : .unknown)
        }
        endKeepalives()
        repeatKeepalives(peer.state.now)
        reads.abandonAll()
        for (completion, outcome) in reads.takeEnded() {
            end(completion, outcome, peer.state.now)
        }
    }
}
