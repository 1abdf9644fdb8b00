import ArgumentParser
import AviaryKit
import JSON

struct UndoCommand: WritingCommand {
    static let configuration = CommandConfiguration(
        commandName: "undo", abstract: "Revert one transaction, and keep the later ones (owners).",
        discussion: """
            Shows what would change, and asks. If one of the znodes has changed since, the exit status \
            is 65; `rollback` can then help.

              aviary history /app
              aviary undo 0000000100000025
            """)

    @Argument(help: "The transaction, as `history` shows it.") var zxid: String
    @Flag(help: "Only show what would change.") var dryRun: Bool = false
    @Flag(name: .shortAndLong, help: "Do not ask.") var yes: Bool = false
    @OptionGroup var preview: PreviewOptions
    @OptionGroup var format: FormatOptions
    @OptionGroup var reason: MessageOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        let done = try await ConfirmedChange.edit(approval: .none, preview, request)
            .confirmAndApply(
                .init(isDryRun: dryRun, isAgreed: yes, asJSON: format.json), client)
        if let done { show(edit: done, asJSON: format.json) }
    }

    private func request(dryRun: Bool) -> Request {
        Request(.POST, "/v1/undo").with { json in
            json.member("zxid", zxid)
            json.member("dryRun", dryRun)
        }
    }
}
