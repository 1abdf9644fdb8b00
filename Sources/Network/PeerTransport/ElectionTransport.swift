internal import Glibc
package import Jute
package import Logging
package import NIOCore
internal import TLS

/// Carries election notifications between the servers of an ensemble: at most one connection to
/// each peer, used in both directions.
///
/// Of two servers, the server with the larger id opens the connection. If the server with the
/// smaller id has something to send, it asks the other server to *call back*. To ask, it connects,
/// sends its hello and closes the connection. Then the server with the larger id connects.
///
/// A newer message to a peer replaces a message that has not been sent yet. The last message is
/// sent again on every new connection, so receivers see duplicates and old messages. A server
/// connects only if it has something to send or was asked to call back, and only to configured
/// addresses, unless `trustsHello` is set.
///
/// Belongs to one event loop: it must be created, called and released there. Callbacks run there
/// too. No method of this class calls a callback directly. After `stop` there are no more
/// callbacks.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Election connections".
package final class ElectionTransport {
    package struct Configuration: Sendable {
        package var myID: PeerID
        package var listenAddress: PeerAddress
        /// The address in the hello, to which other servers call back; nil to use the address that
        /// this server listens on.
        package var advertisedAddress: PeerAddress?
        /// The election addresses of the ensemble. This server's own address is ignored.
        package var peers: [PeerID: PeerAddress]
        /// Whether to call a server back at the address in its hello. If the members can change, it
        /// may be a new member, or have a new address, without this server's knowledge.
        package var trustsHello = false
        package var connectTimeout = Duration.seconds(5)
        /// How long the other side may take to send its hello on an accepted connection: `tickTime`
        /// times `syncLimit`.
        package var helloTimeout = Duration.seconds(10)
        package var tls: MemberTLS?
        /// Whether connections on loopback need TLS, or the node's own user.
        package var checksUsers: Bool = false
        package var bindAttempts = 3
        package var bindRetryDelay = Duration.seconds(1)

        package init(myID: PeerID, listenAddress: PeerAddress, peers: [PeerID: PeerAddress]) {
            self.myID = myID
            self.listenAddress = listenAddress
            self.peers = peers
        }
    }

    /// The state for one peer. It is kept when the connection ends.
    struct Link {
        var connection: ElectionConnection?
        var dial: ConnectAttempt?
        /// A call back at an address from a hello that is not the peer's configured address. The
        /// peer may have moved, or another machine may use its id. So this call must not disturb
        /// `connection` and `dial` before it has succeeded.
        var callBack: (dial: ConnectAttempt, address: PeerAddress)?
        /// The message that waits to be sent; a newer message replaces it.
        var queued: [UInt8]?
        var lastSent: [UInt8]?
        /// When this server last asked the peer to call back. Only for peers with a larger id.
        var announcedAt: NIODeadline?
        var lastDialFailed = false
        /// The address that this server has dialed, and when to look it up again. Nil if the peer has
        /// opened the connection.
        var dialed: (address: PeerAddress, nextLookup: NIODeadline)?
        /// Whether `dialed` came from the peer's hello.
        var isAddressFromHello = false
    }

    /// The largest number of connections from servers that are not in the configuration. It is also
    /// the largest number of accepted connections on which no hello has arrived yet. Each
    /// connection uses a file descriptor, and without free descriptors the process cannot work.
    private static let maxUnlisted = 64

    /// How long a server with a larger id may take to call back before it is asked again.
    private static let callBackTime = TimeAmount.milliseconds(500)

    /// The shortest time between two lookups of a connected peer's name.
    private static let lookupInterval = TimeAmount.seconds(2)

    package var onMessage: (PeerID, [UInt8]) -> Void = { _, _ in }
    package var onPeerLost: (PeerID) -> Void = { _ in }

    var configuration: Configuration
    private let eventLoop: any EventLoop
    private let logger: Logger
    private(set) var links: [PeerID: Link] = [:]
    /// Accepted connections on which no hello has arrived yet, by their numbers.
    private var unidentified: [Int: ElectionConnection] = [:]
    private var listener: ListeningSocket?
    private var isStopped = false
    private var nextAnonymousID: PeerID = -1
    private var connectionCount = 0
    private var lastUserWarning: NIODeadline = .distantPast

    package init(_ configuration: Configuration, eventLoop: any EventLoop, logger: Logger) {
        self.configuration = configuration
        self.eventLoop = eventLoop
        self.logger = logger
    }

    /// Listens on the election address until `stop`.
    ///
    /// - Parameter whenBound: Called once, with the address that the transport listens on, or with
    ///   the error of the last attempt.
    package func start(_ whenBound: @escaping (Result<PeerAddress, BindError>) -> Void) {
        eventLoop.preconditionInEventLoop()
        precondition(listener == nil, "started twice")
        let listener = ListeningSocket(eventLoop: eventLoop, tls: configuration.tls, logger: logger)
        { [weak self] channel in
            guard let self else { throw ChannelError.ioOnClosedChannel }
            try accept(channel)
        }
        self.listener = listener
        listener.open(
            on: configuration.listenAddress, attempts: configuration.bindAttempts,
            retryDelay: configuration.bindRetryDelay, whenBound)
    }

    /// The election addresses of the ensemble. A connection to a peer whose address changes stays
    /// open, until the peer restarts with its new address, or another member gets the old one.
    package var peers: [PeerID: PeerAddress] {
        get { configuration.peers }
        set {
            configuration.peers = newValue
            for peer in links.keys { forgetIfUnlisted(peer) }
        }
    }

    /// The peers with an open connection, configured or not.
    package var connectedPeers: Set<PeerID> {
        Set(links.lazy.filter { $0.value.connection != nil }.map(\.key))
    }

    /// The IP address at the other end of the connection to a peer; nil without a connection.
    package func ipAddress(of peer: PeerID) -> String? {
        PeerAddress(links[peer]?.connection?.channel.remoteAddress)?.host
    }

    /// Sends a message. If there is no connection, keeps the message and opens a connection first.
    /// The message replaces an earlier message that still waits. Does nothing if the peer is
    /// neither configured nor connected.
    ///
    /// - Precondition: The peer is another server, and the message has 1 to 524,288 bytes.
    package func send(_ message: [UInt8], to peer: PeerID) {
        eventLoop.preconditionInEventLoop()
        precondition(peer != configuration.myID, "a server sends no notification to itself")
        precondition(!message.isEmpty && message.count <= ElectionConnection.maxMessageBytes)
        guard !isStopped else { return }
        guard configuration.peers[peer] != nil || links[peer]?.connection != nil else {
            logger.debug("no address to send a notification to", metadata: ["peer": "\(peer)"])
            return
        }
        links[peer, default: Link()].queued = message
        if hasDialedOtherMember(peer) { drop(peer) }
        sendQueuedMessage(to: peer)
        dial(peer)
        redialIfMoved(peer)
    }

    /// Closes the connections to all peers, and stops dialing them. The peers can open new ones.
    package func disconnect() {
        for peer in links.keys {
            links[peer]?.dial.take()?.cancel()
            links[peer]?.callBack.take()?.dial.cancel()
            drop(peer)
            forgetIfUnlisted(peer)
        }
    }

    /// Closes every socket and removes the callbacks. The transport cannot be started again.
    package func stop() {
        eventLoop.preconditionInEventLoop()
        isStopped = true
        listener?.close()
        for connection in unidentified.values {
            connection.close()
        }
        for link in links.values {
            link.dial?.cancel()
            link.callBack?.dial.cancel()
            link.connection?.close()
        }
        unidentified = [:]
        links = [:]
        onMessage = { _, _ in }
        onPeerLost = { _ in }
    }
}

extension ElectionTransport {
    func warn(of refusal: UserRefusal, on channel: any Channel) {
        guard NIODeadline.now() > lastUserWarning + .seconds(10) else { return }
        lastUserWarning = .now()
        logger.warning("refused the connection with \(channel.remoteName): \(refusal)")
    }

    // MARK: Sending and dialing

    /// Sends the waiting message to a peer if the socket is writable.
    func sendQueuedMessage(to peer: PeerID) {
        guard let link = links[peer], let connection = link.connection, connection.isWritable,
            let message = link.queued
        else { return }
        links[peer]?.queued = nil
        links[peer]?.lastSent = message
        connection.send(message)
    }

    /// Dials a configured peer. Does nothing if there is already a connection or an attempt, or if
    /// the peer was just asked to call back.
    private func dial(_ peer: PeerID, at told: PeerAddress? = nil) {
        guard !isStopped, peer != configuration.myID,
            let address = told ?? configuration.peers[peer]
        else { return }
        let link = links[peer, default: Link()]
        guard link.connection == nil, link.dial == nil else { return }
        if let announcedAt = link.announcedAt,
            NIODeadline.now() < announcedAt + ElectionTransport.callBackTime
        {
            return
        }
        let dial = ConnectAttempt(eventLoop: eventLoop, tls: configuration.tls)
        links[peer, default: Link()].dial = dial
        dial.start(to: address, timeout: configuration.connectTimeout) { [self] result in
            links[peer]?.dial = nil
            switch result {
            case .success(let channel):
                connected(channel, to: peer, at: address, isFromHello: told != nil)
            case .failure(let error):
                failedDial(to: peer, at: address, error)
            }
        }
    }

    /// Dials a configured peer at another address, see `Link.callBack`.
    private func callBack(_ peer: PeerID, at address: PeerAddress) {
        guard links[peer]?.callBack?.address != address else { return }
        links[peer]?.callBack?.dial.cancel()
        let dial = ConnectAttempt(eventLoop: eventLoop, tls: configuration.tls)
        links[peer, default: Link()].callBack = (dial, address)
        dial.start(to: address, timeout: configuration.connectTimeout) { [self] result in
            links[peer]?.callBack = nil
            switch result {
            case .success(let channel):
                drop(peer)
                connected(channel, to: peer, at: address, isFromHello: true)
            case .failure(let error):
                failedDial(to: peer, at: address, error)
            }
        }
    }

    /// Whether the connection to a peer leads to an address that another member has taken over.
    private func hasDialedOtherMember(_ peer: PeerID) -> Bool {
        guard let link = links[peer], !link.isAddressFromHello, let address = link.dialed?.address,
            let present = configuration.peers[peer]
        else { return false }
        return present != address && configuration.peers.values.contains(address)
    }

    /// Replaces the connection to a peer if the peer's name now has other addresses. With an outdated
    /// address, this server may have reached another member. It cannot notice this in any other way,
    /// because the side that accepts a connection does not send its id.
    private func redialIfMoved(_ peer: PeerID) {
        guard let connection = links[peer]?.connection, let dialed = links[peer]?.dialed,
            NIODeadline.now() >= dialed.nextLookup
        else { return }
        links[peer]?.dialed?.nextLookup = .now() + ElectionTransport.lookupInterval
        let (address, reached) = (dialed.address, connection.channel.remoteAddress?.ipAddress)
        guard (try? SocketAddress(ipAddress: address.host, port: address.port)) == nil else {
            return
        }
        DNSCache.system.addresses(of: address.host, port: address.port, on: eventLoop)
            .assumeIsolated().whenSuccess { [self] found in
                guard links[peer]?.connection === connection,
                    !found.contains(where: { $0.ipAddress == reached })
                else { return }
                logger.info("server \(peer) at \(address) has a new IP address")
                drop(peer)
                dial(peer, at: links[peer]?.isAddressFromHello == true ? address : nil)
            }
    }

    private func connected(
        _ channel: any Channel, to peer: PeerID, at dialed: PeerAddress, isFromHello: Bool
    ) {
        links[peer]?.lastDialFailed = false
        let connection: ElectionConnection
        do {
            connection = try addConnection(to: channel, helloTimeout: nil)
        } catch {
            logger.warning("cannot use an election connection: \(describe(connectionError: error))")
            channel.close(promise: nil)
            return
        }
        let address =
            configuration.advertisedAddress ?? listener?.address ?? configuration.listenAddress
        let hello = ElectionHello.bytes(sender: configuration.myID, address: address)
        // The server with the larger id opens the connection. If that is the peer, this server only
        // asks it to call back.
        let isAnnouncement = peer > configuration.myID
        connection.send(hello: hello)
        if isAnnouncement {
            // After a TLS handshake, ZooKeeper sends more before it reads the hello. If this side
            // had closed the connection, that would fail. So the peer gets time to close it first.
            connection.close(after: configuration.tls?.dialsWithTLS == true ? .seconds(2) : .zero)
            links[peer]?.announcedAt = .now()
        } else {
            establish(connection, with: peer)
            links[peer]?.dialed = (dialed, .now() + ElectionTransport.lookupInterval)
            links[peer]?.isAddressFromHello = isFromHello
        }
    }

    private func failedDial(to peer: PeerID, at address: PeerAddress, _ error: any Error) {
        // A peer that does not run is dialed repeatedly, so only the first failure is printed.
        // It is no warning, because the members of a new ensemble never start at the same moment.
        let isFirst = links[peer]?.lastDialFailed != true
        logger.log(
            level: !isFirst ? .debug : error is TLSError ? .warning : .info,
            "waiting for server \(peer) at \(address): \(describe(connectionError: error))")
        links[peer]?.lastDialFailed = true
        forgetIfUnlisted(peer)
    }

    private func addConnection(
        to channel: any Channel, helloTimeout: Duration?
    ) throws -> ElectionConnection {
        connectionCount += 1
        let connection = ElectionConnection(
            channel: channel, number: connectionCount, transport: self, helloTimeout: helloTimeout)
        // If the socket is full, a message must wait in `queued`, where a newer message can replace
        // it. With these marks, NIO never keeps more than one message in its own buffer.
        try channel.syncOptions?.setOption(.writeBufferWaterMark, value: .init(low: 1, high: 1))
        // Nothing is sent between elections. A firewall may then forget the connection and drop
        // every packet. Without probes, both sides would keep a useless connection for many
        // minutes. So the kernel probes a silent peer every 2 seconds. `ElectionConnection` closes
        // the connection if there is no answer.
        for name in [TCP_KEEPIDLE, TCP_KEEPINTVL] {
            try channel.syncOptions?.setOption(.tcpOption(.init(rawValue: name)), value: 2)
        }
        try channel.pipeline.syncOperations.addHandler(connection)
        return connection
    }

    // MARK: Accepting

    private func accept(_ channel: any Channel) throws {
        let connection = try addConnection(to: channel, helloTimeout: configuration.helloTimeout)
        let open = unidentified.values.filter { !$0.isClosed }
        if open.count >= ElectionTransport.maxUnlisted {
            // Closes the oldest connection, because the newer ones might belong to members.
            open.min { $0.number < $1.number }?.fail(.tooMany)
        }
        unidentified[connection.number] = connection
    }

    /// Decides whether a connection is kept. Of two servers, the one with the larger id must have
    /// opened the connection.
    func received(_ hello: ElectionHello, on connection: ElectionConnection) {
        unidentified[connection.number] = nil
        let sender = hello.sender
        if sender == ElectionHello.anonymousObserver {
            establish(connection, with: nextAnonymousID)
            nextAnonymousID -= 1
        } else if sender == configuration.myID {
            logger.error(
                "another server uses the id of this one; its connection is refused",
                metadata: ["id": "\(sender)", "addresses": "\(hello.addresses)"])
            connection.close()
        } else if sender > configuration.myID {
            // The sender keeps the connection that it opened last, so this server must keep the
            // same one. The hello of an older connection may arrive after the hello of a newer one.
            if let current = links[sender]?.connection, current.number > connection.number {
                connection.close()
            } else {
                establish(connection, with: sender)
            }
        } else {
            // The sender has the smaller id, and asks this server to call back.
            connection.close()
            let told = configuration.trustsHello ? hello.addresses.first : nil
            if let told, let configured = configuration.peers[sender], told != configured {
                return callBack(sender, at: told)
            }
            drop(sender)
            dial(sender, at: told)
        }
    }

    /// If there are too many connections from servers that are not in the configuration, closes the
    /// oldest of these connections.
    private func evictUnlisted() {
        let unlisted = links.filter { configuration.peers[$0.key] == nil }
            .compactMapValues(\.connection)
        guard unlisted.count >= ElectionTransport.maxUnlisted else { return }
        if let oldest = unlisted.min(by: { $0.value.number < $1.value.number }) { drop(oldest.key) }
    }

    private func establish(_ connection: ElectionConnection, with peer: PeerID) {
        if configuration.peers[peer] == nil { evictUnlisted() }
        var link = links[peer, default: Link()]
        link.connection?.close()
        link.dial.take()?.cancel()
        link.announcedAt = nil
        link.dialed = nil
        link.connection = connection
        if link.queued == nil { link.queued = link.lastSent }
        links[peer] = link
        connection.peer = peer
        logger.debug("election connection is open", metadata: ["peer": "\(peer)"])
        sendQueuedMessage(to: peer)
    }

    /// Called when a connection has ended, and this server has not closed it.
    func connectionEnded(_ connection: ElectionConnection, _ end: ElectionConnection.End) {
        if unidentified.removeValue(forKey: connection.number) != nil {
            // It is normal that a port scanner closes the connection without a hello. A peer with a
            // smaller id does the same if this server connects to the peer before the peer has sent
            // its hello.
            let level: Logger.Level = end == .closedByPeer ? .debug : .warning
            logger.log(
                level: level, "refused an election connection",
                metadata: ["from": "\(connection.channel.remoteName)", "reason": "\(end)"])
            return
        }
        guard let peer = connection.peer, links[peer]?.connection === connection else { return }
        // If two members connect to each other at the same moment, one connection is closed or
        // reset. That is normal. The failure detector warns if the member is gone.
        logger.log(
            level: end == .silent ? .info : .debug, "lost an election connection",
            metadata: ["peer": "\(peer)", "reason": "\(end)"])
        drop(peer)
    }

    /// Closes the connection to a peer. The next message for the peer opens a new one.
    package func drop(_ peer: PeerID) {
        guard let connection = links[peer]?.connection else { return }
        links[peer]?.connection = nil
        connection.close()
        forgetIfUnlisted(peer)
        eventLoop.assumeIsolated().execute { [self] in onPeerLost(peer) }
    }

    /// Removes the state of a peer that is not configured, when its connection has ended. Otherwise
    /// any host could fill the memory by sending hellos with many different ids.
    private func forgetIfUnlisted(_ peer: PeerID) {
        guard configuration.peers[peer] == nil, let link = links[peer] else { return }
        if link.connection == nil, link.dial == nil, link.callBack == nil { links[peer] = nil }
    }
}
