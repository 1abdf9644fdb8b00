import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute
import Text

/// What `diff` and `apply` compare.
struct SourceOptions: ParsableArguments {
    @Argument(help: "The top of the subtree.") var path: PathArgument
    @Argument(
        help: "A JSON, YAML or .env file, a folder, or - for standard input.", completion: .file())
    var source: String
    @Flag(help: "Also delete the znodes that the source does not have.") var prune: Bool = false
    @Option(help: "The format, if the name of the file does not tell it.") var format:
        DocumentFormat?
    @OptionGroup var acl: ACLOptions

    func change(_ client: EnsembleClient, approval: ConfirmedChange.Approval)
        async throws(AviaryError) -> ConfirmedChange
    {
        let body = try await read(client).additive.json()
        let acl = try acl.entries?.parameter()
        return .edit(approval: approval) { isDryRun in
            Request(
                prune ? .PUT : .PATCH, "/v1/documents", path.path,
                ["dryRun": isDryRun ? "true" : nil, "acl": acl]
            )
            .with(body: body)
        }
    }

    private func read(_ client: EnsembleClient) async throws(AviaryError) -> Document {
        // An empty source usually comes from a step that has failed, and --prune would delete everything.
        let empty = AviaryError(.usage, "\(source) is empty; an empty document is a file with {}")
        if FolderSource.isFolder(source) {
            let document = try FolderSource.read(source)
            if document.children.isEmpty { throw empty }
            return document
        }
        let text = try readText(source)
        if text.trimmed.isEmpty { throw empty }
        switch format ?? DocumentFormat(ofFile: source)
            ?? (text.trimmed.hasPrefix("{") ? .json : nil)
        {
        case nil:
            throw AviaryError(
                .usage, "the format of \(source) is unknown; add --format json, yaml or env")
        case .json: return try naming { try Document(json: Array(text.utf8)) }
        case .yaml: return try naming { try YAMLFile.read(text) }
        case .env:
            let variables = try naming { try EnvFile.read(text) }
            if variables.isEmpty { throw empty }
            return try Variables.document(of: variables, like: await present(client))
        }
    }

    private func naming<Content>(_ parse: () throws -> Content) throws(AviaryError) -> Content {
        do {
            return try parse()
        } catch {
            throw AviaryError(.usage, "\(source): \(error)")
        }
    }

    private func present(_ client: EnsembleClient) async throws(AviaryError) -> Document {
        do {
            return try Document(
                await client.send(
                    Request(.GET, "/v1/documents", path.path, ["consistency": "linearizable"])))
        } catch  where error.code == "no-node" {
            return Document(children: [])
        }
    }
}

struct DiffCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "diff", abstract: "Show what `apply` would change.",
        discussion: """
            The exit status is 1 if anything differs. Znodes that the source does not have count only \
            with --prune. This needs the same rights as `apply`.

              aviary diff /app app.yaml --prune
            """)

    @OptionGroup var source: SourceOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let preview = Preview(
            answer: try await source.change(client, approval: .none).preview(client).json())
        if format.json { output(json: preview.answer) } else { preview.show() }
        if !preview.isEmpty { Foundation.exit(1) }
    }
}

struct ApplyCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "apply",
        abstract: "Write a file or a folder into a subtree, in one transaction.",
        discussion: """
            Shows what differs, and asks. If the subtree changes in between, nothing is written, and the \
            exit status is 65. With --yes, that happens only if a znode that the source concerns has \
            changed. Without --prune, no znode is deleted.

              aviary apply /app app.yaml
              aviary apply /app config/ --prune -y
            """)

    @OptionGroup var source: SourceOptions
    @Flag(name: .shortAndLong, help: "Do not ask.") var yes: Bool = false
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func validate() throws {
        if yes, source.prune, source.path.hasLastSlash, source.path.path != .root {
            throw ValidationError(
                "The path ends with a slash, as if a variable were not set. Remove it to prune.")
        }
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let change = try await source.change(client, approval: yes ? .plan : .tag)
        let done = try await change.carryOut(.init(isAgreed: yes, asJSON: format.json), client)
        if let done { show(edit: done, asJSON: format.json) }
    }
}
