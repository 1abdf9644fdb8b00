/// An HTTPS URL that is safe in a request line, and whose origin is safe in a content security policy.
package struct HTTPSURL: Equatable, Sendable {
    private static let scheme: String = "https://"

    /// The host, perhaps with a port.
    package let authority: String
    /// The path and the query.
    package let target: String

    package var origin: String { Self.scheme + authority }
    package var text: String { origin + target }

    package init?(_ text: String?) {
        guard let text, text.utf8.count <= 2_048, text.hasPrefix(Self.scheme),
            text.utf8.allSatisfy({ 0x21...0x7E ~= $0 && $0 != UInt8(ascii: "#") })
        else { return nil }
        let rest = text.dropFirst(Self.scheme.count)
        authority = String(rest.prefix { $0 != "/" })
        target = authority.count == rest.count ? "/" : String(rest.dropFirst(authority.count))
        guard !authority.isEmpty,
            authority.allSatisfy({ $0.isLetter || $0.isNumber || "._-:[]".contains($0) })
        else { return nil }
    }
}
