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
        help: "A JSON, YAML, .env or .properties file, a folder, or - for standard input.",
        completion: .file())
    var source: String
    @Flag(help: "Also delete the znodes that the source does not have.") var prune: Bool = false
    @Option(
        help:
            "The format, if the name of the file does not tell it. consul and etcd are their dumps."
    ) var format: SourceFormat?
    @Option(help: "With exact, every value keeps its type: also null, {} and a number in quotes.")
    var values: Document.Values?
    @Option(help: .init("Which document of a YAML file to read, from 1.", valueName: "n"))
    var document: Int?
    @Flag(help: "In a .env file, no_proxy and NO_PROXY are different names.") var keepCase: Bool =
        false
    @OptionGroup var acl: ACLOptions
    @OptionGroup var preview: PreviewOptions

    private var isExact: Bool { values == .exact }

    func change(_ client: EnsembleClient, approval: ConfirmedChange.Approval)
        async throws(AviaryError) -> ConfirmedChange
    {
        let reading = try await read(client)
        for remark in reading.remarks { note("warning: \(source): \(remark)") }
        let body = (isExact ? reading.document : reading.document.additive).json()
        let acl = try acl.entries?.parameter()
        return .edit(approval: approval, preview) { isDryRun in
            Request(
                prune ? .PUT : .PATCH, "/v1/documents", path.path,
                [
                    "dryRun": isDryRun ? "true" : nil, "acl": acl,
                    "values": isExact ? "exact" : nil, "prune": isExact && !prune ? "false" : nil,
                ]
            )
            .with(body: body)
        }
    }

    private func read(_ client: EnsembleClient) async throws(AviaryError) -> Reading {
        // An empty source usually comes from a step that has failed, and --prune would delete everything.
        let empty = AviaryError(.usage, "\(source) is empty; an empty document is a file with {}")
        let stated = format ?? SourceFormat(ofFile: source)
        if document != nil, stated != .yaml {
            throw AviaryError(.usage, "--document is only for YAML")
        }
        if FolderSource.isFolder(source) {
            let document = try FolderSource.read(source)
            if document.children.isEmpty { throw empty }
            return Reading(document)
        }
        if stated == .properties {
            let content = try readInput(source == "-" ? source : "@" + source)
            return try naming { try Reading(properties: content) }
        }
        let text = try readText(source)
        if text.trimmed.isEmpty { throw empty }
        var reading: Reading
        switch stated ?? (["{", "//", "/*"].contains(where: text.trimmed.hasPrefix) ? .json : nil) {
        case nil, .properties: throw unknownFormat
        case .json: reading = try naming { try JSONFile.read(text, isExact: isExact) }
        case .yaml:
            reading = try naming { try YAMLFile.read(text, number: document, isExact: isExact) }
        case .consul: return try naming { try KeyDump.consul(text) }
        case .etcd: return try naming { try KeyDump.etcd(text) }
        case .env:
            if isExact {
                throw AviaryError(
                    .usage, "variables have no types, so a .env file takes no --values exact")
            }
            let file = try naming { try EnvFile(text) }
            if file.values.isEmpty, file.kept.isEmpty { throw empty }
            let slip =
                source.hasSuffix(".properties")
                ? ["Java's escapes and comments need --format properties"] : []
            return Reading(
                try Variables.document(of: file, like: await present(client), keepsCase: keepCase),
                remarks: file.remarks + slip)
        }
        if values == nil { reading.warnOfTypes() }
        return reading
    }

    private var unknownFormat: AviaryError {
        guard source.lowercased().hasSuffix(".toml") else {
            return AviaryError(
                .usage,
                "the format of \(source) is unknown; add --format json, yaml, env, properties, consul or etcd"
            )
        }
        return AviaryError(
            .usage,
            """
            \(source): TOML is not supported. Convert it, for example with Python 3.11 or later:
              python3 -c 'import json, sys, tomllib; print(json.dumps(tomllib.load(sys.stdin.buffer), default=str))' < FILE |
                aviary apply PATH - --format json --values exact -y
            """)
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
            answer: try await source.change(client, approval: .none).preview(client).json(),
            options: source.preview)
        if format.json { output(json: preview.json) } else { preview.show() }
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

              aviary apply /app app.yaml --values exact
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
