import JSON
import Mustache

/// A znode, or a part of its JSON, as a template sees it. Its text is parsed only at the first use.
final class TemplateValue {
    let values: Document.Values
    private let name: String
    private let content: Document

    init(name: String, content: Document, values: Document.Values) {
        self.name = name
        self.content = content
        self.values = values
    }

    private(set) lazy var text: String = String(decoding: content.value ?? [], as: UTF8.self)

    var isBinary: Bool { content.value?.withUnsafeBufferPointer(isValidUTF8) == false }

    /// False for `null`, and for a folder without a value of its own.
    var hasText: Bool { content.value != nil && content.kind != .null }

    /// One of the library's functions, for a value that is no list. Nil if it does not take this type.
    func applying(_ function: String) -> Any? {
        if content.isObject || !hasText, ["count", "empty"].contains(function),
            !hasText || !content.children.isEmpty
        {
            return children.transform(function)
        }
        guard hasText else { return nil }
        let number = content.kind == .literal || values == .text ? Int(text) : nil
        // The library would trap at the ends of the range.
        let safe = number.flatMap { $0.magnitude < Int.max ? $0 : nil }
        return safe?.transform(function) ?? text.transform(function)
    }

    var json: String {
        String(decoding: (values == .text ? Self.untyped(content) : content).json(), as: UTF8.self)
    }

    static func json(of list: [TemplateValue]) -> String {
        "[" + list.map(\.json).joined(separator: ",") + "]"
    }

    /// The text without a final LF or CRLF, which `echo` and editors add.
    private var line: Substring {
        text.last == "\n" || text.last == "\r\n" ? text.dropLast() : text[...]
    }

    private var hasLineEnd: Bool { line.endIndex != text.endIndex }

    var isCapitalFalse: Bool { content.children.isEmpty && ["False", "FALSE"].contains(line) }

    /// A list that its line end has made a string.
    var isListWithLineEnd: Bool { hasLineEnd && list == nil && items != nil }

    var isFalse: Bool {
        guard content.children.isEmpty else { return false }
        if text.isEmpty { return true }
        return switch values {
        case .text: line == "false"
        case .exact: line == "false" && (content.kind == .literal || hasLineEnd)
        }
    }

    /// Whether a member at any depth has this name, or begins with it and a dot.
    func hasKey(_ key: String) -> Bool {
        (children + innerMembers + (items ?? [])).contains {
            $0.name == key || $0.name.hasPrefix(key + ".") || $0.hasKey(key)
        }
    }

    /// What a section loops over; nil if this value is no list.
    var list: [TemplateValue]? { values != .text && content.kind == .literal ? items : nil }

    /// Nil unless the text is a JSON array. Any other text is an ordinary value, and no error.
    private(set) lazy var items: [TemplateValue]? = {
        guard content.children.isEmpty,
            let array = (try? JSONParser.parse(content.value ?? []))?.array
        else { return nil }
        return array.enumerated().map {
            TemplateValue(name: "\($0)", content: document(of: $1), values: values)
        }
    }()

    /// Follows a name that was split at its dots. The name of a member can have dots too.
    func find(_ parts: ArraySlice<Substring>) -> Any? {
        for last in parts.indices {
            guard let found = member(parts[...last].joined(separator: ".")) else { continue }
            if last == parts.endIndex - 1 { return found }
            if let inner = (found as? TemplateValue)?.find(parts[(last + 1)...]) { return inner }
        }
        return nil
    }

    func member(_ name: String) -> Any? {
        switch name {
        case "_name": self.name
        case "_children": content.children.isEmpty ? items ?? innerMembers : children
        default: byName[name]
        }
    }

    private lazy var children: [TemplateValue] = members(of: content)

    /// Empty unless the text is a JSON object. Any other text is an ordinary value, and no error.
    private lazy var innerMembers: [TemplateValue] =
        content.value.flatMap { try? Document(json: $0) }.map(members) ?? []

    private lazy var byName: [String: TemplateValue] = Dictionary(
        (children + innerMembers).map { ($0.name, $0) }, uniquingKeysWith: { first, _ in first })

    private func members(of document: Document) -> [TemplateValue] {
        document.children.filter { $0.content != nil || values != .text }.map {
            TemplateValue(
                name: String(decoding: $0.name, as: UTF8.self),
                content: $0.content ?? Document([], kind: .null),
                values: values)
        }
    }

    private func document(of item: JSONValue) -> Document {
        switch item {
        case .string(let text): Document(text)
        case .null where values != .text: Document([], kind: .null)
        default: Document(item.encoded, kind: .literal)
        }
    }

    /// With strings only, and without `null`.
    private static func untyped(_ document: Document) -> Document {
        guard document.isObject else { return Document(document.value ?? []) }
        return Document(
            value: document.value,
            children: document.children.compactMap { child in
                child.content.map { Document.Child(child.name, untyped($0)) }
            })
    }
}
