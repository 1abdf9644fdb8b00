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

/// A page of the history: one line for each change of a znode, the newest first.
private struct HistoryPage: Sendable {
    /// The changes, as the elements of a JSON array.
    var lines = JSONWriter()
    var count = 0
    /// The oldest transaction on this page. The next page has only older ones. Nil if this is the
    /// last page.
    var next: Zxid?
    /// Where the history begins, if this page reaches its removed part.
    var beginning: (after: Zxid, time: Int64?)?

    /// A page of a filtered history ends after this many transactions, even if it is empty.
    static let maxVisited: Int = 100_000
    /// A page also ends at this size, because one path can take megabytes.
    static let maxBytes = 8 << 20

    /// Reads one page.
    ///
    /// - Parameters:
    ///   - reader: Reads the history.
    ///   - subject: The znodes whose changes are wanted.
    ///   - after: The page has only transactions after this one. Nil means the whole history.
    ///   - through: The newest transaction that the page may have.
    ///   - author: The page has only the transactions of this client. Nil means those of all.
    ///   - except: The subtrees that the page leaves out.
    ///   - isShown: Whether the client may see a change.
    ///   - forgotten: Hides the messages of the transactions that it concerns.
    ///   - limit: The number of lines at which the page ends. A page can be longer, because a
    ///     transaction is never split.
    /// - Returns: The page.
    /// - Throws: `HistoryGone` if the history does not reach back to `after`.
    static func read(
        _ reader: HistoryReader, _ subject: HistoryFilter, after: Zxid?, through: Zxid,
        author: String?, except: [ZnodePath], isShown: (Change) -> Bool, forgotten: ForgottenValues,
        limit: Int
    ) throws(HistoryGone) -> HistoryPage {
        var page = HistoryPage()
        var last: Zxid?
        var visited = 0
        let isFiltered = author != nil || !except.isEmpty
        var subject = subject
        subject.showsMessages = true
        try reader.forEachBackward(subject, after: after, through: through) { transaction in
            if page.count >= limit || page.lines.bytes.count >= maxBytes
                || isFiltered && visited >= maxVisited
            {
                page.next = last
                return false
            }
            visited += 1
            if isFiltered { last = transaction.zxid }
            let attribution = Attribution(stored: transaction.author)
            if let author, attribution.author != author { return true }
            let showsMessage =
                attribution.message != nil
                && !transaction.changes.contains { forgotten.covers($0.path, at: transaction.zxid) }
            for change in transaction.changes.reversed()
            where subject.matches(change)
                && !SystemPath.isHidden(change.path, from: subject.path)
                && !except.contains(where: change.path.isAtOrBelow) && isShown(change)
            {
                page.lines.object { json in
                    json.member("zxid", transaction.zxid)
                    json.member("time", transaction.time)
                    json.member("session", transaction.session)
                    json.member("author", attribution.author)
                    if showsMessage { json.member("message", attribution.message) }
                    json.member("operation", "\(transaction.operation)")
                    json.member("type", EventKind(change.kind).rawValue)
                    json.member("path", change.path)
                    json.member("version", change.znode.stat.version)
                }
                page.count += 1
                last = transaction.zxid
            }
            return true
        }
        return page
    }
}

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
        try OwnerAccess.require(path, call.credentials)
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
        return try freshness.whenFresh(call, after: before, isShort: { true }) {
            past.answerFromHistory(
                to: since ?? .zxid(.zero), of: nil, call,
                past: { reader, moment throws(HistoryGone) in
                    var access = OwnerAccess(call.credentials)
                    var page = try HistoryPage.read(
                        reader, subject, after: since == nil ? nil : moment.zxid,
                        through: min(moment.now, before ?? moment.now), author: author,
                        except: except,
                        isShown: { access.mayRead($0, now: moment.present) },
                        forgotten: ForgottenValues(in: moment.present), limit: limit)
                    if since == nil, page.next == nil, case let floor = node.history.floor,
                        floor > .zero
                    {
                        page.beginning = (floor, try reader.timeOfChange(after: floor))
                    }
                    return (page, moment.now)
                },
                answer: { page, now throws(Problem) in
                    let size = 64 + page.lines.bytes.count
                    return .now(
                        call.json(zxid: now, reserving: size) { json in
                            json.array("transactions") { $0.verbatim(page.lines.bytes) }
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
