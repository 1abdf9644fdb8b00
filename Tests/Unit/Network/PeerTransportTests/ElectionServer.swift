import Jute
import Logging
import NIOCore

@testable import PeerTransport

/// A server as far as elections need one: a transport on an event loop, and what it heard.
actor ElectionServer {
    struct Message: Equatable {
        let sender: PeerID
        let bytes: [UInt8]
    }

    private let loop: any EventLoop
    private var transport: ElectionTransport
    private(set) var messages: [Message] = []
    private(set) var lost: [PeerID] = []
    private var isCalling = false

    nonisolated var unownedExecutor: UnownedSerialExecutor {
        loop.executor.asUnownedSerialExecutor()
    }

    init(
        _ id: PeerID, on loop: any EventLoop, peers: [PeerID: PeerAddress] = [:],
        configure: @Sendable (inout ElectionTransport.Configuration) -> Void = { _ in }
    ) {
        self.loop = loop
        var configuration = ElectionTransport.Configuration(
            myID: id, listenAddress: PeerAddress(host: "127.0.0.1", port: 0), peers: peers)
        configure(&configuration)
        var logger = Logger(label: "election")
        logger.logLevel = .critical
        transport = ElectionTransport(configuration, eventLoop: loop, logger: logger)
    }

    @discardableResult
    func start() async throws -> PeerAddress {
        transport.onMessage = { [self] sender, bytes in
            precondition(!isCalling)
            messages.append(Message(sender: sender, bytes: bytes))
        }
        transport.onPeerLost = { [self] peer in
            precondition(!isCalling)
            lost.append(peer)
        }
        return try await withCheckedThrowingContinuation { continuation in
            call { $0.start { continuation.resume(with: $0) } }
        }
    }

    func send(_ bytes: [UInt8], to peer: PeerID) {
        call { $0.send(bytes, to: peer) }
    }

    /// Sends messages of 524,288 bytes until one has to wait, and then `later`. This takes one turn
    /// of the loop, because the kernel may find buffer space for the waiting message before the
    /// next turn.
    ///
    /// - Returns: The number of large messages, with the one that had to wait.
    func fillSocket(of peer: PeerID, thenSend later: [[UInt8]]) -> Int {
        var count = 0
        repeat {
            count += 1
            send([UInt8](repeating: UInt8(count), count: 524_288), to: peer)
        } while haveDelivered
        for message in later { send(message, to: peer) }
        return count
    }

    /// For addresses that are known only once all listen.
    func setPeers(_ peers: [PeerID: PeerAddress]) {
        transport.configuration.peers = peers
    }

    func stop() {
        call { $0.stop() }
    }

    var connectedPeers: Set<PeerID> { transport.connectedPeers }
    /// Whether a configured peer has nothing queued.
    var haveDelivered: Bool {
        transport.links.contains {
            $0.value.queued == nil && transport.configuration.peers[$0.key] != nil
        }
    }
    func messages(from sender: PeerID) -> [[UInt8]] {
        messages.filter { $0.sender == sender }.map(\.bytes)
    }

    /// No callback may come from inside a call.
    private func call(_ body: (ElectionTransport) -> Void) {
        isCalling = true
        body(transport)
        isCalling = false
    }
}
