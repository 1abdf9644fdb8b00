import Basics
import CProcess
import Glibc

/// Tries addresses out, before a set-up relies on them.
enum PortCheck {
    /// Why this machine cannot listen there; nil if it can. Port 0 checks only the host.
    static func obstacle(toListeningAt address: HostPort) -> String? {
        let errors = errorsOfBinding(address)
        if errors.contains(EADDRINUSE) {
            return
                "\(address) is in use; other ports are set with --http-port and --address HOST:PORT:PORT"
        }
        if errors.contains(0) { return nil }
        guard let first = errors.first else { return obstacle(toResolving: address.host) }
        return first != EADDRNOTAVAIL
            ? "cannot listen at \(address): \(String(cString: strerror(first)))"
            : "\(address.host) is not an address of this machine. Name this machine's with --address. If it is translated (NAT), add --http-address 0.0.0.0 --quorum-listen-on-all-ips"
    }

    /// Whether a host has IP addresses, and none is this machine's.
    static func isForeign(_ host: String) -> Bool {
        let errors = errorsOfBinding(HostPort(host: host, port: 0))
        return !errors.isEmpty && errors.allSatisfy { $0 == EADDRNOTAVAIL }
    }

    /// For each IP address, zero or the error.
    private static func errorsOfBinding(_ address: HostPort) -> [Int32] {
        mapSockets(for: address) { descriptor, found in
            var reuse: Int32 = 1
            setsockopt(
                descriptor, SOL_SOCKET, SO_REUSEADDR, &reuse, socklen_t(MemoryLayout<Int32>.size))
            return bind(descriptor, found.ai_addr, found.ai_addrlen) == 0 ? 0 : errno
        }
    }

    static func obstacle(toResolving host: String) -> String? {
        mapSockets(for: HostPort(host: host, port: 0)) { _, _ in }.isEmpty
            ? "the name \(host) is unknown; --address needs this machine's name or IP address" : nil
    }

    /// Whether a server accepts a connection within three seconds.
    static func acceptsConnections(at address: HostPort) -> Bool {
        mapSockets(for: address) { descriptor, found in
            var limit: UInt32 = 3_000
            setsockopt(
                descriptor, Int32(IPPROTO_TCP), TCP_USER_TIMEOUT, &limit,
                socklen_t(MemoryLayout<UInt32>.size))
            return connect(descriptor, found.ai_addr, found.ai_addrlen) == 0
        }.contains(true)
    }

    /// Debian's installer maps a machine's own name to 127.0.1.1.
    static func resolvesToLoopback(_ host: String) -> Bool {
        mapSockets(for: HostPort(host: host, port: 0)) { _, found in
            var text = [UInt8](repeating: 0, count: 64)
            getnameinfo(found.ai_addr, found.ai_addrlen, &text, 64, nil, 0, NI_NUMERICHOST)
            return text.starts(with: "127.".utf8)
        }.contains(true)
    }

    /// Calls `body` with a new socket for each IP address of a host.
    private static func mapSockets<Value>(for address: HostPort, _ body: (Int32, addrinfo) -> Value)
        -> [Value]
    {
        var (hints, list) = (addrinfo(), UnsafeMutablePointer<addrinfo>?.none)
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        guard getaddrinfo(address.host, "\(address.port)", &hints, &list) == 0, let list else {
            return []
        }
        defer { freeaddrinfo(list) }
        return sequence(first: list.pointee) { $0.ai_next?.pointee }.map { found in
            let descriptor = socket(
                found.ai_family, found.ai_socktype | Int32(SOCK_CLOEXEC.rawValue), 0)
            defer { close(descriptor) }
            return body(descriptor, found)
        }
    }
}
