private import Glibc
package import Logging
package import NIOCore
internal import NIOPosix
package import TLS

/// Listening on an address has failed, after all attempts.
package struct BindError: Error, Equatable, Sendable, CustomStringConvertible {
    package let address: PeerAddress
    package let problem: String

    package var description: String { "cannot listen on \(address): \(problem)" }
}

/// A port that accepts connections on one event loop.
///
/// May be used only on its event loop. Its callbacks run there too.
package final class ListeningSocket {
    private let eventLoop: any EventLoop
    private let accept: (any Channel) throws -> Void
    private var channel: (any Channel)?
    private var isClosed = false
    private let tls: TLSProfile?
    private let acceptsPlain: Bool
    private let logger: Logger
    /// The connections whose TLS handshakes are not complete, the oldest first.
    private var handshakes: [any Channel] = []
    private var lastWarning = NIODeadline.distantPast

    /// With more handshakes, the oldest one is ended. So outsiders cannot use up the descriptors,
    /// and cannot keep others out with connections that they leave open.
    private static let maxHandshakes = 128

    /// - Parameters:
    ///   - eventLoop: Serves the port and its connections.
    ///   - tls: Nil for a port without TLS.
    ///   - acceptsPlain: Whether a port with TLS also accepts connections without it.
    ///   - logger: For messages about failed handshakes.
    ///   - accept: Adds the handlers of a new connection. With TLS, it is called only after the
    ///     handshake.
    package init(
        eventLoop: any EventLoop, tls: TLSProfile?, acceptsPlain: Bool, logger: Logger,
        accept: @escaping (any Channel) throws -> Void
    ) {
        self.eventLoop = eventLoop
        self.tls = tls
        self.acceptsPlain = acceptsPlain
        self.logger = logger
        self.accept = accept
    }

    /// A port for other members.
    convenience init(
        eventLoop: any EventLoop, tls: MemberTLS?, logger: Logger,
        accept: @escaping (any Channel) throws -> Void
    ) {
        self.init(
            eventLoop: eventLoop, tls: tls?.anyMember, acceptsPlain: tls?.acceptsPlain ?? false,
            logger: logger, accept: accept)
    }

    /// The address on which the socket listens, with the actual port.
    var address: PeerAddress? { PeerAddress(channel?.localAddress) }

    /// Starts to listen. If this fails, for example because the port is in use, tries again.
    ///
    /// - Parameters:
    ///   - address: Where to listen. A name is resolved for each attempt.
    ///   - attempts: The largest number of attempts.
    ///   - retryDelay: How long to wait between two attempts.
    ///   - whenBound: Called once, in a later turn of the loop. Not called after `close`.
    package func open(
        on address: PeerAddress, attempts: Int, retryDelay: Duration,
        _ whenBound: @escaping (Result<PeerAddress, BindError>) -> Void
    ) {
        guard !isClosed else { return }
        bind(address)
            .whenComplete { [self] result in
                switch result {
                case .success(let channel) where isClosed:
                    channel.close(promise: nil)
                case .failure where isClosed:
                    break
                case .failure where attempts > 1:
                    eventLoop.assumeIsolated().scheduleTask(in: TimeAmount(retryDelay)) { [self] in
                        open(
                            on: address, attempts: attempts - 1, retryDelay: retryDelay, whenBound)
                    }
                default:
                    let bound = result.map { channel in
                        self.channel = channel
                        let actual = self.address ?? address
                        reopen(on: actual, whenClosed: channel)
                        return actual
                    }.mapError {
                        BindError(address: address, problem: describe(connectionError: $0))
                    }
                    eventLoop.assumeIsolated().execute { [self] in
                        if !isClosed { whenBound(bound) }
                    }
                }
            }
    }

    /// SwiftNIO closes a listening channel after most errors of `accept`, although they may concern
    /// only one connection.
    private func reopen(on address: PeerAddress, whenClosed channel: any Channel) {
        channel.closeFuture.assumeIsolated().whenComplete { [self] _ in
            guard !isClosed else { return }
            // The delay keeps a lasting error from using a whole core.
            eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(100)) { [self] in
                guard !isClosed else { return }
                logger.error("the socket of \(address) has failed, and is opened again")
                retryOpening(on: address)
            }
        }
    }

    /// Tries until it succeeds, and prints an error every ten seconds.
    private func retryOpening(on address: PeerAddress) {
        open(on: address, attempts: 11, retryDelay: .seconds(1)) { [self] result in
            guard case .failure(let error) = result else { return }
            logger.error("\(error)")
            retryOpening(on: address)
        }
    }

    package func close() {
        isClosed = true
        channel.take()?.close(promise: nil)
        for channel in exchange(&handshakes, with: []) { channel.close(promise: nil) }
    }

    /// Whether a connection has one of the last 128 descriptors that the process may have. The system
    /// always gives out the lowest free number. So if no connection keeps one of these, the process
    /// can always open its files. `HTTPServer` follows the same rule.
    private func usesDescriptorKeptForFiles(_ channel: any Channel) throws -> Bool {
        try channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: CInt.self) {
            $0 >= getdtablesize() - 128
        } ?? false
    }

    private func admit(_ channel: any Channel) throws {
        if try usesDescriptorKeptForFiles(channel) {
            warn("refused a connection from \(channel.remoteName): too many open files")
            return channel.close(promise: nil)
        }
        guard let tls else { return try accept(channel) }
        try TLSHandler.startTLS(channel, as: .server, tls, acceptsPlain: acceptsPlain) {
            [self] result in
            handshakes.removeAll { $0 === channel }
            do {
                try result.get()
                try accept(channel)
            } catch {
                warn(
                    "refused a connection from \(channel.remoteName): \(describe(connectionError: error))"
                )
                // After a failed handshake, the handler sends an alert and closes the connection.
                if case .success = result { channel.close(promise: nil) }
            }
        }
        handshakes.append(channel)
        if handshakes.count > ListeningSocket.maxHandshakes {
            handshakes.removeFirst().close(promise: nil)
        }
    }

    /// Prints at most one warning in ten seconds, because outsiders can cause any number of them.
    private func warn(_ message: Logger.Message) {
        guard !isClosed, NIODeadline.now() > lastWarning + .seconds(10) else { return }
        lastWarning = .now()
        logger.warning(message)
    }

    private var bootstrap: ServerBootstrap {
        let bound = NIOLoopBound(self, eventLoop: eventLoop)
        return ServerBootstrap(group: eventLoop)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelOption(.backlog, value: 4_096)
            .childChannelOption(.socketOption(.so_keepalive), value: 1)
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelOption(.kernelTimeout, value: longKernelTimeout)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try bound.value.admit(channel) }
            }
    }

    /// As in Java, the wildcard of IPv4 means both families, if the machine has IPv6. SwiftNIO lets
    /// every socket of IPv6 accept both.
    private func bind(_ address: PeerAddress) -> EventLoopFuture<any Channel>.Isolated {
        guard ["", "0.0.0.0"].contains(address.host) else {
            return bind(address.host, address.port)
        }
        return bind("::", address.port).flatMapError { [self] _ in
            bind("0.0.0.0", address.port).nonisolated()
        }
    }

    private func bind(_ host: String, _ port: Int) -> EventLoopFuture<any Channel>.Isolated {
        // Java servers prefer IPv4 if a name has both kinds of addresses.
        DNSCache.system.addresses(of: host, port: port, on: eventLoop)
            .map { found in found.first { $0.protocol == .inet } ?? found[0] }
            .assumeIsolated().flatMap { [bootstrap] in bootstrap.bind(to: $0) }
    }
}
