import Logging
import NIOCore
import PeerTransport

/// Keeps an observer's quorum port open for handshakes. Only a leader needs that port, so a firewall
/// in front of it would otherwise show only when the node is elected. Belongs to the replica's
/// event loop.
final class IdleQuorumPort {
    var isObserver: Bool = false { didSet { update() } }
    /// Whether the node runs, and does not use the port for learners.
    var isFree: Bool = false { didSet { update() } }

    private let settings: LinkSettings
    private let eventLoop: any EventLoop
    private let logger: Logger
    private var socket: ListeningSocket?

    init(_ settings: LinkSettings, on eventLoop: any EventLoop, logger: Logger) {
        self.settings = settings
        self.eventLoop = eventLoop
        self.logger = logger
    }

    private func update() {
        guard settings.answersProbes, isObserver, isFree, let address = settings.quorumListenAddress
        else {
            socket.take()?.close()
            return
        }
        guard socket == nil else { return }
        socket = ListeningSocket(
            eventLoop: eventLoop, tls: settings.election?.tls?.anyMember, acceptsPlain: false,
            logger: logger
        ) {
            $0.close(promise: nil)
        }
        socket?.open(on: address, attempts: 5, retryDelay: .milliseconds(100)) { [logger] result in
            if case .failure(let error) = result { logger.warning("\(error)") }
        }
    }
}
