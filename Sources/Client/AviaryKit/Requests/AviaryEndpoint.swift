package typealias Endpoint = AviaryEndpoint

/// The address of one node.
public struct AviaryEndpoint: Hashable, Sendable, CustomStringConvertible {
    public let hasTLS: Bool
    /// An IPv6 address has no brackets here.
    public let host: String
    public let port: Int

    /// Parses `host`, `host:port` or a URL with no path but `/v1`. Without a scheme, the port is 7181 by
    /// default, and only a loopback host is used without TLS. So a token is never sent over a
    /// network in plain text by mistake.
    public init?(_ text: some StringProtocol, prefersTLS: Bool = false) {
        // Compiling a regular expression would slow the start of each command.
        let text = String(text)
        let scheme = ["http://", "https://"].first { text.lowercased().hasPrefix($0) }
        var rest = text.dropFirst(scheme?.count ?? 0)
        for end in ["/", "/v1"] where rest.hasSuffix(end) { rest.removeLast(end.count) }
        let hasBrackets = rest.first == "["
        let marks = hasBrackets ? "_.-:%" : "_.-"
        let name = rest.dropFirst(hasBrackets ? 1 : 0).prefix {
            $0.isLetter || $0.isNumber || marks.contains($0)
        }
        rest = rest[name.endIndex...]
        if hasBrackets, rest.popFirst() != "]" { return nil }
        if rest.isEmpty { rest = scheme == nil ? ":7181" : scheme == "https://" ? ":443" : ":80" }
        guard text.allSatisfy({ $0.isASCII }), !name.isEmpty, rest.popFirst() == ":",
            rest.first?.isNumber == true, let port = UInt16(rest)
        else { return nil }
        host = String(name)
        self.port = Int(port)
        hasTLS = scheme.map { $0 == "https://" } ?? (prefersTLS || !Self.isLoopback(name))
    }

    /// The system may ask the DNS for names such as `a.localhost` and `127.0.0.08`.
    private static func isLoopback(_ host: Substring) -> Bool {
        if host == "localhost" || host == "::1" { return true }
        let parts = host.split(omittingEmptySubsequences: false) { $0 == "." }
        return parts.count == 4 && parts[0] == "127"
            && parts.allSatisfy { UInt8($0)?.description == String($0) }
    }

    /// Parses addresses with commas between them.
    package static func parseList(_ text: String, prefersTLS: Bool) throws(AviaryError) -> [Self] {
        try text.split(separator: ",", omittingEmptySubsequences: false).map {
            part throws(AviaryError) in
            // A message must not repeat a password.
            if text.utf8.contains(UInt8(ascii: "@")) {
                throw AviaryError(.usage, "the address of a node must have no user or password")
            }
            guard let node = Self(withoutBlanks(part), prefersTLS: prefersTLS) else {
                throw AviaryError(
                    .usage, "'\(withoutBlanks(part))' is neither host:port nor a URL without a path"
                )
            }
            return node
        }
    }

    /// The value of the header `Host`.
    public var authority: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

    public var description: String { (hasTLS ? "https://" : "http://") + authority }
}

/// Removes white space and byte order marks from both ends.
func withoutBlanks(_ text: some StringProtocol) -> String {
    let isBlank: (Character) -> Bool = { $0.isWhitespace || $0 == "\u{FEFF}" }
    return String(text.drop(while: isBlank).reversed().drop(while: isBlank).reversed())
}
