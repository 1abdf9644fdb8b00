/// Base64 with `-` and `_`, and without padding (RFC 7515, section 2).
package enum Base64URL {
    package static func encode(_ data: [UInt8]) -> String {
        String(
            decoding: Base64.encode(data).utf8.prefix { $0 != padding }.map(swapAlphabet),
            as: UTF8.self)
    }

    /// Nil unless the text is exactly what `encode` would write.
    package static func decode(_ text: some Collection<UInt8>) -> [UInt8]? {
        if text.contains(padding) { return nil }
        return Base64.decode(
            text.map(swapAlphabet) + repeatElement(padding, count: (4 - text.count % 4) % 4))
    }

    private static let padding: UInt8 = UInt8(ascii: "=")

    /// Turns a digit of either alphabet into that of the other one.
    private static func swapAlphabet(_ digit: UInt8) -> UInt8 {
        switch Unicode.Scalar(digit) {
        case "+": UInt8(ascii: "-")
        case "-": UInt8(ascii: "+")
        case "/": UInt8(ascii: "_")
        case "_": UInt8(ascii: "/")
        default: digit
        }
    }
}
