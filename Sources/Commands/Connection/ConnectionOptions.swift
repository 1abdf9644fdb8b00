import ArgumentParser
import AviaryKit
import Foundation

/// Where the nodes are, and who the user is.
package struct ConnectionOptions: ParsableArguments {
    @Option(
        name: .shortAndLong,
        help: .init("The nodes (AVIARY_ENDPOINTS; default: 127.0.0.1:7181).", valueName: "a,b,c"))
    var endpoints: String?

    @Option(help: "A token, or @FILE (AVIARY_TOKEN). Other users can see arguments.")
    var token: String?

    @Option(help: .init("A user for ACLs (AVIARY_USER).", valueName: "name:password"))
    var user: String?

    @Option(
        help: .init(
            "The authority of the nodes (AVIARY_CACERT). Implies https.", valueName: "file"),
        completion: .file())
    var cacert: String?

    @Option(help: .init("Your certificate (AVIARY_CERT).", valueName: "file"), completion: .file())
    var cert: String?

    @Option(
        help: .init("Its key, if it is in another file (AVIARY_KEY).", valueName: "file"),
        completion: .file())
    var key: String?

    @Option(
        help: .init(
            "How long to look for a node that works (default: 10s; 2s if none runs).",
            valueName: "duration"))
    var timeout: DurationArgument?

    @Option(
        help: .init(
            "A connection that `aviary context` has saved. It ignores the variables.",
            valueName: "name"))
    var context: String?

    package init() {}

    static var exported: Connection { Connection(variables: ProcessInfo.processInfo.environment) }

    var flags: Connection {
        Connection(
            endpoints: endpoints, token: token, user: user, cacert: cacert, cert: cert, key: key)
    }

    private func chosen() throws(AviaryError) -> Connection {
        try Contexts.choose(
            flags: flags, exported: Self.exported, name: context,
            from: { () throws(AviaryError) in try Contexts.atStart.get() })
    }

    func client() throws(AviaryError) -> EnsembleClient {
        warnOfVariables()
        return try chosen().client(timeout: timeout?.value)
    }

    /// For `status`. If nothing names the nodes, it asks this machine's service.
    func inspectingClient() throws(AviaryError) -> EnsembleClient {
        warnOfVariables()
        var connection = try chosen()
        if connection.endpoints == nil, let service = ClientCommands.findService() {
            connection = connection.over(saved: service)
        }
        return try connection.client(timeout: timeout?.value, warningDays: 30)
    }

    /// The variables with which a child process reaches the same ensemble as the same user.
    var childVariables: [String: String] {
        // A command has ended at its start if `chosen` fails.
        ((try? chosen()) ?? flags).variables(over: Self.exported)
    }

    private func warnOfVariables() {
        guard endpoints == nil, context == nil else { return }
        if token == nil, Self.exported.token != nil, Self.exported.endpoints == nil,
            case .success(let saved) = Contexts.atStart, let name = saved.current,
            let own = saved.contexts[name], own.token != nil || own.cert != nil
        {
            note("warning: AVIARY_TOKEN replaces the credentials of the context '\(name)'")
        }
        for (name, meant) in [
            ("AVIARY_ENDPOINT", "AVIARY_ENDPOINTS"), ("AVIARY_CONTEXT", "--context"),
        ]
        where environment(name) != nil {
            note("warning: \(name) is not used; did you mean \(meant)?")
        }
    }
}
