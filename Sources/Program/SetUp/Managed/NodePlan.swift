import AviaryKit
import Basics
import Commands
import Foundation
import Jute
import Node
import NodeCore
import Settings
import Storage
import TLS
import Text
import Zab
import ZnodeTree

/// The checked configuration of a node that becomes a managed member. Making it changes no file.
struct NodePlan {
    let home: NodeHome
    let own: Server
    let edit: ConfigurationEdit
    let configuration: Configuration
    let trust: TrustChange
    private let members: Membership
    /// What the operator would otherwise notice only when clients fail.
    private var warnings: [String] = []

    /// Flags win over the ensemble's `shared` settings, and these win over the present file. `authority`
    /// is the CA certificate.
    init(
        _ present: ExistingNode, own: Server, among members: Membership, shared: [String: String],
        authority: [UInt8]
    )
        throws
    {
        home = present.home
        self.own = own
        self.members = members
        trust = try TrustChange(to: authority, for: present)
        if let obstacle = PortCheck.obstacle(toResolving: own.host) { throw SetUpError(obstacle) }
        var values = shared.filter { ConfigurationKey.isShared($0.key) }
        for (name, path) in present.configuration.texts
        where !home.isService && ConfigurationDraft.key(name)?.isPath == true
            && !ConfigurationKey.isManaged(name) && !"/~".contains(path.first ?? "/")
        {
            values[name] = absolutePath(path)
        }
        values["cluster.managed"] = "true"
        values["dataDir"] = present.directory
        if present.configuration.backup.directory == nil {
            values["backup.directory"] = home.backupFolder
        }
        // A container is often reached by the name of its machine, through published ports.
        if !own.quorumAddress.isLoopback, home.isVolume || PortCheck.resolvesToLoopback(own.host) {
            (values["http.address"], values["quorumListenOnAllIPs"]) = ("0.0.0.0", "true")
        } else if !["0.0.0.0", "::"].contains(present.configuration.http.address.host) {
            values["http.address"] = own.host
        }
        // What was meant for the programs of this machine must not open the node to the network.
        if present.configuration.http.address.isLoopback,
            present.configuration.http.anonymous != nil
        {
            values["http.anonymous"] = values["http.anonymous"] ?? "none"
        }
        // The server line becomes a comment, and may have had ZooKeeper's port.
        if let client = present.clientAddress(at: own.host) {
            values["clientPort"] = "\(present.configuration.clients.port ?? client.port)"
            values["clientPortAddress"] = present.configuration.clients.host ?? client.host
        }
        values.merge(present.stated) { $1 }
        for name in trust.bundles.keys { values[name] = "\(present.directory)/\(name).pem" }
        edit = ConfigurationEdit(present.lines, setting: values, dropping: trust.dropped)
        var draft = ConfigurationDraft()
        draft.read(PropertiesFile(lines: edit.lines), named: home.file)
        if home.isVolume {
            // The node will get the same variables as this command.
            draft.read(environment: ContainerVolume.otherVariables())
            if !draft.lines.isEmpty {
                throw SetUpError(
                    "a managed node keeps its members itself; remove the variables AVIARY_SERVER_N")
            }
            if let role = ContainerVolume.otherVariables()["AVIARY_HTTP_ANONYMOUS"], role != "none"
            {
                warnings.append(
                    "AVIARY_HTTP_ANONYMOUS gives the role \(role) to every client without a token")
            }
        }
        configuration = try draft.finished(joining: members, as: own.id)
        guard configuration.http.address.port != 0 else {
            throw SetUpError("--http-port: a member needs a fixed port")
        }
        try check(listening.map { HostPort(host: $0.host, port: 0) })
        for name in ConfigurationKey.clientPorts where configuration.texts[name] == nil {
            guard let port = shared[name] else { continue }
            warnings.append(
                "the ensemble has used \(name)=\(port) for ZooKeeper's clients. To serve them here, add that line to \(home.file)"
                    + (name == "clientPort"
                        ? ", with clients.insecure=true and clientPortAddress" : "")
            )
        }
        if edit.dropped.contains("http.tls.certificate") {
            warnings.append(
                "a certificate of the ensemble's CA replaces http.tls.certificate, so HTTP clients must trust \(home.publicCertificate)"
            )
        }
    }

    /// Says what becomes of the present settings. To be called before any change.
    func printSettingChanges() {
        if !edit.dropped.isEmpty {
            printAndFlush(
                "Settings:  these become comments in \(home.file): \(edit.dropped.joined(separator: ", "))."
            )
        }
        for line in trust.lines { printAndFlush("Trust:     " + line) }
        for warning in trust.warnings + warnings { warn(warning) }
    }

    private var listening: [HostPort] {
        let host = configuration.ensemble.listensOnAllAddresses ? "0.0.0.0" : own.host
        return [configuration.http.address]
            + [own.quorumPort, own.electionPort].map { HostPort(host: host, port: $0) }
    }

    private func check(_ addresses: [HostPort]) throws {
        if let obstacle = addresses.lazy.compactMap(PortCheck.obstacle(toListeningAt:)).first {
            throw SetUpError(obstacle)
        }
    }

    /// To be called when the earlier node has stopped.
    func checkPorts() throws { try check(listening) }

    /// The files of a founder without restored data.
    ///
    /// - Throws: If this node's certificate from this CA would be refused.
    func content(signedBy authority: CertificateAuthority.Pair) throws -> SetUpContent {
        do {
            try authority.testHandshake(for: configuration.certifiedHosts)
        } catch {
            throw SetUpError(
                "\(error) (a CA needs an EC key, or an RSA key of at least 2,048 bits)")
        }
        if let warning = authority.warningOfEnd { warn(warning) }
        var content = SetUpContent(
            members: members, own: own, authority: authority, hosts: configuration.certifiedHosts)
        for (name, bundle) in trust.bundles { content.bundles[name + ".pem"] = bundle }
        return content
    }

    /// Writes all files, while the node is stopped.
    func write(_ content: SetUpContent, for record: SetUpRecord) throws {
        try home.makeFolder(configuration.dataDirectory)
        try home.makeFolder(configuration.dataLogDirectory)
        // Another folder may be on a disk that is not mounted.
        if configuration.backup.directory == home.backupFolder {
            try home.makeFolder(home.backupFolder)
        }
        var record = record
        record.id = own.id
        record.time = Node.wallClock
        record.logDirectory = configuration.folders.logDirectory
        let installation = Installation(home, dataDirectory: configuration.dataDirectory)
        if let place = try installation.run(content, configuration: edit.content, for: record) {
            printAndFlush("The earlier data of this node are now in \(place).")
        }
    }
}

extension Server {
    init(id: PeerID, at address: MemberAddress) {
        self.init(
            id: id, host: address.host.lowercased(), quorumPort: address.quorumPort,
            electionPort: address.electionPort, role: .participant)
    }
}

extension CertificateAuthority {
    /// Nodes cannot renew the CA certificate, because clients keep it. So it lasts for thirty years.
    static func forEnsemble() throws -> Pair { try create(days: 10_950) }
}

extension CertificateAuthority.Pair {
    /// Nil if the certificate lasts for another year.
    var warningOfEnd: String? {
        guard let end = Certificate(pem: certificate).map({ 1_000 * Int64($0.expiry) }),
            end < Node.wallClock + 365 * 86_400_000
        else { return nil }
        return
            "this CA certificate ends at \(TimeText.local(end)), and replacing it takes an outage"
    }
}
