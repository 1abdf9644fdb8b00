import Access
import Gateway
import HTTPServer
import Jute
import Logging
import Monitoring
import Node
import PeerTransport
import Pipeline
import SetUp
import Settings
import Storage
import Synchronization
import TLS
import Text
import Zab

/// The files that protect a node: its certificates, the trusted authorities and the tokens. They
/// are read at the start, and again whenever they change.
final class SecurityFiles: Sendable {
    struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    let managed: ManagedMember?
    /// Nil for plain HTTP.
    let https: TLSProfile?
    /// Nil if the members do not use TLS.
    let members: MemberTLS?
    /// Nil if ZooKeeper's clients do not use TLS.
    let clients: TLSProfile?
    /// The content of `http.tokens` at the start.
    let principals: TokensFileEntries
    private let tokensFile: String?
    private let web: WebCertificate
    /// The host of this member's server line.
    private let ownHost: String?
    /// A reload holds this lock, so that a slow one cannot undo a later one.
    private let lastTokens: Mutex<TokensFile>
    /// The result of the last reload. Requests read it, and must not wait for a disk.
    private let lastSetUp = Mutex(MemberSetUp())

    /// - Throws: `TLSError` or `Failure`, if a file cannot be used.
    init(_ configuration: Configuration, managed: ManagedMember? = nil) throws {
        self.managed = managed
        let http = configuration.http
        https = try SecurityFiles.httpsProfile(http, managed?.peers)
        members = try SecurityFiles.memberTLS(configuration, managed?.peers)
        clients = try SecurityFiles.clientTLS(configuration.clients, managed?.peers)
        tokensFile = http.tokensFile
        web = http.web
        var tokens = TokensFile()
        principals =
            tokens.read(try tokensFile.map(SecretFiles.content) ?? []) ?? TokensFileEntries()
        lastTokens = Mutex(tokens)
        ownHost = configuration.me?.host
        if let tokensFile, let mistake = principals.mistakes.first {
            throw Failure(description: "\(tokensFile): \(mistake)")
        }
        updateSetUpReport(tokens)
    }

    /// What the certificates and tokens contribute to this member's report.
    var setUp: MemberSetUp { lastSetUp.withLock { $0 } }

    private func updateSetUpReport(_ tokens: TokensFile) {
        var setUp = MemberSetUp()
        setUp.tokensDigest = tokens.digest
        // A public CA's certificate lasts only weeks, so its end is news only if its renewal has failed.
        let soon = Int(Node.wallClock / 1_000) + 7 * 86_400
        setUp.certificateEnd = expiries.filter { $0.use != "web" || $0.time < soon }.map {
            1_000 * Int64($0.time)
        }.min()
        setUp.authorityEnd = managed?.authority.end.map { 1_000 * Int64($0) }
        if let fault = tokens.fault { setUp.faults.insert(fault) }
        if webContext?.hasUnusedChange == true {
            setUp.remarks.append(.init(.webCertificateUnused))
        }
        if contexts.contains(where: { $0.context !== webContext && $0.context.hasUnusedChange }) {
            setUp.faults.insert(.certificateUnused)
        }
        lastSetUp.withLock { $0 = setUp }
    }

    /// Why `init` would fail, for all files at once.
    static func problems(of configuration: Configuration) -> [String] {
        var problems: [String] = []
        func attempt(_ read: () throws -> Void) {
            do { try read() } catch { problems.append("\(error)") }
        }
        attempt { _ = try httpsProfile(configuration.http) }
        attempt { _ = try memberTLS(configuration) }
        attempt { _ = try clientTLS(configuration.clients) }
        guard let path = configuration.http.tokensFile else { return problems }
        var mistakes: [String] = []
        attempt {
            mistakes = TokensFileEntries(parsing: try SecretFiles.content(of: path)).mistakes
        }
        return problems + mistakes.prefix(100).map { "\(path): \($0)" }
    }

    /// Why the other members would refuse this node's certificate.
    static func problemsAmongMembers(of configuration: Configuration) -> [String] {
        if configuration.ensemble.isManaged {
            // A managed node renews its own certificate at its start, so only the CA can fail.
            guard configuration.lackOfData == nil else { return [] }
            do {
                try MemberFiles(in: configuration.dataDirectory).authority.pair().testHandshake(
                    for: configuration.certifiedHosts)
                return []
            } catch {
                return ["\(error); see \"Replacing a managed CA\" in docs/operations/security.md"]
            }
        }
        // `problems` reports the files that cannot be used.
        guard let members = try? memberTLS(configuration) else { return [] }
        return problem(of: members, at: configuration.me?.host).map { [$0] } ?? []
    }

    static func httpsProfile(_ http: Configuration.HTTP, _ rules: PeerRules? = nil) throws
        -> TLSProfile?
    {
        guard let certificate = http.certificate else { return nil }
        let password =
            try http.passwordPath.map(SecretFiles.password(in:))
            ?? http.password
        let settings = TLSContext.Settings(
            certificate: KeyFile(certificate, password: password),
            key: http.key.map { KeyFile($0, password: password) },
            authorities: http.clientAuthorities.map { KeyFile($0) })
        var profile = TLSProfile(try TLSContext(settings, rules: rules), http.clientCheck)
        let web = http.web.profile(beside: http, fallback: profile.context)
        for host in http.web.hosts { profile.byName[host] = web }
        return profile
    }

    private static func memberTLS(_ configuration: Configuration, _ rules: PeerRules? = nil) throws
        -> MemberTLS?
    {
        let tls = configuration.quorumTLS
        guard tls.isUsed, configuration.me != nil else { return nil }
        var settings = TLSContext.Settings(
            certificate: try SecretFiles.file(tls.keyStore),
            authorities: try SecretFiles.file(tls.trustStore))
        settings.versions = tls.versions.usable
        let hosts = Set(configuration.members.servers.map(\.host)).sorted()
        var members = MemberTLS(
            context: try TLSContext(settings, rules: rules), hosts: tls.checksHosts ? hosts : nil)
        members.acceptsNewHosts = configuration.ensemble.allowsChanges
        members.dialsWithTLS = tls.isOn
        members.acceptsPlain = tls.acceptsBoth
        return members
    }

    private static func clientTLS(_ clients: Configuration.Clients, _ rules: PeerRules? = nil)
        throws -> TLSProfile?
    {
        guard clients.usesTLS else { return nil }
        var settings = TLSContext.Settings(
            certificate: try SecretFiles.file(clients.keyStore),
            authorities: try SecretFiles.file(clients.trustStore))
        settings.versions = clients.versions.usable
        return TLSProfile(try TLSContext(settings, rules: rules), clients.clientAuth.check)
    }

    private var webContext: TLSContext? { https?.byName.first?.value.context }

    private var contexts: [(use: String, context: TLSContext)] {
        // The quorum comes first, because the other ports follow its objections.
        [
            ("quorum", members?.context), ("http", https?.context), ("client", clients?.context),
            ("web", webContext),
        ]
        .compactMap { use, context in context.map { (use, $0) } }
    }

    /// When each certificate of this node expires, in seconds since 1970.
    var expiries: [(use: String, time: Int)] {
        var all = contexts.compactMap { use, context in context.certificate.map { (use, $0.expiry) }
        }
        // The web names may only have borrowed the node's own certificate.
        if web.objection(to: webContext?.certificate) != nil { all.removeAll { $0.0 == "web" } }
        if let end = managed?.authority.end { all.append(("ca", end)) }
        return all
    }

    /// Why the other members will refuse this member's certificate; nil if they will accept it.
    var problemOfOwnCertificate: String? { Self.problem(of: members, at: ownHost) }

    private static func problem(
        of members: MemberTLS?, with other: TLSContext? = nil, at ownHost: String?
    ) -> String? {
        guard let members, let ownHost else { return nil }
        let context = other ?? members.context
        let check = PeerCheck.server(hosts: members.hosts == nil ? nil : [ownHost])
        do {
            try TLSProfile(context, check).checkOwnCertificate()
            return nil
        } catch {
            let names = context.certificate?.hosts ?? []
            let remedy = """
                ; addresses are not looked up in the DNS, so use one of its names in the server \
                line (\(names.joined(separator: ", "))), or add \(ownHost) to the certificate
                """
            return "ssl.quorum.keyStore: other members will refuse this node: \(error)"
                + (error.description.hasSuffix(ownHost) ? remedy : "")
        }
    }

    func checkOwnCertificate(logger: Logger) {
        if let problem = web.problem {
            logger.warning("the web names have no certificate: \(problem)")
        }
        if let problem = problemOfOwnCertificate { logger.warning("\(problem)") }
    }

    /// Why a certificate that works must not give way to the one in `new`.
    private func objection(to new: TLSContext, replacing old: TLSContext) -> String? {
        guard let next = new.certificate, let present = old.certificate, next != present else {
            return nil
        }
        let now = Int(Node.wallClock / 1_000)
        if next.expiry <= now, present.expiry > now { return "\(next.subject) has expired" }
        if old === webContext { return web.objection(to: next) }
        guard old === members?.context else {
            return next == members?.context.refusedCertificate
                ? "\(next.subject) does not fit this member" : nil
        }
        return problemOfOwnCertificate == nil
            ? Self.problem(of: members, with: new, at: ownHost) : nil
    }

    /// Reads all files again. If a changed file cannot be used, its earlier content stays in use.
    func reload(for gateway: Gateway, logger: Logger) {
        func report(_ text: String, hasFailed: Bool = false) {
            logger.log(level: hasFailed ? .error : .info, "\(text)")
            gateway.auditor.audit(change: text, hasFailed: hasFailed)
        }
        lastTokens.withLock { last in
            defer { updateSetUpReport(last) }
            managed?.renewCertificate(members?.context.certificate, logger: logger)
            for (use, context) in contexts {
                do {
                    guard try context.reload(unless: { objection(to: $0, replacing: context) })
                    else { continue }
                    let own = context.certificate.map { "\($0.subject), expiry \($0.expiry)" }
                    report("\(use) certificates were read again: \(own ?? "")")
                    if context === members?.context { checkOwnCertificate(logger: logger) }
                } catch {
                    report("the earlier \(use) certificates stay in use: \(error)", hasFailed: true)
                }
            }
            guard let tokensFile else { return }
            do {
                guard let new = last.read(try SecretFiles.content(of: tokensFile)) else { return }
                let names = new.changedNames(since: gateway.replace(new))
                report("tokens were read again; changed: \(names.joined(separator: ", "))")
                for mistake in new.mistakes.prefix(10) {
                    report("\(tokensFile): \(mistake); it gives no rights", hasFailed: true)
                }
            } catch {
                guard last.recordReadFailure() else { return }
                report("the earlier tokens stay in use: \(error)", hasFailed: true)
            }
        }
    }
}
