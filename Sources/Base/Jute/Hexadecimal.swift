/// The value of a hex digit, or nil.
@inlinable
package func hexValue(_ byte: UInt8) -> UInt8? {
    switch byte {
    case UInt8(ascii: "0")...UInt8(ascii: "9"): byte - UInt8(ascii: "0")
    case UInt8(ascii: "a")...UInt8(ascii: "f"): byte - UInt8(ascii: "a") + 10
    case UInt8(ascii: "A")...UInt8(ascii: "F"): byte - UInt8(ascii: "A") + 10
    default: nil
    }
}

/// The lower-case hex digit for a value below 16.
@inlinable
package func hexDigit(_ value: UInt8) -> UInt8 {
    value < 10 ? UInt8(ascii: "0") &+ value : UInt8(ascii: "a") &+ value &- 10
}

/// The lowest `count` hex digits of a value, in lower case. Zxids and other 64-bit ids have 16.
package func hexadecimal(_ value: UInt64, digits count: Int = 16) -> String {
    String(unsafeUninitializedCapacity: count) { buffer in
        write(hexadecimal: value, digits: count, to: UnsafeMutableRawBufferPointer(buffer))
    }
}

extension [UInt8] {
    /// Appends 16 hex digits in lower case.
    package mutating func append(hexadecimal value: UInt64) {
        append(reserving: 16) { $0.put(hexadecimal: value) }
    }
}

private func write(
    hexadecimal value: UInt64, digits count: Int, to buffer: UnsafeMutableRawBufferPointer
) -> Int {
    for place in 0..<count {
        buffer[count - 1 - place] = hexDigit(UInt8(truncatingIfNeeded: value >> (4 * place)) & 15)
    }
    return count
}

extension Zxid {
    /// Reads a zxid in the form that clients use: 16 hex digits, or `0x` and 1 to 16 hex digits.
    ///
    /// The result is nil for any other text, and for values above 7fffffffffffffff, because no
    /// epoch is that high.
    package init?(parsing text: some StringProtocol) {
        guard let value = hexadecimal(text).flatMap(Int64.init(exactly:)) else { return nil }
        self.init(rawValue: value)
    }
}

extension SessionID {
    /// Reads a session id. Clients write it in the same form as a zxid.
    package init?(parsing text: some StringProtocol) {
        guard let value = hexadecimal(text) else { return nil }
        self.init(rawValue: Int64(bitPattern: value))
    }
}

private func hexadecimal(_ text: some StringProtocol) -> UInt64? {
    let bytes = Array(text.utf8)
    let isPrefixed = bytes.starts(with: "0x".utf8)
    let digits = isPrefixed ? bytes[2...] : bytes[...]
    guard isPrefixed ? (1...16).contains(digits.count) : digits.count == 16 else { return nil }
    var value: UInt64 = 0
    for digit in digits {
        guard let nibble = hexValue(digit) else { return nil }
        value = value << 4 | UInt64(nibble)
    }
    return value
}
