import NIOCore
import NIOHTTP1
import NIOPosix
import TLS

/// Keeps one idle connection to the HTTP port of each member, because a handshake costs far more
/// than a poll. Its state belongs to the thread of `SharedTimer`, which is awake when a poll begins.
final class PeerConnections: @unchecked Sendable {
    private typealias Answer = EventLoopPromise<PeerRequest.Outcome>

    private static let connectTimeout: TimeAmount = .milliseconds(500)

    private let loop: any EventLoop = SharedTimer.loop
    private var idle: [String: PeerConnection] = [:]

    func send(_ request: PeerRequest, to url: String) async -> PeerRequest.Outcome {
        // Only the first result counts: a completed promise ignores later results.
        let answer = loop.makePromise(of: PeerRequest.Outcome.self)
        loop.execute { self.begin(request, url: url, answer: answer) }
        return await withTaskCancellationHandler {
            await withCheckedContinuation { caller in
                answer.futureResult.whenSuccess { caller.resume(returning: $0) }
            }
        } onCancel: {
            answer.succeed(.failure(.silence))
        }
    }

    func close() {
        loop.execute {
            for connection in exchange(&self.idle, with: [:]).values { connection.close() }
        }
    }

    private func begin(_ request: PeerRequest, url: String, answer: Answer) {
        loop.assertInEventLoop()
        // The timer keeps the answer in memory, so it is cancelled as soon as there is an answer.
        let timer = loop.scheduleTask(in: TimeAmount(request.timeout)) {
            answer.succeed(.failure(.silence))
        }
        answer.futureResult.whenComplete { _ in timer.cancel() }
        guard let kept = idle.removeValue(forKey: url) else {
            return connect(request, url: url, answer: answer)
        }
        guard kept.isReusable, kept.certificate == request.ownCertificate else {
            kept.close()
            return connect(request, url: url, answer: answer)
        }
        sendOnConnection(kept, request: request, url: url, answer: answer) {
            answer.succeed($0.mapError { _ in .outdated })
        }
    }

    private func sendOnConnection(
        _ connection: PeerConnection, request: PeerRequest, url: String, answer: Answer,
        then complete: @escaping (PeerRequest.Outcome) -> Void
    ) {
        loop.assertInEventLoop()
        connection.send(request, complete)
        // A timeout is a result too.
        answer.futureResult.assumeIsolated().whenComplete { [self] _ in
            idle = idle.filter { $0.value.isOpen }
            if connection.isReusable, idle[url] == nil {
                idle[url] = connection
            } else {
                connection.close()
            }
        }
    }

    private func connect(_ request: PeerRequest, url: String, answer: Answer) {
        loop.assertInEventLoop()
        let isSecure = url.hasPrefix("https://")
        let address = String(url.trimmingPrefix(isSecure ? "https://" : "http://"))
        guard let peer = PeerAddress(parsing: address) else {
            return answer.succeed(.failure(.useless))
        }
        let bootstrap = ClientBootstrap(group: loop)
            .channelOption(.kernelTimeout, value: longKernelTimeout)
            .connectTimeout(Self.connectTimeout)
            .resolver(MemberResolver(peer, on: loop))
        bootstrap.connect(host: peer.host, port: peer.port).flatMapThrowing { [self] channel in
            answer.futureResult.whenSuccess {
                if case .failure = $0 { channel.close(promise: nil) }
            }
            let connection = PeerConnection(
                channel, host: address, certificate: request.ownCertificate)
            func ready() {
                do {
                    try channel.pipeline.syncOperations.addHTTPClientHandlers()
                    try channel.pipeline.syncOperations.addHandler(connection)
                    sendOnConnection(connection, request: request, url: url, answer: answer) {
                        answer.succeed($0)
                    }
                } catch {
                    answer.succeed(.failure(.refused))
                }
            }
            guard isSecure else { return ready() }
            let (profile, name) =
                try request.tls ?? (TLSProfile(TLSContext(TLSContext.Settings()), .none), peer.host)
            try TLSHandler.startTLS(channel, as: .client(serverName: name), profile) { result in
                if case .success = result { ready() } else { answer.succeed(.failure(.useless)) }
            }
        }.whenFailure { error in
            answer.succeed(.failure(Self.isConnectionRefused(error) ? .refused : .silence))
        }
    }

    private static func isConnectionRefused(_ error: any Error) -> Bool {
        switch error {
        case let error as NIOConnectionError:
            !error.connectionErrors.isEmpty
                && error.connectionErrors.allSatisfy { isConnectionRefused($0.error) }
        case let error as IOError:
            error.errnoCode == ECONNREFUSED
        default:
            false
        }
    }
}

extension PeerRequest {
    fileprivate var ownCertificate: Certificate? { tls?.profile.context.certificate }
}
