import Foundation

/// JSON with the text of each number, and with all names. Foundation rounds numbers, and merges
/// names that Unicode calls equivalent.
enum JSONTree: Sendable {
    /// A number, `true`, `false` or `null`.
    case literal(String)
    case string(String)
    case array([JSONTree])
    case object([(name: String, value: JSONTree)])

    init(_ bytes: [UInt8]) throws(AviaryError) {
        var parser = Parser(rest: bytes[...])
        self = try parser.value(depth: 0)
        parser.skipBlanks()
        guard parser.rest.isEmpty else { throw parser.malformed }
    }

    var members: [String: JSONTree]? {
        guard case .object(let members) = self else { return nil }
        return Dictionary(members.map { ($0.name, $0.value) }) { first, _ in first }
    }

    var string: String? { if case .string(let text) = self { text } else { nil } }

    var isNull: Bool { if case .literal("null") = self { true } else { false } }

    var json: String {
        switch self {
        case .literal(let text): text
        case .string(let text): DocumentValue.text(text).description
        case .array(let items): "[\(items.map(\.json).joined(separator: ","))]"
        case .object(let members):
            "{"
                + members.map { "\(Self.string($0.name).json):\($0.value.json)" }.joined(
                    separator: ",") + "}"
        }
    }

    struct Parser {
        var rest: ArraySlice<UInt8>

        var malformed: AviaryError {
            AviaryError(.other, "malformed JSON at byte \(rest.startIndex)")
        }

        mutating func skipBlanks() { rest = rest.drop { $0 <= 0x20 } }

        mutating func value(depth: Int) throws(AviaryError) -> JSONTree {
            guard depth < 256 else { throw malformed }
            if consume("{") {
                var members: [(name: String, value: JSONTree)] = []
                while !consume("}") {
                    guard members.isEmpty || consume(","), consume("\"") else { throw malformed }
                    let name = try restOfString()
                    guard consume(":") else { throw malformed }
                    members.append((name, try value(depth: depth + 1)))
                }
                return .object(members)
            }
            if consume("[") {
                var items: [JSONTree] = []
                while !consume("]") {
                    guard items.isEmpty || consume(",") else { throw malformed }
                    items.append(try value(depth: depth + 1))
                }
                return .array(items)
            }
            if consume("\"") { return .string(try restOfString()) }
            let word = rest.prefix { $0 > 0x20 && !",]}".utf8.contains($0) }
            let text = String(decoding: word, as: UTF8.self)
            let isNumber = word.allSatisfy("0123456789+-.eE".utf8.contains) && Double(text) != nil
            guard isNumber || ["true", "false", "null"].contains(text) else { throw malformed }
            rest = rest[word.endIndex...]
            return .literal(text)
        }

        mutating func consume(_ mark: Unicode.Scalar) -> Bool {
            skipBlanks()
            return rest.first == UInt8(ascii: mark) && rest.popFirst() != nil
        }

        mutating func restOfString() throws(AviaryError) -> String {
            let (start, quote) = (rest, UInt8(ascii: "\""))
            var hasEscape = false
            while let byte = rest.popFirst() {
                if byte == UInt8(ascii: "\\") { (rest, hasEscape) = (rest.dropFirst(), true) }
                guard byte == quote else { continue }
                let text = start[..<rest.startIndex]
                guard hasEscape else { return String(decoding: text.dropLast(), as: UTF8.self) }
                do {
                    return try JSONDecoder().decode(String.self, from: Data([quote] + text))
                } catch { break }
            }
            throw malformed
        }
    }
}
