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
}
