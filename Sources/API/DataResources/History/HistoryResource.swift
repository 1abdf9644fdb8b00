package import APITypes
import Access
import Basics
import Edits
import History
import JSON
import Jute
import Node
package import Pipeline
import Replica
import Routes
import ZnodeTree

/// `/v1/history`, and the history for other members.
package struct HistoryResource: Sendable {
    let node: any NodeInterface
    let freshness: Freshness
    let past: PastReads

    /// `GET /v1/history`: the changes of one znode, of its children, or of its
    /// subtree.
    package func readHistory(_ call: Call) throws(Problem) -> Reply {
        guard let text = try call.query.text("path", isASCII: false) else {
            throw Problem(.badParameter, "The parameter path is missing.")
        }
        let path = try ZnodePath.parseAllowingTrailingSlash(Array(text.utf8))
        if call.credentials.role < .admin {
            try call.credentials.require(call.credentials.roleForAuthors, at: path)
            try SystemPath.requireOrdinary(path)
        }
        let stated = try call.query.choice("scope", Interest.Scope.self)
        let scope: HistoryFilter.Scope =
            switch stated {
            case .node, nil: .node
            case .children: .children
            case .subtree: .subtree
            }
        let subject = HistoryFilter(path, scope)
        let limit = Int(try call.query.integer("limit", in: 1...10_000) ?? 500)
        let before = try call.query.text("cursor").map(parseCursor)
        let since = try call.query.text("since").map(parseSince)
        let author = try call.query.text("author", isASCII: false)
        let except = try RollbackRequest.exceptions(
            call.query.texts("except").map { Array($0.utf8) }, below: path)
        let choice = HistoryPage.Choice(
            subject: subject, author: author, except: except, limit: limit)
        return try freshness.whenFresh(call, after: before, isShort: { true }) {
            past.answerFromHistory(
                to: since ?? .zxid(.zero), of: nil, call,
                past: { reader, moment throws(HistoryGone) in
                    var page = try HistoryPage(
                        choice, after: since == nil ? nil : moment.zxid,
                        through: min(moment.now, before ?? moment.now), for: call.credentials,
                        reader,
                        present: moment.present)
                    if since == nil, page.next == nil, case let floor = node.history.floor,
                        floor > .zero
                    {
                        page.beginning = (floor, try reader.timeOfChange(after: floor))
                    }
                    return (page, moment.now)
                },
                answer: { page, now throws(Problem) in
                    let text = page.text
                    return .now(
                        call.json(zxid: now, reserving: 64 + text.count) { json in
                            json.array("transactions") { $0.verbatim(text) }
                            json.member("next", page.next.map { node.cursor($0).text })
                            if let beginning = page.beginning {
                                json.object("beginning") { json in
                                    json.member("after", beginning.after)
                                    json.member("time", beginning.time)
                                    if past.members.isFetchingHistory {
                                        json.member("fetching", true)
                                    }
                                }
                            }
                            json.member("hint", ifPresent: ErrorHints.scopeHint(of: path, call))
                        })
                })
        }
    }

    /// Reads the parameter `cursor`, which is the value of `next` on the previous page. Returns the
    /// newest transaction that the new page can have.
    private func parseCursor(_ text: String) throws(Problem) -> Zxid {
        guard let cursor = EventCursor(parsing: text), cursor.zxid > .zero else {
            throw Problem(.badParameter, "The cursor must be the next of another page.")
        }
        try node.checkHistory(of: cursor)
        return cursor.zxid.previous
    }

    private func parseSince(_ text: String) throws(Problem) -> HistoryPoint {
        if let cursor = EventCursor(parsing: text) {
            try node.checkHistory(of: cursor)
            return .zxid(cursor.zxid)
        }
        // Programs ask for all history with a small number. Here this does no harm.
        if let number = Int(decimal: text), number < 1_000_000_000 { return .milliseconds(0) }
        return try HistoryPoint(text, parameter: "since", now: node.wallClock)
    }

}

// A node that receives a whole state from its leader does not receive the transactions that led to
// this state. So it fetches these transactions from another member, for its history.

extension HistoryResource {
    /// `GET /v1/peer/history`: a part of the history, for other members only. The answer contains
    /// values that clients may not be allowed to read.
    package func exportHistory(_ call: Call) throws(Problem) -> Reply {
        guard let after = try call.query.text("after").flatMap(Zxid.init(parsing:)),
            let through = try call.query.text("through").flatMap(Zxid.init(parsing:))
        else { throw Problem(.badZxid) }
        let remaining = try call.query.integer("remaining", in: 1...Int64(Int32.max)) ?? 0
        let place = HistoryPosition(zxid: after, remaining: Int(remaining))
        guard call.credentials.isMember else {
            throw Problem(.forbidden, "This is for other members of the ensemble.")
        }
        guard !node.served.wasSecretDeleted else {
            throw Problem(.forbidden, "The ensemble's secret was deleted, so it proves nothing.")
        }
        let last = min(through, node.history.last)
        return .after({
            node.history.export(after: place, through: last, complete: $0)
        }) { piece in
            // Signing a long answer takes too long for the waits thread.
            .queue(.reading, isBegun: true) { () throws(Problem) in
                guard let piece else { throw Problem(.cursorExpired) }
                return .now(
                    call.response(zxid: node.servedZxid, type: "application/octet-stream", piece))
            }
        }
    }
}
