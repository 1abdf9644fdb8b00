package import APITypes
import Basics
package import HTTPServer
import Text

/// How long a request may wait for a change: `Prefer: wait=30` or `?wait=30s`.
///
/// - Source: RFC 7240, section 4.3; docs/guides/watches.md, "Long polls".
package enum WaitPreference {
    /// Finds out how long a request may wait.
    ///
    /// - Parameters:
    ///   - headers: The header fields. The header `Prefer` is used only if the query has no `wait`.
    ///   - query: The query.
    ///   - maximum: The longest wait, from the setting `http.wait.max`.
    /// - Returns: The wait, at most `maximum`. Nil if the request has no wait, or a wait of zero.
    /// - Throws: `bad-parameter` if `wait` in the query is not a duration. In `Prefer`, a wait that
    ///   is not a duration is ignored.
    package static func parse(
        headers: HTTPHeaders, query: Query, maximum: Duration
    ) throws(Problem) -> Duration? {
        let stated = try query.duration("wait") ?? parsePreferHeader(headers)
        guard let stated, stated > .zero else { return nil }
        return min(stated, maximum)
    }

    private static func parsePreferHeader(_ headers: HTTPHeaders) -> Duration? {
        for value in headers.values("Prefer") {
            for preference in value.split(separator: UInt8(ascii: ",")) {
                let parts = preference.split(separator: UInt8(ascii: "="), maxSplits: 1)
                guard parts.count == 2, isSame(trimmed(parts[0]), as: "wait") else { continue }
                let value = trimmed(parts[1]).prefix { $0 != UInt8(ascii: ";") }
                    .filter { $0 != UInt8(ascii: "\"") }
                if let duration = String(ascii: value).flatMap({ Duration(parsing: $0) }) {
                    return duration
                }
            }
        }
        return nil
    }

    /// The value of the header `Preference-Applied`, which tells the client how long the request
    /// could wait.
    package static func preferenceAppliedValue(_ wait: Duration) -> String {
        let milliseconds = wait.milliseconds
        if milliseconds % 1_000 == 0 { return "wait=\(milliseconds / 1_000)" }
        let fraction = String(milliseconds % 1_000 + 1_000).dropFirst()
        return "wait=\(milliseconds / 1_000).\(fraction)"
    }
}
