import ArgumentParser
import AviaryKit
import JSON
import Jute

struct ForgetCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget",
        abstract: "Withdraw the earlier values of a subtree (administrators).",
        discussion: """
            For a secret that was stored by mistake. Replace or delete it first, because present \
            values stay. The earlier values can then no longer be read, undone or rolled back to. \
            Their bytes stay in files and backups until these expire. If values were moved, the \
            other path is covered too.

              aviary rm /app/password
              aviary forget /app/password
            """)

    @Argument(help: "The top of the subtree. It need not exist any more.") var path: WrittenPath
    @Flag(help: "Only check that it would work.") var dryRun: Bool = false
    @Flag(name: .shortAndLong, help: "Do not ask.") var yes: Bool = false
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let hasPast = try await Self.hasHistory(path.path, client)
        let warning = hasPast ? nil : try await warningOfUnknownPath(client)
        let places = hasPast ? try await client.allPlacesOfMoves(of: path.path) : []
        var change = ConfirmedChange(
            name: "it", question: "Forget them?", approval: .tag,
            request: { Self.request(for: path.path, dryRun: $0) }
        ) {
            preview, asJSON in
            if let warning, preview["exists"] != .bool(true) {
                printNotice("warning: \(warning)")
            }
            let moves = places.map {
                "It covers \($0) too, because values were moved between the two."
            }
            if asJSON {
                moves.forEach { printNotice($0) }
                return true
            }
            output(
                line:
                    "This withdraws all earlier values at and below \(path.path). It cannot be undone."
            )
            moves.forEach { output(line: $0) }
            output(
                line: preview["exists"] == .bool(true)
                    ? "The present values stay readable, so replace or delete a secret first."
                    : hasPast
                        ? "\(path.path) was deleted."
                        : "\(path.path) is neither in the tree nor in this node's history; check its spelling."
            )
            return true
        }
        change.check = { [yes] preview throws(AviaryError) in
            guard yes, warning != nil, preview["exists"] != .bool(true) else { return }
            throw AviaryError(
                .notFound, "nothing was changed. Correct the path, or leave out --yes")
        }
        let flags = ConfirmedChange.Flags(isDryRun: dryRun, isAgreed: yes, asJSON: format.json)
        guard let done = try await change.confirmAndApply(flags, client)?.json() else { return }
        var unconfirmed = done[all: "unconfirmed"]
        for place in places {
            let preview = try await client.send(Self.request(for: place, dryRun: true).repeatable())
            let write = Self.request(for: place, dryRun: false).with(
                header: "If-Match", preview.tag)
            unconfirmed += try await client.send(write.fenced()).json()[all: "unconfirmed"]
        }
        if format.json {
            output(json: done)
        } else {
            output(line: "Forgotten as \(done[cell: "zxid"]).")
        }
        for id in Set(unconfirmed.compactMap(\.integer)).sorted() {
            printNotice(
                """
                warning: member \(id) has not confirmed it. If it is stopped, it obeys from its start. \
                If it is only cut off, it serves the values until it is back.
                """)
        }
    }

    private static func hasHistory(_ path: ZnodePath, _ client: EnsembleClient)
        async throws(AviaryError) -> Bool
    {
        let text = String(decoding: path.bytes, as: UTF8.self)
        let history = Request(
            .GET, "/v1/history", nil, ["path": text, "scope": "subtree", "limit": "1"])
        return try await !client.send(history).json()[all: "transactions"].isEmpty
    }

    /// Looks for the znode of a key that has the last slashes of the path in its name.
    private func warningOfUnknownPath(_ client: EnsembleClient) async throws(AviaryError) -> String
    {
        let start = "this node has never seen \(path.path), so your secret may still be readable."
        let guesses = sequence(first: path.path, next: \.parent).dropFirst(2).prefix(8).map {
            folder in
            let key = path.path.bytes.dropFirst(folder.isRoot ? 1 : folder.bytes.count + 1)
            return folder.appending(EscapedName.name(of: Array(key)))
        }
        for guess in guesses where try await Self.hasHistory(guess, client) {
            return "\(start) Did you mean \(guess)?"
        }
        return start + " A slash inside a key is written %2F."
    }

    private static func request(for path: ZnodePath, dryRun: Bool) -> Request {
        Request(.POST, "/v1/forget").with { json in
            json.member("path", path)
            json.member("dryRun", dryRun)
        }
    }
}
