import Access
import Basics
import Commands
import DataTools
import HTTPServer
import Jute
package import Logging
import NodeCore
import Settings
import Storage
import TLS
import Zab
import ZnodeTree

/// Makes a declared node a member: it founds the ensemble, joins it, or waits for a restore.
///
/// - Source: docs/internals/trust.md, "Declared members".
package struct Bootstrapper {
    private let declaration: DeclaredSettings
    private let logger: Logger
    private let standbyHandler: StandbyHandler = StandbyHandler()
    /// One key serves all attempts, so that failures do not fill the access list.
    private let key: [UInt8]
    /// The key of this node when it was dismissed. Not every removal is saved.
    private let removedKey: String?

    /// What the data directory of a former member holds.
    private struct FormerData {
        let zxid: Zxid
        let lastWrite: LastWrite
        let lineage: Lineage?
    }

    private var configuration: Configuration { declaration.configuration }
    private var files: MemberFiles { declaration.files }
    private var hasData: Bool { !DataLocation(configuration.folders, on: files.disk).isEmpty }

    package init(_ declaration: DeclaredSettings, isRemoved: Bool, logger: Logger) throws {
        self.declaration = declaration
        self.logger = logger
        let pair = try CertificateAuthority.newKey()
        key = pair.certificate + pair.key
        removedKey = isRemoved ? try declaration.files.ownCertificate()?.key : nil
    }

    /// Returns when the node can start as a member.
    ///
    /// - Throws: `CancellationError`, or why the node cannot even wait.
    package func run() async throws {
        try files.disk.makeDirectory(files.directory)
        var listening: (server: HTTPServer, authority: [UInt8])?
        defer { listening?.server.stop() }
        // Reading the data can take long, and only a set-up changes them.
        var saved: Result<FormerData?, any Error>?
        while true {
            // A running member reports what is wrong with the secret.
            declaration.adoptRenewedAuthority(logger: logger)
            let authority = try usableAuthority()
            if listening?.authority != authority.certificate {
                listening.take()?.server.stop()
                listening = (try listen(with: authority), authority.certificate)
            }
            do {
                if try await ownsMemberIdentity() { return }
                if saved == nil { standbyHandler.publish(declaration.bootstrapStatus(.waiting)) }
                let former = saved ?? Result { try formerData() }
                saved = former
                return try await attemptBootstrap(former)
            } catch {
                try Task.checkCancellation()
                if standbyHandler.updateReason("\(error)") { logger.warning("\(error)") }
            }
            try await Task.sleep(for: .seconds(1))
        }
    }

    /// Whether the data directory is a member's, and that member's name leads to this process.
    ///
    /// - Returns: False also for a copy of a member that has another declared name.
    /// - Throws: If this node must wait for its declared name.
    private func ownsMemberIdentity() async throws -> Bool {
        guard try isMember() else { return false }
        var draft = declaration.draft
        draft.finish()
        // If the saved members cannot be read, the start says why.
        guard let host = draft.configuration.me?.host else { return true }
        do {
            try await requireOwnName(host)
            return true
        } catch {
            if try host == declaration.ownServer().host { throw error }
            return false
        }
    }

    /// A silent host proves nothing: a copy would take the place at each restart of the original.
    private func requireOwnName(_ host: String) async throws {
        // The nonce proves more than a certificate could, and the request has no secret.
        let call = SingleRequest(tls: try TLSContext(TLSContext.Settings()), checksServer: false)
        var finding = "another process answers there"
        do {
            if try await call.get(StandbyHandler.nonceRoute, at: declaration.url(of: host))
                == standbyHandler.nonce
            {
                return
            }
        } catch {
            finding = "\(error)"
        }
        throw SetUpError(
            "this node waits until its name \(host) leads to this process. The DNS may need a moment. If this node is a copy, give it names of its own in cluster.declared. (\(finding))"
        )
    }

    private func isMember() throws -> Bool {
        try !declaration.journal.isLocked() && hasData && configuration.lackOfData == nil
            && ![nil, removedKey].contains(files.ownCertificate()?.key)
    }

    private func usableAuthority() throws -> CertificateAuthority.Pair {
        do {
            let authority = try declaration.authority()
            try authority.testHandshake(for: configuration.certifiedHosts)
            return authority
        } catch {
            throw SetUpError(
                "cluster.ca needs a CA with an EC or RSA key. With the Helm chart, that is a secret with tls.crt and tls.key. (\(error))"
            )
        }
    }

    private func listen(with authority: CertificateAuthority.Pair) throws -> HTTPServer {
        if let warning = authority.warningOfEnd { logger.warning("\(warning)") }
        // This subject is no member's, so it opens no port and dismisses no member.
        let own = try CertificateAuthority(authority).issue(
            "Aviary applicant", for: .member(hosts: configuration.certifiedHosts), days: 365)
        let certificate = KeyFile("the certificate", content: own.certificate + own.key)
        var settings = HTTPServerConfiguration()
        settings.address = configuration.http.address.host
        settings.port = configuration.http.address.port
        settings.tls = TLSProfile(
            try TLSContext(TLSContext.Settings(certificate: certificate)), .none)
        let server = HTTPServer(settings, handler: standbyHandler)
        try server.start()
        return server
    }

    /// - Throws: What the node waits for.
    private func attemptBootstrap(_ saved: Result<FormerData?, any Error>) async throws {
        if try declaration.journal.isLocked() {
            standbyHandler.publish(declaration.bootstrapStatus(.restoring))
            throw SetUpError("`aviary restore` runs on this node")
        }
        let (bootstrapStatus, remark) = ownBootstrapStatus(saved)
        standbyHandler.publish(bootstrapStatus)
        if try files.removalReason() == .removed {
            throw SetUpError(
                "this node was removed from the ensemble. To let it join again, delete its data volume"
            )
        }
        try await requireOwnName(declaration.ownServer().host)
        let before = try declaration.journal.finished()
        switch try await declaration.survey(own: bootstrapStatus).step {
        case .wait(let reason):
            throw SetUpError(remark + reason)
        case .found:
            try install(
                declaration.content(among: declaration.members), for: DeclaredSettings.founding,
                after: before)
            logger.notice("all declared nodes are empty, so they found a new ensemble")
        case .join(let hosts):
            // Data that cannot be read have no writes to get back.
            let content = try await requestJoin(at: hosts, leaving: try? saved.get())
            try install(content, for: SetUpRecord(command: .join), after: before)
            logger.notice(
                "this node joins the ensemble with a new key, and votes when it has the data")
        }
    }

    /// The state in the data directory of a former member; nil if there is none, or a restore reads it.
    private func formerData() throws -> FormerData? {
        guard hasData, try !declaration.journal.isLocked() else { return nil }
        let data = try DataDirectory(configuration.folders, on: files.disk, readOnly: true)
        return try data.readableTree(skippingDamage: true).map {
            FormerData(zxid: $0.lastApplied, lastWrite: LastWrite(in: $0), lineage: Lineage(in: $0))
        }
    }

    private func ownBootstrapStatus(_ saved: Result<FormerData?, any Error>) -> (
        BootstrapStatus, remark: String
    ) {
        do {
            // The newest state may be among the files that are half moved.
            if try declaration.journal.pending()?.command == .restore {
                return (declaration.bootstrapStatus(.restoring), "")
            }
            let folder = configuration.backup.directory ?? ""
            let hasBackups = try files.disk.names(in: folder).contains {
                $0.hasPrefix("snapshot.") || $0.hasPrefix("ensemble-")
            }
            let newest =
                try saved.get()?.zxid ?? BackupFolder(folder, on: files.disk).list().first ?? .zero
            return (
                declaration.bootstrapStatus(
                    hasBackups || hasData ? .waiting : .empty, zxid: newest), ""
            )
        } catch {
            return (declaration.bootstrapStatus(.waiting), "\(error); ")
        }
    }

    private func requestJoin(at hosts: [String], leaving former: FormerData?) async throws
        -> SetUpContent
    {
        let authority = try declaration.authority()
        let own = try declaration.ownServer()
        guard let address = MemberAddress(argument: own.addresses) else {
            preconditionFailure("a declared server is made from such an address")
        }
        let applicant = try JoinClient(
            at: hosts.map(declaration.url).joined(separator: ","), trusting: authority.certificate,
            secret: DeclaredSettings.secret(of: configuration, authority: authority))
        let grant = try await applicant.requestJoin(
            at: address, key: key, replacing: nil, asObserver: false, isDryRun: false,
            declaredAs: own.id)
        var content = try declaration.content(among: Membership(parsing: grant.members))
        content.generation = grant.generation
        content.family = Set(grant.ensembles)
        content.key = key
        if let former, let lineage = former.lineage {
            content.losesWrites = grant.lacks(former.lastWrite, of: lineage)
        }
        return content
    }

    private func install(
        _ content: SetUpContent, for record: SetUpRecord, after earlier: SetUpRecord?
    ) throws {
        let lock = try declaration.journal.lock()
        defer { withExtendedLifetime(lock) {} }
        guard try declaration.journal.finished() == earlier else {
            throw SetUpError("this node was restored meanwhile")
        }
        if let place = try declaration.install(content, for: record) {
            logger.notice("the earlier data of this node are now in \(place)")
            if content.losesWrites {
                logger.warning(
                    "these data have writes that the ensemble lacks; see `aviary status`")
            }
        }
    }
}
