import Basics
import Jute

/// A subtree as people write it: a value and named children, without stats and ACLs.
///
/// - Source: docs/reference/documents.md, "The shape of a document".
package struct Document: Equatable, Sendable {
    package struct Child: Equatable, Sendable {
        package var name: [UInt8]
        /// Nil for `null`.
        package var content: Document?

        package init(_ name: [UInt8], _ content: Document?) {
            self.name = name
            self.content = content
        }
    }

    /// How a read shows the values: the parameter `values`.
    package enum Values: String, CaseIterable, Sendable {
        /// Every value is a string. No write has this form.
        case text
        /// Every value has the type with which it was written.
        case exact
    }

    /// What `value` is in JSON.
    package enum Kind: Sendable {
        case string
        /// A number, a boolean or an array, as its text.
        case literal
        /// The value is empty. In JSON, only the member `.` has this kind; see `Child.content`.
        case null
    }

    package var kind: Kind = .string
    /// Nil for an object without the member `.`.
    package var value: [UInt8]?
    /// Sorted by name.
    package private(set) var children: [Child] = []
    /// False for a plain value. In a merge, it replaces the children too.
    package private(set) var isObject: Bool = false

    /// How many levels may be below the top.
    package static let maxDepth: Int = 30
    package static let maxZnodes: Int = 20_000
    /// The size of all names and values.
    package static let maxBytes: Int = 16 << 20

    package init(_ value: [UInt8], kind: Kind = .string) {
        self.value = value
        self.kind = kind
    }

    package init(value: [UInt8]? = nil, kind: Kind = .string, children: [Child]) {
        self.value = value
        self.kind = kind
        isObject = true
        self.children = children.sorted { $0.name.precede($1.name) }
    }

    /// `/base64` is an ordinary name, unless it stands for bytes that are not UTF-8.
    package init(json text: [UInt8]) throws(JSONError) {
        try self.init(JSONParser.parseDocument(text, maxMembers: 3 * Self.maxZnodes), level: 0)
        guard isObject else {
            throw JSONError(
                description: #"it must be an object, with its own value in the member ".""#)
        }
    }

    private init(_ json: JSONValue, level: Int) throws(JSONError) {
        switch json {
        case .string(let text): self.init(text)
        case .number(let text): self.init(Array(text.utf8), kind: .literal)
        case .object(let object):
            if level > 0, let bytes = Self.bytes(in: object) {
                self.init(bytes)
                return
            }
            self.init(
                members: try object.members.map { member throws(JSONError) in
                    Child(
                        member.key,
                        member.value == .null
                            ? nil : try Document(member.value, level: level + 1))
                })
            guard level < Self.maxDepth || children.isEmpty else {
                throw JSONError(
                    description: "it has more than \(Self.maxDepth) levels", isLimit: true)
            }
        default: self.init([], kind: .null)
        }
    }

    /// An object. Its member `.` is its own value, unless that member is an object too.
    package init(members: [Child]) {
        var children = members
        let own = children.firstIndex { $0.name == Self.ownName && $0.content?.isObject != true }
            .map { children.remove(at: $0).content ?? Document([], kind: .null) }
        self.init(value: own?.value, kind: own?.kind ?? .string, children: children)
    }

    package static let ownName: [UInt8] = [UInt8(ascii: ".")]

    /// The members of an object: its own value as `.`, and its children.
    package var members: [Child] {
        guard isObject, let value else { return children }
        return [Child(Self.ownName, kind == .null ? nil : Document(value, kind: kind))] + children
    }

    /// Nil for an ordinary object.
    private static func bytes(in object: JSONObject) -> [UInt8]? {
        guard object.members.count == 1, case .string(let digits) = object["/base64"],
            let bytes = Base64.decode(digits), !bytes.withUnsafeBufferPointer(isValidUTF8)
        else { return nil }
        return bytes
    }

    package subscript(name: [UInt8]) -> Document? { child(name)?.content }

    /// Also true for a child that is `null`.
    package func has(_ name: [UInt8]) -> Bool { child(name) != nil }

    private func child(_ name: [UInt8]) -> Child? {
        let place = children.partitionIndex { !$0.name.precede(name) }
        return place < children.count && children[place].name == name ? children[place] : nil
    }
}

extension JSONWriter {
    /// A text as a JSON string.
    package static func quoted(_ text: [UInt8]) -> [UInt8] {
        var json = JSONWriter(reserving: text.count + 2)
        json.string(utf8: text)
        return json.bytes
    }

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
