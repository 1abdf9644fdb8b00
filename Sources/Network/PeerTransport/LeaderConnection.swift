package import Jute
package import Logging
package import NIOCore

/// The learner's side of a quorum connection. It dials the leader, and carries packets in both
/// directions. After a SNAP packet, it also receives a snapshot. Each leader needs a new
/// `LeaderConnection`.
///
/// Packets are collected until `flush` sends them.
///
/// Belongs to one event loop: it must be created, called and released there. Callbacks run there
/// too. No method of this class calls a callback directly. After `close` there are no more
/// callbacks.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Packets".
package final class LeaderConnection {
    package var onConnected: () -> Void = {}
    /// Called for each packet. A SNAP packet comes before the chunks of its snapshot.
    package var onPacket: (QuorumPacket) -> Void = { _ in }
    /// Gets the next bytes of the snapshot: sessions, ACLs and znodes, split at any position. The
    /// path `/` marks the end of the znodes. Returns nil if the chunk does not contain this end.
    /// Otherwise returns how many bytes of the chunk come after the end.
    package var onSnapshotChunk: ([UInt8]) -> Int? = { _ in nil }
    /// Called when the whole snapshot and the signature after it have arrived.
    package var onSnapshotEnd: () -> Void = {}
    /// Called when only a part of a packet has arrived.
    package var onPart: () -> Void = {}
    /// Called when all received packets were delivered. The receiver should now `flush` its
    /// answers.
    package var onReadComplete: () -> Void = {}
    /// Called when the connection has ended or could not be made.
    package var onClosed: (CloseReason) -> Void = { _ in }
    /// Whether a connection on loopback needs TLS, or the node's own user.
    package var checksUser: Bool = false

    private let eventLoop: any EventLoop
    private let logger: Logger
    private var dial: ConnectAttempt?
    /// Nil before the connection is made and after it has ended.
    private var connection: QuorumConnection?

    deinit { connection?.close() }

    package init(eventLoop: any EventLoop, logger: Logger) {
        self.eventLoop = eventLoop
        self.logger = logger
    }

    /// Connects to the leader's quorum port. May be called only once.
    package func connect(to address: PeerAddress, timeout: Duration, tls: MemberTLS? = nil) {
        eventLoop.preconditionInEventLoop()
        precondition(dial == nil, "connect is called once")
        let dial = ConnectAttempt(eventLoop: eventLoop, tls: tls)
        self.dial = dial
        dial.start(to: address, timeout: timeout) { [self] result in
            do {
                connection = try QuorumConnection(
                    channel: result.get(), id: 0, from: .leader, checksUser: checksUser, owner: self
                )
            } catch {
                if case .success(let channel) = result { channel.close(promise: nil) }
                logger.debug(
                    "cannot reach the leader's quorum port",
                    metadata: [
                        "address": "\(address)", "error": "\(describe(connectionError: error))",
                    ])
                return onClosed(.connectFailed(describe(connectionError: error)))
            }
            onConnected()
        }
    }

    /// Adds a packet to the next `flush`. Does nothing without a connection.
    package func send(_ packet: QuorumPacket) {
        eventLoop.assertInEventLoop()
        connection?.send(packet)
    }

    /// Sends the collected packets with one write.
    package func flush() {
        eventLoop.assertInEventLoop()
        connection?.flush()
    }

    /// Stops delivering packets until `resumeReading`, for example while a slow disk writes the
    /// received data.
    package func pauseReading() {
        eventLoop.preconditionInEventLoop()
        connection?.pauseReading()
    }

    package func resumeReading() {
        eventLoop.preconditionInEventLoop()
        connection?.resumeReading()
    }

    /// Closes the connection, or stops dialing.
    package func close() {
        eventLoop.preconditionInEventLoop()
        dial?.cancel()
        connection.take()?.close()
    }
}

extension LeaderConnection: QuorumConnectionOwner {
    func connection(
        _ connection: QuorumConnection, received element: LearnerStreamDecoder.Element
    ) {
        switch element {
        case .packet(let packet): onPacket(packet)
        case .snapshotBytes(let bytes):
            if let unused = onSnapshotChunk(bytes) { connection.endSnapshot(unused: unused) }
        case .snapshotEnd: onSnapshotEnd()
        }
    }

    func connectionReceivedPart(_ connection: QuorumConnection) {
        onPart()
    }

    func connectionFinishedReading(_ connection: QuorumConnection) {
        onReadComplete()
    }

    func connection(_ connection: QuorumConnection, endedBy reason: CloseReason) {
        self.connection = nil
        onClosed(reason)
    }
}
