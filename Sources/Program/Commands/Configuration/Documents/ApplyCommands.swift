import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute
import Text

/// What `diff` and `apply` compare.
struct SourceOptions: ParsableArguments {
    /// Only `exact` is allowed. The others are known so that their refusal can name it.
    enum StatedValues: String, CaseIterable, ExpressibleByArgument { case exact, text, json }

    @Argument(help: "The top of the subtree.") var path: PathArgument
    @Argument(
        help:
            "A JSON, YAML, .env or .properties file, a folder, or - for standard input. Several ones are merged in order.",
        completion: .file())
    var source: [String]
    @Flag(help: "Also delete the znodes that the source does not have.") var prune: Bool = false
    @Option(
        help:
            "The format, if the name of the file does not tell it. consul and etcd are their dumps."
    ) var format: SourceFormat?
    /// Scripts may state the only way to write.
    @Option(help: .hidden) var values: StatedValues?
    @Option(
        help: .init(
            "Which document to read in each YAML or .properties file that has several, from 1.",
            valueName: "n"))
    var document: Int?
    @Flag(help: "In a .env file, no_proxy and NO_PROXY are different names.") var keepCase: Bool =
        false
    @OptionGroup var acl: ACLOptions
    @OptionGroup var preview: PreviewOptions

    func validate() throws {
        if source.count(where: { $0 == "-" }) > 1 {
            throw ValidationError("Only one source can be standard input.")
        }
        if let values, values != .exact {
            throw ValidationError(
                "A write keeps the types of its source, so --values can only be exact. The view text is only for reading."
            )
        }
    }

    func makeChange(_ client: EnsembleClient, approval: ConfirmedChange.Approval)
        async throws(AviaryError) -> ConfirmedChange
    {
        let body = try await read(client).json()
        let acl = try acl.entries?.aclQueryValue()
        return .edit(approval: approval, preview) { isDryRun in
            Request(
                prune ? .PUT : .PATCH, "/v1/documents", path.path,
                [
                    "dryRun": isDryRun ? "true" : nil, "acl": acl, "values": "exact",
                    "prune": prune ? nil : "false",
                ]
            )
            .with(body: body).with(header: "Aviary-Purpose", "deploy")
        }
    }

    /// A subtree is no source: it would carry the other environment's hosts, and drop its ACLs.
    func refuseSubtreeAsSource(_ client: EnsembleClient) async throws(AviaryError) {
        for name in source where name.hasPrefix("/") && access(name, F_OK) != 0 {
            guard case let other = ZnodePath(name), other.isValid,
                try await client.znode(at: other)?["stat"] != nil
            else { continue }
            throw AviaryError(
                .usage,
                """
                \(other) is a subtree, and no file. To promote it with this environment's own values:
                  aviary get \(name.quotedForShell) -r --format yaml | aviary apply \(path.text.quotedForShell) - OVERRIDES.yaml --format yaml
                """)
        }
    }

    private func read(_ client: EnsembleClient) async throws(AviaryError) -> Document {
        let empty = Document(children: [])
        let files = source.enumerated().map { index, name in
            Source(
                source: name, format: format, document: document,
                keepCase: keepCase, layer: source.count == 1 ? .only : index == 0 ? .base : .later)
        }
        var layers = files.map { _ in ParsedSource(empty) }
        // A name such as DB_POOL can also mean a key of a later source.
        for needsBase in [false, true] {
            for (index, file) in files.enumerated() where file.needsBase == needsBase {
                let reading = try await file.read { () throws(AviaryError) in
                    layers.reduce(try await currentDocument(client)) {
                        $0.merging($1.document)
                    }
                }
                for remark in reading.remarks {
                    printNotice("warning: \(file.source): \(remark)")
                }
                layers[index] = reading
            }
        }
        if let document, document != 1, !layers.contains(where: \.isOneOfSeveral) {
            throw AviaryError(.usage, "no source has a document \(document)")
        }
        var merged = empty
        for (file, reading) in zip(files, layers) {
            do {
                if file.layer == .later { try reading.check(overriding: merged) }
            } catch {
                throw AviaryError(.usage, "\(file.source): \(error)")
            }
            merged = merged.merging(reading.document)
        }
        return merged
    }

    private func currentDocument(_ client: EnsembleClient) async throws(AviaryError) -> Document {
        do {
            return try await client.readableDocument(at: path.path).document
        } catch  where error.knownCode == .noNode {
            return Document(children: [])
        }
    }
}

struct DiffCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "diff",
        abstract: "Show what `apply` would change, or how two subtrees differ.",
        discussion: """
            The exit status is 1 if anything differs. Znodes that the source does not have count only \
            with --prune. This needs only the right to read.

            A source that begins with a slash, and is no file or folder here, is a second subtree. \
            Then all differences count. If only the parts that you may not read \
            can differ, the exit status is 77.

              aviary diff /app app.yaml --prune
              aviary diff /prod/config /staging/config
            """)

    @OptionGroup var source: SourceOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let (rows, hidden) =
            if let other = try await otherSubtree(client) {
                try await SubtreeComparison.rows(from: source.path.path, to: other, client)
            } else {
                (
                    try await source.makeChange(client, approval: .none).preview(client).json(),
                    [String]()
                )
            }
        let preview = Preview(answer: rows, options: source.preview)
        if format.json {
            output(json: preview.json)
        } else {
            preview.show()
        }
        if !hidden.isEmpty {
            printNotice(
                "protected parts are not compared, because you may not read \(shortList(hidden))")
        }
        if !preview.isEmpty { Foundation.exit(1) }
        if !hidden.isEmpty { Foundation.exit(AviaryError.Kind.denied.exitStatus) }
    }

    /// Nil if the source is on this machine.
    private func otherSubtree(_ client: EnsembleClient) async throws(AviaryError) -> ZnodePath? {
        guard source.source.count == 1, let name = source.source.first, name.hasPrefix("/"),
            case let path = ZnodePath(name.hasSuffix("/") ? String(name.dropLast()) : name),
            path.isValid
        else { return nil }
        let isLocal = access(name, F_OK) == 0 || errno != ENOENT
        guard !isLocal || FolderSource.isFolder(name) else { return nil }
        let znode = try await client.znode(at: path)
        guard isLocal else {
            if znode?[cell: "code"] == "no-node" {
                throw AviaryError(.usage, "\(name): No such file or directory, and no such znode")
            }
            return path
        }
        // A subtree never differs from itself, so the same name twice means the folder.
        guard znode?["stat"] != nil, path != source.path.path else { return nil }
        let (other, top) = ("\(path)".quotedForShell, source.path.text.quotedForShell)
        throw AviaryError(
            .usage,
            """
            \(path) is both a folder of this machine and a znode. Name one of them:
              aviary diff \(top) \(other)/.
              aviary get -r \(other) | aviary diff \(top) - --prune
            """)
    }
}

struct ApplyCommand: WritingCommand {
    static let configuration = CommandConfiguration(
        commandName: "apply",
        abstract: "Write a file or a folder into a subtree, in one transaction.",
        discussion: """
            Shows what differs, and asks. If other clients change that difference in between, it shows \
            what is new, and asks again. With --yes, nothing is written then, and the exit status is \
            65. The same holds for a change of a key's type, unless you add --retype. It also holds if \
            this would take back a change by hand or the state of a program, or delete anything at the \
            path /, unless you add --force. Without --prune, no \
            znode is deleted. A protected part that the source lacks always stays.

              aviary apply /app app.yaml
              aviary apply /prod base.yaml prod.yaml    # objects merge, all else replaces
              aviary apply /app config/ --prune -y
            """)

    @OptionGroup var source: SourceOptions
    @Flag(name: .shortAndLong, help: "Do not ask.") var yes: Bool = false
    @Flag(help: "With --yes: allow keys to change their types.") var retype: Bool = false
    @OptionGroup var forcing: ForceOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup var reason: MessageOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func validate() throws {
        if source.path.hasLastSlash { throw ValidationError(WrittenPath.rule) }
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        try await source.refuseSubtreeAsSource(client)
        var change = try await source.makeChange(client, approval: .plan)
        change.check = { [self] answer async throws(AviaryError) in
            let preview = Preview(answer: answer, options: source.preview)
            if yes {
                try forcing.checkUnattended(
                    answer, at: source.path.path, deletions: preview.deletions.count,
                    remedy: KeysInUse(in: answer).remedyForDeployment
                )
            }
            let keys = preview.retypedKeys
            if retype || keys.isEmpty { return }
            guard yes else { return printNotice("this changes the type of \(shortList(keys))") }
            throw AviaryError(
                .conflict,
                "nothing was changed, because this would change the type of \(shortList(keys)). Correct the source, or add --retype"
            )
        }
        var onlyAdopts = false
        change.isNeededAnyway = {
            onlyAdopts = $0["adopts"] != nil
            return onlyAdopts
        }
        let done = try await change.confirmAndApply(
            .init(isAgreed: yes, asJSON: format.json), client)
        guard let done else { return }
        guard onlyAdopts else { return show(edit: done, asJSON: format.json) }
        output(
            line:
                "Adopted what others have written, as \(done.zxid ?? "one transaction"). A later deployment may change it."
        )
    }
}
