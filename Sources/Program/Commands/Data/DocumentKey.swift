import AviaryKit
import JSON
import Jute

/// A leaf below the marked top of a document, or the place of a new one. It keeps its type when a person
/// types a new value.
struct DocumentKey {
    enum Write: Equatable {
        /// This text alone gives the right type.
        case plain([UInt8])
        /// The folder's note must change too.
        case patch(Document)
        /// The text does not fit this type of the key.
        case refused(String)
    }

    /// The real one, also if the znode's name is escaped.
    var name: [UInt8] = []
    var entry: DocumentNote.Entry = DocumentNote.Entry()
    /// Nil for a new key.
    var present: [UInt8]?
    var stat: JSONValue?
    var isFolder: Bool = false

    func write(of text: [UInt8], mayRetype: Bool) -> Write {
        if isFolder {
            return mayRetype || text.isEmpty || present != [] ? .plain(text) : .refused("folder")
        }
        let type = present.map {
            entry.typeName(of: $0, isEmptied: stat?.isOfEmptiedFolder == true)
        }
        var wanted = Document(asLiteral: text)
        switch type {
        case _ where mayRetype: break
        case "string": wanted = Document(text)
        case nil, "null", "object": wanted = Document(spelledBy: text)
        case let type?:
            // `echo` and editors end a line.
            wanted = Document(
                asLiteral: Array(
                    text.dropLast(text.reversed().prefix { $0 == 0x0A || $0 == 0x0D }.count)))
            guard DocumentNote.Entry().typeName(of: wanted.value ?? []) == type else {
                return .refused(type)
            }
        }
        let value = wanted.value ?? []
        return entry.validated(for: value).type == wanted.notedType || value.isEmpty
            ? .plain(value) : .patch(wanted)
    }
}

extension DocumentKey {
    /// Reads a key and the folders above it, if its type is at stake. Nil if a plain write of `text` is
    /// right, or if the client may not read the document.
    init?(_ path: ZnodePath, for text: [UInt8], mayRetype: Bool, _ client: EnsembleClient)
        async throws(AviaryError)
    {
        var paths = Array(
            sequence(first: path, next: \.parent).prefix(Document.maxDepth + 1).filter {
                !$0.isRoot
            })
        guard paths.count > 1, let own = try await Self.read([path], client)?.first else {
            return nil
        }
        // No note can come between two texts that spell the same type.
        let plain = DocumentNote.Entry()
        let type = own.znodeValue.map { plain.typeName(of: $0) }
        let hasChildren = own["stat"]?["numChildren"]?.integer ?? 0 > 0
        // A note can still say that a deleted key was a string.
        if !hasChildren, Document(spelledBy: text) == Document(asLiteral: text),
            type ?? "string" == plain.typeName(of: text), type == nil || !mayRetype
        {
            return nil
        }
        var found: [JSONValue]?
        // A token's subtree can begin at any level.
        while found == nil, paths.count > 1 {
            found = try await Self.read(paths, client)
            paths.removeLast()
        }
        guard let znodes = found, znodes.count > 1 else { return nil }
        let notes = znodes.dropFirst().map { $0.znodeValue.flatMap(DocumentNote.init) }
        stat = znodes[0]["stat"]
        guard notes.contains(where: { $0?.isMarked == true }),
            stat.map({ $0[cell: "mode"] != "ephemeral" }) ?? (znodes[0][cell: "code"] == "no-node")
        else { return nil }
        if hasChildren { isFolder = try await Self.hasKeys(path, client) }
        name = Array(path.name)
        entry = notes[0]?[name] ?? entry
        name = notes[0]?.key(of: name).map { Array($0.utf8) } ?? name
        present = stat.map { _ in znodes[0].znodeValue ?? [] }
    }

    /// The entries of a lock are no keys.
    private static func hasKeys(_ path: ZnodePath, _ client: EnsembleClient)
        async throws(AviaryError) -> Bool
    {
        let page = Request(
            .GET, "/v1/children", path, ["limit": "100", "consistency": "linearizable"])
        return try await client.send(page).json()[all: "children"].contains {
            EntryName.isShared(Array(($0.string ?? "").utf8)[...]) == nil
        }
    }

    /// Each result has its own status. Nil if a path is outside the client's subtrees.
    static func read(_ paths: [ZnodePath], _ client: EnsembleClient) async throws(AviaryError)
        -> [JSONValue]?
    {
        do {
            return try await client.read(several: paths)[all: "results"]
        } catch  where error.knownCode == .forbidden {
            return nil
        }
    }
}
