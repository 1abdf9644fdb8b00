import Basics
import Jute
import Logging
import NIOCore
import NodeCore
import PeerTransport
import Replica
import Zab

/// The sockets to the other members. They belong to the replica's event loop, so that a packet reaches
/// the protocol without a change of thread, a lock or a wake-up.
final class SocketLinks: PeerLinks {
    private var settings: LinkSettings
    private let dialTimeout: Duration
    private let eventLoop: any EventLoop
    private let logger: Logger
    private let fail: (String) -> Void
    private let election: ElectionTransport?
    private let listener: QuorumListener
    private let idlePort: IdleQuorumPort
    private var leaderConnection: LeaderConnection? { didSet { isPaused = false } }
    private var isPaused = false
    /// Limits the log lines about failed attempts to connect to a leader.
    private var failedDials = Throttle()
    /// Nil before the start.
    private var link: WeakLink<Core>?
    private var core: Core? { link?.target }

    init(
        _ settings: LinkSettings, _ node: NodeSettings, on eventLoop: any EventLoop, logger: Logger,
        fail: @escaping (String) -> Void
    ) {
        self.settings = settings
        self.eventLoop = eventLoop
        self.logger = logger
        self.fail = fail
        dialTimeout = .milliseconds(node.timing.tickTime * 2)
        listener = QuorumListener(
            eventLoop: eventLoop, logger: logger,
            outboundLimit: node.memory.learnerQueueBytes(extraBytes: node.replica.extraBytes),
            tls: settings.election?.tls)
        listener.checksUsers = settings.election?.checksUsers ?? false
        idlePort = IdleQuorumPort(settings, on: eventLoop, logger: logger)
        election = settings.election.map {
            ElectionTransport($0, eventLoop: eventLoop, logger: logger)
        }
    }

    /// Opens the election port.
    func start(for core: Core, then bound: @escaping (BindError?) -> Void) {
        link = core.link
        connectTransports(to: core)
        guard let election else { return bound(nil) }
        election.start { [self] result in
            if case .failure(let error) = result { return bound(error) }
            guard let address = settings.quorumListenAddress else { return bound(nil) }
            // Only a leader needs the quorum port. But if the port cannot be opened, the process
            // would end each time this server is elected. So the port is tried before the election.
            listener.start(on: address) { [self] result in
                listener.suspend()
                idlePort.isFree = true
                if case .failure(let error) = result { bound(error) } else { bound(nil) }
            }
        }
    }

    private func connectTransports(to core: Core) {
        election?.onMessage = { [unowned self, unowned core] sender, message in
            // Any host can send messages with new ids, so only configured members are remembered.
            if election?.peers[sender] != nil { core.heard(from: sender) }
            do throws(JuteError) {
                core.receive(try Notification(message: message), from: sender)
            } catch {
                logger.warning("server \(sender) sent a malformed notification: \(error)")
            }
        }
        election?.onPeerLost = { [unowned core] in core.didLoseConnection($0) }
        listener.onConnected = { [unowned core] in core.step(.learnerConnected($0)) }
        listener.onPacket = { [unowned core] in core.receive($1, from: $0) }
        listener.onPart = { [unowned core] in core.step(.learnerHeard($0)) }
        listener.onReadComplete = { [unowned core] in core.beginBatch() }
        listener.onClosed = { [unowned core, logger] learner, reason in
            logger.info("learner's connection \(learner) closed: \(reason)")
            core.learnerDidClose(learner)
        }
    }

    // MARK: Elections

    var connected: Set<PeerID> { election?.connectedPeers ?? [] }

    func setMembers(_ servers: [Server]) {
        let byID = Dictionary(uniqueKeysWithValues: servers.map { ($0.id, $0) })
        election?.peers = byID.mapValues { PeerAddress($0.electionAddress) }
        settings.quorumAddresses = byID.mapValues { PeerAddress($0.quorumAddress) }
        idlePort.isObserver = settings.election.flatMap { byID[$0.myID] }?.role == .observer
    }

    func notify(_ notification: Notification, to peer: PeerID) {
        election?.send(notification.message, to: peer)
    }

    func drop(_ peer: PeerID) -> String? {
        defer { election?.drop(peer) }
        return election?.ipAddress(of: peer)
    }

    func dropElectionConnections() { election?.disconnect() }

    // MARK: To a leader

    func connect(to leader: PeerID) {
        guard let core, let address = settings.quorumAddresses[leader] else {
            return logger.error("server \(leader) was elected and is not in the configuration")
        }
        let connection = LeaderConnection(eventLoop: eventLoop, logger: logger)
        leaderConnection = connection
        connection.checksUser = listener.checksUsers
        connection.onConnected = { [unowned core] in core.step(.connectedToLeader) }
        connection.onPacket = { [unowned core] in core.receiveFromLeader($0) }
        connection.onPart = { [unowned core] in core.step(.leaderHeard) }
        connection.onSnapshotChunk = { [unowned core] in
            core.replica?.receiveSnapshot($0, now: core.now)
        }
        connection.onSnapshotEnd = { [unowned core] in core.replica?.finishSnapshot(now: core.now) }
        connection.onReadComplete = { [unowned core] in core.pauseLeaderIfBehind() }
        connection.onClosed = { [unowned self, unowned core, unowned connection] reason in
            guard leaderConnection === connection else { return }
            leaderConnection = nil
            if case .connectFailed(let problem) = reason {
                // A new leader may begin to listen a moment after the election. The node tries
                // again many times a second.
                if failedDials.isDue(after: .seconds(1)) {
                    logger.info("waiting for leader \(leader): \(problem)")
                }
            } else {
                logger.info("connection to leader \(leader) closed: \(reason)")
            }
            core.step(.disconnectedFromLeader)
        }
        connection.connect(
            to: address, timeout: dialTimeout,
            tls: settings.election?.tls)
    }

    func sendToLeader(_ packet: QuorumPacket) { leaderConnection?.send(packet) }

    var isLeaderPaused: Bool {
        get { isPaused }
        set {
            guard let leaderConnection else { return }
            isPaused = newValue
            newValue ? leaderConnection.pauseReading() : leaderConnection.resumeReading()
        }
    }

    func disconnectFromLeader() { leaderConnection.take()?.close() }

    // MARK: To learners

    var hasTLS: Bool { settings.election?.tls != nil }

    func certificateProblem(of learner: LearnerConnection, for hosts: [String]) -> String? {
        listener.certificateProblem(of: learner, for: hosts)
    }

    func listen() {
        guard let address = settings.quorumListenAddress else { return }
        idlePort.isFree = false
        listener.start(on: address) { [unowned self] result in
            guard case .failure(let error) = result else { return }
            logger.critical("\(error)")
            fail("\(error)")
        }
    }

    func stopListening() {
        listener.suspend()
        idlePort.isFree = true
    }

    func send(_ packet: QuorumPacket, to learner: LearnerConnection) {
        listener.send(packet, to: learner)
    }

    func sendState(
        _ header: QuorumPacket, to learner: LearnerConnection, pieces: @escaping () -> [UInt8]?
    ) {
        listener.send(snapshot: header, chunks: pieces, to: learner)
    }

    func awaitLearner(_ learner: LearnerConnection) {
        listener.whenReady(learner) { [link] in link?.target?.step(.learnerReady(learner)) }
    }

    func close(_ learner: LearnerConnection) { listener.close(learner) }

    // MARK: All

    func flush() {
        listener.flush()
        leaderConnection?.flush()
    }

    func stop() {
        disconnectFromLeader()
        listener.suspend()
        idlePort.isFree = false
        election?.stop()
    }
}
