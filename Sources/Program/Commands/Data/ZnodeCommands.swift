import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute
import Text

struct GetCommand: ClientCommand {
    static let configuration = CommandConfiguration(
        commandName: "get", abstract: "Print the value of a znode.",
        discussion: """
            By default, the value is never older than a write that was acknowledged before.

              aviary get /app/color
              aviary get /app/color --at 10m          # as it was ten minutes ago
              aviary get /app/color --max-stale 15s   # also during an election
              aviary get /app/logo --raw > logo.png
              aviary get /app -r --format yaml        # the whole subtree
            """)

    @Argument(help: "The znode.") var path: PathArgument
    @Flag(help: "Print exactly the value's bytes, without a newline. A terminal gets escapes.")
    var raw = false
    @Flag(help: "Print versions, times and sizes instead of the value.") var stat = false
    @Flag(help: "With -r: leave the protected parts out, also those that you may read.")
    var omitProtected: Bool = false
    @OptionGroup var document: DocumentOptions
    @OptionGroup var freshness: FreshnessOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    var canAddLocal: Bool { freshness.needsQuorum }

    func validate() throws {
        if document.isWanted, raw || stat {
            throw ValidationError("--raw and --stat are for one znode.")
        }
        if omitProtected, !document.isWanted { throw ValidationError("--omit-protected needs -r.") }
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        if document.isWanted {
            let request = freshness.read(
                "/v1/documents", path.path, values: try document.view(connection))
            let answer: Answer
            do {
                answer = try await client.send(
                    omitProtected ? request.with(parameter: "protected", "omit") : request)
            } catch  where !omitProtected && error.hiddenParts.contains(where: { $0 != path.text })
            {
                throw error.adding(advice: "--omit-protected prints the rest.")
            }
            return output(try document.text(of: Document(answer), isCompact: format.json) + [0x0A])
        }
        let znode = try await client.send(freshness.read("/v1/znodes", path.path)).json()
        if format.json { return output(json: znode) }
        if stat, case .object(let stat)? = znode["stat"] {
            return output(
                table: stat.members.map { member in
                    let name = String(decoding: member.key, as: UTF8.self)
                    let number = member.value.integer.map {
                        name.hasSuffix("time") ? TimeText.local($0) : "\($0)"
                    }
                    return [name, number ?? member.value.string ?? "-"]
                })
        }
        let value = znode.ownValue ?? []
        if value.isEmpty, znode["stat"]?["numChildren"] != .integer(0), isatty(STDOUT_FILENO) == 1 {
            printNotice("\(path.path) has no value, but children; -r prints them")
        }
        if raw { output(value) } else { output(value: value) }
    }
}

/// Help for the argument of a value.
let valueHelp: ArgumentHelp = "The value; - for standard input, or @FILE."

extension Request {
    /// Makes a write fail if the `aviary lock` that has started this process has lost its lock.
    func fenced() -> Request { with(header: "Aviary-Fence", environment("AVIARY_FENCE")) }

    /// Says that a person makes this write, so that no deployment takes it back unseen.
    func byHand() -> Request { with(header: "Aviary-Purpose", "edit") }

    /// A command with a condition or a fence is probably a step of a program.
    func byHand(unless hasCondition: Bool) -> Request {
        hasCondition || environment("AVIARY_FENCE") != nil ? self : byHand()
    }
}

extension Answer {
    /// The answer to a write of one znode. If the write was repeated and the history no longer has
    /// it, the node sends only the zxid.
    func receipt(_ path: ZnodePath?) throws(AviaryError) -> JSONValue {
        guard status == 204 else { return try json() }
        if path == nil { printNotice("the znode was created, but no node remembers its name") }
        let known = JSONWriter.object { json in
            json.member("path", path)
            json.member("zxid", zxid)
        }
        return try Answer(body: known).json()
    }
}

struct CreateCommand: WritingCommand {
    static let configuration = CommandConfiguration(
        commandName: "create", abstract: "Create a znode that does not exist, and print its path.",
        discussion: """
            Missing parents are created too.

              aviary create /app/color blue
              aviary create /queue/job- 'resize 7' --sequential    # /queue/job-0000000000
              aviary create /cache/page @page.html --ttl 1h
            """)

    @Argument(help: "The znode.") var path: WrittenPath
    @Argument(help: valueHelp) var value: String?
    @Flag(name: .shortAndLong, help: "Append the parent's next number to the name.")
    var sequential = false
    @Option(help: .init("Delete it after this time without a change.", valueName: "duration"))
    var ttl: String?
    @Flag(help: "Delete it when its last child is deleted.") var container = false
    @OptionGroup var acl: ACLOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup var reason: MessageOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        guard let parent = path.path.parent else { throw AviaryError(.conflict, "/ exists") }
        let request = Request(
            .POST, "/v1/znodes", parent,
            [
                "name": String(decoding: path.path.name, as: UTF8.self), "parents": "true",
                "sequential": "\(sequential)", "ttl": ttl, "mode": container ? "container" : nil,
            ])
        let body = try readInput(value ?? "")
        let created = try await client.send(
            request.with(value: body, acl: acl.entries).fenced()
                .byHand(unless: sequential || ttl != nil || container).once()
        )
        .receipt(sequential ? nil : path.path)
        if format.json { output(json: created) } else { output(line: created[cell: "path"]) }
        if !body.isEmpty { await acl.warnOfFolder(ofNew: path.path, client) }
    }
}

struct RemoveCommand: WritingCommand {
    static let configuration = CommandConfiguration(
        commandName: "rm", abstract: "Delete a znode.",
        discussion: """
              aviary rm /app/color
              aviary rm -r /app        # with everything below it, in one transaction
            """)

    @Argument(help: "The znode.") var path: WrittenPath
    @Flag(name: .shortAndLong, help: "Also delete everything below it.") var recursive = false
    @Flag(name: .shortAndLong, help: "Succeed if the znode does not exist.") var force = false
    @Option(help: .init("Delete only if the znode has this version.", valueName: "n"))
    var ifVersion: Int32?
    @OptionGroup var size: SizeOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup var reason: MessageOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let request = Request(
            .DELETE, "/v1/znodes", path.path,
            [
                "recursive": recursive ? "true" : nil, "atomic": size.inSteps ? "false" : nil,
                "version": ifVersion.map(String.init),
            ]
        ).fenced().byHand(unless: ifVersion != nil)
        let count =
            recursive && !format.json && isatty(STDOUT_FILENO) == 1 ? await count(client) : nil
        let isTopOfProtection = await client.aclIfReadable(of: path.path, isLocal: true)?.contains {
            $0.right?.path == path.path
        }
        let progress = ProgressBar("deleting")
        var zxid: String?
        do {
            defer { progress.end() }
            zxid = try await client.send(size.inSteps ? request.withLongTimeout() : request.once())
                .zxid
        } catch  where force && error.kind == .notFound {}
        if isTopOfProtection == true, zxid != nil {
            reportEndOfProtection(at: "\(path.path)", isDone: true)
        }
        if let count, let zxid {
            let way =
                size.inSteps
                ? "aviary rollback \(path.text.quotedForShell) --to TIME" : "aviary undo \(zxid)"
            output(
                line:
                    "Deleted \(count) \(count == 1 ? "znode" : "znodes"). To go back: \(way)"
            )
        }
        guard format.json else { return }
        output(
            JSONWriter.object { json in
                json.member("path", path.path)
                json.member("zxid", zxid)
            })
    }

    /// Nil if the subtree cannot be read, which must not keep it from being deleted.
    private func count(_ client: EnsembleClient) async -> Int64? {
        do {
            let request = Request(.GET, "/v1/sizes", path.path, ["limit": "0"])
            return try await client.send(request, within: .zero).json()["znodes"]?.integer
        } catch {
            return nil
        }
    }
}

struct SizeOptions: ParsableArguments {
    @Flag(help: "Use several transactions, for a change that is too large for one.")
    var inSteps = false
}
