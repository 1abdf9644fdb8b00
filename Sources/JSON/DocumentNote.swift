import Jute

/// What the names and texts of a folder's children cannot say. It is stored as the folder's own value:
///
///     {"/note":{"a%2Fb":"escaped","limits":"object","pin":"string"}}
///
/// - Source: docs/internals/requests.md, "Notes".
package struct DocumentNote: Equatable, Sendable {
    /// A JSON type that does not follow from a leaf's text.
    package enum LeafType: String, Sendable {
        case string, null, object

        /// A note counts only while this holds, so a plain write of the leaf needs no change of the note.
        package func fits(_ text: [UInt8]) -> Bool {
            self == .string ? JSONParser.isLiteral(text) : text.isEmpty
        }
    }

    package struct Entry: Equatable, Sendable {
        package var type: LeafType?
        /// Whether the name of the znode is percent-encoded.
        package var isEscaped: Bool

        package init(type: LeafType? = nil, isEscaped: Bool = false) {
            (self.type, self.isEscaped) = (type, isEscaped)
        }

        package var text: String {
            [isEscaped ? "escaped" : nil, type?.rawValue].compactMap(\.self).joined(separator: " ")
        }
    }

    private var entries: [[UInt8]: Entry] = [:]

    private static let mark: [UInt8] = Array(#"{"/note":{"#.utf8)

    package init() {}

    /// Nil for an ordinary value. An empty value is an empty note.
    @export(interface)
    package init?(_ value: [UInt8]) {
        if value.isEmpty { return }
        guard value.starts(with: Self.mark),
            case .object(let object)? = (try? JSONParser.parse(value))?["/note"]
        else { return nil }
        for member in object.members {
            let words = (member.value.text ?? "").split(separator: " ")
            self[member.key] = Entry(
                type: words.last.flatMap { LeafType(rawValue: String($0)) },
                isEscaped: words.first == "escaped")
        }
        guard data == value else { return nil }
    }

    /// A quick test, which copies nothing.
    package static func mayBe(_ value: UnsafeRawBufferPointer) -> Bool {
        value.first == UInt8(ascii: "{") && value.starts(with: mark)
    }

    package var isEmpty: Bool { entries.isEmpty }

    /// The names of the znodes, in order.
    package var names: [[UInt8]] { entries.keys.sorted { $0.precede($1) } }

    package subscript(name: [UInt8]) -> Entry {
        get { entries[name] ?? Entry() }
        set { entries[name] = newValue == Entry() ? nil : newValue }
    }

    /// The names whose entries differ, in order.
    package func differences(from other: DocumentNote) -> [[UInt8]] {
        Set(entries.keys).union(other.entries.keys).filter { self[$0] != other[$0] }.sorted {
            $0.precede($1)
        }
    }

    package var data: [UInt8] {
        if isEmpty { return [] }
        return JSONWriter.object { json in
            json.object("/note") { json in
                for name in names {
                    name.withUnsafeBufferPointer { json.key(utf8: $0) }
                    json.string(self[name].text)
                }
            }
        }
    }
}

extension Document {
    /// The note that this value needs to come back as it is.
    package var notedType: DocumentNote.LeafType? {
        if isObject { return value == nil && children.isEmpty ? .object : nil }
        return kind == .null
            ? .null : kind == .string && JSONParser.isLiteral(value ?? []) ? .string : nil
    }
}
