/// Applies a node's merge patch to the text of a document. Names and values are copied as they are
/// spelled, so the result is what the node would have sent as a whole.
///
/// - Source: RFC 7396.
enum ReceivedPatch {
    static let mediaType: String = "application/merge-patch+json"

    private typealias Text = ArraySlice<UInt8>

    private struct Member {
        /// Not a `String`, which would equal the names that Unicode calls equivalent.
        let name: [UInt8]
        /// The name in quotes, and the colon.
        let label: Text
        var value: Text

        /// A znode's own value comes before its children.
        func precedes(_ other: Member) -> Bool {
            let own = [UInt8(ascii: ".")]
            return other.name != own && (name == own || name.lexicographicallyPrecedes(other.name))
        }
    }

    static func apply(_ patch: [UInt8], to document: [UInt8]) throws(AviaryError) -> [UInt8] {
        guard let changes = try members(of: patch[...]) else {
            throw AviaryError(.other, "the patch is no object")
        }
        return Array(try merge(changes, into: document[...]))
    }

    private static func merge(_ changes: [Member], into target: Text) throws(AviaryError) -> Text {
        let old = try members(of: target) ?? []
        let places = Dictionary(zip(old.map(\.name), old.indices)) { first, _ in first }
        var (kept, added): ([Member?], [Member]) = (old, [])
        for var change in changes {
            let place = places[change.name]
            if change.value.elementsEqual("null".utf8) {
                if let place { kept[place] = nil }
                continue
            }
            if let inner = try members(of: change.value) {
                change.value = try merge(inner, into: place.map { old[$0].value } ?? [])
            }
            if let place { kept[place] = change } else { added.append(change) }
        }
        var result = kept.compactMap { $0 } + added
        if !added.isEmpty { result.sort { $0.precedes($1) } }
        var text = Text("{".utf8)
        text += result.map { $0.label + $0.value }.joined(separator: ",".utf8)
        return text + "}".utf8
    }

    /// Nil if the text is no object.
    private static func members(of text: Text) throws(AviaryError) -> [Member]? {
        var parser = JSONTree.Parser(rest: text)
        guard parser.consume("{") else { return nil }
        var members: [Member] = []
        while !parser.consume("}") {
            guard members.isEmpty || parser.consume(","), parser.consume("\"") else {
                throw parser.malformed
            }
            let start = parser.rest.startIndex - 1
            let name = Array(try parser.restOfString().utf8)
            guard parser.consume(":") else { throw parser.malformed }
            parser.skipBlanks()
            let label = text[start..<parser.rest.startIndex]
            _ = try parser.value(depth: 1)
            let value = text[label.endIndex..<parser.rest.startIndex]
            members.append(Member(name: name, label: label, value: value))
        }
        parser.skipBlanks()
        guard parser.rest.isEmpty else { throw parser.malformed }
        return members
    }
}
