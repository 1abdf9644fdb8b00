import JSON
import Jute
import Text

extension WriteSummary {
    /// The writes in the report of a held node, as a table with a heading. Empty if there are none.
    static func table(ofLostWritesIn report: JSONValue) -> [[String]] {
        let rows = lostWrites(in: report).map {
            [$0.label, "\($0.writes)", TimeText.exact($0.time)]
        }
        return rows.isEmpty ? [] : [["PATH", "WRITES", "LAST"]] + rows
    }

    private static func lostWrites(in report: JSONValue) -> [Row] {
        report[all: "writesByPath"].map { row in
            Row(
                path: ZnodePath(row[cell: "path"]), isSubtree: row["subtree"] == .bool(true),
                writes: Int(row["writes"]?.integer ?? 0), zxid: row.zxid, time: row.time)
        }
    }

    /// Says that a list from `/v1/history` is incomplete, and names the paths that each take at
    /// least a tenth of it.
    static func notice(ofCutHistory changes: [JSONValue]) -> String {
        var summary = WriteSummary()
        for change in changes {
            summary.record(ZnodePath(change[cell: "path"]), zxid: change.zxid, time: change.time)
        }
        let frequent = summary.rows(atMost: 10)
            .filter { $0.writes > 1 && $0.writes * 10 >= changes.count }
            .sorted { $0.writes > $1.writes }
            .map { "\($0.label) (\($0.writes))" }
        let filling = frequent.isEmpty ? "" : " Most frequent: \(frequent.joined(separator: ", "))."
        return "there are more changes than these \(changes.count).\(filling)"
            + " Name a narrower path, use --except or --author, or raise --limit."
    }
}

extension JSONValue {
    fileprivate var zxid: Zxid { Zxid(parsing: self[cell: "zxid"]) ?? .zero }
    fileprivate var time: Int64 { self["time"]?.integer ?? 0 }
}
