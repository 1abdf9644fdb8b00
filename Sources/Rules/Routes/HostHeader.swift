import Basics
import Jute

/// Reads the header `Host`.
package enum HostHeader {
    /// Whether the header `Host` has a loopback name.
    package static func isLoopback(_ host: ArraySlice<UInt8>?) -> Bool {
        isPlainLoopback(host)
            || host.flatMap { String(ascii: $0) }.flatMap { name(ofHost: $0.lowercased()) }?
                .isLoopbackHost == true
    }

    /// Whether the header `Host` has one of the three usual loopback names. This check is faster
    /// than `isLoopbackHost`, which knows all loopback names.
    package static func isPlainLoopback(_ host: ArraySlice<UInt8>?) -> Bool {
        guard let host else { return false }
        for name: StaticString in ["127.0.0.1", "localhost", "[::1]"] {
            guard name.withUTF8Buffer({ host.starts(with: $0) }) else { continue }
            let rest = host.dropFirst(name.utf8CodeUnitCount)
            guard let colon = rest.first else { return true }
            return colon == UInt8(ascii: ":") && rest.count <= 6
                && rest.dropFirst().allSatisfy(isDigit)
        }
        return false
    }

    /// The name in `name:port`, `name` or `[ipv6]:port`, without a final dot. Nil if `host` is
    /// malformed.
    package static func name(ofHost host: String) -> String? {
        if host.hasPrefix("[") {
            guard let bracket = host.firstIndex(of: "]"),
                isPort(host[host.index(after: bracket)...])
            else { return nil }
            return String(host[host.index(after: host.startIndex)..<bracket])
        }
        let colon = host.firstIndex(of: ":") ?? host.endIndex
        var name = host[..<colon]
        guard isPort(host[colon...]) else { return nil }
        if name.hasSuffix(".") { name = name.dropLast() }
        return name.isEmpty ? nil : String(name)
    }

    /// Whether the text is empty, or consists of a colon and at most five digits.
    private static func isPort(_ text: Substring) -> Bool {
        if text.isEmpty { return true }
        let digits = text.dropFirst()
        return text.first == ":" && digits.utf8.count <= 5 && digits.utf8.allSatisfy(isDigit)
    }
}
