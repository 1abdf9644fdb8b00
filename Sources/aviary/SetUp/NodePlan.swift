import AviaryKit
import Commands
import Foundation
import Jute
import Logging
import Node
import NodeCore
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
    let replacement: DataReplacement

    /// Flags win over the ensemble's `shared` settings, and these win over the present file.
    init(_ present: PresentNode, own: Server, among members: Membership, shared: [String: String])
        throws
    {
        (home, self.own) = (present.home, own)
        if let obstacle = Ports.obstacle(toResolving: own.host) { throw SetUpError(obstacle) }
        var values = shared.filter { ConfigurationKey.isShared($0.key) }
        for (name, path) in present.configuration.texts
        where !home.isService && Draft.key(name)?.isPath == true
            && !ConfigurationKey.isManaged(name) && !"/~".contains(path.first ?? "/")
        {
            values[name] = absolutePath(path)
        }
        values["cluster.managed"] = "true"
        values["dataDir"] = present.directory
        if present.configuration.backup.directory == nil {
            values["backup.directory"] = home.backupFolder
        }
        if !own.quorumAddress.isLoopback, Ports.resolvesToLoopback(own.host) {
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
        edit = ConfigurationEdit(present.lines, setting: values.merging(present.stated) { $1 })
        var draft = Draft()
        draft.read(PropertiesFile(lines: edit.lines), named: home.file)
        configuration = try draft.finished(joining: members, as: own.id)
        guard configuration.http.address.port != 0 else {
            throw SetUpError("--http-port: a member needs a fixed port")
        }
        replacement = DataReplacement(
            in: configuration.folders, now: Node.wallClock, on: PosixDisk())
        try check(listening.map { HostPort(host: $0.host, port: 0) })
    }

    private var listening: [HostPort] {
        let host = configuration.ensemble.listensOnAllAddresses ? "0.0.0.0" : own.host
        return [configuration.http.address]
            + [own.quorumPort, own.electionPort].map { HostPort(host: host, port: $0) }
    }

    private func check(_ addresses: [HostPort]) throws {
        if let obstacle = addresses.lazy.compactMap(Ports.obstacle(toListeningAt:)).first {
            throw SetUpError(obstacle)
        }
    }

    /// To be called when the earlier node has stopped.
    func checkPorts() throws { try check(listening) }

    /// Writes all files. The configuration comes first and the members last, so after an interruption the
    /// node waits. `prepareData` runs in between, as the node's user.
    func write(
        _ members: Membership, authority: CertificateAuthority.Pair, generation: Int,
        key: [UInt8]? = nil,
        prepareData: () throws -> Void
    ) throws {
        try authority.rehearse(for: configuration.certifiedHosts)
        try home.makeFolder(configuration.dataDirectory)
        try home.makeFolder(configuration.dataLogDirectory)
        // Another folder may be on a disk that is not mounted.
        if configuration.backup.directory == home.backupFolder {
            try home.makeFolder(home.backupFolder)
        }
        try home.asOwner(of: home.folder) {
            for (path, content) in [
                (home.file, edit.content), (home.publicCertificate, authority.certificate),
            ] {
                let file = try NewFile(replacing: path, permissions: 0o644)
                try file.append(content)
                try file.finish()
            }
        }
        if configuration.clients.isServed {
            warn("this node keeps its port for ZooKeeper's clients, which need no token")
        }
        if !edit.dropped.isEmpty {
            say(
                "These settings in \(home.file) are now comments: \(edit.dropped.joined(separator: ", "))."
            )
        }
        try home.asOwner(of: configuration.dataDirectory) {
            let files = MemberFiles(in: configuration.dataDirectory)
            try prepareData()
            try files.save(authority, replacement: replacement)
            try files.sign(for: configuration.certifiedHosts, generation: generation, keyOf: key)
            try files.save(members, own: own)
            // Commands can then wait for the first start, instead of missing their token.
            _ = Security.adminToken(
                configuration, logger: Logger(label: "aviary") { _ in SwiftLogNoOpLogHandler() })
        }
    }

    /// What the founder of an ensemble with a new CA must know.
    var adviceOnAuthority: String {
        """
        Clients need the CA certificate \(home.publicCertificate).
        Keep a copy of the folder \(MemberFiles(in: configuration.dataDirectory).authority.directory) in a safe place, away from the members.
        It has the CA's key, which no backup contains. With that copy, clients need no new file after a restore.
        """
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
