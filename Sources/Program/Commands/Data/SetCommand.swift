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
        let answer = try await ValueWrite(
            path: path.path, ifVersion: ifVersion, ifAbsent: ifAbsent, mayRetype: retype,
            acl: acl.entries
        ).send(bytes, client)
        if format.json { output(json: try answer.receipt(path.path)) }
        if answer.status == 201 { await acl.warnOfFolder(ofNew: path.path, client) }
    }
}
