package import AviaryKit
import Foundation
import JWT
import TLS
import Text

/// Where the nodes are, and who the user is: as flags, variables or a context state it.
package struct ConnectionSettings: Codable, Equatable, Sendable {
    package var endpoints: String?
    package var token: String?
    var user: String?
    package var cacert: String?
    var cert: String?
    var key: String?
    /// The default of `--values`. Only a context has it.
    var values: String?
    /// The file with the node's own certificate and key, if it is a managed member on this machine.
    package var memberFile: String?

    private static let fields:
        [(variable: String, path: any WritableKeyPath<ConnectionSettings, String?> & Sendable)] = [
            ("AVIARY_ENDPOINTS", \.endpoints), ("AVIARY_TOKEN", \.token), ("AVIARY_USER", \.user),
            ("AVIARY_CACERT", \.cacert), ("AVIARY_CERT", \.cert), ("AVIARY_KEY", \.key),
        ]
}

extension ConnectionSettings {
    /// An empty variable counts as missing.
    package init(variables: [String: String]) {
        for field in Self.fields {
            self[keyPath: field.path] = variables[field.variable].flatMap { $0.isEmpty ? nil : $0 }
        }
    }

    /// The variables that a child process needs in addition to `exported`, to connect in the same way.
    func variables(over exported: ConnectionSettings) -> [String: String] {
        var variables: [String: String] = [:]
        for field in Self.fields where self[keyPath: field.path] != exported[keyPath: field.path] {
            variables[field.variable] = withAbsolutePaths[keyPath: field.path] ?? ""
        }
        return variables
    }

    /// Takes each missing value from another connection.
    func overriding(_ other: ConnectionSettings) -> ConnectionSettings {
        var merged = self
        merged.values = values ?? other.values
        merged.memberFile = memberFile ?? other.memberFile
        for field in Self.fields where self[keyPath: field.path] == nil {
            merged[keyPath: field.path] = other[keyPath: field.path]
        }
        return merged
    }

    /// Like `overriding`, but an own token or certificate replaces both saved ones. A node would
    /// prefer a saved token to the stated certificate.
    func overriding(saved: ConnectionSettings) -> ConnectionSettings {
        var saved = saved
        if token != nil || cert != nil { (saved.token, saved.cert, saved.key) = (nil, nil, nil) }
        return overriding(saved)
    }

    /// For use in another working directory.
    var withAbsolutePaths: ConnectionSettings {
        func absolute(_ path: String) -> String { URL(fileURLWithPath: path).path }
        var copy = self
        copy.token = token.map { $0.hasPrefix("@") ? "@" + absolute(String($0.dropFirst())) : $0 }
        (copy.cacert, copy.cert, copy.key) = (
            cacert.map(absolute), cert.map(absolute), key.map(absolute)
        )
        return copy
    }

    /// When the token ends, if it is a JWT that no file can replace.
    var endOfFixedToken: String? {
        token.flatMap { statedExpiry(ofJWT: Array($0.trimmed.utf8)) }.map { TimeText.local($0) }
    }

    func nodes() throws(AviaryError) -> [Endpoint] {
        try Endpoint.parseList(endpoints ?? "127.0.0.1", prefersTLS: cacert != nil || cert != nil)
    }

    /// `isSaved` says that these are the nodes of a context, which remembers the members.
    func knownNodes(isSaved: Bool) throws(AviaryError) -> KnownNodes {
        KnownNodes(
            try nodes(), isVerified: true, isSaved: isSaved,
            list: isSaved ? SavedMemberList(of: self)?.read() : nil)
    }

    /// Warns if the user's certificate ends within `warningDays`, or has ended.
    func client(
        timeout: Duration?, isSaved: Bool = false, keepsOrder: Bool = false, warningDays: Int = 0
    ) throws(AviaryError) -> EnsembleClient {
        EnsembleClient(
            try clientSettings(
                timeout: timeout, isSaved: isSaved, keepsOrder: keepsOrder, warningDays: warningDays
            ))
    }

    /// The settings of two clients that pass on the requests of other programs: one with these
    /// credentials, and one without any. The first is nil if there are no credentials.
    package func relaySettings(timeout: Duration?, isSaved: Bool) throws(AviaryError)
        -> (login: ClientSettings?, anonymous: ClientSettings)
    {
        // A certificate alone implies TLS, so the addresses get their schemes.
        let urls = try nodes().map { "\($0)" }.joined(separator: ",")
        let hasLogin = token != nil || user != nil || cert != nil
        let own = try clientSettings(
            timeout: timeout, isSaved: isSaved, warningDays: 30, isForRelay: true)
        guard hasLogin else { return (nil, own) }
        var anonymous = try ConnectionSettings(endpoints: urls, cacert: cacert)
            .clientSettings(timeout: timeout, isSaved: false, isForRelay: true)
        anonymous.nodes = own.nodes
        return (own, anonymous)
    }

    private func clientSettings(
        timeout: Duration?, isSaved: Bool, keepsOrder: Bool = false, warningDays: Int = 0,
        isForRelay: Bool = false
    ) throws(AviaryError) -> ClientSettings {
        let nodes = try nodes()
        let settings = TLSContext.Settings(
            certificate: cert.map { KeyFile($0) }, key: key.map { KeyFile($0) },
            authorities: KeyFile(cacert ?? KeyFile.systemAuthorities))
        let tls: TLSContext?
        do {
            tls = nodes.contains(where: \.hasTLS) ? try TLSContext(settings) : nil
        } catch {
            throw AviaryError(.usage, "\(error)")
        }
        if let cert, let end = tls?.certificate?.expiry, end < time(nil) + warningDays * 86_400 {
            printNotice(
                """
                warning: your certificate \(cert) \(end < time(nil) ? "expired" : "expires") on \
                \(TimeText.local(1_000 * Int64(end))). `aviary certificates FOLDER --renew` makes a new one.
                """)
        }
        let secret = try token.map(readToken)
        var client = ClientSettings(
            nodes, credentials: try headers(secret), tokenFile: tokenFile(secret),
            transport: SocketTransport(tls: tls), timeout: timeout,
            keepsOrder: keepsOrder, wording: isForRelay ? nil : CommandErrorWording(),
            report: printNotice)
        client.nodes = SharedNodes(try knownNodes(isSaved: isSaved)) {
            if isSaved { SavedMemberList(of: self)?.save($0) }
        }
        return client
    }

    /// A client that other members accept as this machine's member; nil without `memberFile`.
    func memberClient(for nodes: [Endpoint]) throws(AviaryError) -> EnsembleClient? {
        guard let memberFile, let cacert, !nodes.isEmpty else { return nil }
        let settings = TLSContext.Settings(
            certificate: KeyFile(memberFile), authorities: KeyFile(cacert))
        let tls: TLSContext
        do { tls = try TLSContext(settings) } catch { throw AviaryError(.usage, "\(error)") }
        return EnsembleClient(
            ClientSettings(
                nodes, credentials: [:], tokenFile: nil,
                transport: SocketTransport(tls: tls, serverName: TLSSession.memberName),
                timeout: nil,
                wording: CommandErrorWording(), report: printNotice))
    }

    private func tokenFile(_ secret: String?) -> TokenFile? {
        guard let token, let secret, token.hasPrefix("@"), token != "@-" else { return nil }
        return TokenFile(String(token.dropFirst()), first: secret, decode: TextDecoder.value)
    }

    private func headers(_ secret: String?) throws(AviaryError) -> [String: String] {
        var headers: [String: String] = [:]
        if secret == "" {
            throw AviaryError(.denied, code: .unauthenticated, "the token, or its file, is empty")
        }
        if let secret { headers["Authorization"] = "Bearer " + secret }
        if let user { headers["Aviary-Auth"] = "digest " + user }
        guard headers.allSatisfy({ $0.value.utf8.allSatisfy { $0 >= 0x20 } }) else {
            throw AviaryError(.usage, "a token or a user must be one line")
        }
        return headers
    }
}
