import Foundation

/// The lines of a `zoo.cfg`. Its format is that of Java's properties, in UTF-8.
///
/// Do not use swift-configuration instead: it cannot read this format. It also reports neither
/// unknown keys nor line numbers, and the error messages need both.
struct PropertiesFile {
    struct Line: Equatable {
        var number: Int
        var key: String
        var value: String
    }

    private(set) var lines: [Line] = []

    init(reading path: String) throws(ConfigurationError) {
        let bytes = try reading(path) { try Data(contentsOf: URL(fileURLWithPath: path)) }
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw ConfigurationError(origin: path, problem: "is not valid UTF-8")
        }
        self.init(parsing: text)
    }

    /// Reads the keys and values in a text.
    ///
    /// A comment starts with `#` or `!`. A key ends at the first `=`, `:` or blank. If a line ends
    /// with a backslash, it continues on the next line.
    init(parsing text: String) {
        var pending: (number: Int, text: String)?
        let physical = text.split(omittingEmptySubsequences: false) { $0.isNewline }
        for (index, line) in physical.enumerated() {
            let content = line.drop { $0.isWhitespace }
            if pending == nil, content.isEmpty || content.first == "#" || content.first == "!" {
                continue
            }
            var logical = (pending?.text ?? "") + content
            let start = pending?.number ?? index + 1
            let backslashes = logical.reversed().prefix { $0 == "\\" }.count
            if backslashes % 2 == 1 {
                logical.removeLast()
                pending = (start, logical)
            } else {
                pending = nil
                lines.append(Self.parse(logical, number: start))
            }
        }
        if let pending { lines.append(Self.parse(pending.text, number: pending.number)) }
    }

    private static func parse(_ line: String, number: Int) -> Line {
        var end = line.startIndex
        while end < line.endIndex, !line[end].isWhitespace, !"=:".contains(line[end]) {
            if line[end] == "\\" { line.formIndex(after: &end) }
            if end < line.endIndex { line.formIndex(after: &end) }
        }
        var value = line[end...].drop { $0.isWhitespace }
        if value.first == "=" || value.first == ":" { value = value.dropFirst() }
        return Line(
            number: number, key: unescaped(line[..<end]),
            value: unescaped(value).trimmingCharacters(in: .whitespaces))
    }

    private static let controls: [Character: Character] = [
        "t": "\t", "n": "\n", "r": "\r", "f": "\u{c}",
    ]

    /// Replaces `\t`, `\n`, `\r`, `\f` and `\uXXXX` by the characters that they mean. Removes all
    /// other backslashes, and keeps the characters after them.
    private static func unescaped(_ text: Substring) -> String {
        guard text.contains("\\") else { return String(text) }
        var result = ""
        var rest = text
        while let character = rest.popFirst() {
            guard character == "\\", let escaped = rest.popFirst() else {
                result.append(character)
                continue
            }
            if escaped == "u", let code = UInt32(rest.prefix(4), radix: 16),
                let scalar = Unicode.Scalar(code)
            {
                result.unicodeScalars.append(scalar)
                rest = rest.dropFirst(4)
            } else {
                result.append(controls[escaped] ?? escaped)
            }
        }
        return result
    }
}

/// Reads a file with `read`, and explains a failure. The reason does not contain the path, because
/// the error message already has it.
func reading<Content>(
    _ path: String, _ read: () throws -> Content
) throws(ConfigurationError) -> Content {
    do {
        return try read()
    } catch {
        let reason =
            switch (error as? CocoaError)?.code {
            case .fileReadNoSuchFile, .fileNoSuchFile: "no such file"
            case .fileReadNoPermission: "permission denied"
            default: systemMessage(of: error) ?? error.localizedDescription
            }
        throw ConfigurationError(origin: path, problem: "cannot be read: \(reason)")
    }
}

/// The text of the system's error behind an error of Foundation, such as "input/output error".
private func systemMessage(of error: any Error) -> String? {
    guard let cause = (error as? CocoaError)?.underlying as? POSIXError else { return nil }
    return String(cString: strerror(cause.code.rawValue)).lowercased()
}
