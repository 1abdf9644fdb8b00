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
            return items.flatMap { lines(of: $0).enumerated().map { ($0 == 0 ? "- " : "  ") + $1 } }
        case .object(let object) where !object.members.isEmpty:
            return object.members.flatMap { member -> [String] in
                let name = Self.scalar(.string(member.key))
                // YAML limits the length of a name without `?`.
                let (first, start): ([String], String) =
                    name.utf8.count > 1_000 ? (["? " + name], ":") : ([], name + ":")
                guard let below = block(member.value) else {
                    return first + [start + " " + Self.scalar(member.value)]
                }
                return first + [start] + below.map { "  " + $0 }
            }
        default: return nil
        }
    }

    /// Text is in quotes unless all readers of YAML take it for text.
    private static func scalar(_ value: JSONValue) -> String {
        guard case .string(let bytes) = value else {
            return String(decoding: value.encoded, as: UTF8.self)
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
            let isSpecial =
                0x7F...0x9F ~= scalar.value
                || [0x2028, 0x2029, 0xFEFF, 0xFFFE, 0xFFFF].contains(scalar.value)
            return isSpecial
                ? "\\u" + String(0x10000 + scalar.value, radix: 16).dropFirst() : String(scalar)
        }.joined()
    }
}
