import JSON

/// Writes the few forms of YAML that a document needs. Yams writes no tags, and binary values need one.
struct YAMLWriter {
    /// The text, without a newline at its end.
    func text(of document: Document) -> String {
        lines(of: value(of: document)).joined(separator: "\n")
    }

    /// A string of the result may have any bytes.
    private func value(of document: Document?) -> JSONValue {
        guard let document else { return .null }
        if document.isObject {
            return .object(
                JSONObject(
                    document.members.map { .init(key: $0.name, value: value(of: $0.content)) }))
        }
        if document.kind == .null { return .null }
        let text = document.value ?? []
        guard document.kind == .literal else {
            return .string(text)
        }
        // An array with a name twice has no form in YAML.
        if text.first == UInt8(ascii: "[") { return (try? JSONParser.parse(text)) ?? .string(text) }
        return .number(String(decoding: text, as: UTF8.self))
    }

    private func lines(of value: JSONValue) -> [String] { block(value) ?? [Self.scalar(value)] }

    /// Nil for a value that fits behind its name.
    private func block(_ value: JSONValue) -> [String]? {
        switch value {
        case .array(let items) where !items.isEmpty:
            return items.flatMap { item -> [String] in
                let all = Self.literalBlock(item) ?? lines(of: item)
                return ["- " + all[0]] + all.dropFirst().map(Self.indented)
            }
        case .object(let object) where !object.members.isEmpty:
            return object.members.flatMap { member -> [String] in
                let name = Self.scalar(.string(member.key))
                // YAML limits the length of a name without `?`.
                let (first, start): ([String], String) =
                    name.utf8.count > 1_000 ? (["? " + name], ":") : ([], name + ":")
                guard let below = block(member.value) else {
                    let all = Self.literalBlock(member.value) ?? [Self.scalar(member.value)]
                    return first + [start + " " + all[0]] + all.dropFirst().map(Self.indented)
                }
                return first + [start] + below.map(Self.indented)
            }
        default: return nil
        }
    }

    private static func indented(_ line: String) -> String { line.isEmpty ? line : "  " + line }

    /// The header and the lines of a text with several lines. Nil if the block would not read back the
    /// same, or if an editor would probably change its blanks.
    private static func literalBlock(_ value: JSONValue) -> [String]? {
        guard case .string(let bytes) = value, bytes.dropLast().contains(0x0A), bytes[0] > 0x20,
            let text = String(validating: bytes, as: UTF8.self),
            text.unicodeScalars.allSatisfy({ $0 == "\n" || $0.value >= 0x20 && !isSpecial($0) })
        else { return nil }
        let hasLineEnd = bytes.last == 0x0A
        let lines = bytes.dropLast(hasLineEnd ? 1 : 0)
            .split(separator: 0x0A, omittingEmptySubsequences: false)
        guard lines.last?.isEmpty == false, !lines.contains(where: { $0.last == 0x20 }) else {
            return nil
        }
        return [hasLineEnd ? "|" : "|-"] + lines.map { String(decoding: $0, as: UTF8.self) }
    }

    /// Whether YAML takes this character for a line break, or allows it only as an escape.
    private static func isSpecial(_ scalar: Unicode.Scalar) -> Bool {
        0x7F...0x9F ~= scalar.value
            || [0x2028, 0x2029, 0xFEFF, 0xFFFE, 0xFFFF].contains(scalar.value)
    }

    /// YAML 1.1 knows an exponent only after a dot, and with a sign. A tag keeps the number's spelling.
    private static func tagged(_ literal: String) -> String {
        guard literal.last?.isNumber == true,
            let exponent = literal.firstIndex(where: { $0 == "e" || $0 == "E" })
        else { return literal }
        let hasSign = literal[exponent...].contains { $0 == "+" || $0 == "-" }
        return hasSign && literal.contains(".") ? literal : "!!float " + literal
    }

    /// Text is in quotes unless all readers of YAML take it for text.
    private static func scalar(_ value: JSONValue) -> String {
        guard case .string(let bytes) = value else {
            return tagged(String(decoding: value.encoded, as: UTF8.self))
        }
        guard let text = String(validating: bytes, as: UTF8.self) else {
            return "!!binary " + Base64.encode(bytes)
        }
        let isWord =
            bytes.first.map { 0x61...0x7A ~= $0 | 0x20 || $0 == 0x2F } == true
            && bytes.allSatisfy { 0x61...0x7A ~= $0 | 0x20 || 0x2D...0x39 ~= $0 || $0 == 0x5F }
            && !["yes", "no", "y", "n", "on", "off", "null", "true", "false"].contains(
                text.lowercased())
        if isWord { return text }
        return String(decoding: value.encoded, as: UTF8.self).unicodeScalars.map { scalar in
            isSpecial(scalar)
                ? "\\u" + String(0x10000 + scalar.value, radix: 16).dropFirst() : String(scalar)
        }.joined()
    }
}
