extension Duration {
    package var milliseconds: Int64 { Int64(attoseconds / 1_000_000_000_000_000) }

    /// - Precondition: The duration is shorter than 292 years.
    @inlinable
    package var nanoseconds: Int64 { Int64(attoseconds / 1_000_000_000) }

    /// Reads `30s`, `500ms`, `5m`, `2h` or `7d`. A number without a unit means seconds.
    package init?(parsing text: some StringProtocol) {
        let digits = text.prefix(13).prefix { $0.isASCII && $0.isWholeNumber }
        guard (1...12).contains(digits.utf8.count), let count = Int64(digits) else { return nil }
        let unit: Duration
        switch text.dropFirst(digits.count) {
        case "ms": unit = .milliseconds(1)
        case "", "s": unit = .seconds(1)
        case "m": unit = .seconds(60)
        case "h": unit = .seconds(3_600)
        case "d": unit = .seconds(86_400)
        default: return nil
        }
        guard count <= Duration.largestCount else { return nil }
        self = unit * Int(count)
    }

    /// The largest number that is accepted before a unit. Even with the largest unit, days, the
    /// duration is below 2^63 milliseconds.
    private static let largestCount: Int64 = 100_000_000_000
}
