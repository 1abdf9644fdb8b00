import Basics
import Foundation
import Jute
import Text
import Zab

/// How to read one kind of value, and how to describe it in an error message.
package struct ValueFormat<Value>: Sendable {
    /// The end of the error message "must be …".
    let allowed: String
    let read: @Sendable (String) -> Value?
    var isPath = false
    /// What the operator should know about a valid text.
    package var warning: @Sendable (String) -> String? = { _ in nil }

    var isList: Bool { allowed.hasSuffix("separated by commas") }

    /// Also accepts a text that ends with a unit, which `count` converts to this format's number.
    fileprivate func orWithUnit(_ count: @escaping @Sendable (String) -> Int?) -> Self {
        ValueFormat(allowed: allowed) { text in
            text.last?.isLetter == true ? count(text).flatMap { read("\($0)") } : read(text)
        }
    }

    package func callAsFunction(_ text: String) throws(BadValue) -> Value {
        guard let value = read(text) else { throw BadValue("must be \(allowed)") }
        return value
    }

    package func map<Other>(
        _ transform: @escaping @Sendable (Value) -> Other
    ) -> ValueFormat<Other> {
        ValueFormat<Other>(
            allowed: allowed, read: { read($0).map(transform) }, isPath: isPath, warning: warning)
    }
}

extension ValueFormat where Value == Bool {
    static var flag: Self {
        ValueFormat(allowed: "true or false") { Bool(parsing: $0) }
    }
}

extension ValueFormat where Value == Int {
    static func number(_ range: ClosedRange<Int>, of unit: String? = nil) -> Self {
        let of = unit.map { " of \($0)" } ?? ""
        return ValueFormat(
            allowed: range.upperBound == .max
                ? "a whole number\(of), at least \(range.lowerBound)"
                : "a whole number\(of) from \(range.lowerBound) to \(range.upperBound)"
        ) { text in
            guard let number = Int(decimal: text), range.contains(number) else { return nil }
            return number
        }
    }

    /// A number without an upper bound.
    static func number(atLeast minimum: Int) -> Self { number(minimum...Int.max) }

    static var listeningPort: Self { number(0...65_535) }

    static var ticks: Self { number(1...1_000_000, of: "ticks") }

    static var kibibytes: Self {
        number(0...Int(Int32.max), of: "KiB").orWithUnit { Int(size: $0).map { $0 / 1024 } }
            .map { $0 * 1024 }
    }

    static func bytes(_ range: ClosedRange<Int>) -> Self {
        let (lowest, highest) = (range.lowerBound >> 10, range.upperBound >> 10)
        return ValueFormat(allowed: "a size from \(lowest)KiB to \(highest)KiB") { text in
            Int(size: text).flatMap { range.contains($0) ? $0 : nil }
        }
    }

    static func bytes(atLeast minimum: Int) -> Self {
        ValueFormat(allowed: "a size of at least \(minimum >> 20)MiB") { text in
            bytes.read(text).flatMap { (minimum...1 << 50).contains($0) ? $0 : nil }
        }
    }

    static var bytes: Self {
        ValueFormat(allowed: "a size such as 512MiB or 4GiB, or a number of bytes") {
            Int(size: $0)
        }
    }
}

extension ValueFormat where Value == Int? {
    /// A number. 0 means that there is no limit or no value, so it becomes nil.
    static func orNone(_ format: ValueFormat<Int>) -> Self {
        format.map { $0 == 0 ? nil : $0 }
    }
}

extension ValueFormat where Value == Duration? {
    static var silence: Self {
        ValueFormat(allowed: "off, or a duration from 100ms to 1m") { text in
            if text.lowercased() == "off" { return .some(nil) }
            guard let limit = Duration(parsing: text), limit >= .milliseconds(100),
                limit <= .seconds(60)
            else { return nil }
            return limit
        }
    }
}

extension ValueFormat where Value == PeerID {
    static var id: Self { ValueFormat<Int>.number(0...254).map(PeerID.init) }
}

extension ValueFormat where Value == Duration {
    /// Durations as in the HTTP interface: `500ms`, `30s`, `5m`, `2h`, `7d`, or seconds without a
    /// unit. Zero is not allowed.
    static var duration: Self {
        ValueFormat(allowed: "a duration such as 500ms, 30s, 5m, 2h or 7d") { text in
            Duration(parsing: text).flatMap { $0 > .zero ? $0 : nil }
        }
    }

    /// The time between two runs of a repeated task, at least 1 s.
    static var interval: Self {
        ValueFormat(allowed: "a duration of at least 1s, such as 30m, 6h or 1d") { text in
            duration.read(text).flatMap { $0 >= .seconds(1) ? $0 : nil }
        }
    }

    static func milliseconds(atLeast minimum: Int) -> Self {
        // The upper bound is low, so that sums and products of timeouts cannot overflow.
        ValueFormat<Int>.number(minimum...Int(Int32.max), of: "milliseconds")
            .orWithUnit { Duration(parsing: $0).map { Int($0.milliseconds) } }
            .map { .milliseconds($0) }
    }
}

extension ValueFormat where Value == Duration? {
    static var hoursOrNone: Self {
        ValueFormat(allowed: "a whole number of hours from 0 to 1000000") { text in
            guard let time = Duration(parsing: text.last?.isLetter == true ? text : text + "h"),
                time <= .seconds(3_600_000_000)
            else { return nil }
            return .some(time == .zero ? nil : time)
        }
    }
}

extension ValueFormat where Value == Server.Role {
    static var role: Self {
        ValueFormat(allowed: "participant or observer") { .init(rawValue: $0.lowercased()) }
    }
}

extension ValueFormat where Value == String {
    static var host: Self {
        ValueFormat(allowed: "a host name or an IP address") { text in
            let host =
                text.hasPrefix("[") && text.hasSuffix("]")
                ? String(text.dropFirst().dropLast()) : text
            return HostPort.isHost(host) ? host : nil
        }
    }

    package static var path: Self {
        ValueFormat(
            allowed: "a path", read: { $0.isEmpty || $0.utf8.contains(0) ? nil : $0 }, isPath: true)
    }

    /// A text that fits into an `Authorization` header.
    package static var token: Self {
        ValueFormat(allowed: "at least 8 visible ASCII characters") { text in
            text.utf8.count >= 8 && text.utf8.allSatisfy { 0x21...0x7e ~= $0 } ? text : nil
        }
    }

    static var name: Self {
        ValueFormat(allowed: "1 to 64 letters, digits, dots, dashes or underscores") { text in
            1...64 ~= text.utf8.count && HostPort.isName(text) ? text : nil
        }
    }

    static var superDigest: Self {
        ValueFormat(allowed: "user:digest, the digest in 28 characters of base64") { text in
            let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            return parts.count == 2 && !parts[0].isEmpty && parts[1].utf8.count == 28 ? text : nil
        }
    }
}

extension ValueFormat where Value == [String] {
    /// A list separated by commas. The elements are converted to lower case.
    static func list(of allowed: String, _ accepts: @escaping @Sendable (String) -> Bool) -> Self {
        ValueFormat(allowed: "\(allowed), separated by commas") { text in
            let members = text.split(separator: ",").map {
                $0.trimmingCharacters(in: .whitespaces).lowercased()
            }
            return members.allSatisfy(accepts) ? members : nil
        }
    }

    static var hosts: Self { list(of: "host names without ports") { HostPort.isHost($0) } }

    static var fourLetterWords: Self {
        list(of: "* or words of four letters") { $0 == "*" || $0.utf8.count == 4 }
    }

    static var origins: Self {
        @Sendable func bare(_ url: String) -> String { url.last == "/" ? "\(url.dropLast())" : url }
        return list(of: "origins such as https://example.org:8443") { text in
            let origin = bare(text)
            guard let scheme = ["http://", "https://"].first(where: origin.hasPrefix),
                let address = HostPort.split(origin.dropFirst(scheme.count)[...]),
                address.rest.count <= 1
            else { return false }
            return address.rest.allSatisfy { HostPort.port($0) != nil }
        }.map { $0.map(bare) }
    }
}
