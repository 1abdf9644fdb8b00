import Jute
import NodeCore
import Replica
import Zab
import ZnodeTree

/// One process's end of the simulated network.
final class SimulatedLinks: PeerLinks {
    private unowned let node: SimulatedNode
    private var environment: NodeSimulation { node.environment }
    private(set) var isListening = false
    private(set) var isStopped = false
    /// The number of the connection to the node's leader.
    var uplink: Int? { didSet { unread = nil } }
    /// The number of the node's attempt to connect to a leader. A new number cancels the attempt.
    var dials = 0
    /// How many learners are receiving the whole state of this node.
    private(set) var transfers = 0
    private var transferBeganAt: Int64 = 0
    /// Nil while the members are static.
    private var members: [PeerID]?
    /// What has arrived from the leader while the node does not read; nil while it reads.
    private var unread: [SimulatedNode.Input]?

    init(of node: SimulatedNode) { self.node = node }

    private func checkMaySend() {
        if node.hasLeft { environment.fail("\(node.id) has left the ensemble, but still sends") }
    }

    // MARK: Elections

    var connected: Set<PeerID> { [] }

    func setMembers(_ servers: [Server]) { members = servers.map(\.id) }

    func notify(_ notification: Notification, to peer: PeerID) {
        checkMaySend()
        environment.notify(notification, from: node.id, to: peer)
    }

    func drop(_ peer: PeerID) -> String? {
        environment.fail("\(node.id) takes member \(peer) for an outsider")
        return nil
    }

    func dropElectionConnections() {}

    // MARK: To a leader

    func connect(to leader: PeerID) {
        if members?.contains(leader) == false {
            environment.fail("\(node.id) does not know the address of its leader \(leader)")
        }
        environment.dial(leader, from: node)
    }

    func sendToLeader(_ packet: QuorumPacket) {
        checkMaySend()
        guard let uplink else { return }
        // An ACKEPOCH with the epoch -1 is not a promise to the leader, so its zxid is not checked.
        let promisesNothing = packet.data?.starts(with: [0xFF, 0xFF, 0xFF, 0xFF]) ?? false
        if packet.kind == .ackEpoch, !promisesNothing, packet.zxid < node.end.zxid {
            environment.fail(
                "\(node.id) reports only \(packet.zxid), but has acknowledged \(node.end.zxid)")
        }
        environment.sendToLeader(packet, on: uplink)
    }

    /// Called when something arrives from the leader.
    func read(_ input: @escaping SimulatedNode.Input) {
        guard unread?.append(input) == nil, let replica = node.replica else { return }
        input(replica, environment.now)
        node.core?.pauseLeaderIfBehind()
    }

    var isLeaderPaused: Bool {
        get { unread != nil }
        set {
            guard newValue else { return (unread.take() ?? []).forEach(read) }
            environment.count(.leaderUnread)
            if uplink != nil { unread = [] }
        }
    }

    func disconnectFromLeader() {
        if let uplink = uplink.take() { environment.hangUp(uplink, from: node.id) }
        dials += 1
    }

    // MARK: To learners

    var hasTLS: Bool { false }

    func certificateProblem(of learner: LearnerConnection, for hosts: [String]) -> String? { nil }

    func listen() { isListening = true }

    func stopListening() { isListening = false }

    func send(_ packet: QuorumPacket, to learner: LearnerConnection) {
        checkMaySend()
        environment.sendToLearner(packet, on: learner)
    }

    func sendState(
        _ header: QuorumPacket, to learner: LearnerConnection, pieces: @escaping () -> [UInt8]?
    ) {
        guard let core = node.core else { return }
        send(header, to: learner)
        var (serializer, count) = (SnapshotSerializer(view: core.served.view()), Int64(0))
        while serializer.next(maxBytes: core.settings.pieceBytes.state) != nil { count += 1 }
        let duration =
            environment.faults.transfer / 2
            + environment.randomDelay(environment.faults.transfer / 2)
        if duration > 20_000 { environment.count(.stateTransferWasLong) }
        transfers += 1
        transferBeganAt = environment.now
        sendNext(of: pieces, every: min(5_000, duration / count), to: learner)
    }

    /// How long a packet waits on a link of `SimulatedNetwork.stalledByTransfers`. The link's queue
    /// fills in the first 200 ms of a transfer.
    var restOfStall: Int64 {
        let stalledFor = environment.now - transferBeganAt - 200
        return transfers > 0 && stalledFor > 0 ? 3_000 - stalledFor % 3_000 : 0
    }

    /// Sends a state slowly, so that clients can write meanwhile.
    private func sendNext(
        of pieces: @escaping () -> [UInt8]?, every interval: Int64, to learner: LearnerConnection
    ) {
        node.process?.threads.schedule(after: interval) { [self] in
            guard !isStopped else { return }
            guard let piece = pieces() else {
                transfers -= 1
                return environment.sendToLearner(on: learner) { $0.finishSnapshot(now: $1) }
            }
            environment.sendToLearner(on: learner) { $0.receiveSnapshot(piece, now: $1) }
            sendNext(of: pieces, every: interval, to: learner)
        }
    }

    func awaitLearner(_ learner: LearnerConnection) {
        environment.after(environment.randomDelay(environment.faults.delay)) {
            [node, life = node.life] in
            node.deliverZabInput(life, .learnerReady(learner))
        }
    }

    func close(_ learner: LearnerConnection) { environment.hangUp(learner, from: node.id) }

    // MARK: All

    /// Each packet leaves at once, so that a process can end between any two.
    func flush() {}

    func stop() {
        if exchange(&isStopped, with: true) { return }
        (isListening, uplink) = (false, nil)
        dials += 1
        environment.handleDisconnect(node)
    }
}
