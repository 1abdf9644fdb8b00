import ArgumentParser
import AviaryKit
import JSON

struct PublicCommand: AdministrativeCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "public",
        abstract: "Let anybody read and follow the present values of a subtree.",
        discussion: """
            This includes web pages of any origin. Earlier values and protected znodes stay hidden.

              sudo aviary access public /flags
              sudo aviary access public /flags --withdraw
            """)

    @Argument(help: "The top of the subtree.") var path: WrittenPath
    @Flag(help: "End the public access at and below this path.") var withdraw: Bool = false
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    private func warnOfUnreadableRoot(_ client: EnsembleClient) async {
        do {
            let document = try await client.send(
                Request(.GET, "/v1/documents", path.path, ["consistency": "linearizable"]),
                within: .seconds(1))
            if document.header("Aviary-Protected") != nil {
                printNotice(
                    "warning: \(path.path) has protected znodes, so strangers can read its document only with ?protected=omit. Its open znodes are public"
                )
            }
        } catch {
            printNotice(
                error.kind == .notFound
                    ? "warning: \(path.path) does not exist yet"
                    : "warning: it cannot be read as a document: \(error)")
        }
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let answer = try await client.send(
            Request(withdraw ? .DELETE : .PUT, "/v1/public", path.path)
        ).json()
        let line =
            withdraw
            ? "\(path.path) is no longer public."
            : "Anybody who reaches a node can now read \(path.path)."
        format.json ? output(json: answer) : output(line: line)
        if !withdraw { await warnOfUnreadableRoot(client) }
        for id in answer[all: "unconfirmed"].compactMap(\.integer) {
            printNotice(
                "warning: member \(id) has not confirmed the change. If it is cut off, it keeps the earlier rule until it is back"
            )
        }
    }
}
