package import APITypes
import Edits
import HTTPServer
import History
import JSON
import Jute
import Node
package import Pipeline
import ZnodeTree

/// `POST /v1/undo`.
package struct UndoResource: Sendable {
    let node: any NodeInterface
    let past: PastReads
    let editor: EditRunner

    package func undo(_ call: Call) throws(Problem) -> Reply {
        let body = try JSONObject(
            call.request.body, ["zxid", "dryRun"], else: #"The body must be {"zxid":"…"}."#)
        guard let zxid = body["zxid"]?.text.flatMap({ Zxid(parsing: $0) }), zxid > .zero else {
            throw Problem(.badZxid)
        }
        let isDryRun = try body.flag("dryRun")
        let maxBytes = juteMaximumLength + call.context.options.extraBytes
        return .current { () throws(Problem) in
            guard zxid <= node.servedZxid else { throw UndoPlanner.nothingToUndo }
            return past.answerFromHistory(to: .zxid(zxid), of: nil, call) {
                reader, moment throws(HistoryGone) in
                let found = try reader.transaction(zxid, maxReplacedBytes: maxBytes)
                let changes = found?.0.changes ?? []
                var counters = SequenceCounters()
                try reader.forEachDeletion(
                    at: Set(changes.filter { $0.kind == .deleted }.map(\.path)),
                    after: zxid.previous, through: moment.now
                ) { counters.add($0, for: call.identities) }
                try past.findQueues(among: &counters, reader: reader, through: moment.now)
                let changed = changes.filter {
                    !moment.present.hasKeptACL(of: $0.znode, at: $0.path)
                }
                let acls = try reader.givenACLs(
                    of: Set(changed.map(\.path)), after: zxid, present: moment.present)
                return (found, try reader.notes(around: changes, at: moment), counters, acls)
            } answer: { found, notes, counters, acls throws(Problem) in
                guard let (transaction, isWhole) = found else { throw UndoPlanner.nothingToUndo }
                var reversal = try UndoPlanner(transaction, for: call.credentials)
                reversal.earlierNotes = notes
                reversal.counters = counters
                reversal.laterACLs = acls
                call.setAuditSubject(subtree: reversal.top, isDryRun: isDryRun)
                guard isWhole else {
                    throw reversal.suggestingRollback(
                        Problem(.cannotUndo, "The replaced values do not fit into one transaction.")
                    )
                }
                return editor.answer(call, for: .undo, isDryRun: isDryRun, reversal.plan)
            }
        }
    }
}
