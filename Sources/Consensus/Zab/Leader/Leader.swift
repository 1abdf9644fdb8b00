import Basics
import DequeModule
import Jute

/// The role of a leader, from the choice of an epoch to the broadcast.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Discovery" to "Requests".
struct Leader: Sendable {
    enum Phase: Equatable {
        /// Waits for FOLLOWERINFO of a quorum.
        case discovery(ReportedEpochs)
        /// LEADERINFO sent: waits for ACKEPOCH of a quorum.
        case promising(Epoch)
        /// NEWLEADER sent: waits for its ACK from a quorum.
        case synchronization(Epoch)
        case broadcast(Epoch)
    }

    /// The voters that have sent their acceptedEpoch, this server included.
    struct ReportedEpochs: Equatable {
        let voters: Set<PeerID>
        /// The new epoch must be higher than this one.
        let highestEpoch: Epoch

        func adding(_ voter: PeerID, accepted: Epoch) -> ReportedEpochs {
            ReportedEpochs(voters: voters.union([voter]), highestEpoch: max(highestEpoch, accepted))
        }
    }

    /// The connection of a learner. It is copied for each packet, so it contains no strings.
    struct Follower: Sendable {
        enum Stage: Equatable {
            case connected
            /// FOLLOWERINFO received.
            case introduced
            /// LEADERINFO sent.
            case promising
            /// ACKEPOCH received. `last` is the end of the learner's log.
            case promised(last: Zxid, AckEpoch)
            /// The learner gets what it lacks, in batches. If it gets the whole state first, the
            /// batches contain the transactions that were committed while the state was sent.
            /// Everything up to `sent` is already queued.
            case loading(sent: Zxid)
            /// Everything up to NEWLEADER is queued. Each new proposal and each new COMMIT is sent
            /// immediately.
            case synchronizing
            /// NEWLEADER acknowledged.
            case acknowledged
            /// UPTODATE sent.
            case active
        }

        var id: PeerID?
        var observes = false
        /// Whether the learner is a ZooKeeper server.
        var isOriginal = false
        /// Whether the learner is known to be an Aviary server with static members.
        var isStatic = false
        var stage = Stage.connected
        /// Whether the learner has given a promise that can count for the quorum of a new epoch.
        var hasPromised = false
        var deadline: Milliseconds
        /// When bytes last arrived from the learner, or when it became active, by
        /// `HeartbeatClock.timeExcludingPauses`.
        var heardAt: Milliseconds = 0
        var sendsHeartbeats = false
        /// The last transaction that was sent before NEWLEADER. The ACK of NEWLEADER also
        /// acknowledges all transactions up to this one.
        var synchronizedThrough = Zxid.zero
        /// What the learner's synchronization has put on the network so far, at least.
        var transferredBytes: Int = 0
        /// The follower has everything up to this zxid on disk.
        var acknowledged = Zxid.zero
        /// The value of `acknowledged` at the time `progressedAt`; nil before the first check. If
        /// there are unacknowledged proposals, the follower must acknowledge the next one within a
        /// time limit after `progressedAt`.
        var acknowledgedBefore: Zxid?
        var progressedAt: Milliseconds = 0
        /// Number of PINGs since UPTODATE. A learner does not answer earlier PINGs.
        var pingsSent = 0
        var pingsAnswered = 0
        /// The number of the last PING with `Leader.filler`.
        var lastLargePing = 0
        /// In its answers to PINGs, the learner reports which sessions its clients have used. The
        /// reports of this learner are complete up to this time.
        var reportedAt: Milliseconds = 0
        /// The PING whose answer will advance `reportedAt`, and when it was sent.
        var nextReport: (number: Int, sentAt: Milliseconds)?

        /// Whether each new proposal and each new COMMIT is sent to the learner immediately.
        var isForwarding: Bool {
            switch stage {
            case .synchronizing, .acknowledged, .active: true
            case .connected, .introduced, .promising, .promised, .loading: false
            }
        }

        var getsHeartbeats: Bool { stage == .active && !isOriginal }

        /// Whether the follower's acknowledgements count. They count after it has acknowledged
        /// NEWLEADER.
        var countsForCommit: Bool { stage == .acknowledged || stage == .active }
    }

    var phase: Phase
    var followers = SmallMap<LearnerConnection, Follower>()
    var connections: [LearnerConnection] { followers.keys }
    /// Where the learners listen, see `LearnerInfo.line`.
    var servers: [LearnerConnection: Server] = [:]
    /// Learners that do not send an id get negative ids. This is the last of these ids.
    var lastInventedID: PeerID = -1

    /// This server's currentEpoch and last zxid when it was elected. A follower must not be ahead
    /// of them.
    let initialEnd: LogEnd
    let electedAt: Milliseconds
    /// The voters whose promises to follow the new epoch count, see `countPromise`.
    var promised: Set<PeerID> = []
    /// How many promises have arrived. The PINGs of `countPromise` contain this number.
    var promiseRound: UInt32 = 0
    /// The voters that have begun a later election, and have neither connected nor returned since.
    var inLaterElection: Set<PeerID> = []
    /// The learners that have got UPTODATE from this leader.
    var hasBeenFollowedBy: Set<PeerID> = []
    /// When each follower last left this established leader for an election.
    var departures: [PeerID: Milliseconds] = [:]
    /// See `checkNeedOfElection`.
    var needsElectionSince: Milliseconds?

    var nextZxid: Zxid = .zero
    var reads: Deque<ReadRound> = []
    /// SYNCs of ZooKeeper servers. Each is answered right after the commit of `zxid`.
    var orderedSyncs: Deque<(zxid: Zxid, connection: LearnerConnection)> = []

    /// Set when this leader begins to give its role to another server.
    var handover: Handover?

    /// Nil before this leader is established, and without a `silenceLimit`.
    var heartbeatClock: HeartbeatClock?
    var stall: Stall?

    var phaseDeadline: Milliseconds
    var nextPing: Milliseconds
    var nextQuorumCheck: Milliseconds
    /// The oldest uncommitted transaction. There is a time limit for its commit.
    var pending = Zxid.zero
    /// When the time limit for the commit of `pending` began. It begins again when a learner
    /// receives a part of the leader's whole state.
    var pendingSince: Milliseconds
    /// A transaction that was the newest one at this time. It shows how long a write waits in all.
    var sample: (zxid: Zxid, since: Milliseconds) = (.zero, 0)

    init(_ state: inout PeerState) {
        initialEnd = state.end
        electedAt = state.now
        // The next change of the members must have a higher version, even if all data were lost.
        let epochOfMembers = state.memberships?.newest.version.epoch ?? 0
        let highestEpoch = max(state.acceptedEpoch, state.highestPromiseHeard, epochOfMembers)
        phase = .discovery(ReportedEpochs(voters: [state.id], highestEpoch: highestEpoch))
        phaseDeadline = state.now + state.timing.introductionPeriod
        nextPing = state.now + state.timing.pingInterval
        nextQuorumCheck = state.now + state.timing.tickTime
        pendingSince = state.now
        promised = [state.id]
        state.stall.end()
        state.perform(.listen)
    }

    var epoch: Epoch? {
        switch phase {
        case .discovery: nil
        case .promising(let epoch), .synchronization(let epoch), .broadcast(let epoch): epoch
        }
    }

    var isEstablished: Bool {
        if case .broadcast = phase { true } else { false }
    }

    var statusPhase: Status.Phase {
        switch phase {
        case .discovery, .promising: .discovery
        case .synchronization: .synchronization
        case .broadcast: .broadcast
        }
    }

    var nextDeadline: Milliseconds {
        let end = isEstablished ? handover?.deadline ?? .max : phaseDeadline
        return min(nextPing, nextQuorumCheck, heartbeatClock?.nextHeartbeat ?? .max, end)
    }

    // MARK: Connections

    mutating func connected(_ connection: LearnerConnection, _ state: inout PeerState) {
        followers[connection] = Follower(
            deadline: state.now + state.timing.initPeriod + state.timing.syncPeriod)
    }

    @discardableResult
    private mutating func remove(_ connection: LearnerConnection) -> Follower? {
        servers[connection] = nil
        return followers.removeValue(forKey: connection)
    }

    mutating func closed(
        _ connection: LearnerConnection, _ state: inout PeerState
    ) throws(RoleEnded) {
        recordLateLearner(of: connection, &state)
        let id = remove(connection)?.id
        if let id, id == handover?.successor { throw endOfHandover }
        if isEstablished { try checkQuorum(&state) } else { try checkNeedOfElection(&state) }
    }

    /// Called when a learner disconnects, or is too slow. Remembers the learner if it is late with
    /// its report of the sessions in use, see `Peer.takeLateLearners`. This method is not called
    /// if the leader disconnects a silent learner. Sessions that were used only through that learner
    /// can then expire, as in ZooKeeper.
    func recordLateLearner(of connection: LearnerConnection, _ state: inout PeerState) {
        guard let follower = followers[connection], follower.stage == .active,
            state.now - follower.reportedAt > state.timing.tickTime
        else { return }
        // An invented id is negative, and changes with each connection.
        let id = max(follower.id ?? -1, -1)
        if !state.lateLearners.contains(id) { state.lateLearners.append(id) }
    }

    mutating func close(
        _ connection: LearnerConnection, reason: String, state: inout PeerState
    ) {
        remove(connection)
        state.perform(.close(connection, reason: reason))
    }

    mutating func endRole(_ state: inout PeerState) {
        for connection in connections {
            close(connection, reason: "leadership ended", state: &state)
        }
        state.perform(.stopListening)
        state.perform(.readsAbandoned)
    }

    /// Called when a part of a packet has arrived. On a slow network, a large packet can delay the
    /// learner's heartbeats.
    mutating func didReceivePartialPacket(_ connection: LearnerConnection, _ state: PeerState) {
        followers[connection]?.heardAt = heartbeatClock?.timeExcludingPauses(state.now) ?? state.now
    }

    /// Extends the deadline of a learner that is receiving the leader's state.
    mutating func extendTransferDeadline(_ connection: LearnerConnection, _ state: inout PeerState)
    {
        guard let follower = followers[connection], case .loading = follower.stage else { return }
        followers[connection]?.deadline = state.now + state.timing.initPeriod
        pendingSince = state.now
        guard !isEstablished, !follower.observes else { return }
        phaseDeadline = state.now + state.timing.initPeriod
        // Followers that have acknowledged NEWLEADER wait for UPTODATE, and send nothing. So their
        // deadlines are extended too.
        for other in connections where followers[other]?.stage == .acknowledged {
            followers[other]?.deadline = phaseDeadline
        }
    }

    mutating func receive(
        _ packet: QuorumPacket, from connection: LearnerConnection, _ state: inout PeerState
    ) throws(RoleEnded) {
        guard var follower = followers[connection] else { return }
        switch follower.stage {
        case .connected:
            try receiveLearnerInfo(packet, connection: connection, state: &state)
        case .promising:
            receiveAckEpoch(packet, connection: connection, state: &state)
        case .promised where packet.kind == .ping:
            confirmPromise(packet, of: follower)
        case .loading where packet.kind == .ping, .synchronizing where packet.kind == .ping:
            // A late answer to a PING of `countPromise`.
            return
        case .synchronizing:
            receiveNewLeaderAck(packet, connection: connection, state: &state)
        case .acknowledged, .active:
            // A learner also sends heartbeats if it reads nothing.
            if packet.kind != .heartbeat { follower.deadline = state.now + state.timing.syncPeriod }
            follower.heardAt = heartbeatClock?.timeExcludingPauses(state.now) ?? state.now
            followers[connection] = follower
            return receiveBroadcast(packet, connection: connection, state: &state)
        case .introduced, .promised, .loading:
            close(connection, reason: "\(packet.kind) before its turn", state: &state)
        }
        try advancePhase(&state)
    }

    // MARK: Progress

    /// Does everything that has become possible: chooses the epoch, saves it as currentEpoch, and
    /// brings the followers up to date.
    mutating func advancePhase(_ state: inout PeerState) throws(RoleEnded) {
        if case .discovery(let heard) = phase, state.ensemble.quorum.isQuorum(heard.voters) {
            let epoch = heard.highestEpoch + 1
            guard epoch <= Epoch(Int32.max) else { throw RoleEnded("the epochs are used up") }
            state.setAcceptedEpoch(epoch)
            phase = .promising(epoch)
            phaseDeadline = state.now + state.timing.initPeriod
        }
        if let epoch {
            sendLeaderInfo(epoch, &state)
        }
        if case .promising(let epoch) = phase, state.ensemble.quorum.isQuorum(promised) {
            state.setCurrentEpoch(epoch)
            nextZxid = Zxid(epoch: epoch, counter: 1)
            phase = .synchronization(epoch)
            phaseDeadline = state.now + state.timing.initPeriod
        }
        switch phase {
        case .discovery, .promising:
            break
        case .synchronization(let epoch):
            synchronizeFollowers(epoch, &state)
            if state.ensemble.quorum.isQuorum(newLeaderAcknowledgements(state)) {
                establish(epoch, &state)
            }
        case .broadcast(let epoch):
            synchronizeFollowers(epoch, &state)
            activateFollowers(&state)
        }
    }

    private mutating func sendLeaderInfo(_ epoch: Epoch, _ state: inout PeerState) {
        for connection in connections where followers[connection]?.stage == .introduced {
            followers[connection]?.stage = .promising
            state.perform(
                .send(
                    QuorumPacket(
                        .leaderInfo, zxid: Zxid(epoch: epoch, counter: 0), data: LeaderInfo.data,
                        identities: Leader.filler),
                    connection))
        }
    }

    /// The voters whose disks contain the whole initial log of this leader. This server is one
    /// of them if its own disk contains this log.
    private func newLeaderAcknowledgements(_ state: PeerState) -> Set<PeerID> {
        var acknowledged: Set<PeerID> = state.log.durable >= initialEnd.zxid ? [state.id] : []
        for follower in followers.values where follower.stage == .acknowledged {
            if let id = follower.id, !follower.observes { acknowledged.insert(id) }
        }
        return acknowledged
    }

    private mutating func establish(_ epoch: Epoch, _ state: inout PeerState) {
        assert(phase == .synchronization(epoch), "broadcast follows the synchronization")
        phase = .broadcast(epoch)
        heartbeatClock = state.timing.silenceLimit.map { HeartbeatClock(limit: $0, now: state.now) }
        state.heartbeatGaps.resume(
            with: state.id, inherits: state.stallTimeout.expectsTransfer, state.now)
        while state.log.hasUncommitted {
            state.deliverNext()
        }
        state.updateMembers { members in
            members.commit(members.newest)
            members.forgetUnconfirmedChanges()
        }
        closeDisplacedLearners(&state)
        activateFollowers(&state)
        // This server was elected only because it has a change that removes it, or because it has
        // the newest log. The followers need a moment to receive UPTODATE.
        if !state.mayLead(state.id) {
            handover = Handover(deadline: state.now + state.timing.finalizeWait)
        }
    }

    private mutating func activateFollowers(_ state: inout PeerState) {
        for connection in connections where followers[connection]?.stage == .acknowledged {
            followers[connection]?.stage = .active
            if let id = followers[connection]?.id { hasBeenFollowedBy.insert(id) }
            followers[connection]?.reportedAt = state.now
            followers[connection]?.deadline = state.now + state.timing.syncPeriod
            state.perform(.send(QuorumPacket(.upToDate, zxid: .untrusted), connection))
            didReceivePartialPacket(connection, state)
            sendHeartbeat(connection, &state)
        }
    }

    // MARK: For operators

    func learners() -> [(id: PeerID, acknowledged: Zxid, isActive: Bool)] {
        connections.compactMap { connection in
            guard let follower = followers[connection], let id = follower.id else { return nil }
            return (id, follower.acknowledged, follower.stage == .active)
        }
    }

    /// See `Peer.sessionsReportedThrough`.
    func sessionsReportedThrough(now: Milliseconds) -> Milliseconds {
        followers.values.reduce(now) { $1.stage == .active ? min($0, $1.reportedAt) : $0 }
    }
}
