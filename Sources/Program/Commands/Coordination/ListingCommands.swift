import ArgumentParser
import AviaryKit
import JSON
import Jute
import Text

struct LocksCommand: ClientCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "locks", abstract: "List the locks and elections that have a holder.",
        discussion: """
              aviary locks
              aviary locks /shop --json    # also lists each waiting client
            """)

    @Argument(help: "The top of the subtree. The default is all that you may read.") var path:
        PathArgument?
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        var rows: [[String]] = []
        for lock in try await findLocks(client) {
            let state: JSONValue
            do {
                state = try await client.send(Request(.GET, "/v1/locks", lock)).json()
            } catch  where error.kind == .notFound {
                continue
            }
            if format.json, !state[all: "holders"].isEmpty {
                output(
                    JSONWriter.line { json in
                        json.member("path", lock)
                        json.member("holders", state["holders"])
                        json.member("queue", state["queue"])
                    })
            }
            let waiting = "\(state[all: "queue"].count)"
            rows += state[all: "holders"].map { holder in
                let value = holder.znodeValue.map { oneLine(Array($0.prefix(60))) } ?? ""
                return [
                    "\(lock)", holder[cell: "mode"], TimeText.local(holder["since"]?.integer ?? 0),
                    waiting, holder[cell: "session"],
                    value.isEmpty ? "-" : value,
                ]
            }
        }
        if format.json { return }
        guard !rows.isEmpty else {
            return printNotice("no lock is held" + (path.map { " at or below \($0.path)" } ?? ""))
        }
        output(table: [["PATH", "MODE", "SINCE", "WAITING", "SESSION", "HOLDER"]] + rows)
    }

    private func tops(_ client: EnsembleClient) async throws(AviaryError) -> [ZnodePath] {
        if let path { return [path.path] }
        let own = try await client.ownSubtrees()
        return own.isEmpty ? [.root] : own
    }

    private func findLocks(_ client: EnsembleClient) async throws(AviaryError) -> [ZnodePath] {
        var locks: Set<ZnodePath> = []
        var hidden: Int64 = 0
        for top in try await tops(client) {
            // The names of kazoo's and Aviary's entries, and those of Curator's.
            for pattern in ["lock__", "_c_*"] {
                do {
                    let count = try await client.search(top, name: pattern) { found, _ in
                        let entry = ZnodePath(found)
                        if EntryName.isShared(entry.name) != nil, let lock = entry.parent {
                            locks.insert(lock)
                        }
                    }
                    if pattern == "lock__" { hidden += count }
                } catch  where error.kind == .notFound && path == nil {}
            }
        }
        warn(hidden: hidden)
        return locks.sorted()
    }
}

struct SessionsCommand: AdministrativeCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "sessions", abstract: "List the clients' sessions (administrators).",
        discussion: """
            The node is the member that has opened a session. The author is the client that has created \
            its first ephemeral, as far as the history knows.

              aviary sessions
            """)

    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        var rows: [[String]] = []
        for session in try await client.send(Request(.GET, "/v1/sessions")).json()[all: "sessions"]
        {
            let paths = session[all: "ephemerals"].compactMap(\.string)
            if paths.contains(where: { ZnodePath($0).parent == SystemPath.nodes }) { continue }
            let author = try await author(of: paths.first, client)
            if format.json, case .object(let object) = session {
                let name = author.map { JSONValue.text($0) } ?? .null
                output(
                    json: .object(
                        JSONObject(object.members + [.init(key: Array("author".utf8), value: name)])
                    ))
            }
            rows.append([
                session[cell: "id"], session[cell: "node"],
                author.map { oneLine(Array($0.utf8), keeping: "\\") } ?? "-",
                "\((session["timeoutMs"]?.integer ?? 0) / 1_000) s",
                session["ephemeralsOmitted"] != nil
                    ? "(too many)" : paths.isEmpty ? "-" : shortList(paths),
            ])
        }
        if format.json { return }
        guard !rows.isEmpty else { return printNotice("no client has a session") }
        output(table: [["SESSION", "NODE", "AUTHOR", "TIMEOUT", "EPHEMERALS"]] + rows)
    }

    private func author(of ephemeral: String?, _ client: EnsembleClient)
        async throws(AviaryError) -> String?
    {
        guard let ephemeral else { return nil }
        do {
            let znode = try await client.znode(at: ZnodePath(ephemeral))
            guard let created = znode?["stat"]?["czxid"]?.string.flatMap({ Zxid(parsing: $0) })
            else { return nil }
            return try await client.changes(of: created, in: ZnodePath(ephemeral)).first?["author"]?
                .string
        } catch  where error.kind != .unavailable {
            // The history no longer has the creation.
            return nil
        }
    }
}
