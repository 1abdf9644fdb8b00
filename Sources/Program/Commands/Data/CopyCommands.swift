import ArgumentParser
import AviaryKit
import JSON
import Jute

/// What `cp` and `mv` have in common.
struct CopyOptions: ParsableArguments {
    @Argument(help: "The znode, or the top of the subtree.") var path: WrittenPath
    @Argument(help: "Its whole new path, which must not exist. Missing parents are created.")
    var newPath: WrittenPath
    @Option(
        help: "Keep open ACLs, also in a protected or public folder, or inherit the protection.")
    var acl: ImportCommand.OpenACL?
    /// People type it, as for files. The children always come along.
    @Flag(name: .shortAndLong, help: .hidden) var recursive: Bool = false

    func send(isMove: Bool, asJSON: Bool, _ client: EnsembleClient) async throws(AviaryError) {
        let request = Request(.POST, "/v1/copies").with { json in
            json.member("from", path.path)
            json.member("to", newPath.path)
            json.member("move", isMove)
            json.member("acl", ifPresent: acl?.rawValue)
        }
        let done: Answer
        do {
            done = try await client.send(request.fenced().once())
        } catch  where error.knownCode == .openACL {
            let isPublic = error.description.contains("would become public")
            throw error.adding(
                advice: isPublic
                    ? "The option is --acl keep." : "The options are --acl inherit and --acl keep.")
        }
        let skipped = done.status == 204 ? [] : try done.json()[all: "skipped"].compactMap(\.string)
        if !skipped.isEmpty { printNotice("ephemerals are not copied: \(shortList(skipped))") }
        show(edit: done, asJSON: asJSON)
    }
}

struct CopyCommand: WritingCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "cp", abstract: "Copy a znode and all below it, in one transaction.",
        discussion: """
            The copy has the same types and ACLs, so a copied secret needs the right of its source until \
            you `aviary protect` it. Ephemerals are left out.

              aviary cp /prod/config /staging/config
            """)

    @OptionGroup var copy: CopyOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup var reason: MessageOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        try await copy.send(isMove: false, asJSON: format.json, client)
    }
}

struct MoveCommand: WritingCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "mv", abstract: "Move or rename a znode and all below it, in one transaction.",
        discussion: """
            Types and ACLs come along, but a quota stays at its path. A subtree with an ephemeral, such as \
            a held lock, cannot be moved.

              aviary mv /app/db/hots /app/db/host
            """)

    @OptionGroup var copy: CopyOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup var reason: MessageOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        try await copy.send(isMove: true, asJSON: format.json, client)
        let left = await rightsLeftBehind(client)
        if left.isEmpty { return }
        printNotice(
            "warning: rights do not move, so these still name the old path: \(shortList(left))")
    }

    private func rightsLeftBehind(_ client: EnsembleClient) async -> [String] {
        // Only administrators may see the list, and the move has succeeded in any case.
        let list = try? await client.send(Request(.GET, "/v1/access"), within: .zero).json()
        guard let list else { return [] }
        let named = (list[all: "entries"] + list[all: "rules"]).flatMap { holder in
            holder[all: "rights"].compactMap(\.string).map { ($0, holder[cell: "name"]) }
        }
        let published = list[all: "public"].compactMap(\.string).map {
            ("read:" + $0, "the public")
        }
        return (named + published).filter { right, _ in
            ZnodePath(String(right.drop { $0 != "/" })).isAtOrBelow(copy.path.path)
        }.map { "\($0) of \($1)" }
    }
}
