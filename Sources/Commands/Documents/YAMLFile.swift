import AviaryKit
import JSON
import Yams

/// A document as YAML. Scalars keep the text that was typed, so `no` and `1.10` stay as they are.
struct YAMLFile {
    private var budget = DocumentBudget()

    static func read(_ text: String) throws(AviaryError) -> Document {
        try checkNesting(of: text)
        let top: Node?
        do {
            top = try Yams.compose(yaml: text, .basic)
        } catch {
            throw AviaryError(.usage, "\(error)")
        }
        guard let top, case .mapping = top else {
            throw AviaryError(.usage, "it must have lines such as `name: value`")
        }
        var file = YAMLFile()
        return try file.document(top, level: 0)
    }

    /// The parser is recursive, and has no limit of its own.
    private static func checkNesting(of text: String) throws(AviaryError) {
        var (brackets, indent, isIndent) = (0, 0, true)
        for byte in text.utf8 {
            if "[{".utf8.contains(byte) {
                brackets += 1
            } else if "]}".utf8.contains(byte) {
                brackets = max(0, brackets - 1)
            }
            isIndent = byte == 0x0A || isIndent && " -?:".utf8.contains(byte)
            indent = byte == 0x0A ? 0 : indent + (isIndent ? 1 : 0)
            guard brackets + indent < 1_000 else {
                throw AviaryError(.usage, "it is nested too deeply")
            }
        }
    }

    private mutating func document(_ node: Node, level: Int) throws(AviaryError) -> Document {
        guard case .mapping(let mapping) = node else { return Document(try value(node)) }
        var (own, children): ([UInt8]?, [Document.Child]) = (nil, [])
        for (name, node) in try members(of: mapping, level: 0) {
            try budget.count(bytes: name.utf8.count, level: level + 1)
            if name == "." {
                own = try value(node)
            } else {
                children.append(.init(Array(name.utf8), try document(node, level: level + 1)))
            }
        }
        return Document(value: own, children: children)
    }

    /// The members, with those that `<<` merges.
    private mutating func members(of mapping: Node.Mapping, level: Int) throws(AviaryError) -> [(
        String, Node
    )] {
        try budget.count(znodes: 0, bytes: 16 + 16 * mapping.count, level: level)
        var (own, merged): ([(String, Node)], [(String, Node)]) = ([], [])
        for (key, value) in mapping {
            guard case .scalar(let name) = key else {
                throw Self.mistake("a name must be text; put {{…}} in quotes", at: key)
            }
            guard name.string == "<<", name.style == .plain else {
                own.append((name.string, value))
                continue
            }
            for source in value.sequence.map({ Array($0) }) ?? [value] {
                guard case .mapping(let more) = source else {
                    throw Self.mistake("<< needs a mapping", at: key)
                }
                merged += try members(of: more, level: level + 1)
            }
        }
        var seen: Set<[UInt8]> = []
        return (own + merged).filter { seen.insert(Array($0.0.utf8)).inserted }
    }

    private mutating func value(_ node: Node) throws(AviaryError) -> [UInt8] {
        guard case .scalar(let scalar) = node else { return try json(node, level: 0).encoded }
        try budget.count(znodes: 0, bytes: scalar.string.utf8.count, level: 0)
        guard try Self.tag(of: node) == Tag.Name.binary.rawValue else {
            return Array(scalar.string.utf8)
        }
        guard let bytes = Base64.decode(scalar.string.utf8.filter { $0 > 0x20 }) else {
            throw Self.mistake("!!binary needs Base64", at: node)
        }
        return bytes
    }

    /// A list is stored as JSON.
    private mutating func json(_ node: Node, level: Int) throws(AviaryError) -> JSONValue {
        try budget.count(znodes: 0, bytes: 16 + (node.scalar?.string.utf8.count ?? 0), level: level)
        if case .sequence(let items) = node {
            return .array(
                try items.map { item throws(AviaryError) in try json(item, level: level + 1) })
        }
        if case .mapping(let mapping) = node {
            var object = JSONObject()
            for (name, value) in try members(of: mapping, level: 0) {
                object.members.append(
                    .init(key: Array(name.utf8), value: try json(value, level: level + 1)))
            }
            return .object(object)
        }
        _ = try Self.tag(of: node)
        let text = node.scalar?.string ?? ""
        let isLiteral =
            node.scalar?.style == .plain
            && (text == "null" || JSONParser.isLiteral(Array(text.utf8)))
        return isLiteral ? .number(text) : .text(text)
    }

    private static func tag(of node: Node) throws(AviaryError) -> String {
        let tag = node.scalar?.tag.description ?? ""
        // Such as `!include` and `!vault`, which mean something only to other programs.
        if tag.hasPrefix("!"), tag != "!" {
            throw mistake("the tag \(tag) is unknown; put the value in quotes", at: node)
        }
        return tag
    }

    private static func mistake(_ text: String, at node: Node) -> AviaryError {
        AviaryError(.usage, "line \(node.mark?.line ?? 1): \(text)")
    }

    // MARK: Writing

    /// Yams writes no tags, and binary values need one. So this writes the few forms that are needed.
    static func text(of document: Document, indent: String = "") -> String {
        let members =
            (document.value.map { [(name: ".", content: Document($0))] } ?? []) + document.entries
        if members.isEmpty { return indent + "{}\n" }
        return members.map { name, content in
            let rest =
                content.isObject
                ? "\n" + text(of: content, indent: indent + "  ")
                : " \(scalar(content.value ?? []))\n"
            return "\(indent)\(scalar(Array(name.utf8))):\(rest)"
        }.joined()
    }

    /// Text is in quotes unless other readers of YAML understand it as JSON would.
    private static func scalar(_ bytes: [UInt8]) -> String {
        guard let text = String(validating: bytes, as: UTF8.self) else {
            return "!!binary " + Base64.encode(bytes)
        }
        let isWord =
            bytes.first.map { 0x61...0x7A ~= $0 | 0x20 || $0 == 0x2F } == true
            && bytes.allSatisfy { 0x61...0x7A ~= $0 | 0x20 || 0x2D...0x39 ~= $0 || $0 == 0x5F }
            && !["yes", "no", "y", "n", "on", "off", "null", "true", "false"].contains(
                text.lowercased())
        if isWord || text == "true" || text == "false" || Int(text).map(String.init) == text {
            return text
        }
        let quoted = String(decoding: JSONValue.string(bytes).encoded, as: UTF8.self)
        return quoted.unicodeScalars.map { scalar in
            let isSpecial =
                0x7F...0x9F ~= scalar.value
                || [0x2028, 0x2029, 0xFEFF, 0xFFFE, 0xFFFF].contains(scalar.value)
            return isSpecial
                ? "\\u" + String(0x10000 + scalar.value, radix: 16).dropFirst() : String(scalar)
        }.joined()
    }
}
