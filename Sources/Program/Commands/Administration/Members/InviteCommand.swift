import ArgumentParser
import AviaryKit
import Basics
import JSON
import Jute
import Text

struct InviteCommand: AdministrativeCommand {
    static let configuration = CommandConfiguration(
        commandName: "invite",
        abstract: "Print the command with which one new machine joins (administrators).",
        discussion: """
            The ensemble must have been set up with `aviary init`. An invitation works once. Keep it secret \
            until it is used, because a member can read and change everything.

              sudo aviary invite
              sudo aviary invite | ssh b sudo aviary join - --address b.example.org
              sudo aviary invite --cancel 3fa85f64c0de
            """)

    @Option(
        help: .init("For how long the invitation is valid (default: 1h).", valueName: "duration"))
    var expires: LifetimeArgument?
    @Option(
        help: .init(
            "End this invitation instead. `aviary access list` shows the open ones.",
            valueName: "id"))
    var cancel: String?
    @OptionGroup var format: FormatOptions
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    func validate() throws {
        guard let cancel else { return }
        if expires != nil { throw ValidationError("Use --cancel or --expires, not both.") }
        guard !cancel.isEmpty, cancel.utf8.allSatisfy({ hexValue($0) != nil }) else {
            throw ValidationError(
                "--cancel needs the id that `aviary access list` shows, not the invitation itself.")
        }
    }

    func run(_ client: EnsembleClient) async throws(AviaryError) {
        guard let cancel else { return try await invite(client) }
        _ = try await client.send(Request(.DELETE, "/v1/cluster/invitations/" + cancel))
        format.json
            ? output(JSONWriter.line { $0.member("id", cancel) })
            : output(line: "Cancelled the invitation \(cancel).")
    }

    private func invite(_ client: EnsembleClient) async throws(AviaryError) {
        let request = Request(.POST, "/v1/cluster/invitations").with {
            $0.member("expiresIn", ifPresent: expires.map { "\($0.value.milliseconds)ms" })
        }
        // The secret in a lost answer stays unknown, so a second invitation does no harm.
        let answer = try await client.send(request.repeatable()).json()
        let authority = PEM.certificates(in: Array(answer[cell: "ca"].utf8)).first ?? []
        let code = InvitationCode(
            nodes: answer[all: "nodes"].compactMap(\.string).joined(separator: ","),
            fingerprint: Digest.sha256(authority).bytes, secret: answer[cell: "secret"])
        let end = answer["expires"]?.integer ?? 0
        if format.json {
            return output(
                JSONWriter.line { json in
                    json.member("invitation", code.text)
                    json.member("id", answer["id"]?.string)
                    json.member("expires", end)
                })
        }
        printNotice(
            "run this on one new machine before \(TimeText.local(end)), with its own name for ADDRESS:"
        )
        output(
            line: connection.dir == nil
                ? "sudo aviary join \(code.text) --address ADDRESS"
                : "aviary join \(code.text) --address ADDRESS --dir DIR")
    }
}
