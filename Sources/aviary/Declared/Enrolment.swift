import Commands
import Gateway
import HTTPServer
import Jute
import Logging
import NodeCore
import Storage
import TLS
import Zab
import ZnodeTree

/// Makes a declared node a member: it founds the ensemble, joins it, or waits for a restore.
///
/// - Source: docs/internals/trust.md, "Declared members".
struct Enrolment {
    private let declaration: Declaration
    private let logger: Logger
    private let room: WaitingRoom
    /// One key serves all attempts, so that failures do not fill the access list.
    private let key: [UInt8]
    /// The key of this node when it was dismissed. Not every dismissal is saved.
    private let dismissedKey: String?

    private var configuration: Configuration { declaration.configuration }
    private var files: MemberFiles { declaration.files }
    private var hasData: Bool { !DataLocation(configuration.folders, on: files.disk).isEmpty }

    init(_ declaration: Declaration, isDismissed: Bool, logger: Logger) throws {
        self.declaration = declaration
        self.logger = logger
        room = WaitingRoom(declaration.standing(.waiting))
        let pair = try CertificateAuthority.newKey()
        key = pair.certificate + pair.key
        dismissedKey = isDismissed ? try declaration.files.ownCertificate()?.key : nil
    }

    /// Returns when the node can start as a member.
    ///
    /// - Throws: `CancellationError`, or why the node cannot even wait.
    func run() async throws {
        try files.disk.makeDirectory(files.directory)
        if try isMember() { return warnOfOtherAuthority() }
        let server = try listen()
        defer { server.stop() }
        // Reading the data can take long, and only a set-up changes them.
        let saved = Result { try savedZxid() }
        while try !isMember() {
            do {
                return try await attempt(saved)
            } catch {
                try Task.checkCancellation()
                if room.explain("\(error)") { logger.warning("\(error)") }
            }
            try await Task.sleep(for: .seconds(1))
        }
    }

    private func isMember() throws -> Bool {
        try !declaration.journal.isLocked() && hasData && configuration.lackOfData == nil
            && ![nil, dismissedKey].contains(files.ownCertificate()?.key)
    }

    private func warnOfOtherAuthority() {
        do {
            guard try declaration.given.pair().certificate != declaration.authority().certificate
            else { return }
            logger.warning(
                "cluster.ca is not the ensemble's CA. This node keeps \(files.authority.directory), but a node that loses its data cannot come back until you put that CA into the secret"
            )
        } catch {
            logger.warning("a node that loses its data cannot come back: \(error)")
        }
    }

    private func listen() throws -> HTTPServer {
        let authority: CertificateAuthority.Pair
        do {
            authority = try declaration.authority()
            try authority.rehearse(for: configuration.certifiedHosts)
        } catch {
            throw SetUpError(
                "cluster.ca needs a CA with an EC or RSA key. With the Helm chart, that is a secret with tls.crt and tls.key. (\(error))"
            )
        }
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
        let server = HTTPServer(settings, handler: room)
        try server.start()
        return server
    }

    /// - Throws: What the node waits for.
    private func attempt(_ saved: Result<Zxid?, any Error>) async throws {
        if try declaration.journal.isLocked() {
            room.publish(declaration.standing(.restoring))
            throw SetUpError("`aviary restore` runs on this node")
        }
        let (standing, remark) = ownStanding(saved)
        room.publish(standing)
        if try files.dismissal() == .removed {
            throw SetUpError(
                "this node was removed from the ensemble. To let it join again, delete its data volume"
            )
        }
        let before = try declaration.journal.finished()
        switch try await declaration.census(own: standing).step {
        case .wait(let reason):
            throw SetUpError(remark + reason)
        case .found:
            try install(
                declaration.content(among: declaration.members), for: Declaration.founding,
                after: before)
            logger.notice("all declared nodes are empty, so they found a new ensemble")
        case .join(let hosts):
            try install(await apply(at: hosts), for: SetUpRecord(command: .join), after: before)
            logger.notice(
                "this node joins the ensemble with a new key, and votes when it has the data")
        }
    }

    /// The state in the data directory of a former member; nil if there is none, or a restore reads it.
    private func savedZxid() throws -> Zxid? {
        guard hasData, try !declaration.journal.isLocked() else { return nil }
        let data = try DataDirectory(configuration.folders, on: files.disk, readOnly: true)
        return try data.readableTree(skippingDamage: true)?.lastApplied
    }

    private func ownStanding(_ saved: Result<Zxid?, any Error>) -> (
        DeclaredStanding, remark: String
    ) {
        do {
            // The newest state may be among the files that are half moved.
            if try declaration.journal.pending()?.command == .restore {
                return (declaration.standing(.restoring), "")
            }
            let folder = configuration.backup.directory ?? ""
            let hasBackups = try files.disk.names(in: folder).contains {
                $0.hasPrefix("snapshot.") || $0.hasPrefix("ensemble-")
            }
            let newest =
                try saved.get() ?? BackupFolder(folder, on: files.disk).list().first ?? .zero
            return (
                declaration.standing(hasBackups || hasData ? .waiting : .empty, zxid: newest), ""
            )
        } catch {
            return (declaration.standing(.waiting), "\(error); ")
        }
    }

    private func apply(at hosts: [String]) async throws -> SetUpContent {
        let authority = try declaration.authority()
        let own = try declaration.own()
        guard let address = MemberAddress(argument: own.addresses) else {
            preconditionFailure("a declared server is made from such an address")
        }
        let applicant = try Applicant(
            at: hosts.map(declaration.url).joined(separator: ","), trusting: authority.certificate,
            secret: Declaration.secret(of: configuration, authority: authority))
        let grant = try await applicant.apply(
            at: address, key: key, replacing: nil, asObserver: false, isDryRun: false,
            declaredAs: own.id)
        var content = try declaration.content(among: Membership(parsing: grant.members))
        content.generation = grant.generation
        content.family = Set(grant.ensembles)
        content.key = key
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
        }
    }
}
