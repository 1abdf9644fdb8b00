import Basics
package import Jute
package import Logging
package import NIOCore
internal import TLS

/// The number of a connection of one listener. Numbers increase and are never reused.
package typealias ConnectionID = Int

/// The leader's side of the quorum port: accepts learners and carries packets.
///
/// The packets for each learner are collected until `flush` sends them. If a learner does not read,
/// unsent bytes collect for it. When they exceed the limit, its connection is closed.
///
/// Belongs to one event loop: it must be created, called and released there. Callbacks run there
/// too. No method of this class calls a callback directly. There are no callbacks for a connection
/// that this side has closed.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Packets".
package final class QuorumListener {
    package var onConnected: (ConnectionID) -> Void = { _ in }
    package var onPacket: (ConnectionID, QuorumPacket) -> Void = { _, _ in }
    /// Called when only a part of a packet has arrived.
    package var onPart: (ConnectionID) -> Void = { _ in }
    /// Called when all received packets were delivered. The receiver should now `flush` its
    /// answers.
    package var onReadComplete: () -> Void = {}
    package var onClosed: (ConnectionID, CloseReason) -> Void = { _, _ in }
    /// Whether connections on loopback need TLS, or the node's own user.
    package var checksUsers: Bool = false

    private let eventLoop: any EventLoop
    private let logger: Logger
    private let outboundLimit: Int
    private let tls: MemberTLS?
    private(set) var listener: ListeningSocket?
    private(set) var connections = SmallMap<ConnectionID, QuorumConnection>()
    private let link = WeakLink<QuorumListener>()
    private var lastID: ConnectionID = 0
    /// Connections with packets that the next `flush` sends.
    private var unflushed: [QuorumConnection] = []

    /// - Parameters:
    ///   - eventLoop: The event loop for all sockets and callbacks.
    ///   - logger: For messages about connections that open and close.
    ///   - outboundLimit: How many bytes may wait to be sent to one learner, not counting a
    ///     snapshot.
    ///   - tls: Nil if the members do not use TLS.
    package init(
        eventLoop: any EventLoop, logger: Logger, outboundLimit: Int = 64 << 20,
        tls: MemberTLS? = nil
    ) {
        self.tls = tls
        self.eventLoop = eventLoop
        self.logger = logger
        self.outboundLimit = outboundLimit
        link.attach(self)
    }

    deinit {
        link.detach()
        for connection in connections.values { connection.close() }
    }

    /// Starts to accept learners.
    ///
    /// - Parameters:
    ///   - address: Where to listen.
    ///   - whenBound: Called once, with the address that the listener uses, or with the error.
    package func start(
        on address: PeerAddress,
        _ whenBound: @escaping (Result<PeerAddress, BindError>) -> Void
    ) {
        eventLoop.preconditionInEventLoop()
        precondition(listener == nil, "started twice")
        let listener = ListeningSocket(eventLoop: eventLoop, tls: tls, logger: logger) {
            [link] channel in
            // Refuse a connection that was accepted just before the port was closed.
            guard let owner = link.target, owner.listener != nil else {
                throw ChannelError.ioOnClosedChannel
            }
            try owner.accept(channel)
        }
        self.listener = listener
        // If the server was the leader before, the port might still be in use for a moment.
        listener.open(on: address, attempts: 5, retryDelay: .milliseconds(100), whenBound)
    }

    /// Closes the port and every connection. The listener can be started again, because a server
    /// may lead more than once.
    package func suspend() {
        eventLoop.preconditionInEventLoop()
        listener.take()?.close()
        for connection in connections.values {
            connection.close()
        }
        connections = SmallMap()
        unflushed = []
    }

    /// Adds a packet to the next `flush`. Does nothing if the connection has ended.
    package func send(_ packet: QuorumPacket, to id: ConnectionID) {
        eventLoop.assertInEventLoop()
        guard let connection = connections[id] else { return }
        connection.send(packet)
        // This search is fast, because there are usually packets for only a few learners.
        if !unflushed.contains(where: { $0 === connection }) { unflushed.append(connection) }
    }

    /// Sends a snapshot: the SNAP packet, the chunks, and the signature at the end. Later packets
    /// are sent after the snapshot.
    ///
    /// - Parameters:
    ///   - header: The SNAP packet.
    ///   - chunks: Returns the next piece of the snapshot, and nil at its end. Called in later
    ///     turns of the loop, when the learner can receive more. Released as soon as the snapshot
    ///     is sent or the connection ends.
    ///   - id: The connection.
    /// - Precondition: No other snapshot is being sent to this learner.
    package func send(
        snapshot header: QuorumPacket, chunks: @escaping () -> [UInt8]?,
        to id: ConnectionID
    ) {
        eventLoop.preconditionInEventLoop()
        connections[id]?.send(snapshot: header, chunks: chunks)
    }

    /// Calls `action` once, in a later turn of the loop, when at most 1 MiB still waits to be sent
    /// to a learner.
    package func whenReady(_ id: ConnectionID, _ action: @escaping () -> Void) {
        eventLoop.preconditionInEventLoop()
        connections[id]?.whenReady(action)
    }

    /// Why a learner's certificate is not for one of these hosts. Nil if it is, if the learner has
    /// connected without TLS, or if names are not checked.
    package func certificateProblem(of id: ConnectionID, for hosts: [String]) -> String? {
        guard tls?.hosts != nil, let stream = connections[id]?.channel.tlsStream else { return nil }
        do {
            try stream.checkPeer(isOneOf: hosts)
            return nil
        } catch {
            return "\(error)"
        }
    }

    /// Sends the collected packets, with one write for each connection.
    package func flush() {
        eventLoop.assertInEventLoop()
        while let connection = unflushed.popLast() { connection.flush() }
    }

    /// Closes a connection. Packets that were not flushed are not sent.
    package func close(_ id: ConnectionID) {
        eventLoop.preconditionInEventLoop()
        connections.removeValue(forKey: id)?.close()
        unflushed.removeAll { $0.id == id }
    }

    /// The largest number of connections. No ensemble has so many learners. Each connection uses a
    /// file descriptor, and without free descriptors the process cannot work.
    private static let maxConnections = 256

    private func accept(_ channel: any Channel) throws {
        guard connections.count < QuorumListener.maxConnections else {
            logger.warning("refused a learner: there are \(connections.count) connections")
            throw ChannelError.ioOnClosedChannel
        }
        lastID += 1
        let id = lastID
        let connection = try QuorumConnection(
            channel: channel, id: id, from: .learner, outboundLimit: outboundLimit,
            checksUser: checksUsers, owner: self)
        connections[id] = connection
        // The address is known only after the channel has been registered.
        eventLoop.assumeIsolated().execute { [self] in
            guard connections[id] != nil else { return }
            let address = channel.remoteName
            logger.debug("a learner connected", metadata: ["id": "\(id)", "from": "\(address)"])
            onConnected(id)
        }
    }
}

extension QuorumListener: QuorumConnectionOwner {
    func connection(
        _ connection: QuorumConnection, received element: LearnerStreamDecoder.Element
    ) {
        // The other side is a learner. Learners send no snapshots, so the decoder returns only
        // packets.
        if case .packet(let packet) = element { onPacket(connection.id, packet) }
    }

    func connectionReceivedPart(_ connection: QuorumConnection) {
        onPart(connection.id)
    }

    func connectionFinishedReading(_ connection: QuorumConnection) {
        onReadComplete()
    }

    func connection(_ connection: QuorumConnection, endedBy reason: CloseReason) {
        guard connections.removeValue(forKey: connection.id) != nil else { return }
        logger.info(
            "a learner's connection ended",
            metadata: ["id": "\(connection.id)", "reason": "\(reason)"])
        onClosed(connection.id, reason)
    }
}
