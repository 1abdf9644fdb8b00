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
    @Flag(help: "Print exactly the value's bytes, without a newline.") var raw = false
    @Flag(help: "Print versions, times and sizes instead of the value.") var stat = false
    @OptionGroup var document: DocumentOptions
    @OptionGroup var freshness: FreshnessOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    var canAddLocal: Bool { freshness.needsQuorum }

    func validate() throws {
        if document.isWanted, raw || stat {
            throw ValidationError("--raw and --stat are for one znode.")
        }
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        if document.isWanted {
            let document = try document.withDefault(of: connection)
            let answer = try await client.send(
                freshness.read("/v1/documents", path.path, values: document.values))
            let whole = try Document(answer)
            document.warnOfTypes(in: whole, tag: answer.tag)
            return output(
                try document.text(of: whole, isCompact: format.json) + [0x0A])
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
        let value = znode.znodeValue ?? []
        if value.isEmpty, znode["stat"]?["numChildren"] != .integer(0), isatty(STDOUT_FILENO) == 1 {
            printNotice("\(path.path) has no value, but children; -r prints them")
        }
        if DocumentNote(value)?.isEmpty == false {
            printNotice("the value of \(path.path) is a note about its children; -r prints them")
        }
        if raw { output(value) } else { output(value: value) }
    }
}

/// Help for the argument of a value.
let valueHelp: ArgumentHelp = "The value; - for standard input, or @FILE."

extension Request {
    /// Makes a write fail if the `aviary lock` that has started this process has lost its lock.
    func fenced() -> Request { with(header: "Aviary-Fence", environment("AVIARY_FENCE")) }
}

extension Answer {
    /// The answer to a write of one znode. If the write was repeated and the history no longer has
    /// it, the node sends only the zxid.
    fileprivate func receipt(_ path: ZnodePath?) throws(AviaryError) -> JSONValue {
        guard status == 204 else { return try json() }
        if path == nil { printNotice("the znode was created, but no node remembers its name") }
        let known = JSONWriter.object { json in
            json.member("path", path)
            json.member("zxid", zxid)
        }
        return try Answer(body: known).json()
    }
}

struct SetCommand: WritingCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Write a value. Creates the znode and its parents if needed.",
        discussion: """
              aviary set /app/color blue
              aviary set /app/config @config.json
              date | aviary set /app/deployed -
              aviary set /app/color red --if-version 3    # status 65 if it has changed
              aviary set /app/offset -- -5                # a value that begins with a dash
            """)

    @Argument(help: "The znode.") var path: PathArgument
    @Argument(help: valueHelp) var value: String?
    @Option(help: .init("Write only if the znode has this version.", valueName: "n"))
    var ifVersion: Int32?
    @Flag(help: "Write only if the znode does not exist.") var ifAbsent = false
    @OptionGroup var acl: ACLOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup var reason: MessageOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        // Without an argument, an empty input usually comes from a variable that is not set.
        let bytes = try value == nil && isatty(STDIN_FILENO) == 1 ? [] : readInput(value ?? "-")
        guard value != nil || !bytes.isEmpty else {
            throw AviaryError(.usage, "the value is missing; use '' for an empty one")
        }
        let request = Request(
            .PUT, "/v1/znodes", path.path,
            ["parents": ifVersion == nil ? "true" : nil, "version": ifVersion.map(String.init)]
        ).with(header: "If-None-Match", ifAbsent ? "*" : nil)
        let answer = try await client.send(
            request.with(value: bytes, acl: acl.entries).fenced().once())
        let receipt = try answer.receipt(path.path)
        if format.json { output(json: receipt) }
        if answer.status == 201 { await acl.warnOfFolder(ofNew: path.path, client) }
        if receipt["stat"]?["numChildren"]?.integer ?? 0 > 0,
            let zxid = answer.zxid.flatMap({ Zxid(parsing: $0) }),
            await hasReplacedNote(with: bytes, at: zxid, client)
        {
            printNotice(
                "warning: this has replaced the note of \(path.path), so its keys have lost their exact types and names; `aviary undo \(zxid)` brings them back"
            )
        }
    }

    private func hasReplacedNote(with new: [UInt8], at zxid: Zxid, _ client: EnsembleClient) async
        -> Bool
    {
        do {
            let read = Request(.GET, "/v1/znodes", path.path, ["at": "\(zxid.previous)"])
            let old = try await client.send(read, within: .zero).json().znodeValue ?? []
            return old != new && DocumentNote(old)?.isEmpty == false
        } catch {
            // The write has worked, also for a client that may not read the history.
            return false
        }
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

    @Argument(help: "The znode.") var path: PathArgument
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
            request.with(value: body, acl: acl.entries).fenced().once()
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

    @Argument(help: "The znode.") var path: PathArgument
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
        ).fenced()
        let progress = ProgressBar("deleting")
        var zxid: String?
        do {
            defer { progress.end() }
            zxid = try await client.send(size.inSteps ? request.withLongTimeout() : request.once())
                .zxid
        } catch  where force && error.kind == .notFound {}
        guard format.json else { return }
        output(
            JSONWriter.object { json in
                json.member("path", path.path)
                json.member("zxid", zxid)
            })
    }
}

struct SizeOptions: ParsableArguments {
    @Flag(help: "Use several transactions, for a change that is too large for one.")
    var inSteps = false
}
