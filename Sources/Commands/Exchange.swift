import AviaryKit
import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import PeerTransport
import TLS

/// The transport of the commands. It uses the node's own libraries, and can send and receive files.
struct SocketTransport: AviaryTransport {
    let tls: TLSContext?
    /// False only for a request without secrets, whose answer is checked in another way.
    var checksServer: Bool = true

    func send(_ request: Request, to endpoint: Endpoint, patience: Duration) async
        -> Exchange.Outcome
    {
        let profile = tls.map {
            TLSProfile($0, checksServer ? .server(hosts: [endpoint.host]) : .none)
        }
        return await Exchange.send(request, to: endpoint, tls: profile, patience: patience).mapError
        {
            failure in
            guard failure.stage == .refusedCertificate else { return failure }
            let reason = failure.reason.trimmingCharacters(in: [" ", "."])
            return TransportFailure(
                stage: failure.stage, reason: reason + "; see --cacert and --cert")
        }
    }
}

/// Sends one request to one node, on a new connection. It is the last handler of this connection.
final class Exchange: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    typealias Failure = TransportFailure
    typealias Outcome = Result<Answer, Failure>

    static func send(
        _ request: Request, to endpoint: Endpoint, tls: TLSProfile?, patience: Duration
    ) async -> Outcome {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let outcome = loop.makePromise(of: Outcome.self)
        let (host, port) = (endpoint.host, endpoint.port)
        @Sendable func fail(_ error: any Error) { outcome.succeed(.failure(Failure(error))) }
        let limit = TimeAmount(min(patience, .seconds(3)))
        ClientBootstrap(group: loop).connectTimeout(limit).connect(host: host, port: port)
            .flatMapThrowing { channel in
                outcome.futureResult.whenComplete { _ in channel.close(promise: nil) }
                let timer = loop.scheduleTask(in: limit) {
                    fail(ChannelError.connectTimeout(limit))
                }
                func begin() {
                    timer.cancel()
                    do {
                        try channel.pipeline.syncOperations.addHandlers([
                            IdleStateHandler(allTimeout: TimeAmount(patience)),
                            HTTPRequestEncoder(),
                            ByteToMessageHandler(
                                HTTPResponseDecoder(informationalResponseStrategy: .forward)),
                            Exchange(request, endpoint, outcome),
                        ])
                    } catch {
                        fail(error)
                    }
                }
                guard endpoint.hasTLS, let tls else { return begin() }
                try secureClient(channel, serverName: host, tls) { error in
                    if let error { fail(error) } else { begin() }
                }
            }.whenFailure(fail)
        let cancelled = Outcome.failure(Failure(stage: .sent, reason: "cancelled"))
        return await withTaskCancellationHandler {
            (try? await outcome.futureResult.get()) ?? cancelled
        } onCancel: {
            outcome.succeed(cancelled)
        }
    }

    private let request: Request
    private let endpoint: Endpoint
    private let outcome: EventLoopPromise<Outcome>
    private var stage = Failure.Stage.connecting
    private var answer = Answer()

    private init(_ request: Request, _ endpoint: Endpoint, _ outcome: EventLoopPromise<Outcome>) {
        self.request = request
        self.endpoint = endpoint
        self.outcome = outcome
    }

    func handlerAdded(context: ChannelHandlerContext) {
        var head = HTTPRequestHead(
            version: .http1_1, method: HTTPMethod(rawValue: request.method.rawValue),
            uri: request.target,
            headers: HTTPHeaders(request.headers.sorted(by: <).map { ($0, $1) }))
        head.headers.add(name: "Host", value: endpoint.authority)
        switch request.file {
        case nil:
            let bytes = request.body
            stage = .sent
            head.headers.add(name: "Content-Length", value: "\(bytes.count)")
            context.write(wrapOutboundOut(.head(head)), promise: nil)
            context.write(wrapOutboundOut(.body(.byteBuffer(.init(bytes: bytes)))), promise: nil)
            context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        case (_, let size, _)?:
            // The file is read only when the node accepts it. Until then, another node can be
            // asked.
            head.headers.add(name: "Expect", value: "100-continue")
            if let size { head.headers.add(name: "Content-Length", value: "\(size)") }
            context.writeAndFlush(wrapOutboundOut(.head(head)), promise: nil)
        }
    }

    private func sendNextPiece(_ context: ChannelHandlerContext) {
        guard let (descriptor, _, onSent) = request.file else { return }
        stage = .transferring
        var piece = [UInt8](repeating: 0, count: 256 << 10)
        let count = Glibc.read(descriptor, &piece, piece.count)
        guard count >= 0 else { return fail(String(cString: strerror(errno))) }
        if count == 0 { return context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil) }
        let buffer = ByteBuffer(bytes: piece[..<count])
        context.writeAndFlush(wrapOutboundOut(.body(.byteBuffer(buffer)))).assumeIsolated()
            .whenSuccess {
                onSent(count)
                context.eventLoop.assumeIsolated().execute { self.sendNextPiece(context) }
            }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head) where head.status == .continue:
            sendNextPiece(context)
        case .head(let head):
            answer = Answer(
                status: Int(head.status.code), headers: Array(head.headers))
        case .body(let buffer):
            guard let sink = request.sink, answer.status == 200, answer.isFromNode else {
                return answer.body += buffer.readableBytesView
            }
            stage = .transferring
            sink(Array(buffer.readableBytesView))
        case .end:
            outcome.succeed(.success(answer))
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is IdleStateHandler.IdleStateEvent { fail("no answer in time") }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // With TLS 1.3, a node refuses the client's certificate only after the client's handshake.
        let failure = Failure(error)
        if failure.stage == .refusedCertificate, stage == .sent { stage = failure.stage }
        fail(failure.reason)
    }

    func channelInactive(context: ChannelHandlerContext) {
        let hint =
            endpoint.hasTLS || answer.status != 0 ? "" : " (if the node has TLS, add --cacert)"
        fail("the connection was closed" + hint)
    }

    private func fail(_ reason: String) {
        outcome.succeed(.failure(Failure(stage: stage, reason: reason)))
    }
}

extension Exchange.Failure {
    fileprivate init(_ error: any Error) {
        let reason = describe(connectionError: error)
        let isAboutCertificate = error is TLSError && reason.lowercased().contains("certificate")
        self.init(stage: isAboutCertificate ? .refusedCertificate : .connecting, reason: reason)
    }
}
