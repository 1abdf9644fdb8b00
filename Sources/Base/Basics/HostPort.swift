/// A host, by name or address, and a TCP port.
package struct HostPort: Hashable, Sendable {
    /// The host as in the configuration, but an IPv6 address has no brackets.
    package var host: String
    package var port: Int

    package init(host: String, port: Int) {
        self.host = host
        self.port = port
    }

    /// Whether the host is a loopback host, which only this machine can reach.
    package var isLoopback: Bool { host.lowercased().isLoopbackHost }
}

extension HostPort: CustomStringConvertible {
    /// `host:port`. An IPv6 address is in brackets.
    package var description: String {
        host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
    }
}

extension HostPort {
    /// The same text for all spellings of a host. ZooKeeper writes an IPv6 address with all zeros.
    package static func canonical(_ host: String) -> String {
        guard host.contains(":") else { return host.lowercased() }
        var groups = host.lowercased().split(separator: ":", omittingEmptySubsequences: false)
        if let gap = groups.firstIndex(of: "") {
            groups.removeAll(where: \.isEmpty)
            groups.insert(contentsOf: repeatElement("0", count: max(0, 8 - groups.count)), at: gap)
        }
        return groups.map { $0.drop { $0 == "0" } }.joined(separator: ":")
    }

    /// Whether a text can be a host: a name, an IPv4 address, or an IPv6 address without brackets.
    package static func isHost(_ text: some StringProtocol) -> Bool {
        guard !text.isEmpty, text.utf8.count <= 253 else { return false }
        guard text.contains(":") else { return isName(text) }
        return text.count { $0 == ":" } >= 2
            && text.allSatisfy { $0.isASCII && $0.isHexDigit || $0 == ":" || $0 == "." }
    }

    package static func isName(_ text: some StringProtocol) -> Bool {
        text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_".contains($0)) }
    }

    /// Splits a text such as `host:2888:3888` at its colons. A host in brackets, which is an IPv6
    /// address, is not split.
    ///
    /// - Returns: The host without brackets, and the other parts; nil if there is no valid host.
    package static func split(_ text: Substring) -> (host: String, rest: [Substring])? {
        if text.first == "[" {
            guard let close = text.firstIndex(of: "]") else { return nil }
            let host = text[text.index(after: text.startIndex)..<close]
            let rest = text[text.index(after: close)...]
            guard host.contains(":"), isHost(host), rest.isEmpty || rest.first == ":" else {
                return nil
            }
            return (
                String(host),
                rest.dropFirst().split(separator: ":", omittingEmptySubsequences: false)
            )
        }
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard let host = parts.first, isHost(host) else { return nil }
        return (String(host), Array(parts.dropFirst()))
    }

    /// Reads a port number from 1 to 65535; nil for any other text.
    package static func port(_ text: some StringProtocol) -> Int? {
        guard let number = Int(decimal: text), 1...65_535 ~= number else { return nil }
        return number
    }
}

extension Int {
    /// Reads a number that consists of ASCII digits only; nil for any other text.
    package init?(decimal text: some StringProtocol) {
        guard !text.isEmpty, text.allSatisfy({ $0.isASCII && $0.isNumber }) else { return nil }
        self.init(text)
    }
}

/// Where the other members reach a member: `host`, or `host:quorumPort:electionPort`.
package struct MemberAddress: Sendable {
    package let host: String
    package let quorumPort: Int
    package let electionPort: Int

    package init?(argument: String) {
        guard let (host, rest) = HostPort.split(argument[...]) else { return nil }
        let ports = rest.isEmpty ? [2888, 3888] : rest.compactMap { HostPort.port($0) }
        guard ports.count == 2, rest.count <= 2 else { return nil }
        self.host = host
        quorumPort = ports[0]
        electionPort = ports[1]
    }
}
