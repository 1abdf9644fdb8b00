/// Reads text as editors and shells save it: as UTF-8, perhaps with a byte-order mark, or as UTF-16
/// with such a mark. Lines end with LF, CRLF or CR.
///
/// Other bytes stay as they are. So a caller can ignore them in a comment, and report an
/// `EncodingError` with its line anywhere else.
///
/// Every file that people write passes through here. The values of znodes never do.
package struct TextDecoder {
    private var line: [UInt8] = []
    private var followsReturn = false

    private static let mark: [UInt8] = [0xEF, 0xBB, 0xBF]

    package init() {}

    /// The length of the line that has not ended yet.
    package var pendingBytes: Int { line.count }

    /// The lines that end in the next piece of a text in UTF-8, without their ends.
    package mutating func lines(in piece: [UInt8], isLast: Bool) -> [[UInt8]] {
        var rest = piece[...]
        var lines: [[UInt8]] = []
        while !rest.isEmpty {
            if exchange(&followsReturn, with: false), rest.first == 0x0A { rest.removeFirst() }
            let content = rest.prefix { $0 != 0x0A && $0 != 0x0D }
            line += content
            rest = rest[content.endIndex...]
            guard let end = rest.popFirst() else { break }
            followsReturn = end == 0x0D
            lines.append(takeLine())
        }
        if isLast, !line.isEmpty { lines.append(takeLine()) }
        return lines
    }

    /// Files that were joined with `cat` have marks at the start of later lines.
    private mutating func takeLine() -> [UInt8] {
        var whole = exchange(&line, with: [])[...]
        while whole.starts(with: Self.mark) { whole.removeFirst(Self.mark.count) }
        return Array(whole)
    }

    package static func lines(of content: [UInt8]) -> [[UInt8]] {
        var text = TextDecoder()
        return text.lines(in: utf8(of: content), isLast: true)
    }

    /// Whether a text begins with the byte-order mark of UTF-16, as PowerShell's files do.
    package static func isUTF16(_ content: [UInt8]) -> Bool {
        content.starts(with: [0xFF, 0xFE]) || content.starts(with: [0xFE, 0xFF])
    }

    /// A whole text, without its byte-order mark. The ends of its lines stay as they are.
    package static func utf8(of content: [UInt8]) -> [UInt8] {
        if content.starts(with: mark) { return Array(content.dropFirst(mark.count)) }
        guard isUTF16(content), content.count.isMultiple(of: 2) else { return content }
        let high = content[0] == 0xFE ? 0 : 1
        // A line break of one byte shows that a line in UTF-8 was appended, as by `echo >>`.
        if content.last == 0x0A, high == 1 || content[content.count - 2] != 0 { return content }
        let units = stride(from: 2, to: content.count, by: 2).lazy.map {
            UInt16(content[$0 + high]) << 8 | UInt16(content[$0 + 1 - high])
        }
        return String(validating: units, as: UTF16.self).map { Array($0.utf8) } ?? content
    }

    /// Like `utf8`, for a format whose parser skips what it does not know, such as PEM.
    package static func utf8WithoutZeros(of content: [UInt8]) throws(EncodingError) -> [UInt8] {
        let text = utf8(of: content)
        if text.contains(0) { throw .zeroBytes }
        return text
    }

    /// The content of a file that holds one value, such as a number or a token: the first line that
    /// is not blank, without the blanks around it.
    package static func value(in content: [UInt8]) throws(EncodingError) -> String {
        for line in lines(of: content) {
            if let error = EncodingError(in: line) { throw error }
            let value = String(decoding: line, as: UTF8.self).trimmed
            if !value.isEmpty { return value }
        }
        return ""
    }
}

extension String {
    /// This text without white space at its start and its end.
    package var trimmed: String {
        var rest = unicodeScalars.drop { $0.properties.isWhitespace }
        while rest.last?.properties.isWhitespace == true { rest.removeLast() }
        return String(rest)
    }
}
