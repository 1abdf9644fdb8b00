import AviaryKit
import JSON
import Jute

/// `aviary diff` of two subtrees. It only reads.
enum SubtreeComparison {
    /// The rows that the dry run of a document would have, if `first` got the values of `second`.
    /// If the client may not read a protected part, all such parts are left out on both sides.
    static func rows(from first: ZnodePath, to second: ZnodePath, _ client: EnsembleClient)
        async throws(AviaryError) -> (rows: JSONValue, hidden: [String])
    {
        var (old, hidden) = try await client.readableDocument(at: first)
        let new = try await client.readableDocument(at: second)
        var rest = new.document
        if hidden.isEmpty, !new.hidden.isEmpty {
            old = try await client.document(at: first, omitsParts: true)
        } else if !hidden.isEmpty, new.hidden.isEmpty {
            rest = try await client.document(at: second, omitsParts: true)
        }
        hidden += new.hidden
        if hidden.isEmpty {
            old = try await client.value(at: first, readAs: old)
            rest = try await client.value(at: second, readAs: rest)
        }
        let changes = DocumentDifference(from: old, to: rest).changesOfValues
        let open = try await openPaths(
            among: changes.flatMap { [$0.path(below: first), $0.path(below: second)] }, client)
        let text = JSONWriter.object { json in
            json.objects("results", elements: changes) { json, change in
                json.member(
                    "op", change.old == nil ? "create" : change.new == nil ? "delete" : "set")
                let path = change.path(below: first)
                json.member("path", path)
                if change.label(below: first) != "\(path)" {
                    json.member("label", change.label(below: first))
                }
                json.member("old", documentValue: change.old?.shownValue)
                json.member("new", documentValue: change.new?.shownValue)
                if let old = change.old, let new = change.new {
                    json.previewTypes(old: old.typeName, new: new.typeName)
                }
                let sides = [(change.old, path), (change.new, change.path(below: second))]
                if sides.contains(where: { $0 != nil && !open.contains($1) }) {
                    json.member("protected", true)
                }
            }
        }
        return (try Answer(body: text).json(), hidden)
    }

    /// The znodes that exist, and whose values no ACL hides from any client.
    private static func openPaths(among paths: [ZnodePath], _ client: EnsembleClient)
        async throws(AviaryError) -> Set<ZnodePath>
    {
        var open: Set<ZnodePath> = []
        for start in stride(from: 0, to: paths.count, by: 1_000) {
            let some = Array(paths[start...].prefix(1_000))
            for (path, znode) in zip(some, try await client.read(several: some)[all: "results"])
            where znode["stat"] != nil && znode["protected"] != .bool(true) {
                open.insert(path)
            }
        }
        return open
    }
}

extension Document {
    fileprivate var shownValue: [UInt8] { isObject || kind == .null ? json() : value ?? [] }
}
