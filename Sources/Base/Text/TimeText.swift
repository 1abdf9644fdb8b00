import Glibc

/// Times for people and for logs, from milliseconds since 1970.
package enum TimeText {
    /// As in RFC 3339: `2026-01-31T12:00:00.000Z`.
    package static func universal(_ time: Int64, withMilliseconds: Bool = true) -> String {
        text(time, format: "%Y-%m-%dT%H:%M:%S", withMilliseconds: withMilliseconds, split: gmtime_r)
            + "Z"
    }

    /// In this machine's time zone. `format` is that of `strftime`.
    package static func local(
        _ time: Int64, _ format: String = "%Y-%m-%d %H:%M:%S", withMilliseconds: Bool = false
    ) -> String {
        text(time, format: format, withMilliseconds: withMilliseconds, split: localtime_r)
    }

    /// `2026-01-31 13:00:00.250+0100`. As a moment, it means the same on every machine.
    package static func exact(_ time: Int64) -> String {
        local(time, withMilliseconds: true) + local(time, "%z")
    }

    private static func text(
        _ time: Int64, format: String, withMilliseconds: Bool,
        split: (UnsafePointer<Int>, UnsafeMutablePointer<tm>) -> UnsafeMutablePointer<tm>?
    ) -> String {
        let milliseconds = (time % 1_000 + 1_000) % 1_000
        var seconds = Int(time / 1_000) - (time % 1_000 < 0 ? 1 : 0)
        var parts = tm()
        var bytes = [UInt8](repeating: 0, count: 64)
        guard split(&seconds, &parts) != nil else { return "\(time)" }
        let count = strftime(&bytes, bytes.count, format, &parts)
        let fraction = withMilliseconds ? "." + String(1_000 + milliseconds).dropFirst() : ""
        return String(decoding: bytes[..<count], as: UTF8.self) + fraction
    }
}
