import JSON
import Jute

/// Plain JSON, as a program reads it. It knows nothing of notes and stats.
indirect enum ModelValue: Hashable {
    case null
    case string(String)
    case number(String)
    case boolean(String)
    /// Without blanks.
    case list(String)
    case object([String: ModelValue])

    static let emptyObject = ModelValue.object([:])

    init(_ json: JSONValue) {
        var writer = JSONWriter()
        json.write(to: &writer)
        let text = String(decoding: writer.bytes, as: UTF8.self)
        self =
            switch json {
            case .null: .null
            case .bool: .boolean(text)
            case .integer, .number: .number(text)
            case .array: .list(text)
            case .string(let bytes): .string(String(decoding: bytes, as: UTF8.self))
            case .object(let object):
                .object(
                    Dictionary(
                        uniqueKeysWithValues: object.members.map {
                            (String(decoding: $0.key, as: UTF8.self), ModelValue($0.value))
                        }))
            }
    }

    var members: [String: ModelValue]? { if case .object(let all) = self { all } else { nil } }
    var hasKeys: Bool { members?.isEmpty == false }
    var isEmpty: Bool { [.null, .string(""), .emptyObject].contains(self) }
    var type: String { String("\(self)".prefix { $0 != "(" }) }

    /// What a finding says of a value.
    var kind: String { isEmpty ? json() : type }

    /// The bytes of its znode, if it has no keys.
    var text: String {
        switch self {
        case .null, .object: ""
        case .string(let text), .number(let text), .boolean(let text), .list(let text): text
        }
    }

    /// It is YAML too.
    func json(breakingLists: Bool = false) -> String {
        func quoted(_ text: String) -> String {
            String(decoding: JSONWriter.quoted(Array(text.utf8)), as: UTF8.self)
        }
        return switch self {
        case .null: "null"
        case .string(let text): quoted(text)
        case .list(let text) where breakingLists: text.replacing(",", with: ",\n  ")
        case .number, .boolean, .list: text
        case .object(let all):
            "{"
                + all.sorted { $0.key < $1.key }.map {
                    "\(quoted($0)): \($1.json(breakingLists: breakingLists))"
                }.joined(separator: ", ") + "}"
        }
    }

    /// Setting a key makes objects of all values above it.
    subscript(key: [String]) -> ModelValue? {
        get { key.reduce(self as ModelValue?) { $0?.members?[$1] } }
        set {
            guard let name = key.first else { return self = newValue ?? .emptyObject }
            var all = members ?? [:]
            if key.count == 1 {
                all[name] = newValue
            } else {
                all[name, default: .emptyObject][Array(key.dropFirst())] = newValue
            }
            self = .object(all)
        }
    }

    /// All keys at any depth, in order.
    var keys: [[String]] {
        (members ?? [:]).sorted { $0.key < $1.key }.flatMap { name, value in
            [[name]] + value.keys.map { [name] + $0 }
        }
    }

    /// Whether a new key here would turn a value into a folder.
    func hasValue(above key: [String]) -> Bool {
        (1..<max(key.count, 1)).contains { count in
            self[Array(key.prefix(count))].map { $0.members == nil && !$0.isEmpty } == true
        }
    }

    /// RFC 7396, unless `null` is a value.
    func merging(_ patch: ModelValue, storesNull: Bool) -> ModelValue {
        guard let changes = patch.members else { return patch }
        var all = members ?? [:]
        for (name, change) in changes {
            all[name] =
                change == .null && !storesNull
                ? nil : (all[name] ?? .null).merging(change, storesNull: storesNull)
        }
        return .object(all)
    }
}

/// A text that a person types, and what it spells.
struct ModelText {
    let text: String
    /// Nil for an ordinary text.
    var literal: ModelValue?
    /// Whether most programs would read this number differently.
    var isOdd = false

    static let all: [ModelText] =
        ["abc", "False", "", "null", "{}"].map { ModelText(text: $0) }
        + ["12", "0.5", "-3"].map { ModelText(text: $0, literal: .number($0)) }
        + ["true", "false"].map { ModelText(text: $0, literal: .boolean($0)) }
        + ["[1,2]", #"["a",null]"#].map { ModelText(text: $0, literal: .list($0)) }
        + ["1.10", "12345678901234567890"].map {
            ModelText(text: $0, literal: .number($0), isOdd: true)
        }

    /// The value of a new key.
    var spelled: ModelValue { (isOdd ? nil : literal) ?? .string(text) }

    var withLineEnd: ModelText { ModelText(text: text + "\n", literal: literal, isOdd: isOdd) }

    /// The table "Types of text" of the manual. Nil for a change of type.
    func value(over old: ModelValue?) -> ModelValue? {
        guard let old, old != .null, old != .emptyObject else { return spelled }
        if old.hasKeys { return text.isEmpty ? old : nil }
        if case .string = old { return .string(text) }
        let wasOdd = Self.all.contains { $0.isOdd && $0.literal == old }
        return literal?.type == old.type && (!isOdd || wasOdd) ? literal : nil
    }
}
