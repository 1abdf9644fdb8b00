import ClientProtocol
import Glibc
import NIOCore
import Node

/// The socket of one client. It passes bytes on, and stops reading while the service has enough.
final class ClientSocket: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = ByteBuffer

    private let channel: any Channel
    private let connection: ClientConnection
    /// Nil after the service has closed the connection.
    private var loop: ClientLoop?
    /// Whether NIO has asked to read, and this handler has not allowed it yet.
    private var isReadDue = false

    /// - Throws: An error of NIO if the channel is already closed.
    init(_ channel: any Channel, _ connection: ClientConnection, loop: ClientLoop) throws {
        self.channel = channel
        self.connection = connection
        self.loop = loop
        // `echo stat | nc` closes its direction before it reads the answer.
        try channel.syncOptions?.setOption(.allowRemoteHalfClosure, value: true)
        // Without these limits, a client can make the kernel keep megabytes for its connection.
        try channel.syncOptions?.setOption(
            .tcpOption(.init(rawValue: TCP_NOTSENT_LOWAT)), value: 64 << 10)
        try channel.syncOptions?.setOption(.socketOption(.so_rcvbuf), value: 128 << 10)
        try channel.pipeline.syncOperations.addHandler(self)
    }

    var localPort: Int? { channel.localAddress?.port }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard let loop else { return }
        unwrapInboundIn(data).withUnsafeReadableBytes {
            loop.service.receive($0, on: connection, now: loop.thread.now)
        }
        loop.thread.wake()
    }

    func read(context: ChannelHandlerContext) {
        if connection.wantsInput { context.read() } else { isReadDue = true }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if case ChannelEvent.inputClosed = event { endInput() }
    }

    func channelInactive(context: ChannelHandlerContext) {
        loop?.service.note(unsentBytes: 0, on: connection)
        endInput()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // Clients reset their connections all the time, so this is not worth a message.
        context.close(promise: nil)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        guard channel.isWritable else { return }
        loop?.service.note(unsentBytes: 0, on: connection)
        loop?.thread.wake()
    }

    private func endInput() {
        loop?.service.inputEnded(on: connection)
        loop?.thread.wake()
    }

    /// Sends the connection's output, and follows the connection's state.
    ///
    /// - Returns: How many bytes the kernel has not accepted yet; 0 if they are few.
    func send(_ bytes: [UInt8]) -> Int {
        if connection.isClosed {
            close(after: bytes)
            return 0
        }
        if !bytes.isEmpty { channel.send(bytes) }
        if connection.wantsInput, exchange(&isReadDue, with: false) { channel.read() }
        return channel.unsentBytes
    }

    private func close(after bytes: [UInt8]) {
        guard let loop = loop.take(), !connection.discardsOutput else {
            return channel.close(promise: nil)
        }
        loop.closing.close(channel, after: bytes)
    }
}
