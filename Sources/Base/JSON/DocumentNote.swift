import Basics

/// What the names and texts of a folder's children cannot say. It is stored as the folder's own value:
///
///     {"/note":{".":"object","a%2Fb":"escaped","limits":"object","pin":"string"}}
///
/// - Source: docs/internals/history.md, "Notes".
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
            self.type = type
            self.isEscaped = isEscaped
        }

        package var text: String {
            guard let type else { return isEscaped ? "escaped" : "" }
            return isEscaped ? "escaped " + type.rawValue : type.rawValue
        }

        /// The part that counts for a leaf with this text. The text of a folder is nil.
        package func validated(for text: [UInt8]?) -> Entry {
            Entry(type: text.flatMap { type?.fits($0) } == true ? type : nil, isEscaped: isEscaped)
        }

        /// The JSON type with which a read shows a leaf. `isEmptied` says that it has lost its last child
        /// after its value was written.
        package func typeName(of text: [UInt8], isEmptied: Bool = false) -> String {
            if let type, type.fits(text) { return type.rawValue }
            if text.isEmpty ? isEmptied : DocumentNote(text) != nil { return "object" }
            return JSONParser.isLiteral(text) ? Self.typeName(ofLiteral: text) : "string"
        }

        static func typeName(ofLiteral text: [UInt8]) -> String {
            text[0] == UInt8(ascii: "[")
                ? "list" : text[0] > UInt8(ascii: "9") ? "boolean" : "number"
        }
    }

    private struct Item {
        /// The place in `nameBytes`.
        let name: Range<Int>
        /// Empty after a removal.
        var entry: Entry
    }

    /// A note can have 20,000 names, so none of them gets an allocation of its own.
    private var nameBytes: [UInt8] = []
    /// Sorted by name.
    private var items: [Item] = []
    /// The value that was read, until an entry changes.
    private var stored: [UInt8]?

    private static let mark: [UInt8] = Array(#"{"/note":{"#.utf8)
    /// What can follow a name.
    private static let endings: [(bytes: [UInt8], entry: Entry)] = [false, true].flatMap {
        isEscaped in
        [LeafType.string, nil, .null, .object].map { Entry(type: $0, isEscaped: isEscaped) }
    }.filter { $0 != Entry() }.map { (Array("\":\"\($0.text)\"".utf8), $0) }

    package init() {}

    /// Nil for an ordinary value, which is any that `data` would not give. An empty value is an empty note.
    @export(interface)
    package init?(_ value: [UInt8]) {
        if value.isEmpty { return }
        guard value.starts(with: Self.mark), value.suffix(2).elementsEqual("}}".utf8) else {
            return nil
        }
        nameBytes = value
        stored = value
        var place = Self.mark.count
        while true {
            guard let end = value.withUnsafeBufferPointer({ readItem(at: place, in: $0) }) else {
                return nil
            }
            if end == value.count - 2 { return }
            guard value[end] == UInt8(ascii: ",") else { return nil }
            place = end + 1
        }
    }

    /// Reads `"name":"entry"`, and returns the place after it. The value ends with a brace.
    private mutating func readItem(at start: Int, in value: UnsafeBufferPointer<UInt8>) -> Int? {
        let quote = UInt8(ascii: "\"")
        guard value[start] == quote else { return nil }
        var end = start + 1
        var isPlain = true
        while end < value.count, case let byte = value[end], byte != quote {
            let isBackslash = byte == UInt8(ascii: "\\")
            if isBackslash || byte < 0x20 || byte > 0x7E { isPlain = false }
            end += isBackslash ? 2 : 1
        }
        guard end < value.count,
            let ending = Self.endings.first(where: { value[end...].starts(with: $0.bytes) })
        else { return nil }
        var name = start + 1..<end
        if !isPlain {
            let text = Array(value[start...end])
            // A value that is no JSON is an ordinary one.
            guard case .string(let decoded)? = try? JSONParser.parse(text),
                JSONWriter.quoted(decoded) == text
            else { return nil }
            name = storeName(decoded)
        }
        if let last = items.last,
            !nameBytes.withUnsafeBufferPointer({ $0[last.name].lexicographicallyPrecedes($0[name]) }
            )
        {
            return nil
        }
        items.append(Item(name: name, entry: ending.entry))
        return end + ending.bytes.count
    }

    private mutating func storeName(_ name: [UInt8]) -> Range<Int> {
        nameBytes += name
        return nameBytes.count - name.count..<nameBytes.count
    }

    /// A quick test, which copies nothing.
    package static func mayBeNote(_ value: UnsafeRawBufferPointer) -> Bool {
        value.first == UInt8(ascii: "{") && value.starts(with: mark)
    }

    /// Whether a value is a note. Most others are told apart without a copy.
    package static func isNote(_ value: UnsafeRawBufferPointer) -> Bool {
        mayBeNote(value) && DocumentNote(Array(value)) != nil
    }

    /// `isMarked` without parsing the note. Inside a name, these quotes would have backslashes.
    package static func hasMark(_ value: UnsafeRawBufferPointer) -> Bool {
        guard mayBeNote(value) else { return false }
        let entry = #"".":"object""#.utf8
        for start in mark.count..<max(mark.count, value.count - entry.count)
        where start == mark.count || value[(start - 2)...].starts(with: #"",""#.utf8) {
            if value[start...].starts(with: entry) { return true }
            // The names are sorted, and few come before this one.
            if value[start + 1] > UInt8(ascii: "."), !#":\"#.utf8.contains(value[start + 1]) {
                break
            }
        }
        return false
    }

    package var isEmpty: Bool { items.allSatisfy { $0.entry == Entry() } }

    /// Whether the folder is the top of a document. No child has the name of this entry.
    package var isMarked: Bool {
        get { self[Document.ownName].type == .object }
        set { self[Document.ownName] = Entry(type: newValue ? .object : nil) }
    }

    /// Whether it says anything about a child.
    package var hasKeys: Bool {
        items.contains {
            $0.entry != Entry() && !nameBytes[$0.name].elementsEqual(Document.ownName)
        }
    }

    package static func == (one: Self, other: Self) -> Bool { one.data == other.data }

    package subscript(name: [UInt8]) -> Entry {
        get {
            let (place, exists) = find(name)
            return exists ? items[place].entry : Entry()
        }
        set {
            let (place, exists) = find(name)
            if newValue == (exists ? items[place].entry : Entry()) { return }
            stored = nil
            if exists {
                items[place].entry = newValue
            } else {
                let item = Item(name: storeName(name), entry: newValue)
                items.insert(item, at: place)
            }
        }
    }

    private func find(_ name: [UInt8]) -> (place: Int, exists: Bool) {
        nameBytes.withUnsafeBufferPointer { bytes in
            let place = items.partitionIndex { !bytes[$0.name].lexicographicallyPrecedes(name) }
            return (place, place < items.count && bytes[items[place].name].elementsEqual(name))
        }
    }

    /// The names of the children whose entries differ, in order.
    package func differences(from other: DocumentNote) -> [[UInt8]] {
        var found: [[UInt8]] = []
        var theirs = other.items[...]
        for item in items {
            let name = nameBytes[item.name]
            var entry = Entry()
            while let next = theirs.first, case let nextName = other.nameBytes[next.name],
                !name.lexicographicallyPrecedes(nextName)
            {
                theirs.removeFirst()
                if nextName == name {
                    entry = next.entry
                } else if next.entry != Entry() {
                    found.append(Array(nextName))
                }
            }
            if entry != item.entry { found.append(Array(name)) }
        }
        found += theirs.filter { $0.entry != Entry() }.map { Array(other.nameBytes[$0.name]) }
        return found.filter { $0 != Document.ownName }
    }

    package var data: [UInt8] {
        if let stored { return stored }
        if isEmpty { return [] }
        return JSONWriter.object { json in
            json.object("/note") { json in
                for item in items where item.entry != Entry() {
                    nameBytes[item.name].withUnsafeBufferPointer { json.key(utf8: $0) }
                    json.string(item.entry.text)
                }
            }
        }
    }

    /// The escaped names in order: all of them, or those that stand for one of these keys.
    package func escapedNames(of keys: [[UInt8]]?) -> [[UInt8]] {
        nameBytes.withUnsafeBufferPointer { bytes in
            items.filter { item in
                item.entry.isEscaped
                    && keys?.contains { EscapedName.isEncoding(bytes[item.name], for: $0) } != false
            }.map { Array(bytes[$0.name]) }
        }
    }

    /// The real name of a child; nil if that is the znode's name.
    package func key(of name: [UInt8]) -> String? {
        self[name].isEscaped
            ? EscapedName.key(of: name).map { String(decoding: $0, as: UTF8.self) } : nil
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
