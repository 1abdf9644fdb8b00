import Jute
import NodeCore
import Replica
import Zab

/// One direction between two nodes.
struct NetworkLink: Hashable {
    var from: PeerID
    var to: PeerID
}

struct SimulatedNetwork {
    /// A connection of a learner to its leader.
    struct Connection {
        var learner: SimulatedNode
        var leader: SimulatedNode
        /// The numbers of the processes at both ends; see `SimulatedNode.life`.
        var lives: (learner: Int, leader: Int)
        /// When the last packet arrives in each direction. Packets arrive in the order in which
        /// they were sent.
        var lastArrival: (toLeader: Int64, toLearner: Int64) = (0, 0)
        /// Whether nothing arrives any more. Perhaps the two ends do not know it yet.
        var isBroken = false
        /// The epoch in LEADERINFO, once it has arrived.
        var epoch: Epoch?
        var isUpToDate = false

        func link(toLeader: Bool) -> NetworkLink {
            toLeader
                ? NetworkLink(from: learner.id, to: leader.id)
                : NetworkLink(from: leader.id, to: learner.id)
        }
    }

    /// In one run. Without a limit, a flood of votes would make the run hang instead of fail.
    static let maxNotifications: Int = 300_000

    var notificationCount: Int = 0
    var connections: [Int: Connection] = [:]
    var lastConnection = 0
    var blocked: Set<NetworkLink> = []
    /// The server that no learner can connect to, because its port is blocked; nil if there is
    /// none.
    var filtered: PeerID?
    /// Packets that wait because their link is blocked. They are sent again when the link is open.
    var held: [(connection: Int, toLeader: Bool, deliver: () -> Void)] = []
    /// The additional delay of slow links, in milliseconds.
    var slow: [NetworkLink: Int64] = [:]
    var loss: PacketLoss?
    /// The leader whose connections carry only one packet in 400 ms, in each direction.
    var trickling: PeerID?
    /// Whether a voter has connected to that leader again while it was established.
    var hasReturnedToTrickle: Bool = false
    /// Links on which the connections between leaders and learners deliver no data.
    var mute: Set<NetworkLink> = []
    /// Between regions, in milliseconds. These replace the random delays.
    var roundTrips: [NetworkLink: Int64] = [:]
    /// While a server sends a whole state, its packets reach these servers only every 3 s.
    var stalledByTransfers: Set<PeerID> = []
    /// The last notification from each server to each other server. A new connection begins with
    /// this notification, even if it is old.
    var lastNotifications: [NetworkLink: Notification] = [:]
    /// When the last notification on each link arrives, after the faults have ended.
    var lastVoteArrivals: [NetworkLink: Int64] = [:]

    /// Whether the links in both directions are open. A connection needs both.
    func connects(_ one: PeerID, _ other: PeerID) -> Bool {
        !blocked.contains(NetworkLink(from: one, to: other))
            && !blocked.contains(NetworkLink(from: other, to: one))
    }
}

extension NodeSimulation {
    private func latency(_ link: NetworkLink) -> Int64 {
        let sender = self[link.from]
        if let trip = network.roundTrips[link] {
            return sender.pause + trip * 9 / 20 + randomDelay(trip / 10)
        }
        // While the sender transfers a whole state, its other messages take longer.
        let share = sender.links.transfers > 0 ? 3 : 1
        let stall = network.stalledByTransfers.contains(link.to) ? sender.links.restOfStall : 0
        return sender.pause + stall + Int64(share) * randomDelay(faults.delay)
            + (network.slow[link] ?? 0)
    }

    /// When a packet arrives, if the one before it on its connection arrives at `previous`.
    private func arrival(on link: NetworkLink, behind previous: Int64) -> Int64 {
        let earliest = max(previous, now + latency(link))
        guard let loss = network.loss else { return earliest }
        return earliest
            + loss.delay(on: link, isBehindLoss: previous > now + faults.delay, using: &random)
    }

    // MARK: Elections

    func notify(_ notification: Notification, from sender: PeerID, to receiver: PeerID) {
        let link = NetworkLink(from: sender, to: receiver)
        addTrace(
            "\(sender) tells \(receiver): \(notification.state), for \(notification.leader) with \(notification.zxid) of \(notification.peerEpoch), round \(notification.electionEpoch)"
        )
        network.lastNotifications[link] = notification
        network.notificationCount += 1
        if network.notificationCount > SimulatedNetwork.maxNotifications {
            return fail("the servers answer each other's votes without end")
        }
        if isChaotic, random.oneIn(faults.lossRate) { return count(.notificationLost) }
        send(notification, on: link)
        if isChaotic, random.oneIn(faults.duplicationRate) {
            count(.notificationRepeated)
            after(10 * randomDelay(faults.delay)) { [self] in send(notification, on: link) }
        }
    }

    private func send(_ notification: Notification, on link: NetworkLink) {
        // The members of another ensemble are not simulated.
        guard link.to <= nodes.count, !network.blocked.contains(link) else { return }
        let node = self[link.to]
        let life = node.life
        // A vote overtakes another only if a connection is replaced, which is a fault.
        let arrival = arrival(on: link, behind: isChaotic ? 0 : network.lastVoteArrivals[link] ?? 0)
        if !isChaotic { network.lastVoteArrivals[link] = arrival }
        after(arrival - now) {
            node.deliverZabInput(life, .notification(notification, from: link.from))
        }
    }

    /// Opens new election connections between two nodes. Each begins with the sender's last
    /// notification.
    func repeatNotifications(between one: PeerID, and other: PeerID) {
        guard network.connects(one, other) else { return }
        for link in [NetworkLink(from: one, to: other), NetworkLink(from: other, to: one)]
        where self[link.from].isRunning && !self[link.from].hasLeft {
            if let last = network.lastNotifications[link] { send(last, on: link) }
        }
    }

    /// Tells the other nodes that a server's connections have ended. Nodes that cannot reach the
    /// server are not told.
    func reportPeerLost(_ id: PeerID) {
        for node in nodes where node.id != id && network.connects(id, node.id) {
            let life = node.life
            after(randomDelay(faults.delay)) { node.receive(life) { $0.didLoseConnection(id) } }
        }
    }

    // MARK: Leaders and learners

    /// How long a node waits for a connection that is not answered, in milliseconds.
    private static let dialTimeout: Int64 = 4_000

    /// Connects a learner to a leader, or tells the learner that this is impossible.
    func dial(_ leader: PeerID, from learner: SimulatedNode) {
        let life = learner.life
        lastingFaults?.didReach(.dial, leader: self[leader], learner: learner)
        if network.trickling == leader, learner.isVoter, self.leader?.id == leader {
            network.hasReturnedToTrickle = true
        }
        learner.links.dials += 1
        let dial = learner.links.dials
        let fail = {
            if learner.links.dials == dial {
                learner.deliverZabInput(life, .disconnectedFromLeader)
            }
        }
        // TCP and TLS each need a round trip.
        let link = NetworkLink(from: learner.id, to: leader)
        let handshakes = network.roundTrips[link].map { 2 * $0 } ?? randomDelay(faults.delay)
        let lost = network.loss?.handshakeDelay(on: link, using: &random) ?? 0
        guard lost < Self.dialTimeout else { return after(Self.dialTimeout, fail) }
        after(learner.pause + handshakes + lost) { [self] in
            guard learner.life == life, learner.isRunning, learner.links.dials == dial else {
                return
            }
            let target = self[leader]
            guard network.connects(learner.id, leader), target.hasPower, network.filtered != leader
            else { return after(Self.dialTimeout, fail) }
            guard target.links.isListening else { return fail() }
            network.lastConnection += 1
            let number = network.lastConnection
            network.connections[number] = SimulatedNetwork.Connection(
                learner: learner, leader: target, lives: (life, target.life))
            learner.links.uplink = number
            target.deliverZabInput(target.life, .learnerConnected(number))
            learner.deliverZabInput(life, .connectedToLeader)
        }
    }

    private func recordSent(_ packet: QuorumPacket, on number: Int, toLeader: Bool) {
        if let coverageEvent = CoverageEvent(packet.kind) { count(coverageEvent) }
        if let lastingFaults, let ends = network.connections[number] {
            lastingFaults.didReach(.send(packet.kind), leader: ends.leader, learner: ends.learner)
        }
        // Packets of these kinds are too frequent for the trace.
        if [.ping, .heartbeat, .proposal, .ack, .commit, .inform].contains(packet.kind) { return }
        guard let link = network.connections[number]?.link(toLeader: toLeader) else { return }
        addTrace("\(link.from) sends \(packet.kind) of \(packet.zxid) to \(link.to)")
    }

    func sendToLeader(_ packet: QuorumPacket, on number: Int) {
        recordSent(packet, on: number, toLeader: true)
        send(on: number, toLeader: true) { [self] in
            guard let connection = network.connections[number] else { return }
            connection.leader.receive(connection.lives.leader) { $0.receive(packet, from: number) }
        }
    }

    func sendToLearner(_ packet: QuorumPacket, on number: Int) {
        recordSent(packet, on: number, toLeader: false)
        let packet = isChaotic && random.oneIn(2_000) ? damaged(packet) : packet
        sendToLearner(on: number) { [self] _, _ in
            if packet.kind == .leaderInfo { network.connections[number]?.epoch = packet.zxid.epoch }
            if packet.kind == .upToDate { network.connections[number]?.isUpToDate = true }
            network.connections[number]?.learner.core?.receiveFromLeader(packet)
        }
    }

    /// Changes a bit of a transaction.
    private func damaged(_ packet: QuorumPacket) -> QuorumPacket {
        var packet = packet
        guard [.proposal, .inform].contains(packet.kind),
            let index = packet.data?.indices.randomElement(using: &random)
        else { return packet }
        count(.packetDamaged)
        packet.data?[index] ^= 1 << UInt8.random(in: 0..<8, using: &random)
        return packet
    }

    /// Delivers an input to a learner, if the learner still has this connection when the input
    /// arrives.
    func sendToLearner(on number: Int, _ input: @escaping SimulatedNode.Input) {
        send(on: number, toLeader: false) { [self] in
            guard let connection = network.connections[number] else { return }
            let learner = connection.learner
            learner.deliver(connection.lives.learner) { _, _ in
                if learner.links.uplink == number {
                    learner.links.read { if learner.links.uplink == number { input($0, $1) } }
                }
            }
        }
    }

    private func send(on number: Int, toLeader: Bool, _ deliver: @escaping () -> Void) {
        guard let connection = network.connections[number], !connection.isBroken else { return }
        let link = connection.link(toLeader: toLeader)
        if network.blocked.contains(link) || network.mute.contains(link) {
            if random.oneIn(50) {
                count(.connectionBrokenSilently)
                network.connections[number]?.isBroken = true
            } else {
                count(.packetHeldBack)
                network.held.append((number, toLeader, deliver))
            }
            return
        }
        let earliest =
            toLeader ? connection.lastArrival.toLeader : connection.lastArrival.toLearner
        let trickles = network.trickling == connection.leader.id
        let time = arrival(on: link, behind: trickles ? earliest + 400 : earliest)
        if toLeader {
            network.connections[number]?.lastArrival.toLeader = time
        } else {
            network.connections[number]?.lastArrival.toLearner = time
        }
        after(time - now) { [self] in
            if network.connections[number]?.isBroken == false { deliver() }
        }
    }

    /// Closes a connection at one end. The other end notices it after it has received everything
    /// that was sent before.
    func hangUp(_ number: Int, from id: PeerID) {
        guard let connection = network.connections[number] else { return }
        let toLeader = connection.learner.id == id
        send(on: number, toLeader: toLeader) { [self] in
            network.connections[number]?.isBroken = true
            if toLeader {
                connection.leader.receive(connection.lives.leader) { $0.learnerDidClose(number) }
            } else {
                let learner = connection.learner
                learner.deliver(connection.lives.learner) { replica, now in
                    guard learner.links.uplink == number else { return }
                    learner.links.uplink = nil
                    replica.step(.disconnectedFromLeader, now: now)
                }
            }
        }
    }

    /// Ends all connections of a node. If this happens silently, the other ends do not notice it.
    func dropConnections(of id: PeerID, silently: Bool) {
        for (number, connection) in network.connections.sorted(by: { $0.key < $1.key })
        where connection.learner.id == id || connection.leader.id == id {
            if silently {
                network.connections[number]?.isBroken = true
            } else {
                hangUp(number, from: id)
            }
        }
    }

    // MARK: Partitions

    /// Blocks the links from some nodes to all other nodes. If `oneWay` is false, also blocks the
    /// links in the other direction. Other links stay as they are.
    func partition(_ side: Set<PeerID>, oneWay: Bool = false) {
        for one in ids where side.contains(one) {
            for other in ids where !side.contains(other) {
                network.blocked.insert(NetworkLink(from: one, to: other))
                if !oneWay { network.blocked.insert(NetworkLink(from: other, to: one)) }
            }
        }
        addTrace("\(side.sorted()) cannot \(oneWay ? "tell" : "reach") the others")
    }

    /// Opens the links between some nodes again. The packets that have waited for these links are
    /// sent.
    func reconnect(_ ids: Set<PeerID>) {
        let opened = network.blocked.filter { ids.contains($0.from) && ids.contains($0.to) }
        network.blocked.subtract(opened)
        network.slow = network.slow.filter {
            !(ids.contains($0.key.from) && ids.contains($0.key.to))
        }
        let held = network.held
        network.held = []
        for entry in held { send(on: entry.connection, toLeader: entry.toLeader, entry.deliver) }
        for link in opened.sorted(by: { ($0.from, $0.to) < ($1.from, $1.to) })
        where link.from < link.to || !opened.contains(NetworkLink(from: link.to, to: link.from)) {
            repeatNotifications(between: link.from, and: link.to)
        }
    }
}
