import AviaryKit
import JSON
import Jute

extension Request {
    static func document(at path: ZnodePath, omitsParts: Bool) -> Request {
        Request(
            .GET, "/v1/documents", path,
            [
                "consistency": "linearizable", "values": "exact",
                "protected": omitsParts ? "omit" : nil,
            ])
    }
}

extension EnsembleClient {
    /// The present state of a subtree, with its types.
    func document(at path: ZnodePath, omitsParts: Bool = false) async throws(AviaryError)
        -> Document
    {
        try Document(await send(.document(at: path, omitsParts: omitsParts)))
    }

    /// The same for people. If some protected parts are hidden from them, all are left out.
    func readableDocument(at path: ZnodePath) async throws(AviaryError) -> (
        document: Document, hidden: [String]
    ) {
        do {
            return (try await document(at: path), [])
        } catch  where !error.hiddenParts.isEmpty {
            let hidden = error.hiddenParts.map { oneLine(Array($0.utf8)) }
            return (try await document(at: path, omitsParts: true), hidden)
        }
    }

    /// A subtree as the document above it shows it. Its own document is an object even for a single
    /// key, and lacks the key's type, which is noted in the folder.
    func value(at path: ZnodePath, readAs document: Document) async throws(AviaryError) -> Document
    {
        guard document.children.isEmpty, let folder = path.parent,
            let own = try await znode(at: path), let text = own.znodeValue
        else { return document }
        let note = try await znode(at: folder)?.znodeValue.flatMap(DocumentNote.init)
        return Document(
            leaf: text, note?[Array(path.name)] ?? DocumentNote.Entry(),
            isEmptied: own["stat"]?.isOfEmptiedFolder == true)
    }

    /// One result of `/v1/reads`, with its own status. Nil if the path is outside the client's subtrees.
    func znode(at path: ZnodePath) async throws(AviaryError) -> JSONValue? {
        do {
            return try await read(several: [path])[all: "results"].first
        } catch  where error.knownCode == .forbidden {
            return nil
        }
    }
}
