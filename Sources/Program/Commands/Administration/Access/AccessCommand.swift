import ArgumentParser
import AviaryKit
import JSON
import Jute
import Text

struct AccessCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "access",
        abstract: "Add, change and revoke the tokens of the ensemble (administrators).",
        discussion: """
            A change reaches all members, also those that are down now. On a member, sudo needs no options.

              sudo aviary access add deploy owner:/app > deploy.token
              sudo aviary access add alice admin --login
              sudo aviary access add deploy --replace --overlap 1d
              sudo aviary access set deploy owner:/app read:/shared
              sudo aviary access revoke alice
            """,
        subcommands: [
            List.self, Add.self, SetRights.self, Revoke.self, TrustCommand.self,
            DistrustCommand.self,
            PublicCommand.self, Enable.self,
        ],
        defaultSubcommand: List.self)

    struct List: AdministrativeCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the names and their rights, and the open invitations.")
        @OptionGroup var format: FormatOptions
        @OptionGroup(title: "Connection") var connection: ConnectionOptions

        func run(_ client: EnsembleClient) async throws(AviaryError) {
            let list = try await client.send(Request(.GET, "/v1/access")).json()
            if format.json { return output(json: list) }
            let rows = list[all: "entries"].map { entry in
                let end = entry["expires"]?.integer.map { TimeText.local($0) } ?? "never"
                return [
                    entry[cell: "name"],
                    entry[all: "rights"].compactMap(\.string).joined(separator: " "),
                    entry[cell: "kind"], entry[cell: "source"],
                    entry["expired"] == .bool(true) ? end + " (expired)" : end,
                    entry[cell: "maker"],
                ]
            }
            let published = list[all: "public"].compactMap(\.string).map {
                ["(anybody)", "read:" + $0, "public", "ensemble", "never", "-"]
            }
            output(
                table: [["NAME", "RIGHTS", "KIND", "SOURCE", "EXPIRES", "MADE BY"]] + rows
                    + published)
            outputIssuers(in: list)
            let invitations = list[all: "invitations"].map {
                [$0[cell: "id"], $0[cell: "maker"], TimeText.local($0["expires"]?.integer ?? 0)]
            }
            if !invitations.isEmpty {
                output(line: "")
                output(table: [["INVITATION", "MADE BY", "EXPIRES"]] + invitations)
            }
            if list["replicated"] != .bool(true) {
                printNotice(
                    "this is one node's tokens file. `aviary access enable` lets the ensemble keep the tokens."
                )
            }
        }
    }

    struct Add: AdministrativeCommand {
        static let configuration = CommandConfiguration(
            abstract:
                "Make a token, and print it. It cannot be shown again. With --issuer, make a rule.")
        @Argument(help: "The name in the history and the audit log.") var name: String
        @Argument(help: "A role for the whole tree (read, write, owner or admin), or ROLE:SUBTREE.")
        var rights: [String] = []
        @Option(
            help: .init("Let the token expire after this time, such as 90d.", valueName: "duration")
        ) var expires: String?
        @Flag(
            help:
                "Replace the token of this name. It keeps its rights and its lifetime, unless you give new ones."
        )
        var replace: Bool = false
        @Option(
            help: .init(
                "With --replace: for how long the earlier token stays valid (default: 0s).",
                valueName: "duration"))
        var overlap: String?
        @Flag(
            help: "Print a command `aviary login` with the nodes, the CA certificate and the token."
        ) var login: Bool = false
        @OptionGroup var rule: RuleOptions
        @OptionGroup var format: FormatOptions
        @OptionGroup(title: "Connection") var connection: ConnectionOptions

        func validate() throws {
            if rule.issuer != nil, login || expires != nil || overlap != nil {
                throw ValidationError(
                    "A rule has no token, so leave --login, --expires and --overlap out.")
            }
            if rights.isEmpty, !replace || rule.issuer != nil {
                throw ValidationError("Give the rights, such as read or owner:/app.")
            }
            if overlap != nil, !replace { throw ValidationError("--overlap needs --replace.") }
            for text in [expires, overlap].compactMap(\.self)
            where Duration(lifetime: text) == nil {
                throw ValidationError("'\(text)' is no duration with a unit, such as 12h or 90d.")
            }
        }

        func run(_ client: EnsembleClient) async throws(AviaryError) {
            if rule.issuer != nil {
                let answer = try await rule.add(name, rights: rights, replaces: replace, client)
                format.json ? output(json: answer) : output(line: "The rule \(name) is in force.")
                return warnOfUnconfirmed(answer)
            }
            // This comes first, so that its failure cannot lose a token.
            var code = login ? try await loginCode(client) : nil
            let request = Request(.POST, "/v1/access").with { json in
                json.member("name", name)
                json.member("rights", rights)
                json.member("expiresIn", ifPresent: expires)
                json.member("replace", replace)
                json.member("overlap", ifPresent: overlap)
            }
            let answer = try await client.send(request).json()
            code?.token = answer[cell: "token"]
            if format.json, case .object(var object) = answer {
                if let code {
                    object.members.append(.init(key: Array("login".utf8), value: .text(code.text)))
                }
                output(json: .object(object))
            } else {
                output(line: code.map { "aviary login " + $0.text } ?? answer[cell: "token"])
            }
            warnOfUnconfirmed(answer)
        }

        private func loginCode(_ client: EnsembleClient) async throws(AviaryError) -> LoginCode {
            let (used, cluster) = (
                try connection.effectiveConnection(anyService: true),
                try await client.cluster()
            )
            let given = client.endpoints.map { "\($0)" }
            let members = cluster[all: "members"].compactMap { $0["addresses"]?["url"]?.string }
            // Other addresses are those of a balancer, behind which the members may be out of reach.
            let reachesMembers =
                try connection.statedOrSavedConnection().endpoints == nil
                || given.allSatisfy(members.contains)
            var authorities: [[UInt8]] = []
            if let file = used.cacert {
                authorities = PEM.certificates(
                    in: try readInput("@" + file, as: TextDecoder.utf8WithoutZeros))
                guard 1...8_192 ~= authorities.joined().count else {
                    throw AviaryError(
                        .usage,
                        "--login needs a PEM file with at most 8 KiB of CA certificates, and \(file) is none"
                    )
                }
            }
            return LoginCode(
                ensemble: cluster["id"]?.string ?? "aviary",
                nodes: (reachesMembers && !members.isEmpty ? members : given).joined(
                    separator: ","), authorities: authorities)
        }
    }

    struct Revoke: AdministrativeCommand {
        static let configuration = CommandConfiguration(
            abstract: "End all tokens, certificates and invitations of a name, or remove a rule.")
        @Argument(help: "The name, as `aviary access list` shows it.") var name: String
        @OptionGroup var format: FormatOptions
        @OptionGroup(title: "Connection") var connection: ConnectionOptions

        func validate() throws {
            if name.isEmpty { throw ValidationError("The name must not be empty.") }
        }

        func run(_ client: EnsembleClient) async throws(AviaryError) {
            let answer = try await client.send(Request(.DELETE, target(of: name))).json()
            format.json ? output(json: answer) : output(line: "Revoked \(name).")
            reportEndedInvitations(in: answer)
            warnOfUnconfirmed(answer)
        }
    }

    struct SetRights: AdministrativeCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Replace the rights of a name. Its tokens stay valid.")
        @Argument(help: "The name, as `aviary access list` shows it.") var name: String
        @Argument(help: "All its rights. Each is a role for the whole tree, or ROLE:SUBTREE.")
        var rights: [String]
        @OptionGroup var format: FormatOptions
        @OptionGroup(title: "Connection") var connection: ConnectionOptions

        func validate() throws {
            if name.isEmpty { throw ValidationError("The name must not be empty.") }
        }

        func run(_ client: EnsembleClient) async throws(AviaryError) {
            let request = Request(.PUT, target(of: name)).with { $0.member("rights", rights) }
            let answer = try await client.send(request).json()
            let texts = (["previousRights", "rights"] as [StaticString]).map {
                answer[all: $0].compactMap(\.string).joined(separator: " ")
            }
            format.json ? output(json: answer) : output(line: "\(name): \(texts[0]) -> \(texts[1])")
            reportEndedInvitations(in: answer)
            warnOfUnconfirmed(answer)
        }
    }

    private static func target(of name: String) -> String {
        "/v1/access/" + Request.escaped(name.utf8).replacing("/", with: "%2f")
    }

    private static func reportEndedInvitations(in answer: JSONValue) {
        for id in answer[all: "invitations"].compactMap(\.string) {
            printNotice("the invitation \(id) has ended too")
        }
    }

    struct Enable: AdministrativeCommand {
        static let configuration = CommandConfiguration(
            abstract: "Let the ensemble keep the tokens, and take over the lines of http.tokens.",
            discussion:
                "`aviary init` has done this already. Run it again to take over new lines, such as those of client certificates."
        )
        @Flag(help: "Only show what would be taken over.") var dryRun: Bool = false
        @Flag(name: .shortAndLong, help: "Do not ask.") var yes: Bool = false
        @OptionGroup var format: FormatOptions
        @OptionGroup(title: "Connection") var connection: ConnectionOptions

        func run(_ client: EnsembleClient) async throws(AviaryError) {
            let change = ConfirmedChange(
                name: "it", question: "Turn replicated access on?", approval: .none,
                request: {
                    Request(.PUT, "/v1/access", query: ["dryRun": $0 ? "true" : nil]).repeatable()
                },
                show: { preview, asJSON in
                    let names = preview[all: "names"].compactMap(\.string).joined(separator: ", ")
                    let text = """
                        The ensemble takes over these names of http.tokens: \(names.isEmpty ? "(none)" : names).
                        Their lines then have no effect, and only `aviary access revoke` revokes them.
                        This cannot be undone. ZooKeeper servers can no longer be members.
                        """
                    asJSON ? printNotice(text) : output(line: text)
                    return true
                }, isFenced: false)
            guard
                let done = try await change.confirmAndApply(
                    .init(isDryRun: dryRun, isAgreed: yes, asJSON: format.json), client)?.json()
            else { return }
            format.json
                ? output(json: done)
                : output(
                    line:
                        "Access is replicated. Delete those lines on every node, because a node with an empty disk would believe them."
                )
            for id in done[all: "unconfirmed"].compactMap(\.integer) {
                printNotice(
                    "warning: member \(id) has not confirmed the change, and believes its file until it has a leader"
                )
            }
        }
    }
}

func warnOfUnconfirmed(_ answer: JSONValue) {
    for id in answer[all: "unconfirmed"].compactMap(\.integer) {
        printNotice(
            """
            warning: member \(id) has not confirmed the change. If it is stopped, it obeys from its start. If it is \
            only cut off, the earlier token can read old values there until the member is back.
            """)
    }
}
