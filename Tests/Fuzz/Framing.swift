import Gateway
import GatewayTesting
import Glibc
import HTTPServer
import Simulation
import TLS
import TLSTesting

/// Damaged HTTP messages on real connections, with and without TLS, sent in random pieces.
final class Framing {
    private let servers: [HTTPServer]
    private let client: TLSProfile

    private static let messages = [
        "GET /v1/znodes/?raw HTTP/1.1\r\nHost: localhost\r\nCookie: a=b; c=d\r\n\r\n",
        "PUT /v1/znodes/f HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nhello",
        "PUT /v1/znodes/f HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"
            + "3\r\nabc\r\n0\r\nA: b\r\n\r\n",
        "PUT /v1/tree/f HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\n"
            + "Content-Length: 2\r\n\r\n{}",
        "GET /livez HTTP/1.0\r\n\r\n", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
    ]

    init(_ gateway: Gateway) throws {
        var secure = HTTPServerConfiguration()
        secure.tls = TLSProfile(try TestAuthority().context("a"), .client(isRequired: false))
        servers = [HTTPServerConfiguration(), secure].map { settings in
            var settings = settings
            settings.findsPeerUsers = true
            return HTTPServer(settings, handler: gateway)
        }
        client = TLSProfile(try TLSContext(TLSContext.Settings()), .none)
        for server in servers { try server.start() }
    }

    deinit {
        for server in servers { server.stop() }
    }

    func take(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var bytes = (0..<Int.random(in: 1...3, using: &random)).flatMap { _ in
            Array(Framing.messages[Int.random(in: Framing.messages.indices, using: &random)].utf8)
        }
        bytes.mutate(using: &random)
        let isSecure = Bool.random(using: &random)
        let server = servers[isSecure ? 1 : 0]
        let socket = Framing.connect(to: server.port)
        defer { close(socket) }
        let stream = isSecure ? try TLSStream(.client(serverName: "localhost"), client) : nil
        if let stream {
            while try !stream.handshake() {
                Framing.send(stream.takeOutput(), on: socket, using: &random)
                Framing.receive(on: socket, server)?.withUnsafeBytes(stream.receive)
            }
            try bytes.withUnsafeBytes(stream.write)
            bytes = stream.takeOutput()
        }
        Framing.send(bytes, on: socket, using: &random)
        var answer: [UInt8] = []
        while let piece = Framing.receive(on: socket, server), !piece.isEmpty {
            guard let stream else {
                answer += piece
                continue
            }
            piece.withUnsafeBytes(stream.receive)
            _ = try stream.read { answer += $0 }
        }
        let text = String(decoding: answer, as: UTF8.self)
        precondition(text.isEmpty || text.hasPrefix("HTTP/1."), "the answer is \(text)")
        precondition(!text.contains("<html>"), "libmicrohttpd has answered: \(text)")
    }

    private static func connect(to port: Int) -> Int32 {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var (address, on) = (sockaddr_in(), Int32(1))
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = UInt16(port).bigEndian
        address.sin_addr.s_addr = in_addr_t(0x7f00_0001).bigEndian
        setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &on, 4)
        let code = withUnsafeBytes(of: address) {
            Glibc.connect(
                descriptor, $0.assumingMemoryBound(to: sockaddr.self).baseAddress,
                socklen_t($0.count))
        }
        precondition(code == 0, "the server accepts no connections")
        return descriptor
    }

    /// Errors are ignored, because the server may close the connection at any moment.
    private static func send(
        _ bytes: [UInt8], on socket: Int32, using random: inout SeededGenerator
    ) {
        for piece in bytes.pieces(using: &random) {
            Glibc.send(socket, piece, piece.count, Int32(MSG_NOSIGNAL))
        }
    }

    /// - Returns: Nil if nothing arrives for a moment, because the server waits for more bytes.
    ///   Empty at the end of the connection.
    private static func receive(on socket: Int32, _ server: HTTPServer) -> [UInt8]? {
        server.flush()
        var ready = pollfd(fd: socket, events: Int16(POLLIN), revents: 0)
        guard poll(&ready, 1, 5) > 0 else { return nil }
        var bytes = [UInt8](repeating: 0, count: 65_536)
        let count = recv(socket, &bytes, bytes.count, 0)
        return Array(bytes[..<max(0, count)])
    }
}
