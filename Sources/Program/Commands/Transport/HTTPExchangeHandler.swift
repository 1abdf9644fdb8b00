import AviaryKit
import Foundation
import NIOCore
import NIOHTTP1
import PeerTransport
import TLS

/// One request and its answer. While it runs, it is the last handler of a connection.
final class HTTPExchangeHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    typealias Failure = TransportFailure
    typealias Outcome = Result<Answer, Failure>

    /// The state in which an exchange leaves its connection.
    enum Ending { case reusable, spent, broken, streaming }

    /// A node that refuses a larger body closes the connection, and its answer can get lost with it. So
    /// the node is asked first.
    private static let maxUnannouncedBytes: Int = 1 << 20

    private let request: Request
    private let endpoint: Endpoint
    private let outcome: EventLoopPromise<Outcome>
    private var stage = Failure.Stage.connecting
    private var answer = Answer()
    private let isOnOldConnection: Bool
    private var isFullySent: Bool = false
    private var isKeptAlive: Bool = false
    private var ending: Ending = .spent
    private var streamedBody: StreamedBody?
    /// When bytes have last been sent or received.
    private var lastProgress: NIODeadline = .now()
    private var timer: Scheduled<Void>?

    init(
        request: Request, endpoint: Endpoint, isOnOldConnection: Bool,
        outcome: EventLoopPromise<Outcome>
    ) {
        self.request = request
        self.endpoint = endpoint
        self.outcome = outcome
        self.isOnOldConnection = isOnOldConnection
    }

    /// Must be called on the channel's event loop.
    func run(
        on channel: any Channel, attemptTimeout: Duration, whenOver: @escaping (Ending) -> Void
    ) {
        let pipeline = channel.pipeline.syncOperations
        checkSilence(on: channel.eventLoop, limit: TimeAmount(attemptTimeout))
        do {
            try pipeline.addHandler(self, name: "exchange")
        } catch {
            fail(Failure(error).reason)
        }
        outcome.futureResult.assumeIsolated().whenSuccess { [self] _ in
            // A stream may be silent for any time.
            timer.take()?.cancel()
            if ending == .reusable { pipeline.removeHandler(self, promise: nil) }
            whenOver(ending)
        }
    }

    private func checkSilence(on loop: any EventLoop, limit: TimeAmount) {
        guard NIODeadline.now() < lastProgress + limit else { return fail("no answer in time") }
        timer = loop.assumeIsolated().scheduleTask(deadline: lastProgress + limit) {
            self.checkSilence(on: loop, limit: limit)
        }
    }

    func handlerAdded(context: ChannelHandlerContext) {
        var head = HTTPRequestHead(
            version: .http1_1,
            method: HTTPMethod(rawValue: request.readingMethod ?? request.method.rawValue),
            uri: request.target,
            headers: HTTPHeaders(request.headers.map { ($0, $1) }))
        if request.headers["Host"] == nil {
            head.headers.add(name: "Host", value: endpoint.authority)
        }
        switch request.file {
        case nil:
            head.headers.add(name: "Content-Length", value: "\(request.body.count)")
            guard request.body.count > Self.maxUnannouncedBytes else {
                context.write(wrapOutboundOut(.head(head)), promise: nil)
                return sendBody(context)
            }
            head.headers.add(name: "Expect", value: "100-continue")
            context.writeAndFlush(wrapOutboundOut(.head(head)), promise: nil)
            // Not every proxy answers that question.
            let unanswered = context.eventLoop.assumeIsolated().scheduleTask(in: .seconds(1)) {
                if self.answer.status == 0 { self.sendBody(context) }
            }
            outcome.futureResult.whenSuccess { _ in unanswered.cancel() }
        case (_, let size, _)?:
            // The file is read only when the node accepts it. Until then, another node can be
            // asked.
            head.headers.add(name: "Expect", value: "100-continue")
            if let size { head.headers.add(name: "Content-Length", value: "\(size)") }
            context.writeAndFlush(wrapOutboundOut(.head(head)), promise: nil)
        }
    }

    private func sendBody(_ context: ChannelHandlerContext) {
        guard exchange(&stage, with: .sent) == .connecting else { return }
        context.write(wrapOutboundOut(.body(.byteBuffer(.init(bytes: request.body)))), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil))).assumeIsolated().whenSuccess {
            (self.isFullySent, self.lastProgress) = (true, .now())
        }
    }

    private func sendNextPiece(_ context: ChannelHandlerContext) {
        guard let (descriptor, _, onSent) = request.file else { return sendBody(context) }
        stage = .transferring
        var piece = [UInt8](repeating: 0, count: 256 << 10)
        let count = Glibc.read(descriptor, &piece, piece.count)
        guard count >= 0 else { return fail(String(cString: strerror(errno))) }
        if count == 0 { return context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil) }
        let buffer = ByteBuffer(bytes: piece[..<count])
        context.writeAndFlush(wrapOutboundOut(.body(.byteBuffer(buffer)))).assumeIsolated()
            .whenSuccess {
                self.lastProgress = .now()
                onSent(count)
                context.eventLoop.assumeIsolated().execute { self.sendNextPiece(context) }
            }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        lastProgress = .now()
        switch unwrapInboundIn(data) {
        case .head(let head) where head.status == .continue:
            sendNextPiece(context)
        case .head(let head):
            isKeptAlive = head.isKeepAlive
            answer = Answer(
                status: Int(head.status.code), headers: Array(head.headers))
            if isKeptAlive {
                answer.isConnectionOpen = { [channel = context.channel] in channel.isActive }
            }
            if request.streamsAnswer { handOverIfStreamed(on: context.channel) }
        case .body(let buffer) where streamedBody != nil:
            streamedBody?.add(buffer)
        case .end where streamedBody != nil:
            streamedBody?.end(with: nil)
        case .body(let buffer)
        where buffer.readableBytes > request.maxAnswerBytes - answer.body.count:
            fail("the answer has more than \(request.maxAnswerBytes) bytes")
        case .body(let buffer):
            guard let sink = request.sink, answer.status == 200, answer.isFromNode else {
                return answer.body += buffer.readableBytesView
            }
            stage = .transferring
            sink(Array(buffer.readableBytesView))
        case .end:
            if isFullySent, isKeptAlive { ending = .reusable }
            outcome.succeed(.success(answer))
        }
    }

    private func handOverIfStreamed(on channel: any Channel) {
        // The handler must not keep the stream, or dropping it would not close the connection.
        var head = answer
        streamedBody = StreamedBody.begin(&head, on: channel)
        guard streamedBody != nil else { return }
        ending = .streaming
        outcome.succeed(.success(head))
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // With TLS 1.3, a node refuses the client's certificate only after the client's handshake.
        let failure = Failure(error)
        if failure.stage == .refusedCertificate, stage != .transferring { stage = failure.stage }
        fail(failure.reason, isClosed: true)
    }

    func channelInactive(context: ChannelHandlerContext) {
        let hint =
            endpoint.hasTLS || isOnOldConnection || answer.status != 0
            ? "" : " (if the node has TLS, add --cacert)"
        fail("the connection was closed" + hint, isClosed: true)
    }

    private func fail(_ reason: String, isClosed: Bool = false) {
        var failure = Failure(stage: stage, reason: reason)
        failure.isOfOldConnection = isClosed && isOnOldConnection && answer.status == 0
        if let streamedBody { return streamedBody.end(with: failure) }
        ending = .broken
        outcome.succeed(.failure(failure))
    }
}

extension HTTPExchangeHandler.Failure {
    init(_ error: any Error) {
        let reason = describe(connectionError: error)
        let isAboutCertificate = error is TLSError && reason.lowercased().contains("certificate")
        self.init(stage: isAboutCertificate ? .refusedCertificate : .connecting, reason: reason)
    }
}
