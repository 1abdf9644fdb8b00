import ArgumentParser
import AviaryKit
import JSON

struct LoginCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "login",
        abstract: "Connect to an ensemble with a login code, and save that.",
        discussion: """
            An administrator makes the code with `aviary access add NAME RIGHTS --login`. The code contains your \
            token, so keep it secret. Your first context becomes the default one.

              aviary login avylogin_…
              aviary login --context prod < code.txt
            """)

    @Argument(help: "The code, or @FILE. Without it, the code is read from standard input.")
    var code: String = "-"
    @Option(
        help: .init(
            "The name of the context (default: the name of the ensemble).", valueName: "name"))
    var context: String?

    @Option(
        name: .shortAndLong,
        help: .init(
            "Reach the nodes here, such as at a forwarded port, instead of at the code's addresses.",
            valueName: "a,b,c"))
    var endpoints: String?

    func run() async {
        do { try await logIn(LoginCode(argument: code)) } catch { error.exit() }
    }

    private func logIn(_ code: LoginCode) async throws(AviaryError) {
        let name = context ?? code.ensemble
        if name.isEmpty { throw AviaryError(.usage, "the name of a context must not be empty") }
        let nodes = endpoints ?? code.nodes
        var new = ConnectionSettings(endpoints: nodes, token: code.token)
        if !code.authorities.isEmpty {
            new.cacert = try Contexts.save(authorities: code.authorities.flatMap(PEM.text))
        }
        let client = try new.client(timeout: nil)
        let me = try await client.send(Request(.GET, "/v1/whoami")).json()
        var isDefault = false
        try Contexts.change { saved throws(AviaryError) in
            try saved.logIn(new, as: name, isNamedByUser: context != nil)
            isDefault = saved.current == name
        }
        if let list = client.knownNodes.list { SavedMemberList(of: new)?.save(list) }
        output(
            line:
                "Logged in as \(me[cell: "name"]). The context '\(name)' has the nodes \(nodes)."
        )
        if let end = new.endOfFixedToken { output(line: "This login ends on \(end).") }
        output(line: "For curl and the dashboard, run `aviary proxy`.")
        if let file = new.cacert {
            output(line: "Without the proxy, curl needs the CA certificate in \(file).")
        }
        output(
            line: "To give this login to a program, start it with `aviary context run -- PROGRAM`.")
        isDefault
            ? ConnectionOptions.warnOfOverridingVariables()
            : output(
                line:
                    "It is not your default context. Choose it with --context, or with `aviary context use`."
            )
    }
}
