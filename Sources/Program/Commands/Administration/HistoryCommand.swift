import ArgumentParser
import AviaryKit
import JSON
import Jute
import Text

struct HistoryCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "history", abstract: "List earlier changes, newest first.",
        discussion: """
              aviary history /app
              aviary history /app/color --since 2h --diff
              aviary history /shop --except /shop/queue --author deploy
              aviary get /app/color --at 0000000100000025    # the value after one of them
            """)

    @Argument(help: "The top of the subtree.") var path = PathArgument.root
    @OptionGroup var scope: ScopeOptions
    @Option(
        help: .init("Only after \(HistoryPoint.forms).", valueName: "moment"),
        transform: MomentArgument.init)
    var since: MomentArgument?
    @Option(help: .init("Only the changes of this client.", valueName: "name")) var author: String?
    @Option(
        help: .init("Leave out this znode and all below it. Can be repeated.", valueName: "path"))
    var except: [PathArgument] = []
    @Option(name: [.customShort("n"), .long], help: "How many changes to list.") var limit = 50
    @Flag(help: "Also show the old and new values.") var diff: Bool = false
    @Flag(help: "With --diff: also show the values that an ACL hides from some clients.")
    var showProtected: Bool = false
    @Flag(help: "Accept a history that is a moment old. This also works without a quorum.")
    var local: Bool = false
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    var canAddLocal: Bool { !local }

    func validate() throws {
        if diff, format.json {
            throw ValidationError(
                "--diff is for people. For values as JSON, use `aviary events --json`.")
        }
    }

    /// The newest changes below one top, and whether there are more.
    private func read(_ top: ZnodePath, _ client: EnsembleClient) async throws(AviaryError) -> (
        changes: [JSONValue], isCut: Bool, beginning: JSONValue?
    ) {
        if top != path.path, except.contains(where: { top.isAtOrBelow($0.path) }) {
            return ([], false, nil)
        }
        let left = except.filter { top == path.path || $0.path.isAtOrBelow(top) }
        var changes: [JSONValue] = []
        var cursor: String?
        while true {
            let page = try await client.send(
                Request(
                    .GET, "/v1/history", nil,
                    [
                        "path": "\(top)", "scope": scope.scope.rawValue, "since": since?.text,
                        "limit": "\(min(10_000, limit))", "cursor": cursor, "author": author,
                        "consistency": local ? "local" : nil,
                    ]
                ).with(parameter: "except", each: left.map(\.text))
            ).json()
            let isCut = changes.count + page[all: "transactions"].count > limit
            changes += page[all: "transactions"].prefix(limit - changes.count)
            cursor = page["next"]?.string
            if isCut || cursor == nil { return (changes, isCut, page["beginning"]) }
        }
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        var changes: [JSONValue] = []
        var tops: [ZnodePath] = []
        var isCut = false
        var beginning: JSONValue?
        let visit = { (top: ZnodePath) async throws(AviaryError) in
            let found = try await read(top, client)
            // The sort is stable, so the changes of one transaction keep their order.
            changes = (changes + found.changes).sorted { $0[cell: "zxid"] > $1[cell: "zxid"] }
            isCut = isCut || found.isCut || changes.count > limit
            (changes, beginning) = (Array(changes.prefix(limit)), found.beginning ?? beginning)
            tops.append(top)
        }
        if scope.scope == .subtree {
            try await client.visitReadable(at: path.path, visit)
        } else {
            try await visit(path.path)
        }
        defer {
            // With a limit of one, the caller wants only the newest change.
            if isCut, limit > 1 { printNotice(WriteSummary.notice(ofCutHistory: changes)) }
            if let beginning, changes.count < limit {
                let start = beginning["time"]?.integer.map { "on " + TimeText.local($0) }
                printNotice(
                    "this node's history begins \(start ?? "after " + beginning[cell: "after"]), so earlier changes are not listed"
                        + (beginning["fetching"] == nil
                            ? "" : ". It is fetching them from another member; try again soon")
                )
            }
        }
        if format.json {
            for change in changes { output(json: change) }
            return
        }
        if diff {
            try await showValues(of: changes, below: tops, client)
            if isCut {
                output(line: "(There are more changes than these \(limit). --limit shows more.)")
            }
            return
        }
        let rows = changes.map { change in
            [
                change[cell: "zxid"], TimeText.exact(change["time"]?.integer ?? 0),
                change[cell: "type"], change[cell: "version"], change[cell: "path"],
                change.line("author") ?? (change["message"] == nil ? "" : "-"),
                change.line("message") ?? "",
            ]
        }
        let optional = [(5, "AUTHOR"), (6, "MESSAGE")].map { column, title in
            rows.allSatisfy { $0[column].isEmpty } ? "" : title
        }
        output(table: [["ZXID", "TIME", "CHANGE", "VERSION", "PATH"] + optional] + rows)
    }

    private func showValues(
        of changes: [JSONValue], below tops: [ZnodePath], _ client: EnsembleClient
    )
        async throws(AviaryError)
    {
        var rest = changes[...]
        while let first = rest.first, let zxid = Zxid(parsing: first[cell: "zxid"]) {
            if rest.count < changes.count { output(line: "") }
            let listed = rest.prefix { $0["zxid"] == first["zxid"] }
            rest = rest.dropFirst(listed.count)
            let heading = [
                "\(zxid)", TimeText.exact(first["time"]?.integer ?? 0),
                first.line("author") ?? "(no name)", first.line("message"),
            ]
            output(line: heading.compactMap(\.self).joined(separator: "  "))
            var past = PastTransaction(
                newestFirst: Array(listed), events: try await events(of: zxid, below: tops, client))
            for folder in past.foldersWithUnknownNotes {
                let after = try await znode(folder, at: zxid, client)
                let isUnchanged = after?["stat"]?["mzxid"]?.string.map { $0 != "\(zxid)" } ?? false
                past.recordNotes(
                    folder,
                    before: isUnchanged
                        ? after : try await znode(folder, at: zxid.previous, client), after: after)
            }
            Preview.show(
                try past.rows(), namesOnly: false, showProtected: showProtected, acl: "its ACL")
        }
    }

    /// Nil if the znode was missing, or its value is hidden or gone.
    private func znode(_ path: ZnodePath, at zxid: Zxid, _ client: EnsembleClient)
        async throws(AviaryError) -> JSONValue?
    {
        do {
            return try await client.send(Request(.GET, "/v1/znodes", path, ["at": "\(zxid)"]))
                .json()
        } catch  where error.kind != .unavailable {
            return nil
        }
    }

    private func events(of zxid: Zxid, below tops: [ZnodePath], _ client: EnsembleClient)
        async throws(AviaryError)
        -> [JSONValue]
    {
        let request = Request(
            .GET, "/v1/events", nil,
            [
                "scope": scope.scope.rawValue, "since": "\(zxid.previous)", "limit": "1",
                "include": "value,previous",
            ]
        ).with(parameter: "path", each: tops.map { "\($0)" })
        return try await client.send(request).json()[all: "events"].filter {
            $0[cell: "zxid"] == "\(zxid)"
        }
    }
}

extension JSONValue {
    /// A member that a client has chosen, without control characters.
    fileprivate func line(_ name: StaticString) -> String? {
        self[name]?.string.map { oneLine(Array($0.utf8), keeping: "\\") }
    }
}
