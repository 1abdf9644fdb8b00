package import Basics
package import NIOCore

/// The address of a server: a host name or IP address, and a port.
package struct PeerAddress: Hashable, Sendable, CustomStringConvertible {
    /// An IPv6 address has no brackets here.
    package var host: String
    /// 0 to 65535. 0 is only for listening, on any free port.
    package var port: Int

    package init(host: String, port: Int) {
        self.host = host
        self.port = port
    }

    package init(_ address: HostPort) { self.init(host: address.host, port: address.port) }

    /// Parses `host:port`, with IPv6 addresses in brackets. The host may be any printable ASCII.
    package init?(parsing text: some StringProtocol) {
        guard let colon = text.lastIndex(of: ":") else { return nil }
        var host = String(text[..<colon])
        let isBracketed = host.hasPrefix("[") && host.hasSuffix("]")
        if isBracketed { host = String(host.dropFirst().dropLast()) }
        let digits = text[text.index(after: colon)...]
        guard !host.isEmpty, isBracketed || !host.contains(where: { ":[".contains($0) }),
            host.utf8.allSatisfy({ (0x21...0x7E).contains($0) }),
            digits.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let port = UInt16(digits)
        else { return nil }
        self.init(host: host, port: Int(port))
    }

    /// The IP address and port of a socket; nil for other kinds of sockets.
    package init?(_ address: SocketAddress?) {
        guard let address, var host = address.ipAddress, let port = address.port else { return nil }
        // An IPv6 socket shows an IPv4 address with this prefix.
        if host.hasPrefix("::ffff:"), host.contains(".") { host.removeFirst(7) }
        self.init(host: host, port: port)
    }

    package var description: String {
        host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
    }
}

extension Channel {
    /// The other side's address, for logs.
    var remoteName: String { PeerAddress(remoteAddress)?.description ?? "an unknown address" }
}
