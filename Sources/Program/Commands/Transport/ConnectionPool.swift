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
    /// A connection that has answered so recently is hardly about to be closed.
    private static let freshTime: Duration = .seconds(1)
    /// For how long the connections of a burst stay.
    private static let surplusTime: Duration = .seconds(2)

    private let loop: any EventLoop = ConnectionThread.shared.loop
    private let capacity: Int
    private let serverName: String?
    /// The newest comes last.
    private let idle: Mutex<[Idle]> = Mutex([])
    private let isSweepScheduled: Atomic<Bool> = Atomic(false)

    /// `capacity` limits the connections that stay idle for longer than a moment. `serverName` replaces the host in TLS handshakes.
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
            if request.file == nil, let (channel, _, since) = takeIdle(endpoint) {
                if request.isRepeatable || .now - since < Self.freshTime {
                    return begin(on: channel, isOld: true)
                }
                // It may just be closing, and the outcome would then be unknown. A new one replaces it.
                channel.close(promise: nil)
            }
            connect(
                to: endpoint, tls, within: TimeAmount(min(attemptTimeout, .seconds(3))), outcome
            ) {
                begin(on: $0, isOld: false)
            }
        }
        let whenOver = request.supervise? {
            outcome.succeed(.failure(TransportFailure(stage: .sent, reason: $0)))
        }
        defer { whenOver?() }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { caller in
                outcome.futureResult.whenSuccess { caller.resume(returning: $0) }
            }
        } onCancel: {
            outcome.succeed(.failure(TransportFailure(stage: .sent, reason: "cancelled")))
        }
    }

    private func takeIdle(_ endpoint: Endpoint) -> Idle? {
        closeIdle { !$0.channel.isActive || .now - $0.since > Self.maxIdleTime }
        return idle.withLock { idle in
            idle.lastIndex { $0.endpoint == endpoint }.map { idle.remove(at: $0) }
        }
    }

    private func returnToPool(_ channel: any Channel, to endpoint: Endpoint) {
        guard capacity > 0 else { return channel.close(promise: nil) }
        idle.withLock { $0.append((channel, endpoint, .now)) }
        scheduleSweep()
    }

    private func scheduleSweep() {
        guard idle.withLock({ $0.count > capacity }),
            !isSweepScheduled.exchange(true, ordering: .relaxed)
        else { return }
        loop.scheduleTask(in: TimeAmount(Self.surplusTime / 2)) { [weak self] in self?.sweep() }
    }

    private func sweep() {
        idle.withLock { idle in
            let surplus = idle.dropLast(capacity).prefix { .now - $0.since > Self.surplusTime }
            for connection in surplus { connection.channel.close(promise: nil) }
            idle.removeFirst(surplus.count)
        }
        isSweepScheduled.store(false, ordering: .relaxed)
        scheduleSweep()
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
