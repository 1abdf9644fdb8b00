import Jute

/// The role of a follower or observer.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Rules for a learner".
struct Learner: Sendable {
    enum Phase: Equatable {
        /// Connecting. The leader may not be listening yet.
        case connecting(retryAt: Milliseconds?)
        /// FOLLOWERINFO sent.
        case discovery
        /// ACKEPOCH sent. The next packet is DIFF, TRUNC or SNAP.
        case choosing(Epoch)
        /// A ZooKeeper leader has sent a doubtful TRUNC. See `receiveAfterTrunc`.
        case behindTrunc(Epoch)
        case synchronization(Epoch, Stage)
        case broadcast(Epoch)
    }

    enum Stage: Equatable {
        /// Waiting for the log to be cut.
        case truncating
        /// Waiting for the rest of the leader's state, which has this zxid.
        case receivingSnapshot(Zxid)
        /// Waiting until the received state has replaced the old state on disk.
        case installingSnapshot(Zxid)
        /// Receiving transactions, until NEWLEADER.
        case collecting
        /// NEWLEADER received. Waiting until everything up to this zxid is on disk
        /// (ZOOKEEPER-4646).
        case persisting(Zxid)
        /// NEWLEADER acknowledged. Waiting for UPTODATE.
        case acknowledged
    }

    let leader: PeerID
    /// Whether this server gets only committed transactions, and acknowledges none. If the members
    /// can change, an observer gets and acknowledges everything, like a voter, and the leader does
    /// not count it. So it can become a voter without a new connection.
    let observes: Bool
    var phase: Phase = .connecting(retryAt: nil)
    var synchronizedBy: Status.Synchronization?
    var isLedByAviary = false
    var leaderCopiesACLs: Bool = false
    /// Packets that arrived while this server was waiting for its disk or for the leader's state.
    /// They are handled later, in order.
    var waiting: [QuorumPacket] = []
    /// Whether the leader's state has replaced this server's state on disk. Until
    /// `isLeaderEstablished`, clients still read the old state.
    var hasSnapshot = false
    /// Whether a quorum is known to have the leader's log. Until then, the leader's state and
    /// its COMMITs may still be lost.
    var isLeaderEstablished = false
    /// Whether this server has committed transactions that the leader's log lacks.
    var losesTransactions = false
    /// The ends of the epochs in the leader's log; nil for a ZooKeeper leader.
    var leaderEnds: EpochEnds?
    /// The members in NEWLEADER.
    var leaderMembers: Membership?
    /// Whether the ACKEPOCH on this connection asked for the leader's whole state.
    var asksForSnapshot = false
    /// The last COMMIT received. Invariant: never behind `log.lastCommitted`.
    var commitReceived: Zxid
    /// The last transaction acknowledged to this leader.
    var acknowledged: Zxid
    var deadline: Milliseconds
    /// Why this server cannot follow the leader. The role ends at `deadline`.
    var refusal: RoleEnded?
    var connectUntil: Milliseconds
    /// From this time on, this server obeys a ZooKeeper leader that cuts its own proposals.
    var cutsOwnEpochAt: Milliseconds?
    var monitor: Monitor?
    /// Nil for a ZooKeeper leader, and if one of the two servers has no `silenceLimit`.
    var watch: LeaderWaitMonitor?
    /// Whether a voter has begun a new election since this leader was chosen.
    var knowsOfLaterElection: Bool = false

    init(leader: PeerID, state: inout PeerState) {
        self.leader = leader
        observes = !state.isVoter && state.memberships == nil
        commitReceived = state.log.lastCommitted
        acknowledged = state.log.lastCommitted
        connectUntil = state.now + state.timing.leaderConnectPeriod
        deadline = state.now + state.timing.initPeriod
        if !state.reachability.isZooKeeper(leader) {
            watch = LeaderWaitMonitor(state.timing, now: state.now)
        }
        state.stall.follow(leader, state.timing, now: state.now)
        state.perform(.connect(to: leader))
    }

    func nextDeadline(_ state: PeerState) -> Milliseconds {
        if case .connecting(let retryAt?) = phase { return min(retryAt, deadline) }
        return min(deadline, nextHeartbeatCheck(state), watch?.nextMeasurement ?? .max)
    }

    var statusPhase: Status.Phase {
        switch phase {
        case .connecting, .discovery, .choosing, .behindTrunc: .discovery
        case .synchronization: .synchronization
        case .broadcast: .broadcast
        }
    }

    /// The leader's epoch, once the leader has sent it.
    var epoch: Epoch? {
        switch phase {
        case .connecting, .discovery: nil
        case .choosing(let epoch), .behindTrunc(let epoch), .synchronization(let epoch, _),
            .broadcast(let epoch):
            epoch
        }
    }

    // MARK: Time and connection

    mutating func tick(_ state: inout PeerState) throws(RoleEnded) {
        guard state.now < deadline else {
            throw refusal ?? RoleEnded("leader \(leader) is silent")
        }
        try checkLeaderHeartbeats(&state)
        try checkLeaderWait(&state)
        if case .connecting(let retryAt?) = phase, state.now >= retryAt {
            guard state.ensemble.voters.contains(leader) else {
                throw RoleEnded("server \(leader) is no longer a voter")
            }
            phase = .connecting(retryAt: nil)
            state.perform(.connect(to: leader))
        }
    }

    /// Extends the deadline, because the leader has sent something, perhaps only a part of a
    /// packet or of its state.
    mutating func didHearLeader(_ state: inout PeerState) {
        noteHeartbeatGap(&state)
        // The whole discovery has one limit. Otherwise a leader with a slow disk or a lossy link
        // could use up the limit at each step.
        if statusPhase == .discovery {
            watch?.noteDiscoveryStep(state.now)
        } else {
            watch?.restart(state.now)
        }
        // A ZooKeeper leader sends no PINGs before a quorum has acknowledged NEWLEADER. So until
        // UPTODATE, the longer time limit applies (rule 7 in quorum-protocol.md).
        if case .broadcast = phase {
            deadline = state.now + state.timing.syncPeriod
        } else {
            deadline = state.now + state.timing.initPeriod
        }
    }

    mutating func connected(_ state: inout PeerState) throws(RoleEnded) {
        guard case .connecting = phase else { throw RoleEnded("connected twice") }
        phase = .discovery
        didHearLeader(&state)
        // A version with the counter 0 is no change. After a restore, it may be above the leader's.
        let version = state.memberships?.committed.version ?? .zero
        var info = LearnerInfo(
            id: state.id, configVersion: version.beginsEpoch ? 0 : version.rawValue)
        info.line = state.memberships?.own?.description
        // With an outdated address, this server may have reached the leader of another ensemble.
        info.ensemble = state.committedName ?? state.namesInVotes[leader]
        info.clusterName = state.clusterName
        info.obeysAccessList = true
        state.perform(
            .sendToLeader(
                QuorumPacket(
                    observes ? .observerInfo : .followerInfo,
                    zxid: Zxid(epoch: max(0, state.acceptedEpoch), counter: 0),
                    data: info.data)))
    }

    /// Whether this server is connected, but its synchronization has not begun.
    private var awaitsSynchronization: Bool {
        switch phase {
        case .discovery, .choosing, .behindTrunc: true
        case .connecting, .synchronization, .broadcast: false
        }
    }

    mutating func disconnected(_ state: inout PeerState) throws(RoleEnded) {
        // If the two servers disagree about the members or the ensemble, each attempt is refused at
        // once.
        if awaitsSynchronization,
            let earlier = exchange(&state.refusedAt, with: state.now), state.now - earlier < 1_000
        {
            refusal = RoleEnded("leader \(leader) refuses this server; its log says why")
            phase = .connecting(retryAt: nil)
            deadline = state.now + 500
            return
        }
        guard case .connecting = phase, state.now < connectUntil else {
            throw RoleEnded("lost the connection to leader \(leader)")
        }
        // Usually the leader listens a millisecond later. So the first pauses are short.
        let waited = state.timing.leaderConnectPeriod - (connectUntil - state.now)
        phase = .connecting(
            retryAt: state.now + min(max(1, waited), state.timing.leaderConnectDelay))
    }

    /// Disconnects now, and ends the role a tick later. The next election will find the same
    /// leader, so without this pause the same attempt would fail many times a second.
    mutating func refuseLeader(_ reason: String, _ state: inout PeerState) {
        endRole(&state)
        refusal = RoleEnded(reason)
        phase = .connecting(retryAt: nil)
        deadline = state.now + state.timing.tickTime
    }

    // MARK: Packets

    mutating func receive(_ packet: QuorumPacket, _ state: inout PeerState) throws(RoleEnded) {
        didHearLeader(&state)
        switch phase {
        case .connecting:
            throw RoleEnded("\(packet.kind) before the connection")
        case .discovery:
            try receiveLeaderInfo(packet, &state)
        case .behindTrunc:
            try receiveAfterTrunc(packet, &state)
        case .choosing where packet.kind == .ping:
            // The leader asks whether this server still has its promise (`Leader.countPromise`).
            state.perform(.sendToLeader(QuorumPacket(.ping, zxid: packet.zxid)))
        case .choosing(let epoch):
            try chooseSynchronization(packet, epoch: epoch, state: &state)
        case .synchronization(_, .truncating), .synchronization(_, .receivingSnapshot),
            .synchronization(_, .installingSnapshot), .synchronization(_, .persisting):
            waiting.append(packet)
        case .synchronization(let epoch, .collecting), .synchronization(let epoch, .acknowledged):
            try receiveSyncPacket(packet, epoch: epoch, state: &state)
        case .broadcast:
            try receiveBroadcast(packet, &state)
        }
    }

    /// Called when this server stops following the leader. If it was receiving the leader's whole
    /// state, it discards this state. This server restarts if the leader's state may already be on
    /// the disk, because clients may still read the old state. After the restart, memory and disk
    /// agree again (rule 5 in quorum-protocol.md).
    mutating func endRole(_ state: inout PeerState) {
        state.perform(.disconnectFromLeader)
        switch phase {
        case .synchronization(_, .receivingSnapshot):
            state.perform(.discardSnapshot)
        case .synchronization(_, .installingSnapshot):
            state.perform(.restart(reason: "the leader was lost while its state was taken over"))
        case .synchronization where hasSnapshot:
            // Unless the leader was established, this server may have applied transactions to the
            // leader's state that were never committed.
            state.perform(.restart(reason: "the leader was lost during the synchronization"))
        case .connecting, .discovery, .choosing, .behindTrunc, .synchronization, .broadcast:
            break
        }
    }
}

extension Learner {
    func checkInvariants(_ state: PeerState) throws(InvariantViolation) {
        let log = state.log
        try invariant(leader != state.id, "a server does not follow itself")
        try invariant(epoch ?? .min <= state.acceptedEpoch, "the leader's epoch is promised")
        guard case .broadcast(let epoch) = phase else {
            return try invariant(monitor == nil, "heartbeats begin with UPTODATE")
        }
        try invariant(epoch == state.currentEpoch, "a learner has entered its leader's epoch")
        try invariant(state.integrity == .trusted, "a synchronized learner has all its data")
        try invariant(log.lastCommitted <= commitReceived, "only commits are delivered")
        try invariant(commitReceived <= log.lastLogged, "only proposals are committed")
        try invariant(acknowledged <= log.durable, "only durable proposals are acknowledged")
        try invariant(waiting.isEmpty, "no packet waits after the synchronization")
    }
}
