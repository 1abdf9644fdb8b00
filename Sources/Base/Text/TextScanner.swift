/// Reads a short value from left to right.
struct TextScanner {
    private var rest: ArraySlice<UInt8>

    /// Nil if the text is too long for a value.
    init?(_ text: some StringProtocol) {
        guard text.utf8.count <= 64 else { return nil }
        rest = Array(text.utf8)[...]
    }

    var isAtEnd: Bool { rest.isEmpty }

    /// Skips the next character if it is one of these.
    @discardableResult
    mutating func skip(oneOf characters: String) -> Bool {
        guard let next = rest.first, characters.utf8.contains(next) else { return false }
        rest.removeFirst()
        return true
    }

    /// A number with this many digits, at most 18.
    mutating func number(digits: ClosedRange<Int>) -> Int64? {
        let found = rest.prefix(digits.upperBound).prefix { 0x30...0x39 ~= $0 }
        guard found.count >= digits.lowerBound else { return nil }
        rest.removeFirst(found.count)
        return found.reduce(0) { $0 * 10 + Int64($1 - 0x30) }
    }

    /// The digits after a decimal point, in billionths.
    mutating func fraction() -> Int64? {
        let before = rest.count
        guard let value = number(digits: 1...9) else { return nil }
        let missing = 9 - (before - rest.count)
        _ = number(digits: 0...18)
        return (0..<missing).reduce(value) { value, _ in value * 10 }
    }

    mutating func word() -> String {
        let letters = rest.prefix { 0x61...0x7A ~= $0 | 0x20 }
        rest.removeFirst(letters.count)
        return String(decoding: letters, as: UTF8.self)
    }

    /// A number and its unit, such as `1.5 h`, as a count of the smallest unit, rounded up.
    ///
    /// - Parameter factor: The size of a unit, by its name; nil for an unknown one.
    /// - Returns: Nil if there is no such quantity here, or if it is too large.
    mutating func quantity(_ factor: (String) -> Int64?) -> Int64? {
        guard let whole = number(digits: 1...18),
            let billionths = skip(oneOf: ".") ? fraction() : 0
        else { return nil }
        skip(oneOf: " ")
        guard let factor = factor(word()).map({ Int128($0) }) else { return nil }
        let part = (Int128(billionths) * factor + 999_999_999) / 1_000_000_000
        return Int64(exactly: Int128(whole) * factor + part)
    }
}
