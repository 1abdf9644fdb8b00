package import TLS

package struct HTTPServerConfiguration: Sendable {
    /// A numeric address or a name.
    package var address = "127.0.0.1"
    /// If the port is 0, the system chooses a free one.
    package var port = 0
    /// How many event loops serve the connections, each on its own thread. From 1 to 16.
    package var loops = 1
    /// The certificate of the port, and what it demands of clients; nil for plain HTTP.
    package var tls: TLSProfile?
    /// Replaces `tls` for other members; see `TLSSession.memberName`.
    package var memberTLS: TLSProfile?
    /// Whether the server asks the kernel for the Unix user of each new connection. For IPv4 loopback.
    package var findsPeerUsers: Bool = false
    /// How many connections may be open. Further clients get status 429 and are disconnected.
    package var connectionLimit = 10_000
    /// Like `connectionLimit`, for each `HTTPRequestHead.peerNetwork`.
    package var connectionsPerAddress = Int.max
    /// The largest size of the target and all header fields together, with the ends of the lines.
    /// Cookies count twice, because libmicrohttpd copies them.
    package var headLimitBytes = 16 * 1024
    package var headerFieldLimit = 100
    /// How long a client may take to send the head of a request. For the first request, the time
    /// begins when the client connects. For a later request, it begins with the first byte.
    package var headTimeout: Duration = .seconds(10)
    /// The longest pause within a request's body. If the whole body takes longer than this, its
    /// average speed must also be at least `bodyBytesPerSecond`. A client must also read an answer
    /// at this speed, if the answer takes longer than `bodyTimeout`.
    package var bodyTimeout: Duration = .seconds(30)
    package var bodyBytesPerSecond = 1024
    /// Memory for the request bodies of all clients together.
    package var bodyMemoryBytes = 256 * 1024 * 1024
    /// Memory for the unread responses of all clients together.
    package var answerMemoryBytes = 256 * 1024 * 1024
    /// How long a connection may have no traffic, between requests or while the client does not
    /// read its answer.
    package var idleTimeout: Duration = .seconds(75)
    /// If no acknowledgement arrives from a client for this time, its connection is closed. This
    /// applies only after the first use of `HTTPExchange.peerSilence`, which starts keep-alive
    /// probes. For streams, `stallTimeout` applies.
    package var peerTimeout: Duration = .seconds(20)
    /// A stream is closed after this time if its client reads nothing while all buffers are full,
    /// or if the client acknowledges nothing. The time is longer than `peerTimeout`, because the
    /// client's program may only be slow.
    package var stallTimeout: Duration = .seconds(30)
    /// How much of a refused body is read and discarded before the answer, and at most once more
    /// after it. Some clients read the answer only after they have sent the whole body.
    package var drainLimitBytes = 16 * 1024 * 1024
    /// How long `stop` first continues to serve clients that are using their connections.
    package var drainTime = Duration.zero
    /// How long `stop` then waits for answers to be sent.
    package var stopGrace: Duration = .seconds(2)
    /// The versions of libmicrohttpd with which answers use the `ReplyPool`.
    package var librariesWithReplyPool: [String] = ReplyPool.testedLibraries

    package init() {}
}

/// Why a server could not start.
package enum HTTPServerError: Error, Equatable, Sendable, CustomStringConvertible {
    case unknownAddress(String, reason: String)
    case cannotListen(address: String, port: Int, reason: String)
    /// The system has no more descriptors, threads or memory.
    case cannotStart(reason: String)

    package var description: String {
        switch self {
        case .unknownAddress(let address, let reason):
            "HTTP address \(address): \(reason)"
        case .cannotListen(let address, let port, let reason):
            "cannot serve HTTP on \(address) port \(port): \(reason)"
        case .cannotStart(let reason):
            "cannot serve HTTP: \(reason)"
        }
    }
}
