package import NIOCore
package import TLS

/// Begins the handshake of a client. `whenReady` is called once, with nil or with the error.
package func startClientTLS(
    _ channel: any Channel, serverName: String, _ profile: TLSProfile,
    whenReady: @escaping (TLSError?) -> Void
) throws {
    try TLSHandler.startTLS(channel, as: .client(serverName: serverName), profile) { result in
        if case .failure(let error) = result { whenReady(error) } else { whenReady(nil) }
    }
}

extension Channel {
    /// See `TLSStream.shownCertificate`.
    var shownCertificate: Certificate? { tlsStream?.shownCertificate }

    /// The other side's certificate, if a handshake has checked one.
    ///
    /// - Throws: If the channel has no `TLSHandler`.
    package func peerCertificate() throws -> Certificate? {
        try pipeline.syncOperations.handler(type: TLSHandler.self).stream?.peer
    }

    /// Nil without TLS.
    var tlsStream: TLSStream? {
        // The error only says that the pipeline has no such handler.
        (try? pipeline.syncOperations.handler(type: TLSHandler.self))?.stream
    }

    package var isEncrypted: Bool { tlsStream != nil }
}

/// Encrypts a connection. It is the first handler of the pipeline. The other handlers are added
/// when the handshake is complete.
///
/// May be used only on its event loop.
final class TLSHandler: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private enum Stage {
        /// The first byte will show whether the other side uses TLS.
        case sniffing
        case handshake
        /// The handshake is complete. Bytes are delivered only in the next turn of the loop, so
        /// that the owner can prepare itself first.
        case starting
        case open
        case failed
    }

    /// The first byte of a TLS handshake. No message of ZooKeeper's protocols begins with it.
    private static let handshakeRecord: UInt8 = 0x16
    private static let handshakeTime = TimeAmount.seconds(10)

    /// Nil if the other side does not use TLS.
    fileprivate var stream: TLSStream?
    private var stage: Stage
    private var whenReady: ((Result<Void, TLSError>) -> Void)?
    private var deadline: Scheduled<Void>?
    /// Plain bytes that the next handlers have not received yet.
    private var received = ByteBuffer()

    /// Begins a handshake.
    ///
    /// - Parameters:
    ///   - channel: A connection that has not received anything yet.
    ///   - side: Whether this side has accepted or dialed.
    ///   - profile: This side's certificate, and what it demands of the other side.
    ///   - acceptsPlain: Whether a client without TLS is accepted too.
    ///   - whenReady: Called once. After a failure, the connection is closed.
    /// - Throws: If there is no memory, or if the channel is already closed.
    static func startTLS(
        _ channel: any Channel, as side: TLSStream.Side, _ profile: TLSProfile,
        acceptsPlain: Bool = false, whenReady: @escaping (Result<Void, TLSError>) -> Void
    ) throws {
        let handler = TLSHandler(
            try TLSStream(side, profile), stage: acceptsPlain ? .sniffing : .handshake, whenReady)
        try channel.pipeline.syncOperations.addHandler(handler)
    }

    private init(
        _ stream: TLSStream, stage: Stage, _ whenReady: @escaping (Result<Void, TLSError>) -> Void
    ) {
        self.stream = stream
        self.stage = stage
        self.whenReady = whenReady
    }

    func handlerAdded(context: ChannelHandlerContext) {
        deadline = context.eventLoop.assumeIsolated().scheduleTask(in: Self.handshakeTime) {
            self.fail(TLSError("the TLS handshake took too long"), context)
        }
        // A client sends the first message.
        if context.channel.isActive, stage == .handshake { processInput(context) }
    }

    // MARK: Reading

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard stage != .failed else { return }
        var bytes = unwrapInboundIn(data)
        if stage == .sniffing, let first = bytes.readableBytesView.first {
            if first != Self.handshakeRecord { stream = nil }
            stage = .handshake
        }
        if let stream {
            bytes.withUnsafeReadableBytes(stream.receive)
        } else {
            received.writeBuffer(&bytes)
        }
        processInput(context)
    }

    private func processInput(_ context: ChannelHandlerContext) {
        do throws(TLSError) {
            switch stage {
            case .handshake: try continueHandshake(context)
            case .open: try deliverPlaintext(context)
            case .sniffing, .starting, .failed: break
            }
        } catch {
            fail(error, context)
        }
    }

    private func continueHandshake(_ context: ChannelHandlerContext) throws(TLSError) {
        let isComplete = try stream?.handshake() ?? true
        sendOutput(context)
        // A failed write closes the connection immediately.
        guard isComplete, stage == .handshake else { return }
        stage = .starting
        deadline?.cancel()
        whenReady.take()?(.success(()))
        context.eventLoop.assumeIsolated().execute { [self] in
            guard stage == .starting else { return }
            stage = .open
            processInput(context)
            context.fireChannelReadComplete()
        }
    }

    private func deliverPlaintext(_ context: ChannelHandlerContext) throws(TLSError) {
        var failure: TLSError?
        var hasMore = true
        do throws(TLSError) {
            hasMore = try stream?.read { received.writeBytes($0) } ?? true
        } catch {
            failure = error
        }
        if received.readableBytes > 0 {
            context.fireChannelRead(wrapInboundOut(exchange(&received, with: ByteBuffer())))
        }
        if let failure { throw failure }
        // The other side may have asked for new keys.
        sendOutput(context)
        if !hasMore { context.close(promise: nil) }
    }

    // MARK: Writing

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard let stream else { return context.write(data, promise: promise) }
        do {
            try unwrapOutboundIn(data).withUnsafeReadableBytes(stream.write)
            context.write(wrapOutboundOut(ByteBuffer(bytes: stream.takeOutput())), promise: promise)
        } catch {
            promise?.fail(error)
            context.close(promise: nil)
        }
    }

    private func sendOutput(_ context: ChannelHandlerContext) {
        guard let output = stream?.takeOutput(), !output.isEmpty else { return }
        context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: output)), promise: nil)
    }

    // MARK: Ending

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard whenReady != nil else { return context.fireErrorCaught(error) }
        fail(TLSError(describe(connectionError: error)), context)
    }

    func channelInactive(context: ChannelHandlerContext) {
        if whenReady != nil { fail(TLSError("closed during the TLS handshake"), context) }
        guard stage == .starting else { return context.fireChannelInactive() }
        // The other handlers must first get the bytes that have arrived.
        context.eventLoop.assumeIsolated().execute { context.fireChannelInactive() }
    }

    private func fail(_ error: TLSError, _ context: ChannelHandlerContext) {
        stage = .failed
        deadline?.cancel()
        if let whenReady = whenReady.take() {
            whenReady(.failure(error))
        } else {
            context.fireErrorCaught(error)
        }
        // The output contains an alert that tells the other side what is wrong.
        sendOutput(context)
        context.close(promise: nil)
    }
}
