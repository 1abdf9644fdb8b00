import Basics
import Glibc
package import Jute

/// Why a text names no moment.
package struct MomentError: Error, CustomStringConvertible {
    /// The end of a sentence that begins with the parameter's name.
    package let description: String
}

extension HistoryPoint {
    package static let forms = """
        a zxid, a time such as 2026-01-31T12:00:00Z, seconds or milliseconds since 1970, or an age \
        such as 10m
        """

    /// Reads one of the `forms`. A time without a zone is in this machine's zone.
    ///
    /// - Parameters:
    ///   - text: What the user has typed.
    ///   - now: Milliseconds since 1970, for an age.
    /// - Throws: What the text must be instead.
    /// - Source: docs/reference/values.md, "Moments".
    package init(parsing text: String, now: Int64) throws(MomentError) {
        // A zxid comes first, because it can look like a number or like an age in days.
        if let zxid = Zxid(parsing: text) {
            self = .zxid(zxid)
        } else if text.utf8.allSatisfy({ 0x30...0x39 ~= $0 || $0 == UInt8(ascii: ".") }) {
            try self.init(number: text)
        } else if let time = TextScanner(text).flatMap(Self.parseTimestamp) {
            self = .milliseconds(time)
        } else if text.last?.isLetter == true, let age = Duration(parsing: text) {
            self = .milliseconds(max(0, now - age.milliseconds))
        } else {
            throw MomentError(description: "must be \(Self.forms)")
        }
    }

    /// Reads seconds or milliseconds since 1970. Their ranges begin in 2001, and do not overlap. The
    /// seconds end where the zxids of epoch 1 begin. 0 is the beginning of all history.
    package init(number text: String) throws(MomentError) {
        guard var cursor = TextScanner(text), let whole = cursor.number(digits: 1...18),
            let billionths = cursor.skip(oneOf: ".") ? cursor.fraction() : 0, cursor.isAtEnd
        else { throw MomentError(description: "must be \(Self.forms)") }
        switch whole {
        case 1_000_000_000..<1 << 32:
            self = .milliseconds(whole * 1_000 + billionths / 1_000_000)
        case 0, 1_000_000_000_000..<1_000_000_000_000_000:
            self = .milliseconds(whole)
        default:
            throw MomentError(
                description: """
                    is no likely time in seconds or milliseconds since 1970; as a zxid, write \
                    \(Zxid(rawValue: whole)), and give an age its unit
                    """)
        }
    }

    /// Reads RFC 3339. The zone, the seconds or the whole time of day may be missing.
    private static func parseTimestamp(_ start: TextScanner) -> Int64? {
        var (cursor, parts, billionths) = (start, tm(), Int64.zero)
        func field(after sign: String, _ range: ClosedRange<Int64>) -> Int32? {
            var next = cursor
            guard next.skip(oneOf: sign), let value = next.number(digits: 2...2), range ~= value
            else { return nil }
            cursor = next
            return Int32(value)
        }
        guard let year = cursor.number(digits: 4...4), year >= 1970,
            let month = field(after: "-", 1...12), let day = field(after: "-", 1...31)
        else { return nil }
        (parts.tm_year, parts.tm_mon, parts.tm_mday) = (Int32(year) - 1900, month - 1, day)
        if !cursor.isAtEnd {
            guard let hour = field(after: "Tt ", 0...23), let minute = field(after: ":", 0...59)
            else { return nil }
            let second = field(after: ":", 0...60)
            (parts.tm_hour, parts.tm_min, parts.tm_sec) = (hour, minute, min(59, second ?? 0))
            if second != nil, cursor.skip(oneOf: ".,") {
                guard let fraction = cursor.fraction() else { return nil }
                billionths = fraction
            }
        }
        guard let offset = cursor.isAtEnd ? 0 : parseZoneOffset(cursor) else { return nil }
        parts.tm_isdst = -1
        let seconds = Int64(cursor.isAtEnd ? mktime(&parts) : timegm(&parts)) - offset
        // Both functions turn February 30 into a day of March.
        return parts.tm_mday == day ? max(0, seconds * 1_000 + billionths / 1_000_000) : nil
    }

    /// Reads a zone, as seconds east of UTC. In the query of a URL, a plus sign arrives as a space.
    private static func parseZoneOffset(_ start: TextScanner) -> Int64? {
        var cursor = start
        let hasSpace = cursor.skip(oneOf: " ")
        let name = cursor.word().uppercased()
        if !name.isEmpty { return ["Z", "UTC", "GMT"].contains(name) && cursor.isAtEnd ? 0 : nil }
        let isWest = cursor.skip(oneOf: "-")
        guard isWest || cursor.skip(oneOf: "+ ") || hasSpace,
            let hours = cursor.number(digits: 2...2), hours < 24
        else { return nil }
        let hasMinutes = cursor.skip(oneOf: ":") || !cursor.isAtEnd
        guard let minutes = hasMinutes ? cursor.number(digits: 2...2) : 0, minutes < 60,
            cursor.isAtEnd
        else { return nil }
        return (hours * 3_600 + minutes * 60) * (isWest ? -1 : 1)
    }
}
