internal import CProcess
internal import Glibc
internal import TLS

/// Opens a listening socket.
///
/// - Parameters:
///   - address: A numeric address or a name. If a name has several addresses, the first one that
///     works is used.
///   - port: The port; 0 to let the system choose one.
/// - Returns: The socket, which does not block and is closed on exec, and its port.
/// - Throws: If the system refuses the address or the port.
func listen(on address: String, port: Int) throws(HTTPServerError) -> (socket: Int32, port: Int) {
    guard (0...65_535).contains(port) else {
        throw .cannotListen(address: address, port: port, reason: "no such port")
    }
    if address == "0.0.0.0" {
        do {
            return try listen(on: "::", port: port)
        } catch {
            // This machine has no IPv6. Any other error comes again below.
        }
    }
    var hints = addrinfo()
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    hints.ai_flags = AI_PASSIVE | AI_NUMERICSERV
    var found: UnsafeMutablePointer<addrinfo>?
    let code = getaddrinfo(address, String(port), &hints, &found)
    guard code == 0 else {
        throw .unknownAddress(address, reason: String(cString: gai_strerror(code)))
    }
    defer { freeaddrinfo(found) }
    var reason = "no address"
    var candidate = found
    while let info = candidate?.pointee {
        candidate = info.ai_next
        let socket = socket(
            info.ai_family,
            Int32(SOCK_STREAM.rawValue) | Int32(SOCK_NONBLOCK.rawValue)
                | Int32(SOCK_CLOEXEC.rawValue), 0)
        guard socket >= 0 else {
            reason = systemError()
            continue
        }
        setOption(on: socket, level: SOL_SOCKET, name: SO_REUSEADDR)
        if info.ai_family == AF_INET6 {
            setOption(on: socket, level: Int32(IPPROTO_IPV6), name: IPV6_V6ONLY, value: 0)
        }
        // Connections inherit these limits. Without them, a client can make the kernel keep
        // megabytes for each connection, which count toward the memory of a container.
        setOption(on: socket, level: Int32(IPPROTO_TCP), name: TCP_NOTSENT_LOWAT, value: 64 << 10)
        setOption(on: socket, level: SOL_SOCKET, name: SO_RCVBUF, value: 128 << 10)
        // The queue for new clients is as long as the system allows. When the queue is full, the
        // system drops the packets of further clients. Their requests then arrive many seconds
        // later, or never.
        if bind(socket, info.ai_addr, info.ai_addrlen) == 0, listen(socket, SOMAXCONN) == 0 {
            return (socket, localPort(of: socket))
        }
        reason = systemError()
        close(socket)
    }
    throw .cannotListen(address: address, port: port, reason: reason)
}

/// The text for `errno`.
func systemError() -> String {
    String(cString: strerror(errno))
}

private func setOption(on socket: Int32, level: Int32, name: Int32, value: Int32 = 1) {
    var value = value
    setsockopt(socket, level, name, &value, socklen_t(MemoryLayout<Int32>.size))
}

private func localPort(of socket: Int32) -> Int {
    withAddress(of: socket, by: getsockname) { address, _ in
        // The port is directly after the family, in IPv4 and in IPv6 addresses.
        Int(UInt16(bigEndian: UnsafeRawPointer(address).load(fromByteOffset: 2, as: UInt16.self)))
    }
}

/// Calls `body` with an address. If `ask` is `getsockname`, this is the socket's own address. If
/// `ask` is `getpeername`, it is the peer's address, or all zeros if the peer has disconnected.
func withAddress<Result>(
    of socket: Int32,
    by ask: (Int32, UnsafeMutablePointer<sockaddr>, UnsafeMutablePointer<socklen_t>) -> Int32,
    _ body: (UnsafeMutablePointer<sockaddr>, socklen_t) -> Result
) -> Result {
    var storage = sockaddr_storage()
    var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
    return withUnsafeMutablePointer(to: &storage) { pointer in
        let address = UnsafeMutableRawPointer(pointer).assumingMemoryBound(to: sockaddr.self)
        if ask(socket, address, &length) != 0 {
            length = socklen_t(MemoryLayout<sockaddr_in>.size)
        }
        return body(address, length)
    }
}

/// The numeric form of an IPv4 or IPv6 address, without port and zone; empty for other addresses.
func numericAddress(_ address: UnsafeRawPointer) -> String {
    // Every socket address begins with its family.
    let family = Int32(address.load(as: sa_family_t.self))
    // The next fields are the port and, for IPv6, the flow label. Then comes the IP address.
    let number = address + (family == AF_INET6 ? 8 : 4)
    let string = withUnsafeTemporaryAllocation(of: CChar.self, capacity: Int(INET6_ADDRSTRLEN)) {
        let text = inet_ntop(family, number, $0.baseAddress, socklen_t($0.count))
        return text.map { String(cString: $0) } ?? ""
    }
    let mapped = "::ffff:"
    return string.hasPrefix(mapped) && string.contains(".")
        ? String(string.dropFirst(mapped.count)) : string
}

/// See `HTTPRequestHead.peerNetwork`.
func network(of address: String) -> String {
    guard address.utf8.contains(UInt8(ascii: ":")) else { return address }
    var halves: (UInt64, UInt64) = (0, 0)
    guard inet_pton(AF_INET6, address, &halves) == 1 else { return address }
    return String(halves.0.bigEndian, radix: 16)
}

/// The numeric addresses of this machine's network interfaces.
package func ownAddresses() -> [String] {
    var list: UnsafeMutablePointer<ifaddrs>?
    guard getifaddrs(&list) == 0, let first = list else { return [] }
    defer { freeifaddrs(list) }
    return sequence(first: first) { $0.pointee.ifa_next }
        .compactMap { $0.pointee.ifa_addr.map { numericAddress($0) } }.filter { !$0.isEmpty }
}

/// Whether the peer has closed its sending side, or whether the connection is broken. This function
/// reads the TCP state. Reading from the socket might not show the end of the connection, because
/// the peer may have sent another request before it closed its side.
func isClosedByPeer(_ socket: Int32) -> Bool {
    let established: UInt8 = 1
    return tcpInformation(socket, at: 0, as: UInt8.self) != established
}

/// Whether the next bytes are a TLS alert, with which the peer ends TLS. These are the bytes of
/// `readAhead`, and then those in the socket, which stay there.
///
/// GnuTLS cannot look at a record without taking it from libmicrohttpd. So this function reads only
/// the record's header. TLS 1.3 hides the type of a record, but an alert has 2 bytes, and with the
/// type and the tag 19. A record with 2 bytes of the next request looks the same. Its client then
/// gets an answer as if it had closed its sending side.
func hasAlert(_ socket: Int32, after readAhead: ArraySlice<UInt8>) -> Bool {
    var header = Array(readAhead.prefix(5))
    if case let missing = 5 - header.count, missing > 0 {
        var rest = [UInt8](repeating: 0, count: missing)
        let count = recv(socket, &rest, missing, Int32(MSG_PEEK | MSG_DONTWAIT))
        guard count == missing else { return false }
        header += rest
    }
    return header.starts(with: [21, 3, 3]) || header == [23, 3, 3, 0, 19]
}

/// Whether there are no bytes to read from the socket, and no more will arrive.
func isAtEnd(_ socket: Int32) -> Bool {
    var byte: UInt8 = 0
    let count = recv(socket, &byte, 1, Int32(MSG_PEEK | MSG_DONTWAIT))
    if count > 0 { return false }
    return count == 0 || (errno != EAGAIN && errno != EWOULDBLOCK && errno != EINTR)
}

/// How many bytes a TCP connection has received; nil if the kernel does not report it.
func receivedByteCount(_ socket: Int32) -> UInt64? {
    // `tcpi_bytes_received` of Linux's `struct tcp_info`, which is missing in glibc's header.
    // Before it, there are 8 bytes of small fields, 24 fields of 4 bytes and 3 fields of 8 bytes.
    tcpInformation(socket, at: 8 + 24 * 4 + 3 * 8, as: UInt64.self)
}

/// How many of the sent bytes the peer has acknowledged; nil if the kernel does not report it.
func acknowledgedByteCount(_ socket: Int32) -> UInt64? {
    // `tcpi_bytes_acked`, the field before `tcpi_bytes_received`.
    tcpInformation(socket, at: 8 + 24 * 4 + 2 * 8, as: UInt64.self)
}

/// At most this many bytes were given to the kernel; nil if the kernel does not report it.
func sentByteCount(_ socket: Int32) -> UInt64? {
    // In this order, bytes that are acknowledged between the two calls are not missed.
    var unacknowledged: Int32 = 0
    guard ioctl(socket, UInt(TIOCOUTQ), &unacknowledged) == 0 else { return nil }
    return acknowledgedByteCount(socket).map { $0 + UInt64(clamping: unacknowledged) }
}

/// A number that no other socket of this system gets.
func socketIdentity(_ socket: Int32) -> UInt64? {
    // `SO_COOKIE`, which is missing in glibc's headers.
    let option: Int32 = 57
    var cookie: UInt64 = 0
    var length = socklen_t(MemoryLayout<UInt64>.size)
    guard getsockopt(socket, SOL_SOCKET, option, &cookie, &length) == 0 else { return nil }
    return cookie
}

/// Whether a descriptor is one of the last 128 that the process may have. The system always gives
/// out the lowest free number. So if no client keeps one of these, the process can always open its
/// files. `ListeningSocket` follows the same rule for the other ports.
func isReservedDescriptor(_ descriptor: Int32) -> Bool { descriptor >= getdtablesize() - 128 }

/// Another descriptor for the same socket; nil if there is none to spare.
func duplicate(_ socket: Int32) -> Int32? {
    let copy = fcntl(socket, F_DUPFD_CLOEXEC, 0)
    guard copy >= 0 else { return nil }
    guard isReservedDescriptor(copy) else { return copy }
    close(copy)
    return nil
}

/// Milliseconds since the peer's system last sent data or an acknowledgement, such as one for a
/// keep-alive probe. Nil if the socket is not a TCP connection.
func silenceMilliseconds(_ socket: Int32) -> UInt32? {
    // `tcpi_last_data_recv` and `tcpi_last_ack_recv`, the twelfth and thirteenth of the fields of 4
    // bytes. A packet with data but without a new acknowledgement changes only the first of the
    // two. So the smaller value is used.
    tcpInformation(socket, at: 8 + 11 * 4, as: SIMD2<UInt32>.self)?.min()
}

/// How many connections wait at a listening socket.
func queueLength(of listener: Int32) -> UInt32? {
    // For such a socket, Linux reports this in `tcpi_unacked`, the fifth field of 4 bytes.
    tcpInformation(listener, at: 8 + 4 * 4, as: UInt32.self)
}

/// Drops the bytes that have arrived. They could still be read after a shutdown.
func discardReceived(_ socket: Int32) {
    withUnsafeTemporaryAllocation(byteCount: 16 << 10, alignment: 1) { space in
        _ = recv(socket, space.baseAddress, space.count, Int32(MSG_DONTWAIT))
    }
}

private func tcpInformation<Value: BitwiseCopyable>(
    _ socket: Int32, at offset: Int, as type: Value.Type
) -> Value? {
    withUnsafeTemporaryAllocation(byteCount: 256, alignment: 8) { info in
        var length = socklen_t(info.count)
        guard getsockopt(socket, Int32(IPPROTO_TCP), TCP_INFO, info.baseAddress, &length) == 0,
            Int(length) >= offset + MemoryLayout<Value>.size
        else { return nil }
        return info.loadUnaligned(fromByteOffset: offset, as: type)
    }
}

/// Makes the kernel probe a silent peer every second, and close the connection if the peer does not
/// answer for `timeout`.
///
/// Use this only for connections that need it. Otherwise the probes of many thousands of
/// connections would be sent at the same time. Some probes would be lost because network queues are
/// full, and then working connections would be closed.
func enableTCPKeepalive(_ socket: Int32, timeout: Duration) {
    let seconds = Int32(clamping: timeout.components.seconds)
    setOption(on: socket, level: Int32(IPPROTO_TCP), name: TCP_KEEPIDLE, value: 1)
    setOption(on: socket, level: Int32(IPPROTO_TCP), name: TCP_KEEPINTVL, value: 1)
    setOption(on: socket, level: Int32(IPPROTO_TCP), name: TCP_KEEPCNT, value: max(1, seconds - 1))
    setOption(on: socket, level: SOL_SOCKET, name: SO_KEEPALIVE)
}

/// Makes the kernel close the connection if the peer does not acknowledge sent data, or has no
/// buffer space for more data, for longer than `timeout`. Zero restores the system's default.
func setTCPUserTimeout(_ socket: Int32, timeout: Duration) {
    let milliseconds = Int32(clamping: nanoseconds(timeout) / 1_000_000)
    setOption(on: socket, level: Int32(IPPROTO_TCP), name: TCP_USER_TIMEOUT, value: milliseconds)
}

/// Breaks a connection off, so that the peer gets an error. The descriptor stays open.
func reset(_ socket: Int32) {
    // See connect(2): the family AF_UNSPEC dissolves a connection.
    var nowhere = sockaddr()
    _ = connect(socket, &nowhere, socklen_t(MemoryLayout<sockaddr>.size))
}

/// Makes the kernel send small pieces immediately.
func setTCPNoDelay(_ socket: Int32) {
    setOption(on: socket, level: Int32(IPPROTO_TCP), name: TCP_NODELAY)
}

/// Sends as many bytes as possible without waiting, then ends the connection, by default in both
/// directions.
func sendAndShutDown(
    _ socket: Int32, _ bytes: [UInt8], through tls: TLSSession?, keepsReading: Bool = false
) {
    if !bytes.isEmpty {
        // The kernel sends its buffer even after the shutdown. Make the buffer large enough, so that
        // only the limit for unsent bytes applies.
        setOption(
            on: socket, level: SOL_SOCKET, name: SO_SNDBUF,
            value: Int32(clamping: bytes.count + 65_536))
        if let tls {
            if bytes.withUnsafeBytes(tls.send) { tls.sendCloseNotify() }
        } else {
            send(socket, bytes, bytes.count, Int32(MSG_DONTWAIT | MSG_NOSIGNAL))
        }
    }
    shutdown(socket, Int32(keepsReading ? SHUT_WR : SHUT_RDWR))
}

/// Raises this process's limit of open descriptors to `wanted`, or as far as the system allows.
///
/// - Returns: How many descriptors this process may now have open.
package func raiseDescriptorLimit(to wanted: Int) -> Int {
    var limit = rlimit()
    guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return wanted }
    if limit.rlim_cur < rlim_t(wanted), limit.rlim_cur < limit.rlim_max {
        limit.rlim_cur = min(rlim_t(wanted), limit.rlim_max)
        setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
    }
    return Int(clamping: limit.rlim_cur)
}

/// Like `send`, but a closed connection raises no SIGPIPE.
func sendWithoutSignal(_ bytes: UnsafeRawBufferPointer, on socket: Int32) -> Int {
    send(socket, bytes.baseAddress, bytes.count, Int32(MSG_NOSIGNAL))
}
