import ArgumentParser
import AviaryKit
import Foundation
import JSON
import Jute

struct SetCommand: WritingCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Write a value. Creates the znode and its parents if needed.",
        discussion: """
            A key of a document keeps its type: a string stays a string, and text that does not fit a \
            number, a boolean or a list is refused.

              aviary set /app/color blue
              aviary set /app/config @config.json
              date | aviary set /app/deployed -
              aviary set /app/color red --if-version 3    # status 65 if it has changed
              aviary set /app/offset -- -5                # a value that begins with a dash
            """)

    @Argument(help: "The znode.") var path: WrittenPath
    @Argument(help: valueHelp) var value: String?
    @Option(help: .init("Write only if the znode has this version.", valueName: "n"))
    var ifVersion: Int32?
    @Flag(help: "Write only if the znode does not exist.") var ifAbsent: Bool = false
    @Flag(help: "Give a key of a document the type that the value spells.") var retype: Bool = false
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
        guard let key = try await DocumentKey(path.path, for: bytes, mayRetype: retype, client),
            meetsCondition(key.stat)
        else {
            return try await put(bytes, client)
        }
        switch key.write(of: bytes, mayRetype: retype) {
        case .plain(let text): try await put(text, client)
        case .patch(let value): try await patch(key, to: value, client)
        case .refused("folder"):
            throw AviaryError(
                .conflict,
                "\(path.path) is a folder of a document. Write a key below it, or add --retype to give it a value of its own"
            )
        case .refused(let type):
            throw AviaryError(
                .conflict,
                "\(path.path) is a \(type), and the new value is not a \(type)\(type == "boolean" ? " (write true or false)" : ""). Add --retype to change the key's type"
            )
        }
    }

    private func meetsCondition(_ stat: JSONValue?) -> Bool {
        !(ifAbsent && stat != nil)
            && ifVersion.map {
                stat != nil && ($0 == -1 || stat?["version"] == .integer(Int64($0)))
            } != false
    }

    private func put(_ bytes: [UInt8], _ client: EnsembleClient) async throws(AviaryError) {
        let request = Request(
            .PUT, "/v1/znodes", path.path,
            ["parents": ifVersion == nil ? "true" : nil, "version": ifVersion.map(String.init)]
        ).with(header: "If-None-Match", ifAbsent ? "*" : nil)
        let answer = try await client.send(
            request.with(value: bytes, acl: acl.entries).fenced().once())
        if format.json { output(json: try answer.receipt(path.path)) }
        if answer.status == 201 { await acl.warnOfFolder(ofNew: path.path, client) }
    }

    private func patch(_ key: DocumentKey, to value: Document, _ client: EnsembleClient)
        async throws(AviaryError)
    {
        var request = Request(
            .PATCH, "/v1/documents", path.path.parent,
            ["values": "exact", "prune": "false", "acl": try acl.entries?.aclQueryValue()]
        ).with(body: Document(members: [.init(key.name, value)]).json())
        if ifAbsent || ifVersion != nil {
            // A patch has no condition for one key. But its plan fails if the key changes after the dry run.
            let preview = try await client.send(
                request.with(parameter: "dryRun", "true").repeatable())
            guard meetsCondition(try await DocumentKey.read([path.path], client)?.first?["stat"])
            else {
                throw AviaryError(
                    .conflict, code: "precondition-failed", "\(path.path) has changed")
            }
            request = request.with(
                header: "If-Match", try ConfirmedChange.Approval.plan.tag(of: preview))
        }
        let zxid = try await client.send(request.fenced().once()).zxid
        guard format.json else { return }
        let written = try await client.send(Request(.GET, "/v1/znodes", path.path, ["at": zxid]))
            .json()
        output(
            JSONWriter.line { json in
                json.member("path", path.path)
                json.member("zxid", zxid)
                json.member("stat", written["stat"])
            })
    }
}
