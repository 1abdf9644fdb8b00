package typealias Endpoint = AviaryEndpoint

/// The address of one node.
public struct AviaryEndpoint: Equatable, Sendable, CustomStringConvertible {
    public let hasTLS: Bool
    /// An IPv6 address has no brackets here.
    public let host: String
    public let port: Int

    /// Parses `host`, `host:port` or a URL with no path but `/v1`. Without a scheme, the port is 7181 by
    /// default, and only a loopback host is used without TLS. So a token is never sent over a
    /// network in plain text by mistake.
    public init?(_ text: some StringProtocol, prefersTLS: Bool = false) {
        let form = /(?:((?i:https?)):\/\/)?(?:\[([\w:.%-]+)\]|([\w.-]+))(?::([0-9]+))?(?:\/v1)?\/?/
        guard text.allSatisfy(\.isASCII),
            let (_, start, bracketed, name, digits) = String(text).wholeMatch(of: form)?.output,
            case let scheme = start?.lowercased(),
            let port = UInt16(digits ?? (scheme == nil ? "7181" : scheme == "https" ? "443" : "80"))
        else { return nil }
        let host = String(bracketed ?? name ?? "")
        // The system may ask the DNS for names such as `a.localhost` and `127.0.0.08`.
        let isLocal =
            ["localhost", "::1"].contains(host)
            || host.wholeMatch(of: /127(\.(0|[1-9][0-9]?|1[0-9][0-9]|2[0-4][0-9]|25[0-5])){3}/)
                != nil
        (self.host, self.port) = (host, Int(port))
        hasTLS = scheme.map { $0 == "https" } ?? (prefersTLS || !isLocal)
    }

    /// Parses addresses with commas between them.
    package static func list(_ text: String, prefersTLS: Bool) throws(AviaryError) -> [Self] {
        try text.split(separator: ",", omittingEmptySubsequences: false).map {
            part throws(AviaryError) in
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
