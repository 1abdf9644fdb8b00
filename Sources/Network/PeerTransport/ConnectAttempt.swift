internal import NIOCore
internal import NIOPosix
internal import TLS

/// One attempt to connect to a peer. It can be cancelled.
///
/// The name is resolved for each attempt, because the address of a peer can change
/// (ZOOKEEPER-1506). May be used only on its event loop.
final class ConnectAttempt {
    private let eventLoop: any EventLoop
    /// Sockets that are connecting: several if the name has several addresses.
    private var sockets: [any Channel] = []
    private var isCancelled = false
    private let tls: MemberTLS?

    init(eventLoop: any EventLoop, tls: MemberTLS?) {
        self.tls = tls
        self.eventLoop = eventLoop
    }

    /// - Parameters:
    ///   - address: The peer's address.
    ///   - timeout: How long connecting may take, without the TLS handshake.
    ///   - whenDone: Called once, in a later turn of the loop, before anything is read from the
    ///     socket. Not called after `cancel`.
    func start(
        to address: PeerAddress, timeout: Duration,
        _ whenDone: @escaping (Result<any Channel, any Error>) -> Void
    ) {
        let bound = NIOLoopBound(self, eventLoop: eventLoop)
        let connected = ClientBootstrap(group: eventLoop)
            .channelOption(.socketOption(.so_keepalive), value: 1)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(.kernelTimeout, value: longKernelTimeout)
            .connectTimeout(TimeAmount(timeout))
            .resolver(MemberResolver(address, on: eventLoop))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try bound.value.trackSocket(channel) }
            }
            .connect(host: address.host, port: address.port)
        let finish = { [self] (result: Result<any Channel, any Error>) in
            sockets = []
            if !isCancelled { return whenDone(result) }
            if case .success(let channel) = result { channel.close(promise: nil) }
        }
        connected.assumeIsolated().whenComplete { [self] result in
            guard case .success(let channel) = result, !isCancelled,
                let profile = tls?.profile(dialing: address)
            else { return finish(result) }
            do {
                try TLSHandler.startTLS(channel, as: .client(serverName: address.host), profile) {
                    finish($0.map { channel }.mapError { $0 })
                }
            } catch {
                channel.close(promise: nil)
                finish(.failure(error))
            }
        }
    }

    /// Closes the sockets that are connecting.
    func cancel() {
        isCancelled = true
        for socket in sockets {
            socket.close(promise: nil)
        }
        sockets = []
    }

    private func trackSocket(_ channel: any Channel) throws {
        guard !isCancelled else { throw ChannelError.ioOnClosedChannel }
        sockets.append(channel)
    }
}
