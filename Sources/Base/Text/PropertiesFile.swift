/// The lines of a file of Java's properties, such as a `zoo.cfg`.
///
/// Do not use swift-configuration instead: it cannot read this format. It also reports neither
/// unknown keys nor line numbers, and the error messages need both.
package struct PropertiesFile {
    package struct Line: Equatable {
        package var number: Int
        package var key: String
        package var value: String
        /// If it is set, the key and the value are not what was meant.
        package var encodingError: EncodingError?
        /// Whether it has `\u` without four hexadecimal digits, which Java refuses.
        package var hasBadEscape: Bool = false

        /// Why the line cannot be read; nil if it can.
        package var problem: String? {
            encodingError.map { "\($0), or write other characters than ASCII as \\uXXXX" }
                ?? (hasBadEscape
                    ? #"has \u without four hexadecimal digits; write each backslash of a path as \\"#
                    : nil)
        }
    }

    private typealias Scalars = ArraySlice<Unicode.Scalar>

    package private(set) var lines: [Line] = []

    package init(parsing text: String) { self.init(lines: TextDecoder.lines(of: Array(text.utf8))) }

    /// A comment starts with `#` or `!`. A key ends at the first `=`, `:` or blank. If a line ends
    /// with a backslash, it continues on the next line. With `isLikeJava`, only space, tab and form feed are
    /// blanks, and those at the end of a value stay. ZooKeeper's settings have none there.
    package init(lines physical: [[UInt8]], isLikeJava: Bool = false) {
        let isBlank: (Unicode.Scalar) -> Bool = {
            isLikeJava ? $0 == " " || $0 == "\t" || $0 == "\u{c}" : $0.properties.isWhitespace
        }
        var (logical, start, error) = (Scalars(), 0, EncodingError?.none)
        for (number, bytes) in zip(1..., physical + [[]]) {
            let scalars = Array(String(decoding: bytes, as: UTF8.self).unicodeScalars)
            let content = scalars.drop(while: isBlank)
            if logical.isEmpty {
                if content.isEmpty || content.first == "#" || content.first == "!" { continue }
                start = number
                error = nil
            }
            error = error ?? EncodingError(in: bytes)
            logical += content
            if content.reversed().prefix(while: { $0 == "\\" }).count % 2 == 1 {
                logical.removeLast()
                continue
            }
            var hasBadEscape = false
            let parts = Self.split(exchange(&logical, with: []), isBlank: isBlank)
            let key = Self.unescaped(parts.key, &hasBadEscape)
            let value = Self.unescaped(parts.value, &hasBadEscape)
            lines.append(
                Line(
                    number: start, key: isLikeJava ? key : key.trimmed,
                    value: isLikeJava ? value : value.trimmed, encodingError: error,
                    hasBadEscape: isLikeJava && hasBadEscape))
        }
    }

    private static func split(_ line: Scalars, isBlank: (Unicode.Scalar) -> Bool) -> (
        key: Scalars, value: Scalars
    ) {
        var rest = line
        while let next = rest.first, !isBlank(next), next != "=", next != ":" {
            rest = rest.dropFirst(next == "\\" ? 2 : 1)
        }
        var value = rest.drop(while: isBlank)
        if value.first == "=" || value.first == ":" { value.removeFirst() }
        return (line[..<rest.startIndex], value.drop(while: isBlank))
    }

    private static let controls: [Unicode.Scalar: Unicode.Scalar] = [
        "t": "\t", "n": "\n", "r": "\r", "f": "\u{c}",
    ]

    /// Replaces `\t`, `\n`, `\r`, `\f` and `\uXXXX` by the characters that they mean. Removes all
    /// other backslashes, and keeps the characters after them.
    private static func unescaped(_ text: Scalars, _ hasBadEscape: inout Bool) -> String {
        var (units, rest) = ([UInt16](), text)
        while let scalar = rest.popFirst() {
            guard scalar == "\\", let escaped = rest.popFirst() else {
                units += scalar.utf16
                continue
            }
            let digits = String.UnicodeScalarView(rest.prefix(4))
            if escaped == "u", digits.count(where: \.properties.isASCIIHexDigit) == 4,
                let unit = UInt16(String(digits), radix: 16)
            {
                units.append(unit)
                rest = rest.dropFirst(4)
            } else {
                if escaped == "u" { hasBadEscape = true }
                units += (controls[escaped] ?? escaped).utf16
            }
        }
        return String(decoding: units, as: UTF16.self)
    }
}
