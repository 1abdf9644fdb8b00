internal import Glibc
internal import Jute
internal import NIOCore

/// One socket between two servers' election ports.
///
/// May be used only on its event loop. `send` and `close` never call the transport.
final class ElectionConnection: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    enum End: Error, Equatable {
        case closedByPeer
        case badHello(ElectionHello.Refusal)
        /// The other side took too long to send its hello.
        case noHello
        /// There were too many connections without a hello.
        case tooMany
        /// The other side has sent nothing for `maxSilence`.
        case silent
        case badMessageLength(Int32)
        case failed(String)
    }

    /// The largest message, in bytes.
    static let maxMessageBytes = 524_288
    /// If nothing arrives for this many milliseconds, the connection is closed. A running server
    /// answers the kernel's probes much sooner.
    private static let maxSilence: UInt32 = 8_000

    private enum Stage {
        case hello
        case messages
        case closed
    }

    let channel: any Channel
    /// Higher than the number of every earlier connection.
    let number: Int
    /// The server at the other end. Nil until the transport has decided to use this connection.
    var peer: PeerID?
    private weak var transport: ElectionTransport?
    private var stage: Stage
    private var received = ByteBuffer()
    private var end = End.closedByPeer
    private var helloDeadline: Scheduled<Void>?
    /// Whether a write is in progress. If a write fails, NIO reads all remaining bytes from the
    /// socket before the write returns. These bytes are processed in a later turn of the loop,
    /// because `send` must not call the transport.
    private var isWriting = false
    private var isUserAdmitted: Bool

    /// - Parameters:
    ///   - channel: The socket. The connection is added to its pipeline.
    ///   - number: Higher than the number of every earlier connection.
    ///   - transport: The owner.
    ///   - helloTimeout: How long the other side may take to send its hello; nil if this side has
    ///     dialed, and so sends the hello.
    init(
        channel: any Channel, number: Int, transport: ElectionTransport, helloTimeout: Duration?
    ) {
        self.channel = channel
        self.number = number
        self.transport = transport
        isUserAdmitted = !transport.configuration.checksUsers
        stage = helloTimeout == nil ? .messages : .hello
        scheduleSilenceCheck()
        guard let helloTimeout else { return }
        helloDeadline = channel.eventLoop.assumeIsolated().scheduleTask(
            in: TimeAmount(helloTimeout)
        ) { [weak self] in
            self?.fail(.noHello)
        }
    }

    /// Whether a message would be written to the socket immediately, and not kept in memory.
    var isWritable: Bool { stage == .messages && channel.isWritable }

    func send(_ message: [UInt8]) {
        guard stage == .messages else { return }
        var buffer = channel.allocator.buffer(capacity: 4 + message.count)
        buffer.writeInteger(Int32(message.count))
        buffer.writeBytes(message)
        isWriting = true
        channel.writeAndFlush(buffer, promise: nil)
        isWriting = false
    }

    /// Sends the hello. Only the dialing side does this.
    func send(hello: [UInt8]) {
        isWriting = true
        channel.writeAndFlush(ByteBuffer(bytes: hello), promise: nil)
        isWriting = false
    }

    /// Ignores all further bytes, and closes the connection later, without telling the transport.
    func close(after delay: TimeAmount) {
        stage = .closed
        channel.eventLoop.scheduleTask(in: delay) { [channel] in channel.close(promise: nil) }
    }

    /// Closes the connection without telling the transport.
    func close() {
        stage = .closed
        helloDeadline?.cancel()
        transport = nil
        channel.close(promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard stage != .closed else { return }
        guard transport != nil else { return close() }
        var bytes = unwrapInboundIn(data)
        received.writeBuffer(&bytes)
        if isWriting {
            channel.eventLoop.assumeIsolated().execute { [self] in processInput() }
        } else {
            processInput()
        }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if !isWriting, isWritable, let peer {
            transport?.sendQueuedMessage(to: peer)
        }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if case .closedByPeer = end { end = .failed(describe(connectionError: error)) }
        context.close(promise: nil)
    }

    func channelInactive(context: ChannelHandlerContext) {
        helloDeadline?.cancel()
        guard let transport else { return }
        channel.eventLoop.assumeIsolated().execute { [self] in
            stage = .closed
            // `self.transport` is nil if the transport itself has closed the connection.
            if self.transport != nil { transport.connectionEnded(self, end) }
        }
    }

    private func processInput() {
        do {
            if stage == .hello, let hello = try ElectionHello.read(from: &received) {
                // A server that only asks for a call back has closed its socket already.
                try checkUser(mayBeUnknown: true)
                helloDeadline?.cancel()
                stage = .messages
                transport?.received(hello, on: self)
            }
            while stage == .messages, let message = try nextMessage(), let peer {
                try checkUser(mayBeUnknown: false)
                transport?.onMessage(peer, message)
            }
        } catch let refusal as ElectionHello.Refusal {
            fail(.badHello(refusal))
        } catch {
            fail(error as? End ?? .failed(describe(connectionError: error)))
        }
        if received.readableBytes == 0 {
            received = ByteBuffer()
        } else {
            received.discardReadBytes()
        }
    }

    private func checkUser(mayBeUnknown: Bool) throws(End) {
        if isUserAdmitted { return }
        guard let refusal = channel.userRefusal else { return isUserAdmitted = true }
        if mayBeUnknown, refusal == .unknownUser || refusal == .closed { return }
        if refusal != .closed { transport?.warn(of: refusal, on: channel) }
        throw .failed(refusal.description)
    }

    private func nextMessage() throws(End) -> [UInt8]? {
        let start = received.readerIndex
        guard let length = received.getInteger(at: start, as: Int32.self) else { return nil }
        guard length > 0, length <= ElectionConnection.maxMessageBytes else {
            throw .badMessageLength(length)
        }
        guard received.readableBytes >= 4 + Int(length) else { return nil }
        received.moveReaderIndex(forwardBy: 4)
        return received.readBytes(length: Int(length))
    }

    /// Checks every second whether the other side still answers, and closes the connection if it is
    /// silent for too long. The kernel must not close the connection: see `longKernelTimeout`.
    private func scheduleSilenceCheck() {
        channel.eventLoop.assumeIsolated().scheduleTask(in: .seconds(1)) { [weak self] in
            self?.checkSilence()
        }
    }

    private func checkSilence() {
        guard stage != .closed, channel.isActive,
            let socket = channel as? any SocketOptionProvider
        else { return }
        socket.getTCPInfo().assumeIsolated().whenComplete { [self] result in
            switch result {
            case .success(let info):
                let silence = min(info.tcpi_last_data_recv, info.tcpi_last_ack_recv)
                if silence < ElectionConnection.maxSilence {
                    scheduleSilenceCheck()
                } else {
                    fail(.silent)
                }
            case .failure(let error):
                fail(.failed(describe(connectionError: error)))
            }
        }
    }

    var isClosed: Bool { stage == .closed }

    /// Closes the connection and tells the transport.
    func fail(_ end: End) {
        guard stage != .closed else { return }
        self.end = end
        stage = .closed
        channel.close(promise: nil)
    }
}
