import Jute

/// A subtree as people write it: a value and named children, without stats and ACLs.
///
/// - Source: docs/guides/configuration.md, "The shape of a document".
package struct Document: Equatable, Sendable {
    package struct Child: Equatable, Sendable {
        package var name: [UInt8]
        /// Nil for `null`.
        package var content: Document?

        package init(_ name: [UInt8], _ content: Document?) {
            (self.name, self.content) = (name, content)
        }
    }

    /// Nil for an object without the member `.`.
    package var value: [UInt8]?
    /// Sorted by name.
    package private(set) var children: [Child] = []
    /// False for a plain value. In a merge, it replaces the children too.
    package private(set) var isObject: Bool = false

    /// How many levels may be below the top.
    package static let mostLevels: Int = 30
    package static let mostZnodes: Int = 20_000
    /// The size of all names and values.
    package static let mostBytes: Int = 16 << 20

    package init(_ value: [UInt8]) { self.value = value }

    package init(value: [UInt8]? = nil, children: [Child]) {
        (self.value, isObject) = (value, true)
        self.children = children.sorted { $0.name.precede($1.name) }
    }

    package init(json text: [UInt8]) throws(JSONError) {
        try self.init(JSONParser.document(text, mostMembers: 3 * Self.mostZnodes), level: 0)
        guard isObject else {
            throw JSONError(
                description: #"it must be an object, with its own value in the member ".""#)
        }
    }

    private init(_ json: JSONValue, level: Int) throws(JSONError) {
        guard level <= Self.mostLevels else {
            throw JSONError(
                description: "it has more than \(Self.mostLevels) levels", isLimit: true)
        }
        guard case .object(let object) = json, object["/base64"] == nil else {
            self.init(try Self.bytes(of: json))
            return
        }
        var children: [Child] = []
        for member in object.members where member.key != [UInt8(ascii: ".")] {
            let content = member.value == .null ? nil : try Document(member.value, level: level + 1)
            children.append(Child(member.key, content))
        }
        self.init(value: try object["."].map(Self.bytes), children: children)
    }

    private static func bytes(of json: JSONValue) throws(JSONError) -> [UInt8] {
        if case .string(let text) = json { return text }
        if json == .null { return [] }
        guard case .object(let object) = json, object.members.count == 1,
            case .string(let digits)? = object["/base64"], let bytes = Base64.decode(digits)
        else {
            throw JSONError(
                description: #"a value must be text, or {"/base64":"…"} with padded Base64"#)
        }
        return bytes
    }

    package subscript(name: [UInt8]) -> Document? {
        let place = children.partitionIndex { !$0.name.precede(name) }
        return place < children.count && children[place].name == name
            ? children[place].content : nil
    }
}

extension JSONWriter {
    /// Writes the value of a znode in a document.
    package mutating func documentValue(_ bytes: UnsafeBufferPointer<UInt8>) {
        if isValidUTF8(bytes) { return string(utf8: bytes) }
        object { json in
            json.key("/base64")
            json.base64(Array(bytes))
        }
    }

    package mutating func member(_ name: StaticString, documentValue bytes: [UInt8]?) {
        guard let bytes else { return }
        key(name)
        bytes.withUnsafeBufferPointer { documentValue($0) }
    }
}

/// Whether the bytes are valid UTF-8. For ASCII, this is faster than `String(validating:as:)`,
/// because it does not make a `String`.
package func isValidUTF8(_ bytes: UnsafeBufferPointer<UInt8>) -> Bool {
    // Check eight bytes at a time, as long as all of them are ASCII.
    let raw = UnsafeRawBufferPointer(bytes)
    var index = 0
    while index + 8 <= raw.count,
        raw.loadUnaligned(fromByteOffset: index, as: UInt64.self) & 0x8080_8080_8080_8080 == 0
    {
        index += 8
    }
    let rest = UnsafeBufferPointer(rebasing: bytes[index...])
    return rest.allSatisfy { $0 < 0x80 } || String(validating: rest, as: UTF8.self) != nil
}
