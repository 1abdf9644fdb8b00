import Jute
import Testing

@testable import Zab

/// One server in a test's hands: every input is a step, and what it says is kept in `effects`.
///
/// Nothing is performed on its own: the test says when the disk has synced, when the log is cut
/// and when a connection is made, so that every order of events can be written down.
struct PeerHarness {
    private(set) var peer: Peer
    private(set) var now: Milliseconds = 1000
    /// What the last step said.
    private(set) var effects: [Effect] = []
    private var lastConnection: LearnerConnection = 0
    /// Where the log was to be cut last.
    private var cut: Zxid?

    /// A server that is looking.
    init(
        id: PeerID = 1, of voters: Set<PeerID> = [1, 2, 3],
        log: [Proposal] = [], floor: Zxid = .zero, committed: Zxid = .zero,
        accepted: Epoch = 0, current: Epoch = 0, integrity: LogIntegrity = .trusted,
        limits: RecentLog.Limits = RecentLog.Limits(), maxLostTransactions: Int = .max,
        ensembleID: EnsembleID? = nil, isNameCommitted: Bool = true, hold: HoldReason? = nil,
        members: Membership? = nil, clusterName: String? = nil
    ) {
        peer = Peer(
            id: id,
            ensemble: EnsembleMembers(
                quorum: .majority(voters: voters), configText: Array("version=0".utf8)),
            memberships: members.map { MembershipState(committed: $0) }, clusterName: clusterName,
            timing: Timing(),
            log: RecentLog(
                floor: floor, proposals: log, lastCommitted: committed, limits: limits),
            acceptedEpoch: accepted, currentEpoch: current, integrity: integrity,
            maxLostTransactions: maxLostTransactions, now: now)
        if let ensembleID { peer.setEnsembleName(ensembleID, isCommitted: isNameCommitted) }
        step(.start(heldFor: hold))
    }

    @discardableResult
    mutating func step(_ input: (inout Peer, Milliseconds) -> Void) -> [Effect] {
        input(&peer, now)
        effects = peer.takeEffects()
        for case .replica(.truncateLog(let zxid)) in effects { cut = zxid }
        return effects
    }

    @discardableResult
    mutating func step(_ input: Input) -> [Effect] {
        step { peer, now in peer.step(input, now: now) }
    }

    /// Time passes, and the server is told as often as it wants to be.
    @discardableResult
    mutating func pass(_ duration: Milliseconds) -> [Effect] {
        let end = now + duration
        var all: [Effect] = []
        while peer.nextDeadline <= end {
            now = max(now + 1, peer.nextDeadline)
            all += step(.tick)
        }
        now = max(now, end)
        all += step(.tick)
        effects = all
        return all
    }

    /// Time passes, and the server is not told.
    mutating func standStill(for duration: Milliseconds) { now += duration }

    // MARK: Election

    @discardableResult
    mutating func hear(
        _ stand: Notification.State, for leader: PeerID, at zxid: Zxid = .zero, epoch: Epoch = 0,
        round: Int64 = 1, from sender: PeerID, _ ensemble: EnsembleID? = nil,
        replacing replaced: [EnsembleID] = [], candidateStatus: Notification.CandidateStatus? = nil
    ) -> [Effect] {
        let notification = Notification(
            state: stand, leader: leader, zxid: zxid, electionEpoch: round, peerEpoch: epoch,
            config: nil, ensemble: ensemble, replaced: replaced, candidateStatus: candidateStatus)
        return step(.notification(notification, from: sender))
    }

    /// An empty server speaks of empty disks.
    @discardableResult
    mutating func hear(
        _ stand: Notification.State, asking question: UInt64 = 0, answering answer: UInt64 = 0,
        accepted: Epoch = 0, from sender: PeerID
    ) -> [Effect] {
        let notification = Notification(
            state: stand, leader: sender, zxid: .untrusted, electionEpoch: 1, peerEpoch: -1,
            config: nil,
            emptiness: Notification.Emptiness(
                question: question, answer: answer, acceptedEpoch: accepted))
        return step(.notification(notification, from: sender))
    }

    /// Every other voter votes for this server.
    mutating func winElection() {
        let vote = Vote(
            leader: peer.state.id, zxid: peer.state.log.lastLogged,
            peerEpoch: peer.state.currentEpoch)
        for voter in peer.state.ensemble.sortedVoters where voter != peer.state.id {
            hear(
                .looking, for: vote.leader, at: vote.zxid, epoch: vote.peerEpoch,
                round: peer.logicalClock, from: voter)
        }
    }

    /// Every other voter says that it follows this leader, which says that it leads.
    mutating func joinQuorum(of leader: PeerID, epoch: Epoch = 1) {
        for voter in peer.state.ensemble.sortedVoters where voter != peer.state.id {
            hear(
                voter == leader ? .leading : .following, for: leader, epoch: epoch, round: 50,
                from: voter)
        }
    }

    // MARK: Disk

    /// The log has everything on disk.
    @discardableResult
    mutating func sync(generation: Int? = nil) -> [Effect] {
        let last = peer.state.log.lastLogged
        let generation = generation ?? peer.state.generation
        return step(.logged(through: last, generation: generation))
    }

    @discardableResult
    mutating func drain() -> [Effect] {
        step(.drained)
    }

    @discardableResult
    mutating func truncated(succeeded: Bool = true) -> [Effect] {
        guard succeeded, let cut else { return step(.truncated(.needsSnapshot)) }
        return step(.truncated(.truncated(last: cut, reload: false)))
    }

    // MARK: Learner

    @discardableResult
    mutating func connect() -> [Effect] {
        step(.connectedToLeader)
    }

    @discardableResult
    mutating func disconnect() -> [Effect] {
        step(.disconnectedFromLeader)
    }

    @discardableResult
    mutating func receive(
        _ kind: QuorumPacket.Kind, _ zxid: Zxid, data: [UInt8]? = nil
    ) -> [Effect] {
        let isTransaction = kind == .proposal || kind == .inform
        let proposal = data.map { Proposal(zxid: zxid, payload: $0) }
        let packet = QuorumPacket(
            kind, zxid: zxid, data: data, checksum: isTransaction ? proposal?.checksum : nil)
        return step(.fromLeader(packet))
    }

    @discardableResult
    mutating func receive(_ proposal: Proposal) -> [Effect] {
        receive(.proposal, proposal.zxid, data: proposal.payload)
    }

    /// PROPOSAL and COMMIT of each.
    mutating func receiveCommitted(_ proposals: [Proposal]) {
        for proposal in proposals {
            receive(proposal)
            receive(.commit, proposal.zxid)
        }
    }

    /// Up to ACKEPOCH.
    @discardableResult
    mutating func discover(epoch: Epoch, leader: PeerID = 3) -> [Effect] {
        joinQuorum(of: leader, epoch: epoch)
        connect()
        return receive(.leaderInfo, zxid(epoch, 0), data: [0, 1, 0, 0])
    }

    /// Up to UPTODATE, with an empty DIFF.
    mutating func follow(epoch: Epoch, leader: PeerID = 3) {
        discover(epoch: epoch, leader: leader)
        receive(.diff, peer.state.log.lastLogged)
        receive(.newLeader, zxid(epoch, 0))
        receive(.upToDate, .untrusted)
    }

    /// The whole state comes, at once, and is made the durable one.
    mutating func takeSnapshot(at zxid: Zxid, ends: EpochEnds? = nil) {
        receiveSnapshot(at: zxid, ends: ends)
        installSnapshot()
    }

    @discardableResult
    mutating func receiveSnapshot(at zxid: Zxid, ends: EpochEnds? = nil) -> [Effect] {
        receive(.snap, zxid, data: ends?.snapshotData)
        return step(.snapshotReceived)
    }

    @discardableResult
    mutating func installSnapshot() -> [Effect] {
        step(.snapshotInstalled)
    }

    // MARK: Leader

    /// FOLLOWERINFO on a new connection.
    @discardableResult
    mutating func introduce(
        _ id: PeerID, accepted: Epoch = 0, observes: Bool = false
    ) -> LearnerConnection {
        lastConnection += 1
        let connection = lastConnection
        step(.learnerConnected(connection))
        let info = LearnerInfo(id: id, configVersion: 0)
        receive(
            observes ? .observerInfo : .followerInfo, zxid(accepted, 0), data: info.data,
            on: connection)
        return connection
    }

    @discardableResult
    mutating func receive(
        _ kind: QuorumPacket.Kind, _ zxid: Zxid, data: [UInt8]? = nil,
        on connection: LearnerConnection
    ) -> [Effect] {
        step(.fromLearner(QuorumPacket(kind, zxid: zxid, data: data), connection))
    }

    /// A learner has taken what was sent to it.
    @discardableResult
    mutating func ready(_ connection: LearnerConnection) -> [Effect] {
        step(.learnerReady(connection))
    }

    /// ACKEPOCH, as from a server of the original; with `ends` as from one of Aviary's.
    @discardableResult
    mutating func promise(
        current: Int32, last: Zxid, ends: EpochEnds? = nil, on connection: LearnerConnection
    ) -> [Effect] {
        var data = JuteWriter(reserving: 4)
        data.write(int: current)
        let told = ends.map {
            AckEpoch(currentEpoch: Epoch(current), ends: $0, needsSnapshot: false).data
        }
        return receive(.ackEpoch, last, data: told ?? data.bytes, on: connection)
    }

    @discardableResult
    mutating func acknowledge(
        _ zxid: Zxid, on connection: LearnerConnection
    ) -> [Effect] {
        receive(.ack, zxid, on: connection)
    }

    /// Elects this server and establishes it with each given follower, which has its whole history.
    mutating func lead(with followers: [PeerID]) -> [LearnerConnection] {
        winElection()
        let accepted = peer.state.acceptedEpoch
        let current = Int32(peer.state.currentEpoch)
        let last = peer.state.log.lastLogged
        let connections = followers.map { introduce($0, accepted: accepted) }
        for connection in connections {
            promise(current: current, last: last, on: connection)
        }
        for connection in connections {
            acknowledge(zxid(peer.state.currentEpoch, 0), on: connection)
        }
        return connections
    }

    /// An established leader takes a learner in, up to UPTODATE.
    mutating func admit(
        _ id: PeerID, last: Zxid, ends: EpochEnds? = nil, observes: Bool = false
    ) -> LearnerConnection {
        let epoch = peer.state.currentEpoch
        let connection = introduce(id, accepted: epoch, observes: observes)
        promise(current: -1, last: last, ends: ends, on: connection)
        acknowledge(zxid(epoch, 0), on: connection)
        return connection
    }

    @discardableResult
    mutating func propose(_ text: String = "write") -> [Effect] {
        step { peer, now in
            guard let zxid = peer.zxidOfNextProposal(now: now) else { return }
            peer.step(.propose(Proposal(zxid: zxid, payload: Array(text.utf8))), now: now)
        }
    }

    @discardableResult
    mutating func read(_ token: ReadToken) -> [Effect] {
        step { peer, now in _ = peer.confirmRead(token, now: now) }
    }

    // MARK: Questions

    var status: Status { peer.status }
    var log: RecentLog { peer.state.log }
}

func zxid(_ epoch: Epoch, _ counter: UInt32) -> Zxid { Zxid(epoch: epoch, counter: counter) }

/// The ends of epochs whose first transactions are unknown.
func epochEnds(_ zxids: Zxid...) -> EpochEnds {
    EpochEnds(zxids.map { EpochEnd(last: $0, beginning: 0) })
}

func proposal(_ epoch: Epoch, _ counter: UInt32) -> Proposal {
    Proposal(zxid: zxid(epoch, counter), payload: [UInt8(epoch), UInt8(counter % 256)])
}

/// The transactions of an epoch, as a log holds them.
func log(_ epoch: Epoch, _ counters: ClosedRange<UInt32>) -> [Proposal] {
    counters.map { proposal(epoch, $0) }
}

extension [Effect] {
    /// What goes to the leader, by kind and zxid.
    var toLeader: [String] {
        compactMap { effect in
            guard case .network(.sendToLeader(let packet)) = effect else { return nil }
            return "\(packet.kind) \(name(packet.zxid))"
        }
    }

    /// What goes to one learner, by kind and zxid.
    func to(_ connection: LearnerConnection) -> [String] {
        compactMap { effect in
            switch effect {
            case .network(.send(let packet, connection)): "\(packet.kind) \(name(packet.zxid))"
            case .network(.sendSnapshot(connection, _)): "SNAP"
            case .network(.close(connection, _)): "close"
            default: nil
            }
        }
    }

    var delivered: [Zxid] {
        compactMap { effect in
            guard case .replica(.deliver(let proposal)) = effect else { return nil }
            return proposal.zxid
        }
    }

    var appended: [Zxid] {
        compactMap { effect in
            guard case .disk(.append(let proposal, _)) = effect else { return nil }
            return proposal.zxid
        }
    }

    /// The notifications to one server.
    func notifications(to peer: PeerID) -> [Notification] {
        compactMap { effect in
            guard case .network(.notify(let notification, peer)) = effect else { return nil }
            return notification
        }
    }

    /// The last number with which one server is asked whether its disk is empty.
    func question(to peer: PeerID) -> UInt64? {
        notifications(to: peer).last?.emptiness.flatMap { $0.question == 0 ? nil : $0.question }
    }

    /// The last answer to such a question.
    func answer(to peer: PeerID) -> UInt64? {
        notifications(to: peer).last?.emptiness.flatMap { $0.answer == 0 ? nil : $0.answer }
    }

    var confirmedReads: [ReadToken] {
        compactMap { effect in
            guard case .replica(.readConfirmed(let token, _)) = effect else { return nil }
            return token
        }
    }

    var endsRole: Bool {
        contains { effect in
            if case .notice(.roleEnded) = effect { true } else { false }
        }
    }

    /// Whether `first` is done, and before `second`.
    func has(_ first: Effect, before second: Effect) -> Bool {
        guard let one = firstIndex(of: first), let other = firstIndex(of: second) else {
            return false
        }
        return one < other
    }
}

/// `2|5`, as the reference writes it.
private func name(_ zxid: Zxid) -> String {
    zxid < .zero ? "\(zxid.rawValue)" : "\(zxid.epoch)|\(zxid.counter)"
}
