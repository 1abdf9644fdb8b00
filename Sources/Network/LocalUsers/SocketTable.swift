/// The lines of `/proc/net/tcp` and `/proc/net/tcp6`. See proc_net(5).
struct SocketTable {
    /// One end of a connection.
    struct End: Equatable {
        /// The address as it is in memory: one word for IPv4, also if it was mapped, and four for IPv6.
        let words: [UInt32]
        let port: UInt16
    }

    let lines: [String]

    func socket(from: End, to: End) -> (user: UInt32, inode: UInt64)? {
        for line in lines {
            let fields = line.split(separator: " ")
            guard fields.count >= 10, End(fields[1]) == from, End(fields[2]) == to,
                let user = UInt32(fields[7]), let inode = UInt64(fields[9])
            else { continue }
            return (user, inode)
        }
        return nil
    }
}

extension SocketTable.End {
    /// Reads a field such as `0100007F:1C0D`.
    fileprivate init?(_ field: Substring) {
        let parts = field.split(separator: ":")
        guard parts.count == 2, let port = UInt16(parts[1], radix: 16) else { return nil }
        let words = stride(from: 0, to: parts[0].count, by: 8).compactMap {
            UInt32(parts[0].dropFirst($0).prefix(8), radix: 16)
        }
        let isMapped = words.dropLast() == [0, 0, UInt32(0xFFFF).bigEndian]
        self.init(words: isMapped ? Array(words.suffix(1)) : words, port: port)
    }
}
