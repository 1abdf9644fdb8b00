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

        /// The message for `encodingError`.
        package var problem: String? {
            encodingError.map { "\($0), or write other characters than ASCII as \\uXXXX" }
        }
    }

    private typealias Scalars = ArraySlice<Unicode.Scalar>

    package private(set) var lines: [Line] = []

    package init(parsing text: String) { self.init(lines: TextDecoder.lines(of: Array(text.utf8))) }

    /// A comment starts with `#` or `!`. A key ends at the first `=`, `:` or blank. If a line ends
    /// with a backslash, it continues on the next line. Java keeps blanks at the end of a value, and
    /// ZooKeeper does not.
    package init(lines physical: [[UInt8]], keepsBlanks: Bool = false) {
        var (logical, start, error) = (Scalars(), 0, EncodingError?.none)
        for (number, bytes) in zip(1..., physical + [[]]) {
            let scalars = Array(String(decoding: bytes, as: UTF8.self).unicodeScalars)
            let content = scalars.drop(while: \.properties.isWhitespace)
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
            let (key, value) = Self.parse(exchange(&logical, with: []))
            lines.append(
                Line(
                    number: start, key: keepsBlanks ? key : key.trimmed,
                    value: keepsBlanks ? value : value.trimmed, encodingError: error))
        }
    }

    private static func parse(_ line: Scalars) -> (key: String, value: String) {
        var rest = line
        while let next = rest.first, !next.properties.isWhitespace, next != "=", next != ":" {
            rest = rest.dropFirst(next == "\\" ? 2 : 1)
        }
        var value = rest.drop(while: \.properties.isWhitespace)
        if value.first == "=" || value.first == ":" { value.removeFirst() }
        return (
            unescaped(line[..<rest.startIndex]),
            unescaped(value.drop(while: \.properties.isWhitespace))
        )
    }

    private static let controls: [Unicode.Scalar: Unicode.Scalar] = [
        "t": "\t", "n": "\n", "r": "\r", "f": "\u{c}",
    ]

    /// Replaces `\t`, `\n`, `\r`, `\f` and `\uXXXX` by the characters that they mean. Removes all
    /// other backslashes, and keeps the characters after them.
    private static func unescaped(_ text: Scalars) -> String {
        var (units, rest) = ([UInt16](), text)
        while let scalar = rest.popFirst() {
            guard scalar == "\\", let escaped = rest.popFirst() else {
                units += scalar.utf16
                continue
            }
            let digits = String.UnicodeScalarView(rest.prefix(4))
            if escaped == "u", let unit = UInt16(String(digits), radix: 16) {
                units.append(unit)
                rest = rest.dropFirst(4)
            } else {
                units += (controls[escaped] ?? escaped).utf16
            }
        }
        return String(decoding: units, as: UTF16.self)
    }
}
