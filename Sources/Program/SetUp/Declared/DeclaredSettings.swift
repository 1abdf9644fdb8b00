package import Access
import AviaryKit
import Basics
import Commands
package import Jute
import Node
import Pipeline
package import Settings
import Storage
package import TLS
package import Zab

/// The checked settings of a node with `cluster.declared`, and what follows from them.
package struct DeclaredSettings {
    package let draft: ConfigurationDraft
    package let members: Membership
    /// Not finished if this node's number is not declared.
    package let configuration: Configuration

    /// Nil without `cluster.declared`.
    package init?(_ given: ConfigurationDraft) throws {
        var draft = given
        let addresses = draft.configuration.ensemble.declared.compactMap(
            MemberAddress.init(argument:))
        if addresses.isEmpty { return nil }
        if let problem = draft.problems.first { throw problem }
        for name in ["myid", "cluster.id", "cluster.ca", "backup.directory"]
        where draft.origins[name] == nil {
            throw draft.error("cluster.declared", "also needs the setting \(name)")
        }
        let servers = zip(1..., addresses).map { Server(id: $0, at: $1) }
        guard servers.count >= 3, Set(servers.map(\.host)).count == servers.count else {
            throw draft.error(
                "cluster.declared", "needs three or more members, each with its own host")
        }
        draft.configuration.dataDirectory = absolutePath(draft.configuration.dataDirectory)
        self.draft = draft
        members = try Membership(
            parsing: servers.flatMap { "server.\($0.id)=\($0.addresses)\n".utf8 })
        let id = draft.configuration.myID
        configuration =
            members[id] == nil ? draft.configuration : try draft.finished(joining: members, as: id)
    }

    var files: MemberFiles { MemberFiles(in: configuration.dataDirectory) }
    var journal: SetUpJournal { SetUpJournal(files) }
    var given: AuthorityFolder { AuthorityFolder(configuration.ensemble.authorityFolder ?? "") }

    func ownServer() throws -> Server {
        guard let own = members[configuration.myID] else {
            throw SetUpError(
                """
                this node has the number \(configuration.myID), but cluster.declared has only \(members.servers.count) members. \
                With the Helm chart, do not change `replicas`: scale back, or run `helm upgrade` with --set members=5
                """)
        }
        return own
    }

    /// The CA of the data directory, or else the given one.
    package func authority() throws -> CertificateAuthority.Pair {
        try
            (files.authority.has("ca.key") && files.authority.has("ca.pem")
            ? files.authority : given).pair()
    }

    func url(of host: String) -> String {
        "https://\(HostPort(host: host, port: configuration.http.address.port))"
    }

    package func bootstrapStatus(_ state: BootstrapStatus.State, zxid: Zxid = .zero)
        -> BootstrapStatus
    {
        BootstrapStatus(state, zxid: zxid, declaration: Self.digest(of: configuration))
    }

    /// Asks one declared node for its bootstrap status.
    func fetchStatus(at url: String) async throws -> BootstrapSurvey.Answer {
        let trusted = KeyFile("the CA certificate", content: try authority().certificate)
        let call = SingleRequest(tls: try TLSContext(TLSContext.Settings(authorities: trusted)))
        do {
            let body = try await call.get(BootstrapStatus.route, at: url)
            return BootstrapStatus(parsing: body).map { .bootstrapStatus($0) }
                ?? .silence("\(url) is no declared node")
        } catch {
            return error.kind == .denied ? .otherAuthority : .silence("\(error)")
        }
    }

    package func survey(own bootstrapStatus: BootstrapStatus) async throws -> BootstrapSurvey {
        let ownHost = try ownServer().host
        let answers = try await withThrowingTaskGroup(of: (String, BootstrapSurvey.Answer).self) {
            group in
            for host in members.servers.map(\.host) where host != ownHost {
                group.addTask { (host, try await fetchStatus(at: url(of: host))) }
            }
            return try await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
        }
        return BootstrapSurvey(ownHost: ownHost, own: bootstrapStatus, others: answers)
    }

    /// The files of this node among these members, with a new key.
    package func content(among members: Membership) throws -> SetUpContent {
        SetUpContent(
            members: members, own: try ownServer(), authority: try authority(),
            hosts: configuration.certifiedHosts)
    }

    /// Writes the files of a member. The caller holds the journal's lock.
    ///
    /// - Returns: The folder with the earlier state; nil if there was none.
    func install(_ content: SetUpContent, for record: SetUpRecord) throws -> String? {
        var record = record
        record.id = configuration.myID
        record.time = Node.wallClock
        record.logDirectory = configuration.folders.logDirectory
        try journal.finish(mayStart: false)
        try journal.stage(content, for: record)
        return try journal.finish()
    }

    /// A founder joins the other founders. The record of `init` would let it vote without their agreement.
    static let founding: SetUpRecord = SetUpRecord(command: .join, request: ["founding": "true"])

    static func secret(of configuration: Configuration, authority: CertificateAuthority.Pair)
        -> String
    {
        let purpose = "declared member of \(configuration.gateway.clusterID ?? "")\n"
        return Digest.sha256(purpose.utf8 + authority.key.filter { $0 > 0x20 }).hexadecimal
    }

    private static func digest(of configuration: Configuration) -> String {
        let lines = [configuration.gateway.clusterID ?? ""] + configuration.ensemble.declared
        return Digest.sha256(Array(lines.joined(separator: "\n").utf8)).hexadecimal
    }

    /// Nil without `cluster.declared`.
    package static func bootstrapInfo(
        of configuration: Configuration, authority: CertificateAuthority.Pair
    )
        throws
        -> BootstrapInfo?
    {
        if configuration.ensemble.declared.isEmpty { return nil }
        let done = try SetUpJournal(MemberFiles(in: configuration.dataDirectory)).finished()
        return BootstrapInfo(
            secret: secret(of: configuration, authority: authority),
            declaration: digest(of: configuration),
            isFounder: done?.request == founding.request)
    }
}
