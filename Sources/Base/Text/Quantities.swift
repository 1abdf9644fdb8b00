// The parsers that HTTP, the command line and the settings share.
//
// Source: docs/reference/values.md.

extension Duration {
    /// Reads `500ms`, `30s`, `1h30m`, `1.5h` or `7 days`. A number alone means seconds.
    package init?(parsing text: some StringProtocol) {
        guard var cursor = TextScanner(text) else { return nil }
        var (total, previous) = (Int64.zero, Int64.max)
        repeat {
            let part = cursor.quantity { name in
                // `1h30` could mean minutes or seconds.
                if name.isEmpty { return exchange(&previous, with: 0) == .max ? 1_000 : nil }
                guard let unit = Self.milliseconds(in: name), unit < previous else { return nil }
                previous = unit
                return unit
            }
            guard let part, part <= Self.maxMilliseconds - total else { return nil }
            total += part
            cursor.skip(oneOf: " ")
        } while !cursor.isAtEnd
        self = .milliseconds(total)
    }

    /// Like `init(parsing:)`, for how long something lives. That needs a unit, because many programs mean
    /// milliseconds by a number, and a dead client would then keep its lock a thousand times too long.
    package init?(lifetime text: some StringProtocol) {
        self.init(parsing: text)
        guard self == .zero || text.contains(where: \.isLetter) else { return nil }
    }

    /// 10^11 days. A time can be added to it without an overflow.
    private static let maxMilliseconds: Int64 = 8_640_000_000_000_000_000

    private static func milliseconds(in unit: String) -> Int64? {
        // Many programs mean months by this.
        if unit == "M" { return nil }
        return switch unit.lowercased() {
        case "ms", "msec", "millisecond", "milliseconds": 1
        case "s", "sec", "secs", "second", "seconds": 1_000
        case "m", "min", "mins", "minute", "minutes": 60_000
        case "h", "hr", "hrs", "hour", "hours": 3_600_000
        case "d", "day", "days": 86_400_000
        case "w", "week", "weeks": 604_800_000
        default: nil
        }
    }
}

extension Int {
    /// Reads a size as a number of bytes: `512`, `50MiB`, `1.5 GB`. `50M` and `50Mi` mean `50MiB`.
    package init?(size text: some StringProtocol) {
        if text.utf8.allSatisfy({ 0x30...0x39 ~= $0 }) {
            self.init(text)
            return
        }
        guard var cursor = TextScanner(text), let bytes = cursor.quantity(Self.bytes),
            cursor.isAtEnd
        else { return nil }
        self.init(bytes)
    }

    private static func bytes(in unit: String) -> Int64? {
        let name = unit.lowercased()
        if name == "b" { return 1 }
        guard let power = ["k", "m", "g", "t"].firstIndex(of: name.prefix(1)),
            ["", "i", "ib", "b"].contains(name.dropFirst())
        else { return nil }
        return (0...power).reduce(1) { size, _ in size * (name.dropFirst() == "b" ? 1_000 : 1_024) }
    }
}

extension Bool {
    /// Reads `true`, `yes`, `on` and `1`, or their opposites, in any case.
    package init?(parsing text: some StringProtocol) {
        switch text.utf8.count <= 5 ? text.lowercased() : "" {
        case "true", "yes", "on", "1": self = true
        case "false", "no", "off", "0": self = false
        default: return nil
        }
    }
}

extension CaseIterable where Self: RawRepresentable<String> {
    /// The case with this name. Capital letters do not matter.
    package init?(anyCase text: String) {
        guard text.utf8.count <= 64,
            let found = Self(rawValue: text)
                ?? Self.allCases.first(where: { $0.rawValue.lowercased() == text.lowercased() })
        else { return nil }
        self = found
    }
}
