import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute
import Synchronization
import Text

/// Whether the answer to a dry run lists any change.
func changesAnything(_ difference: JSONValue, withACLs: Bool) -> Bool {
    let kinds: [StaticString] = ["create", "change", "delete"] + (withACLs ? ["acl"] : [])
    return kinds.contains { difference["counts"]?[$0]?.integer ?? 0 > 0 }
}

/// Prints the answer to a dry run, as a list of changes, unless `isQuiet` is set.
///
/// - Returns: Whether anything would change.
@discardableResult
func show(
    difference: JSONValue, changesACLs: Bool, isQuiet: Bool = false,
    values: RollbackValues = RollbackValues()
) -> Bool {
    let kinds: [StaticString] = ["create", "change", "delete"] + (changesACLs ? ["acl"] : [])
    let counts = kinds.map { difference["counts"]?[$0]?.integer ?? 0 }
    let changesAnything = changesAnything(difference, withACLs: changesACLs)
    defer { reportEndsOfProtection(among: difference[all: "delete"]) }
    if isQuiet { return changesAnything }
    let hasKeys = kinds.contains { difference[all: $0].contains { $0["onlyNote"] == nil } }
    for kind in kinds {
        for znode in difference[all: kind] where !hasKeys || znode["onlyNote"] == nil {
            output(
                line: "\(kind)\t\(znode.previewLabel)\(values.text(for: znode))\(znode.typeChange)")
        }
    }
    for znode in difference[all: "kept"] {
        output(line: "keep\t\(znode.previewLabel) (\(znode[cell: "reason"]))")
    }
    for path in difference[all: "except"] where !difference[all: "exceptNotFound"].contains(path) {
        output(line: "keep\t\(oneLine(Array((path.string ?? "").utf8), keeping: "\\")) (left out)")
    }
    if difference["truncated"] == .bool(true) {
        let totals = zip(kinds, counts).map { "\($0) \($1)" }.joined(separator: ", ")
        output(line: "The lists are cut. In all: \(totals).")
    }
    if difference["fits"] == .bool(false) {
        output(line: "This is too large for one transaction, so it needs --in-steps.")
    }
    if difference[all: "delete"].first?["path"] == difference["path"] {
        output(line: "\(difference[cell: "path"]) did not exist in that state, so all of it goes.")
    }
    if !changesAnything { output(line: "There is nothing to change.") }
    return changesAnything
}

/// Warns of the keys in use, by the dry run of a rollback or an import.
func warn(ofUse preview: JSONValue) {
    let keys = KeysInUse(in: preview)
    if !keys.isEmpty { printNotice("warning: \(keys.text)\n--except leaves a path out.") }
}

func show(change: JSONValue, asJSON: Bool) {
    if let warning = change["warning"]?.string { printNotice("warning: \(warning)") }
    if asJSON { return output(json: change) }
    let acls = change["acl"]?.integer ?? 0
    output(
        line: """
            Created \(change[cell: "created"]), changed \(change[cell: "changed"]), deleted \
            \(change[cell: "deleted"])\(acls > 0 ? ", set \(acls) ACLs" : ""); zxid \(change[cell: "zxid"]).
            """)
}

struct ExportCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Print one exact state of a subtree (owners).",
        discussion: """
            Each line is one znode as JSON, with its value and its ACL.

              aviary export /app > app.ndjson
              aviary export /app --at 1d | aviary import /app-yesterday -
            """)

    @Argument(help: "The top of the subtree.") var path = PathArgument.root
    @OptionGroup var freshness: FreshnessOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    var canAddLocal: Bool { freshness.needsQuorum }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        var request = freshness.read("/v1/tree", path.path)
        request.patience = .seconds(120)
        let progress = ProgressBar("exporting")
        defer { progress.end() }
        if isatty(STDOUT_FILENO) == 1 { progress.end() }
        // The first line says how many lines there are.
        let firstLine = Mutex<[UInt8]?>([])
        let unfinishedLine = Mutex<[UInt8]>([])
        request.sink = { piece in
            unfinishedLine.withLock { line in
                guard let end = piece.lastIndex(of: 0x0A) else { return line += piece }
                output(line + piece[...end])
                line = Array(piece[(end + 1)...])
            }
            let total = firstLine.withLock { line -> Int64? in
                line? += piece.prefix { $0 != 0x0A }
                guard piece.contains(0x0A), let whole = line.take() else { return nil }
                return (try? JSONParser.parse(whole))?["znodes"]?.integer
            }
            progress.advance(by: piece.count { $0 == 0x0A }, total: total.map(Int.init))
        }
        _ = try await client.send(request)
    }
}

struct ImportCommand: WritingCommand {
    static let configuration = CommandConfiguration(
        commandName: "import",
        abstract: "Write an export or a snapshot into a subtree (owners).",
        discussion: """
            If it would rewind the state of a program, such as a counter or a queue, it asks first, and a \
            script gets the exit status 65. Leave those out with --except, or add --force.

              aviary import /app app.ndjson --dry-run
              aviary import /app/config config.ndjson --on-conflict replace --prune
            """)

    enum Conflict: String, CaseIterable, ExpressibleByArgument {
        case fail, skip, replace
    }

    enum OpenACL: String, CaseIterable, ExpressibleByArgument {
        case keep, inherit
    }

    @Argument(help: "The top of the subtree.") var path: WrittenPath
    @Argument(
        help: "The file; - for standard input; or a folder with writes that a node has set aside.",
        completion: .file()) var file = "-"
    @Option(help: "What happens to znodes that exist and differ.") var onConflict = Conflict.fail
    @Flag(help: "Delete the znodes that the file does not have.") var prune = false
    @Option(
        help: .init(
            "Leave this znode and all below it as they are. Can be repeated.", valueName: "path"))
    var except: [WrittenPath] = []
    @Option(
        help: "Where znodes are protected: keep the file's open ACLs, or inherit the protection."
    )
    var acl: OpenACL?
    @Flag(help: "Create the missing ancestors of the path.") var parents = false
    @Flag(help: "Only show what would change.") var dryRun = false
    @OptionGroup var forcing: ForceOptions
    @OptionGroup var size: SizeOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup var reason: MessageOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let answer: JSONValue
        do {
            // Only an import that is not confirmed is checked for a mistyped --except.
            answer = try await send(isConfirmed: forcing.force && !dryRun && !isRegularFile, client)
        } catch  where error.knownCode == .inUse && isRegularFile && forcing.force {
            answer = try await send(isConfirmed: true, client)
        } catch
            where error.knownCode == .inUse && isRegularFile && isatty(STDIN_FILENO) == 1
            && !format.json
        {
            printNotice(Self.keysInUse(error).text)
            try await confirm("the import", in: client, question: "Import anyway?", mayAsk: true)
            answer = try await send(isConfirmed: true, client)
        } catch {
            throw explained(error)
        }
        guard dryRun else { return show(change: answer, asJSON: format.json) }
        if format.json { output(json: answer) } else { show(difference: answer, changesACLs: true) }
        warn(ofUse: answer)
    }

    /// Whether the source can be sent a second time.
    private var isRegularFile: Bool {
        var status = stat()
        return file != "-" && stat(file, &status) == 0
            && [S_IFREG, S_IFDIR].contains(status.st_mode & S_IFMT)
    }

    private static func keysInUse(_ refusal: AviaryError) -> KeysInUse {
        // The body of a refusal with a code has been parsed before.
        KeysInUse(in: (try? refusal.response?.json()) ?? .null)
    }

    private func send(isConfirmed: Bool, _ client: EnsembleClient) async throws(AviaryError)
        -> JSONValue
    {
        let descriptor = try openImportedFile(file)
        var status = stat()
        let isFile = fstat(descriptor, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
        let bytes = isFile ? status.st_size - lseek(descriptor, 0, SEEK_CUR) : nil
        let work = dryRun ? "comparing" : "importing"
        let progress = ProgressBar(bytes == nil ? work : "uploading", total: bytes, then: work)
        defer { progress.end() }
        var request = Request(
            .PUT, "/v1/tree", path.path,
            [
                "onConflict": onConflict.rawValue, "prune": "\(prune)", "dryRun": "\(dryRun)",
                "atomic": "\(!size.inSteps)", "parents": parents ? "true" : nil,
                "acl": acl?.rawValue,
            ]
        ).with(parameter: "except", each: except.map(\.text))
            .with(header: "If-Match", isConfirmed ? "*" : nil).withLongTimeout()
        if !dryRun { request = request.fenced() }
        request.file = (descriptor, bytes, { progress.advance(by: $0) })
        return try await client.send(request).json()
    }

    private func explained(_ error: AviaryError) -> AviaryError {
        switch error.knownCode {
        case .inUse: Self.keysInUse(error).refusal(remedy: KeysInUse.exceptRemedy)
        default: advice(for: error).map(error.adding) ?? error.advisingExcept(below: path.path)
        }
    }

    private func advice(for error: AviaryError) -> String? {
        if error.knownCode == .openACL { return "The options are --acl inherit and --acl keep." }
        if error.knownCode == .nodeExists, onConflict == .fail {
            return
                "Add --on-conflict replace to overwrite such znodes, or --on-conflict skip to keep them."
        }
        let isForeign = ForeignExport.allCases.contains { error.description.contains($0.advice) }
        guard error.kind == .usage, !isForeign, SourceFormat(ofFile: file) != nil else {
            return nil
        }
        return
            "`import` reads the files of `aviary export`. For a configuration file, use `aviary apply`."
    }
}
