import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute
import Text

struct RollbackCommand: WritingCommand {
    static let configuration = CommandConfiguration(
        commandName: "rollback",
        abstract: "Bring a subtree back to an earlier state (owners).",
        discussion: """
            Shows what would change, and asks. With --yes, it needs --force to rewind the state of a \
            program, such as a counter or a queue, and to delete anything if the path is /. If znodes change while you read, it offers to leave them out. A \
            rollback is an ordinary write, so another rollback can undo it. Ephemeral znodes are \
            left as they are.

              aviary rollback /app/config --to 10m
              aviary rollback /app --to 0000000100000025 --except /app/jobs --yes
            """)

    @Argument(help: "The top of the subtree.") var path: WrittenPath
    @Option(
        help: .init("The moment: \(HistoryPoint.forms).", valueName: "moment"),
        transform: MomentArgument.init)
    var to: MomentArgument
    @Option(
        help: .init(
            "Leave this znode and all below it as they are. Can be repeated.", valueName: "path"))
    var except: [WrittenPath] = []
    @Flag(help: "Only show what would change.") var dryRun = false
    @Flag(name: .shortAndLong, help: "Do not ask.") var yes = false
    @OptionGroup var forcing: ForceOptions
    @Flag(help: "Also restore the ACLs of znodes that still exist.") var restoreAcl = false
    @OptionGroup var size: SizeOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup var reason: MessageOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    /// How many previews may look for further paths in use before the person is asked.
    private static let maxSearches: Int = 4

    func validate() throws {
        let top = path.path
        if let stray = except.first(where: { $0.path == top || !$0.path.isAtOrBelow(top) }) {
            throw ValidationError("--except needs a full path below \(top), but got \(stray.path).")
        }
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        do {
            guard let done = try await rollBack(client) else { return }
            show(change: try done.json(), asJSON: format.json)
        } catch {
            throw error.advisingExcept(below: path.path)
        }
    }

    private func rollBack(_ client: EnsembleClient) async throws(AviaryError) -> Answer? {
        let flags = ConfirmedChange.Flags(isDryRun: dryRun, isAgreed: yes, asJSON: format.json)
        var skipped = except.map(\.path)
        guard var seen = try await change(to: nil, except: skipped, client).review(flags, client)
        else { return nil }
        if yes { try refuseSurprises(in: seen.json()) }
        // A time can mean a later zxid by now.
        let moment = try seen.json()["to"]?.string
        if yes, size.inSteps {
            return try await change(to: moment, except: skipped, client).apply(ifMatch: "*", client)
        }
        var repetitions = 0
        var hasAskedWithoutOffer = false
        while true {
            let rollback = change(to: moment, except: skipped, client)
            do {
                return try await rollback.apply(ifMatch: rollback.approval.tag(of: seen), client)
            } catch  where error.isOfChangedDifference {
                let latest = try await rollback.preview(client)
                let news = try PreviewNews(seen: seen.json(), now: latest.json())
                let inUse = news.pathsInUse(below: path.path, besides: skipped)
                guard flags.mayAskAgain else { throw Self.advising(error, toLeaveOut: inUse) }
                if news.isEmpty {
                    repetitions += 1
                    guard repetitions < ConfirmedChange.maxRepetitions else { throw error }
                    seen = latest
                } else if let offer = try await offer(
                    leavingOut: inUse, besides: skipped, seen: seen.json(), to: moment, client)
                {
                    printNotice(
                        "other clients have changed \(Self.list(offer.paths)) meanwhile. Without them, the rollback is:"
                    )
                    _ = await rollback.show(try offer.preview.json(), false)
                    try await rollback.ask(
                        client, question: "Leave them out, and apply these changes?")
                    skipped += offer.paths
                    seen = offer.preview
                } else {
                    // A writer that cannot be left out would cause questions without end.
                    guard !hasAskedWithoutOffer else { throw Self.advising(error, toLeaveOut: []) }
                    hasAskedWithoutOffer = true
                    printNotice(
                        "other clients have changed the difference meanwhile. \(news.heading)")
                    guard await rollback.show(news.preview, false) else { return nil }
                    try await rollback.ask(client)
                    seen = latest
                }
            } catch  where error.knownCode == .preconditionFailed {
                throw AviaryError(
                    error.kind, code: error.code,
                    "\(error)\nTo finish beside other writers, repeat the command with --yes --in-steps, and with --except for the paths that they use.",
                    outcome: error.outcome)
            }
        }
    }

    /// All paths that other clients are changing, and the preview of a rollback without them. Nil if
    /// there are none, or if nothing else differs.
    private func offer(
        leavingOut inUse: [ZnodePath], besides skipped: [ZnodePath], seen: JSONValue,
        to moment: String?, _ client: EnsembleClient
    ) async throws(AviaryError) -> (paths: [ZnodePath], preview: Answer)? {
        var paths: [ZnodePath] = []
        var more = inUse
        var answer: Answer?
        for _ in 0..<Self.maxSearches where !more.isEmpty {
            paths = paths.filter { !more.contains(where: $0.isAtOrBelow) } + more
            let rest = try await change(to: moment, except: skipped + paths, client).preview(client)
            more = PreviewNews(seen: seen, now: try rest.json())
                .pathsInUse(below: path.path, besides: skipped + paths)
            answer = rest
        }
        guard let answer, try changesAnything(answer.json(), withACLs: restoreAcl) else {
            return nil
        }
        return (paths.sorted(), answer)
    }

    /// What only a person may accept.
    private func refuseSurprises(in preview: JSONValue) throws(AviaryError) {
        if case let unknown = unknownExceptions(in: preview), !unknown.isEmpty {
            throw AviaryError(
                .usage,
                "nothing was changed, because --except \(Self.list(unknown)) may be mistyped. Correct it, or leave out --yes"
            )
        }
        try forcing.checkUnattended(
            preview, at: path.path, deletions: Int(preview["counts"]?["delete"]?.integer ?? 0),
            remedy: KeysInUse.exceptRemedy)
    }

    private func unknownExceptions(in preview: JSONValue) -> [ZnodePath] {
        let unknown = Set(preview[all: "exceptNotFound"].compactMap(\.string))
        return except.filter { unknown.contains($0.text) }.map(\.path)
    }

    private func warnOfTypingErrors(in preview: JSONValue) {
        let stated = unknownExceptions(in: preview)
        if stated.isEmpty { return }
        printNotice(
            "warning: --except spares nothing at \(Self.list(stated)): no such znode exists now, or did at that moment"
        )
    }

    private static func list(_ paths: [ZnodePath]) -> String {
        shortList(paths.map { oneLine($0.bytes) })
    }

    private static func advising(_ error: AviaryError, toLeaveOut paths: [ZnodePath]) -> AviaryError
    {
        let advice =
            paths.isEmpty
            ? "Other clients keep changing the subtree. Stop them, or roll back narrower paths."
            : "Other clients are changing \(list(paths)). Leave them out with --except, or roll back a narrower path."
        return AviaryError(
            error.kind, code: error.code, "\(error)\n\(advice)",
            outcome: error.outcome)
    }

    /// `zxid` replaces the moment of `--to`.
    private func change(to zxid: String?, except skipped: [ZnodePath], _ client: EnsembleClient)
        -> ConfirmedChange
    {
        ConfirmedChange(name: "the rollback", approval: .tag) { isDryRun in
            Request(.POST, "/v1/rollbacks").withLongTimeout().with { json in
                if zxid == nil, case .milliseconds(let time) = to.point {
                    json.member("to", time)
                } else {
                    json.member("to", zxid ?? to.text)
                }
                json.member("path", path.path)
                json.member("except", skipped)
                json.member("dryRun", isDryRun)
                json.member("restoreAcl", restoreAcl)
                json.member("atomic", !size.inSteps)
            }
        } show: { preview, asJSON in
            // Scripts read these lines, so only a terminal gets the values.
            let isForPerson = !asJSON && isatty(STDOUT_FILENO) == 1
            let values = isForPerson ? await RollbackValues(of: preview, client) : RollbackValues()
            defer {
                if !yes || dryRun || forcing.force { warn(ofUse: preview) }
                warnOfTypingErrors(in: preview)
            }
            return show(
                difference: preview, changesACLs: restoreAcl, isQuiet: asJSON, values: values)
        }
    }
}
