import ArgumentParser
import Foundation
import Jute
import Storage
import TLS

/// Makes a private certificate authority, and everything else that an ensemble with TLS needs.
struct CertificatesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "certificates",
        abstract: "Make a private authority, and certificates for nodes and clients.",
        discussion: """
            The folder gets these files:

              ca.pem       the authority's certificate, for all nodes and clients
              ca.key       the authority's key; no node needs it
              NODE.pem     the certificate and key of each node
              NODE.cfg     a configuration for each node, with TLS everywhere
              CLIENT.pem   the certificate and key of each client, and of the client `admin`
              tokens       the roles of the clients

            Run the command again to add nodes or clients. Existing files are kept.

              aviary certificates tls --nodes a.example.org,b.example.org,c.example.org
              aviary certificates tls --clients billing
            """)

    @Argument(help: "The folder for the files.")
    var directory: String

    @Option(help: "Host names or IP addresses of the nodes, separated by commas.")
    var nodes = ""

    @Option(help: "Names of clients, separated by commas. They get the role write.")
    var clients = ""

    @Option(
        help: "Days for which the certificates are valid. A new authority is valid for ten years.")
    var days = 365

    @Flag(help: "Replace the certificates of these nodes and clients.")
    var renew = false

    private var nodeNames: [String] { nodes.split(separator: ",").map { $0.lowercased() } }
    private var clientNames: [String] { clients.split(separator: ",").map(String.init) }

    func validate() throws {
        let names = nodeNames + clientNames
        guard !names.isEmpty else { throw ValidationError("name some --nodes or --clients") }
        guard 1...3_650 ~= days else { throw ValidationError("--days must be from 1 to 3650") }
        for name in names where !HostPort.isHost(name) || name.utf8.count > 64 || name == "ca" {
            throw ValidationError("\(name) cannot be the name of a node or a client")
        }
        guard Set(names).count == names.count else {
            throw ValidationError("a name is given twice")
        }
        if nodeNames.contains("admin") { throw ValidationError("a node cannot be named admin") }
    }

    func run() {
        do {
            let disk = PosixDisk()
            for name in ["ca"] + nodeNames + clientNames
            where try renew && !disk.exists(path("\(name).pem")) {
                throw TLSError("nothing to renew: \(path(name)).pem does not exist")
            }
            try disk.makeDirectory(directory)
            let isNewAuthority = try !disk.exists(path("ca.pem"))
            let isNewEnsemble = try !disk.names(in: directory).contains { $0.hasSuffix(".cfg") }
            let authority = try authority(disk)
            for node in nodeNames {
                // The loopback names are for nodes that listen on loopback or on all addresses.
                let hosts = [node] + ["localhost", "127.0.0.1", "::1"].filter { $0 != node }
                try issue(node, for: .member(hosts: hosts), by: authority, disk)
                let joins = try !isNewEnsemble && !disk.exists(path("\(node).cfg"))
                try write("\(node).cfg", disk) { Array(configuration(of: node, joins: joins).utf8) }
                guard joins else { continue }
                print(
                    """
                    \(node) can join the ensemble of this folder (docs/operations/members.md):
                      aviary join URL --address \(node) --config \(path(node)).cfg \
                    --cacert \(path("ca.pem")) --cert \(path("admin.pem"))
                    """)
            }
            // Later runs must not bring back an administrator whose certificate was revoked.
            let needsAdmin = isNewAuthority && !clientNames.contains("admin")
            for client in (needsAdmin ? ["admin"] : []) + clientNames {
                let isNew = try !disk.exists(path("\(client).pem"))
                try issue(client, for: .client, by: authority, disk)
                if isNew { try addRole(of: client, disk) }
            }
            if renew { print("The earlier certificates stay valid until they expire.") }
        } catch {
            fail(error)
        }
    }

    private func path(_ name: String) -> String { directory + "/" + name }

    private func authority(_ disk: PosixDisk) throws -> CertificateAuthority {
        if try !disk.exists(path("ca.pem")), try !disk.exists(path("ca.key")) {
            let pair = try CertificateAuthority.create(days: 3_650)
            try write("ca.key", disk) { pair.key }
            try write("ca.pem", disk) { pair.certificate }
        }
        guard let certificate = try disk.content(of: path("ca.pem")),
            let key = try disk.content(of: path("ca.key"))
        else {
            throw TLSError(
                "\(directory) has only one of ca.pem and ca.key: run this where you keep both")
        }
        return try CertificateAuthority(.init(certificate: certificate, key: key))
    }

    /// The certificate and its key are in one file, so they are always replaced together.
    private func issue(
        _ name: String, for owner: CertificateAuthority.Owner, by authority: CertificateAuthority,
        _ disk: PosixDisk
    ) throws {
        try write("\(name).pem", disk, replacing: renew) {
            let pair = try authority.issue(name, for: owner, days: days)
            return pair.certificate + pair.key
        }
    }

    private func addRole(of client: String, _ disk: PosixDisk) throws {
        let before = try disk.content(of: path("tokens")) ?? Array("# name role proof\n".utf8)
        let words = before.split { $0 <= 0x20 }
        if words.contains(where: { $0.elementsEqual("CN=\(client)".utf8) }) { return }
        let line = "\(client) \(client == "admin" ? "admin" : "write") CN=\(client)\n"
        try write("tokens", disk, replacing: true) {
            before + (before.last ?? 0x0A == 0x0A ? line : "\n" + line).utf8
        }
    }

    private func write(
        _ name: String, _ disk: PosixDisk, replacing: Bool = false, _ content: () throws -> [UInt8]
    ) throws {
        guard try replacing || !disk.exists(path(name)) else { return print("kept  \(path(name))") }
        try disk.replaceContent(of: path(name), with: try content())
        print("wrote \(path(name))")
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
    static func settings(of node: String, in directory: String) -> String {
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
