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
            Their bytes stay in files and backups until these expire.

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
        let places = hasPast ? try await client.placesOfMoves(of: path.path) : []
        if !places.isEmpty {
            printNotice(
                "warning: values were moved between \(path.path) and \(shortList(places.map { "\($0)" })). They stay readable there until you forget that too"
            )
        }
        var change = ConfirmedChange(
            name: "it", question: "Forget them?", approval: .tag, request: request
        ) {
            preview, asJSON in
            if let warning, preview["exists"] != .bool(true) {
                printNotice("warning: \(warning)")
            }
            if asJSON { return true }
            output(
                line:
                    "This withdraws all earlier values at and below \(path.path). It cannot be undone."
            )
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
        if format.json {
            output(json: done)
        } else {
            output(line: "Forgotten as \(done[cell: "zxid"]).")
        }
        for id in done[all: "unconfirmed"].compactMap(\.integer) {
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

    private func request(dryRun: Bool) -> Request {
        Request(.POST, "/v1/forget").with { json in
            json.member("path", path.path)
            json.member("dryRun", dryRun)
        }
    }
}
