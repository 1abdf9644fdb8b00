import AviaryKit
import JSON
import Jute

/// The old and the new value of the first znodes that a rollback changes. A dry run has no values, so
/// they come from ordinary reads. Protected values are left out, as in the preview of an undo.
struct RollbackValues {
    private static let maxZnodes: Int = 20
    private static let maxCharacters: Int = 60

    private var byPath: [String: String] = [:]

    init() {}

    init(of preview: JSONValue, _ client: EnsembleClient) async {
        let rows = preview[all: "change"].filter { $0["protected"] == nil && $0["onlyNote"] == nil }
        for path in rows.prefix(Self.maxZnodes).compactMap({ $0["path"]?.string }) {
            do {
                let old = try await Self.value(of: path, at: preview[cell: "zxid"], client)
                let new = try await Self.value(of: path, at: preview[cell: "to"], client)
                byPath[path] = ": " + Self.describe(from: old, to: new)
            } catch {
                printNotice("some values are not shown: \(error)")
                return
            }
        }
    }

    /// What follows the path in a row of the preview.
    func text(for row: JSONValue) -> String { row["path"]?.string.flatMap { byPath[$0] } ?? "" }

    private static func value(of path: String, at zxid: String, _ client: EnsembleClient)
        async throws(AviaryError) -> String
    {
        let read = Request(
            .GET, "/v1/znodes", ZnodePath(bytes: Array(path.utf8)), ["at": zxid, "raw": "true"])
        return oneLine(try await client.send(read).body)
    }

    /// Long values are cut around their first difference.
    static func describe(from old: String, to new: String) -> String {
        let common = zip(old, new).prefix { $0 == $1 }.count
        let skipped = common < maxCharacters * 3 / 4 ? 0 : common - maxCharacters / 4
        func shown(_ value: String) -> String {
            let rest = value.dropFirst(skipped)
            if rest.isEmpty { return "\"\"" }
            return
                "\(skipped > 0 ? "…" : "")\(rest.prefix(maxCharacters))\(rest.count > maxCharacters ? "…" : "")"
        }
        return "\(shown(old)) -> \(shown(new))"
    }
}
