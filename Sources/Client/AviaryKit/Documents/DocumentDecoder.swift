import Foundation

extension JSONTree {
    /// If the types of JSON do not fit, the type of each field decides.
    func decoded<Value: Decodable>(
        as type: Value.Type
    ) throws(AviaryError) -> Value {
        do {
            do {
                return try DocumentDecoder(tree: self, converts: false).decode(
                    type)
            } catch is DecodingError {
                return try DocumentDecoder(tree: self, converts: true).decode(
                    type)
            }
        } catch {
            throw error as? AviaryError
                ?? AviaryError(.other, "the document is no \(type): \(error)")
        }
    }
}

private struct DocumentDecoder: Decoder, SingleValueDecodingContainer {
    var tree: JSONTree
    /// Whether a number may be read as a string, and the reverse.
    let converts: Bool
    var codingPath: [any CodingKey] = []
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    func decodeNil() -> Bool { tree.isNull }

    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        if type == DocumentValue.self, let value = tree.value as? Value {
            return value
        }
        if type == String.self {
            let isConverted = converts && tree.members == nil && !tree.isNull
            guard let text = (tree.string ?? (isConverted ? tree.json : nil)) as? Value else {
                throw typeMismatchError(type)
            }
            return text
        }
        let isLiteral =
            type is any FixedWidthInteger.Type || type == Double.self || type == Float.self
            || type == Decimal.self || type == Bool.self
        guard isLiteral || type == URL.self || type == Data.self else {
            return try Value(from: self)
        }
        let json = (isLiteral && converts ? tree.string : nil) ?? tree.json
        do { return try JSONDecoder().decode(type, from: Data(json.utf8)) } catch {
            throw typeMismatchError(type)
        }
    }

    func singleValueContainer() -> any SingleValueDecodingContainer { self }

    func container<Key>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
        // An empty folder reads as empty text.
        guard let members = converts && tree.string == "" ? [:] : tree.members else {
            throw typeMismatchError([String: Any].self)
        }
        return KeyedDecodingContainer(KeyedContainer(parent: self, members: members))
    }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
        guard case .array(let items) = tree else { throw typeMismatchError([Any].self) }
        return UnkeyedContainer(parent: self, items: items)
    }

    func typeMismatchError(_ type: Any.Type) -> DecodingError {
        .typeMismatch(
            type, .init(codingPath: codingPath, debugDescription: "The value is no \(type)."))
    }
}

private struct KeyedContainer<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let parent: DocumentDecoder
    let members: [String: JSONTree]
    var codingPath: [any CodingKey] { parent.codingPath }
    var allKeys: [Key] { members.keys.compactMap { Key(stringValue: $0) } }

    func contains(_ key: Key) -> Bool { members[key.stringValue] != nil }
    func decodeNil(forKey key: Key) throws -> Bool { try child(key).decodeNil() }
    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
        try child(key).decode(type)
    }
    func nestedContainer<Nested>(keyedBy type: Nested.Type, forKey key: Key) throws
        -> KeyedDecodingContainer<Nested>
    { try child(key).container(keyedBy: type) }
    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
        try child(key).unkeyedContainer()
    }
    func superDecoder() throws -> any Decoder { try child("super".codingKey) }
    func superDecoder(forKey key: Key) throws -> any Decoder { try child(key) }

    private func child(_ key: any CodingKey) throws -> DocumentDecoder {
        guard let tree = members[key.stringValue] else {
            throw DecodingError.keyNotFound(
                key, .init(codingPath: codingPath, debugDescription: "The member is missing."))
        }
        return DocumentDecoder(
            tree: tree, converts: parent.converts,
            codingPath: codingPath + [key])
    }
}

private struct UnkeyedContainer: UnkeyedDecodingContainer {
    let parent: DocumentDecoder
    let items: [JSONTree]
    var currentIndex: Int = 0
    var codingPath: [any CodingKey] { parent.codingPath }
    var count: Int? { items.count }
    var isAtEnd: Bool { currentIndex == items.count }

    mutating func decodeNil() throws -> Bool {
        !isAtEnd && !items[currentIndex].isNull ? false : try next { _ in true }
    }
    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
        try next { try $0.decode(type) }
    }
    mutating func nestedContainer<Nested>(keyedBy type: Nested.Type) throws
        -> KeyedDecodingContainer<Nested>
    { try next { try $0.container(keyedBy: type) } }
    mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer {
        try next { try $0.unkeyedContainer() }
    }
    mutating func superDecoder() throws -> any Decoder { try next { $0 } }

    private mutating func next<Value>(_ read: (DocumentDecoder) throws -> Value) throws -> Value {
        guard !isAtEnd else { throw parent.typeMismatchError(Value.self) }
        // An array is stored as JSON, so its items have their types.
        let value = try read(
            DocumentDecoder(
                tree: items[currentIndex],
                converts: false, codingPath: codingPath + [currentIndex.codingKey]))
        currentIndex += 1
        return value
    }
}
