import Access
package import JSON
package import Jute
import Replica
import ZnodeTree

/// The answer to the dry run of an import or a rollback.
package struct TreePreview {
    private struct Row {
        let path: ZnodePath
        var isRecreated: Bool = false
        var reason: TreeDifference.Reason?
    }

    /// A list ends when its paths have this total size.
    private static let listBytes: Int = 4 << 20

    package let plan: TreePlan
    /// The last transaction in the target tree, if this tree is an earlier state.
    let moment: Zxid?
    /// The largest number of znodes in each list. The counts include all znodes.
    let limit: Int

    package init(plan: TreePlan, moment: Zxid?, limit: Int) {
        self.plan = plan
        self.moment = moment
        self.limit = limit
    }

    private var difference: TreeDifference { plan.difference }

    package func write(to json: inout JSONWriter) {
        let lists = [
            list("create", difference.create),
            list(
                "change", difference.change, after: plan.noted.rewrites.map { Row(path: $0.path) }),
            list("delete", difference.delete),
            list(
                "kept", difference.kept,
                after: plan.noted.conflicts.map { Row(path: $0, reason: .conflict) }),
            list("acl", difference.acl),
        ]
        json.member("to", ifPresent: moment)
        json.member("path", difference.path)
        json.member("zxid", difference.currentTree.lastApplied)
        json.member("fits", plan.fits)
        json.member("bytes", plan.size.bytes)
        json.object("counts") { json in
            for list in lists { json.member(list.name, list.count) }
        }
        json.member("truncated", lists.contains { $0.count > $0.rows.count })
        plan.writeRemarks(to: &json)
        if !plan.inUse.isEmpty { json.member("inUse", plan.inUse) }
        var notes = plan.noted.notes
        for list in lists {
            let isChange = "\(list.name)" == "change"
            json.objects(list.name, elements: list.rows) { json, row in
                write(row, to: &json)
                let shape =
                    difference.targetTree.leafText(at: row.path).map(ZnodeShape.leaf) ?? .folder
                notes.describe(row.path, becoming: isChange ? shape : .missing, to: &json)
                if isChange, changesOnlyNote(row) { json.member("onlyNote", true) }
            }
        }
    }

    private func list(
        _ name: StaticString, _ entries: [TreeDifference.Entry], after first: [Row] = []
    )
        -> (name: StaticString, count: Int, rows: [Row])
    {
        var rows = Array(first.prefix(limit))
        var bytes = 0
        for entry in entries.prefix(limit - rows.count) {
            let path = difference.path(of: entry)
            bytes += path.bytes.count
            if bytes > Self.listBytes { break }
            rows.append(Row(path: path, isRecreated: entry.isRecreated, reason: entry.reason))
        }
        return (name, first.count + entries.count, rows)
    }

    private func changesOnlyNote(_ row: Row) -> Bool {
        let trees = [difference.currentTree, difference.targetTree]
        return row.path == difference.path.parent
            || !row.isRecreated && trees.contains { $0.leafText(at: row.path) == nil }
                && trees.allSatisfy { DocumentNote($0.value(at: row.path)) != nil }
    }

    private func write(_ row: Row, to json: inout JSONWriter) {
        json.member("path", row.path)
        if let znode = difference.currentTree.find(row.path) {
            json.member("mzxid", difference.currentTree.stat(of: znode).mzxid)
        }
        if [difference.currentTree, difference.targetTree].contains(where: {
            $0.acl(of: row.path)?.protects == true
        }) || plan.change.pastACLs[row.path]?.protect == true {
            json.member("protected", true)
        }
        if difference.targetTree.find(row.path) == nil, row.reason == nil,
            difference.currentTree.acl(of: row.path)?.isTop(at: row.path) == true
        {
            json.member("endsProtection", true)
        }
        if row.isRecreated { json.member("recreated", true) }
        json.member("reason", ifPresent: row.reason?.rawValue)
    }
}

extension TreePlan {
    /// The paths to leave out that neither tree has. They are probably typing errors.
    var unknownExceptions: [ZnodePath] {
        change.rules.except.filter {
            difference.currentTree.find($0) == nil && difference.targetTree.find($0) == nil
        }
    }

    /// Writes what both a dry run and the change itself report: the paths that are left out.
    package func writeRemarks(to json: inout JSONWriter) {
        if !change.rules.except.isEmpty { json.member("except", change.rules.except) }
        let unknown = unknownExceptions
        if !unknown.isEmpty { json.member("exceptNotFound", unknown) }
    }
}
