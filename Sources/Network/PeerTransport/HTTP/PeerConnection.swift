import Jute
import NIOCore
import NIOHTTP1
import TLS

/// One HTTP connection to another member, with one request at a time. Used only on its event loop.
final class PeerConnection: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart

    /// The certificate that this member has shown.
    let certificate: Certificate?
    private let channel: any Channel
    private let host: String
    /// Only a new handshake notices a certificate that has expired, or a CA that is no longer trusted.
    private let lastUse: NIODeadline = .now() + .minutes(1)
    private var staysOpen: Bool = true
    private var maxBodyBytes: Int = 0
    private var reply: PeerRequest.Reply = PeerRequest.Reply()
    private var complete: ((PeerRequest.Outcome) -> Void)?

    init(_ channel: any Channel, host: String, certificate: Certificate?) {
        self.channel = channel
        self.host = host
        self.certificate = certificate
    }

    var isOpen: Bool { channel.isActive }
    var isReusable: Bool { isOpen && staysOpen && complete == nil && .now() < lastUse }

    func send(_ request: PeerRequest, _ complete: @escaping (PeerRequest.Outcome) -> Void) {
        (self.complete, maxBodyBytes) = (complete, request.maxBodyBytes)
        var head = HTTPRequestHead(version: .http1_1, method: .GET, uri: request.target)
        head.headers = ["Host": host]
        if let proof = request.proof { head.headers.add(name: "\(PeerProof.header)", value: proof) }
        let pipeline = channel.pipeline.syncOperations
        pipeline.write(NIOAny(HTTPClientRequestPart.head(head)), promise: nil)
        pipeline.writeAndFlush(NIOAny(HTTPClientRequestPart.end(nil)), promise: nil)
    }

    /// A request that is under way gets no result.
    func close() {
        (complete, staysOpen) = (nil, false)
        channel.close(promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard complete != nil else { return close() }
        switch unwrapInboundIn(data) {
        case .head(let head):
            reply.status = Int(head.status.code)
            reply.proof = head.headers.first(name: "\(PeerProof.header)")
            staysOpen = head.isKeepAlive
        case .body(let part):
            reply.body.append(contentsOf: part.readableBytesView)
            if reply.body.count > maxBodyBytes { fail(.useless) }
        case .end:
            complete.take()?(.success(exchange(&reply, with: PeerRequest.Reply())))
        }
    }

    func channelInactive(context: ChannelHandlerContext) { fail(.refused) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // An I/O error, such as a reset, means that the other side has closed the connection. Any
        // other error means that the answer is not HTTP.
        fail(error is IOError ? .refused : .useless)
    }

    private func fail(_ failure: PeerRequest.Failure) {
        let waiting = complete
        close()
        waiting?(.failure(failure))
    }
}
