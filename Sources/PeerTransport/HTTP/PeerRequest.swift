import NIOCore
import NIOHTTP1
import NIOPosix
import TLS

/// One request to another member, on a separate connection.
package struct PeerRequest: Sendable {
    private static let connectTimeout = TimeAmount.milliseconds(500)

    package struct Reply: Sendable {
        package var status = 0
        /// The value of the header field `PeerProof.header`.
        var proof: String?
        package var body: [UInt8] = []
    }

    /// Why there is no reply; see `PeerAnswer`.
    package enum Failure: Error, Equatable {
        case useless, refused, silence
    }

    fileprivate typealias Outcome = Result<Reply, Failure>

    /// Path and query of the resource.
    package var target: String
    /// Proves that the request comes from a member; nil for a resource that everyone may read.
    var proof: String?
    /// The certificates and the server name for HTTPS. Nil skips the check of the server's
    /// certificate. This stops eavesdroppers, but not an attacker in the middle.
    var tls: (profile: TLSProfile, serverName: String)?
    /// How long to wait for the whole answer.
    package var timeout = Duration.seconds(1)
    /// If the body has more bytes than this, the answer counts as useless.
    package var largestBody = 256 << 10

    package init(_ target: String) {
        self.target = target
    }

    /// Sends the request.
    ///
    /// - Parameter url: `http://host:port` or `https://host:port`. An IPv6 address has brackets.
    /// - Returns: The reply, or the reason why there is none.
    package func send(to url: String) async -> Result<Reply, Failure> {
        let isSecure = url.hasPrefix("https://")
        let address = String(url.trimmingPrefix(isSecure ? "https://" : "http://"))
        guard let peer = PeerAddress(parsing: address) else { return .failure(.useless) }
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let answer = loop.makePromise(of: Outcome.self)
        let bootstrap = ClientBootstrap(group: loop)
            .channelOption(.kernelTimeout, value: longKernelTimeout)
            .connectTimeout(PeerRequest.connectTimeout)
            .resolver(MemberResolver(peer, on: loop))
        bootstrap.connect(host: peer.host, port: peer.port).flatMapThrowing { channel in
            // Closes the connection when there is a result. A timeout is a result too.
            answer.futureResult.whenComplete { _ in channel.close(promise: nil) }
            guard isSecure else { return begin(on: channel, host: address, answer) }
            let (profile, name) =
                try tls ?? (TLSProfile(TLSContext(TLSContext.Settings()), .none), peer.host)
            try TLSHandler.secure(channel, as: .client(serverName: name), profile) { result in
                guard case .success = result else { return answer.succeed(.failure(.useless)) }
                begin(on: channel, host: address, answer)
            }
        }.whenFailure { error in
            answer.succeed(.failure(PeerRequest.isRefusal(error) ? .refused : .silence))
        }
        // The timer keeps the answer in memory, so it is cancelled as soon as there is an answer.
        let timer = loop.scheduleTask(in: TimeAmount(timeout)) {
            answer.succeed(.failure(.silence))
        }
        answer.futureResult.whenComplete { _ in timer.cancel() }
        return await withTaskCancellationHandler {
            (try? await answer.futureResult.get()) ?? .failure(.silence)
        } onCancel: {
            answer.succeed(.failure(.silence))
        }
    }

    private func begin(on channel: any Channel, host: String, _ answer: EventLoopPromise<Outcome>) {
        do {
            try channel.pipeline.syncOperations.addHTTPClientHandlers()
            try channel.pipeline.syncOperations.addHandler(
                PeerResponseHandler(self, host: host, answer: answer))
        } catch {
            answer.succeed(.failure(.refused))
        }
    }

    private static func isRefusal(_ error: any Error) -> Bool {
        switch error {
        case let error as NIOConnectionError:
            !error.connectionErrors.isEmpty
                && error.connectionErrors.allSatisfy { isRefusal($0.error) }
        case let error as IOError:
            error.errnoCode == ECONNREFUSED
        default:
            false
        }
    }
}

/// Sends the request, and collects the answer.
private final class PeerResponseHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    private let request: PeerRequest
    private let host: String
    /// Only the first result counts: a completed promise ignores later results.
    private let answer: EventLoopPromise<PeerRequest.Outcome>
    private var reply = PeerRequest.Reply()

    init(_ request: PeerRequest, host: String, answer: EventLoopPromise<PeerRequest.Outcome>) {
        self.request = request
        self.host = host
        self.answer = answer
    }

    func handlerAdded(context: ChannelHandlerContext) {
        var head = HTTPRequestHead(version: .http1_1, method: .GET, uri: request.target)
        head.headers = ["Host": host, "Connection": "close"]
        // Says that this member reads the authors in a history. Older members refuse unknown parameters.
        head.headers.add(name: "Aviary-Authors", value: "true")
        if let proof = request.proof {
            head.headers.add(name: "\(PeerProof.header)", value: proof)
        }
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            reply.status = Int(head.status.code)
            reply.proof = head.headers.first(name: "\(PeerProof.header)")
        case .body(let part):
            reply.body.append(contentsOf: part.readableBytesView)
            if reply.body.count > request.largestBody { answer.succeed(.failure(.useless)) }
        case .end:
            answer.succeed(.success(reply))
        }
    }

    func channelInactive(context: ChannelHandlerContext) {
        answer.succeed(.failure(.refused))
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // An I/O error, such as a reset, means that the other side has closed the connection. Any
        // other error means that the answer is not HTTP.
        answer.succeed(.failure(error is IOError ? .refused : .useless))
    }
}
