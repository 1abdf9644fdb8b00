package import ArgumentParser
package import AviaryKit
import Foundation
import JSON

/// Where the nodes are, and who the user is.
package struct ConnectionOptions: ParsableArguments {
    @Option(
        name: .shortAndLong,
        help: .init("The nodes (AVIARY_ENDPOINTS; default: 127.0.0.1:7181).", valueName: "a,b,c"))
    var endpoints: String?

    @Flag(help: "Never begin at a random node (AVIARY_KEEP_ORDER=1).")
    var keepOrder: Bool = false

    @Option(help: "A token, or better @FILE (AVIARY_TOKEN).")
    var token: String?

    @Option(help: .init("A user for ACLs (AVIARY_USER).", valueName: "name:password"))
    var user: String?

    @Option(
        help: .init(
            "The CA certificate of the nodes (AVIARY_CACERT). Implies https.", valueName: "file"),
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
            "A connection that `aviary context` has saved. It ignores the connection's variables.",
            valueName: "name"))
    var context: String?

    @Option(
        help: .init(
            "The folder of a node on this machine, as in `aviary init --dir`.", valueName: "folder"),
        completion: .directory)
    package var dir: String?

    package init() {}

    package func validate() throws {
        if dir != nil, endpoints != nil || context != nil {
            throw ValidationError(
                "--dir names the node, so it cannot have --endpoints or --context.")
        }
        if dir == "" { throw ValidationError("--dir must not be empty.") }
    }

    static var exported: ConnectionSettings {
        ConnectionSettings(variables: ProcessInfo.processInfo.environment)
    }

    var flags: ConnectionSettings {
        ConnectionSettings(
            endpoints: endpoints, token: token, user: user, cacert: cacert, cert: cert, key: key)
    }

    /// The context whose nodes are used; nil if something else names the nodes.
    var contextOfNodes: String? {
        guard endpoints == nil, dir == nil, case .success(let saved) = Contexts.atStart else {
            return nil
        }
        return context ?? (Self.exported.endpoints == nil ? saved.current : nil)
    }

    /// What the user has stated or saved.
    func statedOrSavedConnection() throws(AviaryError) -> ConnectionSettings {
        if dir != nil { return flags }
        return try Contexts.choose(
            flags: flags, exported: Self.exported, name: context,
            from: { () throws(AviaryError) in try Contexts.atStart.get() })
    }

    /// The view of documents: that of `--values`, of AVIARY_VALUES or of the context. Nil if none is
    /// set. As for the connection, `--context` wins over the variable.
    func values(stated: Document.Values? = nil) throws(AviaryError) -> Document.Values? {
        if let stated { return stated }
        // Contexts of earlier versions can have the view `json`.
        let saved = try statedOrSavedConnection().values.map { $0 == "json" ? "exact" : $0 }
        let exported = environment("AVIARY_VALUES")
        guard let text = context == nil ? exported ?? saved : saved ?? exported else { return nil }
        guard
            let values = Document.Values(
                rawValue: text.lowercased().trimmingCharacters(in: .whitespacesAndNewlines))
        else {
            throw AviaryError(
                .usage, "AVIARY_VALUES, or `values` in the context, must be exact or text")
        }
        return values
    }

    /// If nothing names the nodes, this is the managed node of this machine. With `anyService`, the
    /// package's node need not be managed.
    func effectiveConnection(anyService: Bool = false) throws(AviaryError) -> ConnectionSettings {
        let stated = try statedOrSavedConnection()
        guard stated.endpoints == nil,
            let local = try ClientCommands.localNodes?.connection(in: dir, anyService: anyService)
        else { return stated }
        return stated.overriding(saved: local)
    }

    func client() throws(AviaryError) -> EnsembleClient {
        try checkVariables()
        return try effectiveConnection().client(
            timeout: timeout?.value, isSaved: contextOfNodes != nil,
            keepsOrder: keepOrder || environment("AVIARY_KEEP_ORDER") == "1")
    }

    /// Like `client`, but never with the token of this machine's node, which works at no other node.
    package func relaySettings() throws(AviaryError) -> (
        login: ClientSettings?, anonymous: ClientSettings
    ) {
        try checkVariables()
        var connection = try effectiveConnection()
        connection.token = try statedOrSavedConnection().token
        return try connection.relaySettings(timeout: timeout?.value, isSaved: contextOfNodes != nil)
    }

    /// See `AdministrativeCommand`.
    func administrativeClient() throws(AviaryError) -> EnsembleClient {
        try checkVariables()
        reportDefaultContext()
        return try effectiveConnection(anyService: true).client(
            timeout: timeout?.value, isSaved: contextOfNodes != nil, warningDays: 30)
    }

    /// What a child process gets of a login that the user has saved.
    enum Lending {
        case nothing
        /// The token as `@FILE`.
        case file
        case token
    }

    /// The variables with which a child process reaches the same ensemble. What the user has put into
    /// the environment stays.
    func childVariables(lending: Lending = .file) throws(AviaryError) -> [String: String] {
        var used = try effectiveConnection()
        if contextOfNodes != nil, case let known = try used.knownNodes(isSaved: true).all,
            known != (try used.nodes())
        {
            used.endpoints = known.map(\.description).joined(separator: ",")
        }
        if lending == .nothing {
            if used.token != Self.exported.token { used.token = token }
            if used.user != Self.exported.user { used.user = user }
        }
        if lending != .token, let token = used.token, token != Self.exported.token {
            used.token = try LentToken.reference(to: token)
        }
        var variables = used.variables(over: Self.exported)
        // Node takes a private CA from no other place.
        if environment("NODE_EXTRA_CA_CERTS") == nil {
            variables["NODE_EXTRA_CA_CERTS"] = used.withAbsolutePaths.cacert
        }
        if keepOrder { variables["AVIARY_KEEP_ORDER"] = "1" }
        // A wrong mode is reported by the command that uses it.
        variables["AVIARY_VALUES"] = (try? values())?.rawValue
        return variables
    }

    static func warnOfOverridingVariables() {
        let winners = exported.variables(over: ConnectionSettings()).keys.sorted()
        if !winners.isEmpty {
            printNotice(
                "warning: these variables win over the context: \(winners.joined(separator: ", "))")
        }
    }

    /// On a member, an operator expects `sudo aviary …` to ask that member.
    private func reportDefaultContext() {
        guard endpoints == nil, dir == nil, context == nil, Self.exported.endpoints == nil,
            case .success(let saved) = Contexts.atStart, let name = saved.current
        else { return }
        let local = Result { try ClientCommands.localNodes?.connection(in: nil, anyService: false) }
        // Only a managed node has a CA, and works with --dir.
        if case .success(let found) = local, found?.cacert == nil { return }
        printNotice(
            "this uses the context '\(name)'. For this machine's node, add --dir /etc/aviary")
    }

    /// With a misspelt variable, the command would go to another ensemble.
    private func checkVariables() throws(AviaryError) {
        guard endpoints == nil, dir == nil, context == nil else { return }
        if token == nil, Self.exported.token != nil, Self.exported.endpoints == nil,
            case .success(let saved) = Contexts.atStart, let name = saved.current,
            let own = saved.contexts[name], own.token != nil || own.cert != nil
        {
            printNotice("warning: AVIARY_TOKEN replaces the credentials of the context '\(name)'")
        }
        for (name, meant) in [
            ("AVIARY_ENDPOINT", "AVIARY_ENDPOINTS"), ("AVIARY_CONTEXT", "--context"),
        ]
        where environment(name) != nil && Self.exported.endpoints == nil {
            throw AviaryError(.usage, "\(name) is no variable of Aviary; did you mean \(meant)?")
        }
    }
}
