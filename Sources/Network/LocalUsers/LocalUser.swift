private import CProcess
private import Glibc

/// The Unix user at the other end of a connection on this machine.
///
/// - Source: docs/internals/security.md, "Local users".
package enum LocalUser {
    /// Whether this is the user of this process. Root is no exception: its tunnels and containers carry
    /// the requests of others.
    package static func isOwn(_ user: UInt32) -> Bool { user == geteuid() }

    /// Nil if the user is not certain, as after the other side has closed its socket.
    package static func ofPeer(_ socket: Int32) -> UInt32? {
        var (own, peer) = (aviary_end(), aviary_end())
        guard aviary_socket_end(socket, false, &own), aviary_socket_end(socket, true, &peer),
            let (user, inode) = findSocket(from: peer, to: own),
            // A closed socket has no inode, and seems to be root's.
            inode != 0, user != unmappedUser,
            // After a reset, the client's port may belong to a new connection of another user.
            aviary_socket_end(socket, true, &peer)
        else { return nil }
        return user
    }

    /// Whether a connection of this process to itself shows its user. It does not under WSL 1, or as the
    /// overflow user of a user namespace.
    package static var isOwnRecognizable: Bool {
        let (listener, client) = (
            socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0),
            socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        )
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        let accepted = withUnsafeMutablePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { address in
                bind(listener, address, size) == 0 && listen(listener, 1) == 0
                    && getsockname(listener, address, &size) == 0
                    && connect(client, address, size) == 0 ? accept(listener, nil, nil) : -1
            }
        }
        defer { for each in [accepted, client, listener] where each >= 0 { close(each) } }
        return ofPeer(accepted).map(isOwn) == true
    }

    package static func hasPeerClosed(_ socket: Int32) -> Bool {
        var entry = pollfd(fd: socket, events: Int16(EPOLLRDHUP.rawValue), revents: 0)
        return poll(&entry, 1, 0) == 1
    }

    private static func findSocket(from: aviary_end, to: aviary_end) -> (
        user: UInt32, inode: UInt64
    )? {
        var found = inet_diag_msg()
        if aviary_find_socket(from, to, &found) {
            return (found.idiag_uid, UInt64(found.idiag_inode))
        }
        // gVisor has no sock_diag.
        let table = SocketTable(lines: lines(of: "/proc/net/tcp") + lines(of: "/proc/net/tcp6"))
        return table.socket(from: SocketTable.End(from), to: SocketTable.End(to))
    }

    /// In a user namespace, all users without a mapping appear as this one. Nil if all are mapped.
    private static let unmappedUser: UInt32? = {
        let counts = lines(of: "/proc/self/uid_map").compactMap {
            $0.split(whereSeparator: \.isWhitespace).last.flatMap { UInt64($0) }
        }
        if counts.reduce(0, +) == UInt32.max { return nil }
        // The file is hidden from some services. The kernel's default then applies.
        return lines(of: "/proc/sys/kernel/overflowuid").first.flatMap { UInt32($0) } ?? 65_534
    }()

    /// None if the file cannot be read.
    private static func lines(of path: String) -> [String] {
        guard let file = fopen(path, "re") else { return [] }
        defer { fclose(file) }
        var (lines, buffer): ([String], [CChar]) = ([], [CChar](repeating: 0, count: 512))
        while fgets(&buffer, Int32(buffer.count), file) != nil {
            let bytes = buffer.prefix { $0 != 0 && $0 != 0x0A }.map {
                UInt8(truncatingIfNeeded: $0)
            }
            lines.append(String(decoding: bytes, as: UTF8.self))
        }
        return lines
    }
}

extension SocketTable.End {
    fileprivate init(_ end: aviary_end) {
        let words = [end.address.0, end.address.1, end.address.2, end.address.3]
        self.init(words: end.isIPv6 ? words : [words[0]], port: UInt16(bigEndian: end.port))
    }
}
