package import ArgumentParser
import Basics
import Foundation
import TLS
import Text

/// Makes a private certificate authority, and everything else that an ensemble with TLS needs.
package struct CertificatesCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "certificates",
        abstract: "Make a private CA, and certificates for nodes and clients.",
        discussion: """
            The folder gets these files:

              ca.pem       the CA certificate, for all nodes and clients
              ca.key       the CA's private key; no node needs it
              NODE.pem     the certificate and key of each node
              NODE.cfg     a configuration for each node, with TLS everywhere
              CLIENT.pem   the certificate and key of each client, and of the client `admin`
              tokens       the roles of the clients
              issued       the names of all clients so far

            Run the command again to add nodes or clients. Existing files are kept.

              aviary certificates tls --nodes a.example.org,b.example.org,c.example.org
              aviary certificates tls --clients billing --rights write:/apps/billing
              aviary certificates tls --renew
            """)

    @Argument(help: "The folder for the files.")
    var directory: String

    @Option(help: "Host names or IP addresses of the nodes, separated by commas.")
    package var nodes = ""

    @Option(help: "Names of clients, separated by commas.")
    var clients = ""

    @Option(help: "A role of the new clients, or ROLE:SUBTREE; repeat it for more. Default: write.")
    var rights: [String] = []

    @Option(help: "Further names of these nodes, such as a balancer's, separated by commas.")
    var aliases: String = ""

    @Option(
        help: "Days for which the certificates are valid. A new CA is valid for ten years.")
    var days = 365

    @Flag(help: "Replace the named certificates. Without names: all that end within 30 days.")
    var renew = false

    private var nodeNames: [String] { nodes.split(separator: ",").map { $0.lowercased() } }
    private var clientNames: [String] { clients.split(separator: ",").map(String.init) }
    private var aliasNames: [String] { aliases.split(separator: ",").map { $0.lowercased() } }
    private var folder: AuthorityFolder { AuthorityFolder(directory) }

    package init() {}

    package func validate() throws {
        let names = nodeNames + clientNames
        guard !names.isEmpty || renew else {
            throw ValidationError("name some --nodes or --clients")
        }
        guard 1...3_650 ~= days else { throw ValidationError("--days must be from 1 to 3650") }
        for name in names where !HostPort.isHost(name) || name.utf8.count > 64 || name == "ca" {
            throw ValidationError("\(name) cannot be the name of a node or a client")
        }
        guard Set(names).count == names.count else {
            throw ValidationError("a name is given twice")
        }
        if nodeNames.contains("admin") { throw ValidationError("a node cannot be named admin") }
        for name in aliasNames where !HostPort.isHost(name) {
            throw ValidationError("\(name) is no host name or IP address")
        }
        if !aliases.isEmpty, nodes.isEmpty { throw ValidationError("--aliases needs --nodes") }
        if !rights.isEmpty, clients.isEmpty { throw ValidationError("--rights needs --clients") }
        for client in clientNames { _ = try line(of: client) }
    }

    package func run() {
        do {
            let isNewAuthority = try !folder.has("ca.pem")
            if renew, isNewAuthority {
                throw TLSError("nothing to renew: \(folder.path("ca.pem")) does not exist")
            }
            let authority = try folder.authority()
            let existing = try folder.certificates(of: authority)
            // Later runs must not bring back an administrator whose certificate was revoked.
            let admin = isNewAuthority && !clientNames.contains("admin") ? ["admin"] : []
            let plan = try CertificatePlan(
                .init(
                    nodes: nodeNames, clients: admin + clientNames, aliases: aliasNames,
                    renews: renew),
                existing: existing, now: time(nil))
            try execute(
                plan, by: authority, clients: existing.filter { $1.hosts == [] }.map(\.key))
            if renew { try listDates(of: authority, hasRenewed: !plan.steps.isEmpty) }
            for warning in plan.warnings { warn(warning) }
            if isNewAuthority, nodeNames.isEmpty {
                warn(
                    """
                    \(URL(fileURLWithPath: directory).path) had no CA, so this made a NEW one. Your \
                    nodes do not trust it, and its file tokens lacks their clients. To add a client to \
                    them, name the folder that has their ca.key.
                    """)
            }
        } catch {
            fail(error)
        }
    }

    private func execute(
        _ plan: CertificatePlan, by authority: CertificateAuthority, clients: [String]
    ) throws {
        let isNewEnsemble = try folder.names(endingWith: ".cfg").isEmpty
        let known = try folder.knownClients().union(clients)
        try folder.save(
            knownClients: known.union(plan.steps.filter { $0.owner == .client }.map(\.name)))
        for step in plan.steps {
            // The certificate and its key are in one file, so they are always replaced together.
            try folder.write("\(step.name).pem", replacing: step.action == .replace) {
                let pair = try authority.issue(step.name, for: step.owner, days: days)
                return pair.certificate + pair.key
            }
            if step.owner == .client {
                try addRole(step, isKnown: known.contains(step.name))
            } else if nodeNames.contains(step.name) {
                try configure(step.name, isNewEnsemble: isNewEnsemble)
            }
        }
    }

    private func configure(_ node: String, isNewEnsemble: Bool) throws {
        let joins = try !isNewEnsemble && !folder.has("\(node).cfg")
        try folder.write("\(node).cfg") { Array(configuration(of: node, joins: joins).utf8) }
        guard joins else { return }
        print(
            """
            \(node) can join the ensemble of this folder (docs/appendices/by-hand.md):
              aviary join URL --address \(node) --config \(folder.path(node)).cfg \
            --cacert \(folder.path("ca.pem")) --cert \(folder.path("admin.pem"))
            If that ensemble is lost, remove all .cfg files, and run this command again.
            """)
    }

    private func addRole(_ step: CertificatePlan.Step, isKnown: Bool) throws {
        let isAdded = try step.action == .create && folder.add(line(of: step.name))
        if !isAdded, !rights.isEmpty {
            warn("\(step.name) keeps its rights; change them in \(folder.path("tokens"))")
        }
        guard step.action == .create, isKnown else { return }
        warn(
            """
            \(step.name) had a certificate before, and its line in tokens gives rights to that one too. \
            If you have revoked it, delete the line, and choose a new name.
            """)
    }

    private func line(of client: String) throws -> TokensLine {
        let usual = [client == "admin" ? "admin" : "write"]
        let isStated = !rights.isEmpty && clientNames.contains(client)
        return try TokensLine(
            name: client, proof: "CN=\(client)", rights: isStated ? rights : usual)
    }

    private func listDates(of authority: CertificateAuthority, hasRenewed: Bool) throws {
        for (name, file) in try folder.certificates(of: authority).sorted(by: { $0.key < $1.key })
        where file.isOwn {
            print("until \(file.endText): \(name).pem".printable)
        }
        print(
            hasRenewed
                ? "The earlier certificates stay valid until they expire."
                : "No certificate ends within 30 days.")
    }

    /// A node that joins gets its number and the members from the ensemble.
    private func configuration(of node: String, joins: Bool) -> String {
        let servers = zip(1..., nodeNames).map { id, host in
            "server.\(id)=\(HostPort(host: host, port: 2888)):3888\n"
        }
        let members = "myid=\((nodeNames.firstIndex(of: node) ?? 0) + 1)\n" + servers.joined()
        return """
            # Paths are relative to the folder in which the node is started (the service: /etc/aviary).
            reconfigEnabled=true
            \(joins ? "" : members)http.address=\(node)
            \(CertificatesCommand.settings(of: node, in: directory))
            """
    }

    /// The lines of a configuration that turn TLS on everywhere, with the files of this command.
    package static func settings(of node: String, in directory: String) -> String {
        let folder = directory.replacing("\\", with: "\\\\")
        return """
            http.anonymous=none
            http.tokens=\(folder)/tokens
            http.tls.certificate=\(folder)/\(node).pem
            http.tls.clientCA=\(folder)/ca.pem
            sslQuorum=true
            ssl.quorum.keyStore.location=\(folder)/\(node).pem
            ssl.quorum.trustStore.location=\(folder)/ca.pem

            """
    }
}
