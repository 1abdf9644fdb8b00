import AviaryKit
import Text

/// Lines such as `NAME=value`, with `export`, comments and quotes. Nothing is expanded.
struct EnvFile {
    private var rest: ArraySlice<UInt8>
    private var line: Int = 1

    private(set) var values: [String: [UInt8]] = [:]
    /// The variables whose values are in quotes.
    private(set) var quoted: Set<String> = []
    /// The variables that `aviary get` of 0.9 has left out of this file. Their znodes must stay as they are.
    private(set) var kept: [String] = []
    /// The lines that a shell would read differently.
    private var unexpanded: [String] = []

    private static let mark: String = "# aviary keeps: "

    init(_ text: String) throws(AviaryError) {
        rest = ArraySlice(text.utf8)
        var budget = DocumentBudget()
        var lines: [String: Int] = [:]
        while let (name, value) = try next() {
            try budget.count(bytes: value.count, level: 1)
            if let earlier = lines.updateValue(line, forKey: name), values[name] != value {
                throw syntaxError(
                    "\(name) has another value in line \(earlier); remove one of them")
            }
            values[name] = value
        }
        guard unexpanded.isEmpty else {
            throw AviaryError(
                .usage,
                "line \(shortList(unexpanded)): a shell would expand $NAME, ${…}, $(…) or backticks, but Aviary does not; write the result, or put the value in single quotes"
            )
        }
    }

    var remarksOnCase: [String] {
        let names = values.keys.filter { $0 != $0.uppercased() }.sorted()
        return names.isEmpty
            ? []
            : [
                "a program gets \(shortList(names)) in upper case, unless you use `exec --keep-case`"
            ]
    }

    private mutating func next() throws(AviaryError) -> (String, [UInt8])? {
        take { $0 <= 0x20 }
        while rest.first == UInt8(ascii: "#") {
            let comment = String(decoding: take { $0 != 0x0A }, as: UTF8.self)
            if comment.hasPrefix(Self.mark) {
                kept.append(String(comment.dropFirst(Self.mark.count)).trimmed)
            }
            take { $0 <= 0x20 }
        }
        if rest.isEmpty { return nil }
        var words = take { $0 != UInt8(ascii: "=") && $0 != 0x0A }.split { $0 <= 0x20 }
        if words.count == 2, words[0].elementsEqual("export".utf8) { words.removeFirst() }
        guard words.count == 1, rest.popFirst() == UInt8(ascii: "="),
            words[0].allSatisfy({ EnvironmentVariables.isNameByte($0) || "-.".utf8.contains($0) })
        else { throw syntaxError("a line must be NAME=value") }
        let (start, first) = (rest.drop { $0 == 0x20 }, line)
        let value = try value()
        let typed = Array(start.prefix(start.count - rest.count))
        func expands(_ text: [UInt8]) -> Bool {
            text.indices.contains { index in
                (index == 0 || text[index - 1] != 0x5C)
                    && (text[index] == 0x60
                        || text[index] == 0x24
                            && text.dropFirst(index + 1).first.map {
                                "{(".utf8.contains($0) || 0x41...0x5A ~= $0
                            } == true)
            }
        }
        if typed.first != 0x27, expands(typed), expands(value) { unexpanded.append("\(first)") }
        let name = String(decoding: words[0], as: UTF8.self)
        if typed.first(where: { $0 > 0x20 }).map("\"'".utf8.contains) == true {
            quoted.insert(name)
        }
        return (name, value)
    }

    private mutating func value() throws(AviaryError) -> [UInt8] {
        let blanks = take { $0 == 0x20 || $0 == 0x09 }
        guard let quote = rest.first, "\"'".utf8.contains(quote) else {
            let text = Array(blanks + take { $0 != 0x0A })
            let comment = text.indices.dropFirst().first {
                text[$0] == UInt8(ascii: "#") && text[$0 - 1] <= 0x20
            }
            return Array(
                String(decoding: text[..<(comment ?? text.count)], as: UTF8.self).trimmed.utf8)
        }
        rest.removeFirst()
        let unclosed = syntaxError("a closing quote is missing")
        var value: [UInt8] = []
        while true {
            value += take { $0 != quote && ($0 != 0x5C || quote == 0x27) }
            guard let stop = rest.popFirst() else { throw unclosed }
            if stop == quote { break }
            // Any other backslash stays, as in a path of Windows.
            let meaning = rest.first.flatMap { Self.escapes[$0] }
            value.append(meaning ?? stop)
            if meaning != nil { rest.removeFirst() }
        }
        guard [nil, UInt8(ascii: "#")].contains(take { $0 != 0x0A }.first { $0 > 0x20 }) else {
            throw syntaxError("there is text after the closing quote")
        }
        return value
    }

    /// `\n`, `\r`, `\"`, `\\`, `\$` and the backtick.
    private static let escapes: [UInt8: UInt8] = [
        0x6E: 0x0A, 0x72: 0x0D, 0x22: 0x22, 0x5C: 0x5C, 0x24: 0x24, 0x60: 0x60,
    ]

    @discardableResult
    private mutating func take(while belongs: (UInt8) -> Bool) -> ArraySlice<UInt8> {
        let taken = rest.prefix(while: belongs)
        rest = rest[taken.endIndex...]
        line += taken.count { $0 == 0x0A }
        return taken
    }

    private func syntaxError(_ text: String) -> AviaryError {
        AviaryError(.usage, "line \(line): \(text)")
    }

    /// A shell that reads this text runs no part of a value, unless a name is dangerous.
    static func text(of variables: [String: String]) -> String {
        lines(of: variables).joined(separator: "\n")
    }

    private static func lines(of variables: [String: String]) -> [String] {
        variables.sorted { $0.key < $1.key }.map { name, value in
            if value.utf8.allSatisfy({
                EnvironmentVariables.isNameByte($0) || "-./:,@%+".utf8.contains($0)
            }) {
                return "\(name)=\(value)"
            }
            if !value.utf8.contains(where: "'\r".utf8.contains) { return "\(name)='\(value)'" }
            let escaped = value.unicodeScalars.map {
                $0 == "\r" ? "\\r" : "\"\\$`".unicodeScalars.contains($0) ? "\\\($0)" : "\($0)"
            }
            return "\(name)=\"\(escaped.joined())\""
        }
    }
}
