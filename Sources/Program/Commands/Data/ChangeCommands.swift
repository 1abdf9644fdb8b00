import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute
import Text

extension EnsembleClient {
    /// The most events that `nextEvents` returns, unless one transaction has more.
    static let eventsPerPage: Int = 5_000

    /// Waits for the events after a cursor, and moves the cursor behind them.
    func nextEvents(
        of path: ZnodePath, scope: String, types: String? = nil, include: String = "value",
        wait: Duration = .seconds(10), after cursor: inout String
    ) async throws(AviaryError) -> [JSONValue] {
        let request = Request(
            .GET, "/v1/events", nil,
            [
                "path": "\(path)", "scope": scope, "types": types, "include": include,
                "since": cursor, "limit": "\(Self.eventsPerPage)",
            ])
        let batch = try await sendUntilAnswered(request.waitingAsSubscription(wait)).json()
        cursor = batch[cell: "next"]
        return batch[all: "events"]
    }

    /// Reads znodes from one current state.
    func read(several paths: [ZnodePath]) async throws(AviaryError) -> JSONValue {
        let request = Request(.POST, "/v1/reads", nil, ["consistency": "linearizable"]).with {
            json in
            json.objects("operations", elements: paths) { json, path in
                json.member("op", "get")
                json.member("path", path)
            }
        }
        return try await send(request.repeatable()).json()
    }

    /// The cursor after all writes that were acknowledged so far.
    func currentCursor(for path: ZnodePath) async throws(AviaryError) -> String {
        do {
            return try await read(several: [path])[cell: "zxid"]
        } catch  where error.kind == .denied {
            // The subtree may be public, which only a GET can use.
            return try await send(Request(.GET, "/v1/events", nil, ["path": "\(path)"])).json()[
                cell: "next"]
        }
    }
}

struct WatchCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch",
        abstract: "Print a value now and after each change, or run a command.",
        discussion: """
            The znode need not exist yet. COMMAND gets the value on standard input. If the value \
            changes several times while COMMAND runs, it runs once more, with the newest value.

              aviary watch /app/color
              aviary watch /app/config -- sh -c 'cat > app.conf && systemctl reload app'
              aviary watch /services/web --children    # all children, then an empty line
              aviary watch /app -r --json              # each state of the subtree on one line
            """)

    @Argument(help: "The znode.") var path: PathArgument
    @Flag(help: "Watch the children and their values, in the form of `ls --values`.")
    var children = false
    @OptionGroup var document: DocumentOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions
    @Argument(parsing: .postTerminator, help: "The command, after --.") var command: [String] = []

    var runsLong: Bool { true }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let client = client.withRandomNodeOrder()
        // At the start, an outage ends the command. Later, it does not.
        if document.isWanted {
            _ = try await client.currentCursor(for: path.path)
            return try await followDocument(client)
        }
        var (cursor, listed) = try await showCurrentState(client)
        var mustRead = false
        while true {
            do throws(AviaryError) {
                if mustRead || listed?.timeUntilCheck == .zero {
                    (cursor, listed) = try await showCurrentState(
                        client, unless: mustRead ? nil : listed?.text)
                }
                mustRead = false
                let events = try await client.nextEvents(
                    of: path.path, scope: children ? "children" : "node",
                    types: "created,changed,deleted",
                    wait: min(listed?.timeUntilCheck ?? .seconds(10), .seconds(10)), after: &cursor)
                if events.isEmpty { continue }
                // The command gets only the newest state, and a page of events may be an older one.
                mustRead = !command.isEmpty || children && listed?.apply(events) != true
                if mustRead { continue }
                if let listed {
                    try await deliver(listed.text)
                } else {
                    for event in events { try await show(event) }
                }
            } catch  where error.code?.hasPrefix("cursor-") == true || error.kind == .unavailable {
                mustRead = true
                _ = await pause(.milliseconds(200))
            }
        }
    }

    func validate() throws {
        if document.isWanted, children {
            throw ValidationError("Use --children or --recursive, not both.")
        }
    }

    private func followDocument(_ client: EnsembleClient) async throws(AviaryError) {
        var follower = DocumentFollower(client, path.path, values: try document.view(connection))
        var state: Document? = try await follower.first()
        while let present = state {
            let text = try document.text(of: present, isCompact: format.json)
            // An empty line shows where a state of several lines ends.
            try await deliver(text + (format.json && command.isEmpty ? [] : [0x0A]))
            state = await follower.next()
        }
    }

    /// Shows the state, unless it is the list of children in `shown`. Returns the cursor after that
    /// state, and with `--children` the state too.
    private func showCurrentState(_ client: EnsembleClient, unless shown: [UInt8]? = nil)
        async throws(AviaryError) -> (cursor: String, listed: WatchedChildren?)
    {
        let began = ContinuousClock.now
        // A new ensemble repeats zxids, so the cursor must name the history.
        let start = Request(.GET, "/v1/events", nil, ["path": "\(path.path)"])
        let history = try await client.send(start).json()[cell: "next"].suffix(8)
        let before = try await client.currentCursor(for: path.path)
        var found: [JSONValue] = []
        var zxid: String?
        do throws(AviaryError) {
            if children {
                zxid = try await client.forEachPage(
                    ofChildrenOf: path.path, include: "data", consistency: "linearizable"
                ) { found += $0 }
            } else {
                let answer = try await client.send(
                    Request(.GET, "/v1/znodes", path.path, ["consistency": "linearizable"]))
                (found, zxid) = ([try answer.json()], answer.zxid)
            }
        } catch  where error.kind == .notFound {
            found = []
        }
        let listed =
            children
            ? WatchedChildren(found, of: path.path, isJSON: format.json, readSince: began) : nil
        if let text = listed?.text {
            if text != shown { try await deliver(text) }
        } else {
            if let znode = found.first, znode["stat"]?["numChildren"] != .integer(0),
                DocumentNote(znode.znodeValue ?? []) != nil, isatty(STDERR_FILENO) == 1
            {
                printNotice("\(path.path) has no value, but children; -r follows them")
            }
            try await show(found.first ?? .null)
        }
        return ("\((zxid ?? before).prefix(16)).z.\(history)", listed)
    }

    /// Shows a znode or an event.
    private func show(_ znode: JSONValue) async throws(AviaryError) {
        // A later event has the value that has replaced it.
        if znode["forgotten"] == .bool(true) { return }
        guard znode["stat"] != nil else {
            if format.json { return try await deliver(JSONValue.null.encoded) }
            return printNotice("\(path.path) does not exist; waiting for it")
        }
        try await deliver(format.json ? znode.encoded : znode.ownValue ?? [])
    }

    private func deliver(_ value: [UInt8]) async throws(AviaryError) {
        guard !command.isEmpty else { return output(value: value) }
        let variables = try connection.childVariables().merging(["AVIARY_PATH": "\(path.path)"]) {
            $1
        }
        let status = await (try ChildProcess(command, adding: variables, input: value)).wait()
        if status != 0 { printNotice("\(command[0]) has ended with the status \(status)") }
    }
}

struct ScopeOptions: ParsableArguments {
    enum Scope: String, CaseIterable, ExpressibleByArgument {
        case node, children, subtree
    }

    @Option(help: "The znode itself, its children, or it and everything below it.")
    var scope = Scope.subtree
}

struct EventsCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "events", abstract: "Print every change of a subtree as it happens.",
        discussion: """
            No change is missed or repeated, even if a node fails. Each line has the zxid of the \
            transaction, the type, the path and the new value.

              aviary events /app
              aviary events /app --since 0000000100000025    # after this zxid
              aviary events /services --types created,deleted --json
            """)

    @Argument(help: "The top of the subtree.") var path = PathArgument.root
    @OptionGroup var scope: ScopeOptions
    @Option(help: "Some of created, changed, deleted, children and acl, separated by commas.")
    var types: String?
    @Option(help: "Begin after this zxid, or with the `oldest` change that is kept.")
    var since: String?
    @Flag(help: "Also show the value that was replaced or deleted.") var previous = false
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    var runsLong: Bool { true }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let client = client.withRandomNodeOrder()
        let cursor = if let since { since } else { try await client.currentCursor(for: path.path) }
        var (events, next) = try await page(after: cursor, client).get()
        while true {
            // The next page is read while this one is printed.
            async let following = { [next] in await page(after: next, client) }()
            var lines = Lines()
            for event in events {
                lines.add(format.json ? event.encoded : Array(line(of: event).utf8))
            }
            lines.flush()
            (events, next) = try await following.get()
        }
    }

    private func page(after cursor: String, _ client: EnsembleClient) async -> Result<
        ([JSONValue], String), AviaryError
    > {
        var cursor = cursor
        do throws(AviaryError) {
            let events = try await client.nextEvents(
                of: path.path, scope: scope.scope.rawValue, types: types,
                include: previous ? "value,previous" : "value", after: &cursor)
            return .success((events, cursor))
        } catch {
            return .failure(error)
        }
    }

    private func line(of event: JSONValue) -> String {
        let value = event.ownValue.flatMap { $0.isEmpty ? nil : "  " + oneLine($0) } ?? ""
        let old =
            event["previous"]?.ownValue.map { "  (was \($0.isEmpty ? "empty" : oneLine($0)))" }
            ?? ""
        return "\(event[cell: "zxid"])  \(event[cell: "type"])  \(event[cell: "path"])"
            + (event["forgotten"] == .bool(true) ? "  (forgotten)" : value) + old
    }
}
