import AviaryKit
import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import PeerTransport
import Synchronization
import TLS

/// Opens connections, and keeps them for later requests. It never sends a request twice.
final class ConnectionPool: Sendable {
    private typealias Idle = (
        channel: any Channel, endpoint: Endpoint, since: ContinuousClock.Instant
    )

    /// Many proxies drop an idle connection after 60 s, and a node does after 75 s.
    private static let maxIdleTime: Duration = .seconds(50)

    private let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
    private let capacity: Int
    private let serverName: String?
    /// The newest comes last.
    private let idle: Mutex<[Idle]> = Mutex([])

    /// `capacity` limits the idle connections. `serverName` replaces the host in TLS handshakes.
    init(capacity: Int, serverName: String? = nil) {
        self.capacity = capacity
        self.serverName = serverName
    }

    deinit { closeIdle { _ in true } }

    /// `tls` must be the same for all requests to one endpoint.
    func send(_ request: Request, to endpoint: Endpoint, tls: TLSProfile?, attemptTimeout: Duration)
        async
        -> HTTPExchangeHandler.Outcome
    {
        let outcome = loop.makePromise(of: HTTPExchangeHandler.Outcome.self)
        @Sendable func begin(on channel: any Channel, isOld: Bool) {
            let exchange = HTTPExchangeHandler(
                request: request, endpoint: endpoint, isOnOldConnection: isOld, outcome: outcome)
            exchange.run(on: channel, attemptTimeout: attemptTimeout) { ending in
                if ending == .reusable { return self.returnToPool(channel, to: endpoint) }
                if ending == .streaming { return }
                channel.close(promise: nil)
                // The other connections to this node have probably died too.
                if ending == .broken { self.closeIdle { $0.endpoint == endpoint } }
            }
        }
        loop.execute { [self] in
            // An old connection may just be closing, and the outcome would then be unknown.
            if request.isRepeatable, request.file == nil, let channel = takeIdle(endpoint) {
                return begin(on: channel, isOld: true)
            }
            connect(
                to: endpoint, tls, within: TimeAmount(min(attemptTimeout, .seconds(3))), outcome
            ) {
                begin(on: $0, isOld: false)
            }
        }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { caller in
                outcome.futureResult.whenSuccess { caller.resume(returning: $0) }
            }
        } onCancel: {
            outcome.succeed(.failure(TransportFailure(stage: .sent, reason: "cancelled")))
        }
    }

    private func takeIdle(_ endpoint: Endpoint) -> (any Channel)? {
        closeIdle { !$0.channel.isActive || .now - $0.since > Self.maxIdleTime }
        return idle.withLock { idle in
            idle.lastIndex { $0.endpoint == endpoint }.map { idle.remove(at: $0).channel }
        }
    }

    private func returnToPool(_ channel: any Channel, to endpoint: Endpoint) {
        let oldest = idle.withLock { idle in
            idle.append((channel, endpoint, .now))
            return idle.count > capacity ? idle.removeFirst().channel : nil
        }
        oldest?.close(promise: nil)
    }

    private func closeIdle(where isUseless: (Idle) -> Bool) {
        idle.withLock { idle in
            idle.removeAll { connection in
                guard isUseless(connection) else { return false }
                connection.channel.close(promise: nil)
                return true
            }
        }
    }

    /// Calls `whenReady` with a connection that speaks HTTP, or reports a failure to `outcome`.
    private func connect(
        to endpoint: Endpoint, _ tls: TLSProfile?, within limit: TimeAmount,
        _ outcome: EventLoopPromise<HTTPExchangeHandler.Outcome>,
        whenReady: @escaping @Sendable (any Channel) -> Void
    ) {
        @Sendable func fail(_ error: any Error) {
            outcome.succeed(.failure(TransportFailure(error)))
        }
        let serverName = serverName ?? endpoint.host
        ClientBootstrap(group: loop).connectTimeout(limit).channelInitializer(Self.setCloseOnExec)
            .connect(host: endpoint.host, port: endpoint.port).flatMapThrowing { channel in
                outcome.futureResult.whenSuccess {
                    if case .failure = $0 { channel.close(promise: nil) }
                }
                let timer = channel.eventLoop.scheduleTask(in: limit) {
                    fail(ChannelError.connectTimeout(limit))
                }
                func finish() {
                    timer.cancel()
                    do {
                        try channel.pipeline.syncOperations.addHandlers([
                            HTTPRequestEncoder(),
                            ByteToMessageHandler(
                                HTTPResponseDecoder(informationalResponseStrategy: .forward)),
                            NIOCloseOnErrorHandler(),
                        ])
                        whenReady(channel)
                    } catch {
                        fail(error)
                    }
                }
                guard endpoint.hasTLS, let tls else { return finish() }
                try startClientTLS(channel, serverName: serverName, tls) { error in
                    if let error { fail(error) } else { finish() }
                }
            }.whenFailure(fail)
    }

    /// SwiftNIO's sockets would stay open in the programs that a command starts.
    @Sendable private static func setCloseOnExec(_ channel: any Channel) -> EventLoopFuture<Void> {
        channel.eventLoop.makeCompletedFuture {
            let status = try channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(
                of: NIOBSDSocket.Handle.self
            ) { fcntl($0, F_SETFD, FD_CLOEXEC) }
            guard status == 0 else { throw ChannelError.operationUnsupported }
        }
    }
}
