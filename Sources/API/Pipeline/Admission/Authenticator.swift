package import APITypes
package import Access
package import HTTPServer
import JSON
import JWT
import Jute
import LocalUsers
import Routes
import Synchronization

/// The settings that decide who a client is, and what it may do.
package struct AccessOptions: Sendable {
    /// The hash of the administrator's token.
    package var adminToken: Principal.Proof?
    /// The content of the file `http.tokens` at the start.
    package var principals = TokensFileEntries()
    /// The role of clients without a token or a listed certificate (`http.anonymous`).
    package var anonymous = Role.none
    /// Whether the node's own user is an administrator without credentials, unless a proxy has
    /// forwarded their request.
    /// True only for a node on loopback that has no settings for access at all.
    package var trustsLocalClients = true
    /// ZooKeeper's super user, as `user:base64(sha1("user:password"))`; nil if there is none.
    package var superDigest: String?
    /// How many requests each client may send in a second (`http.rate.max`); nil for no limit.
    package var requestsPerSecond: Int?

    package init() {}
}

/// Reads the credentials of requests.
///
/// - Source: docs/operations/security.md, "Roles and permissions".
package final class Authenticator: Sendable {
    private let options: AccessOptions
    private let principals: Mutex<TokensFileEntries>
    private let ensemble: CommittedAccessList?
    private let issuedTokens: JWTAuthenticator?
    package let guesses = BruteForceLimit()
    private let replacements = Atomic(0)

    /// Changes after the principals have changed.
    package var version: Int { replacements.load(ordering: .acquiring) + (ensemble?.version ?? 0) }

    /// The content of the file `http.tokens`.
    package var file: TokensFileEntries { principals.withLock { $0 } }

    package convenience init(_ options: AccessOptions) { self.init(options, ensemble: nil) }

    init(
        _ options: AccessOptions, ensemble: CommittedAccessList?,
        issuedTokens: JWTAuthenticator? = nil
    ) {
        self.issuedTokens = issuedTokens
        self.options = options
        self.ensemble = ensemble
        principals = Mutex(options.principals)
    }

    /// Replaces the content of the file `http.tokens`.
    ///
    /// - Returns: The earlier content.
    package func replace(_ new: TokensFileEntries) -> TokensFileEntries {
        defer { replacements.add(1, ordering: .releasing) }
        return principals.withLock { exchange(&$0, with: new) }
    }

    /// Whether the credentials still give the same rights. Streams check this while they are open.
    package func isCurrent(_ credentials: Credentials) -> Bool {
        credentials.areOutdated?() != true
    }

    /// Refuses an answer if the rights with which its request began to wait no longer hold.
    func requireCurrent(_ credentials: Credentials) throws(Problem) {
        if let problem = revocationProblem(of: credentials) { throw problem }
    }

    /// The refusal for credentials that no longer give the same rights.
    func revocationProblem(of credentials: Credentials) -> Problem? {
        if isCurrent(credentials) { return nil }
        guard let principal = credentials.principal else {
            return Problem(.forbidden, "The subtree is no longer public.")
        }
        let present: Principal?
        do { present = try currentPrincipal(principal) } catch { return error }
        return present == nil
            ? Problem(.unauthenticated, "This node no longer knows the token.")
            : Problem(.overloaded, "Your rights have changed. Send the request again.")
    }

    /// Reads the credentials in the head of a request.
    ///
    /// - Throws: `unauthenticated` if the credentials are malformed, or if a token is unknown.
    ///   `throttled` if the client's address has tried too many wrong credentials. `electing`
    ///   if only the ensemble can judge them, and this node has not synchronized yet.
    package func identify(_ head: HTTPRequestHead) throws(Problem) -> Credentials {
        var credentials = Credentials(identities: [Identity(scheme: "ip", id: head.peerAddress)])
        let (isTrusted, readAt) = (ensemble?.isTrusted != false, version)
        if let certificate = head.certificate {
            credentials.hasMemberCertificate = certificate.isOfMember
            if !certificate.isOfMember, !certificate.subject.isEmpty {
                credentials.identities.append(Identity(scheme: "x509", id: certificate.subject))
            }
            if !certificate.isOfMember { credentials.principal = self.owner(of: certificate) }
        }
        var owner: Principal? = try strongTokenOwner(in: head.headers)
        if owner == nil { owner = try passwordTokenOwner(in: head.headers, &credentials) }
        if let owner { credentials.principal = owner }
        if head.headers.contains("Aviary-Auth")
            || (owner == nil && head.headers.contains("Authorization"))
        {
            credentials.areGuessable = true
            try readGuessable(head, into: &credentials)
        }
        if let principal = credentials.principal {
            if !isTrusted, principal.proof != options.adminToken,
                ensemble?.table.verdicts[principal.proof] != nil
            {
                throw Authenticator.unsynchronized
            }
            credentials.areOutdated = { [self] in
                if let issued = principal.issued, issuedTokens?.hasExpired(issued) != false {
                    return true
                }
                // `revocationProblem` reports why a JWT is refused now.
                return version != readAt && (try? currentPrincipal(principal)) != principal
            }
        }
        if credentials.principal?.role == .admin || isSuperUser(credentials) {
            credentials.role = .admin
            credentials.identities.append(Identity(scheme: "super", id: ""))
        } else {
            credentials.role = credentials.principal?.role ?? options.anonymous
            if credentials.principal == nil, options.trustsLocalClients {
                credentials.localDoubt = Authenticator.doubt(aboutLocalClient: head)
                if credentials.localDoubt == nil { credentials.role = .admin }
            }
            credentials.identities +=
                credentials.role == .admin
                ? [Right.all] : credentials.principal?.grants.compactMap(\.identity) ?? []
        }
        return credentials
    }

    private func owner(of certificate: ClientCertificate) -> Principal? {
        // A name comes first, because many certificates with names share one subject.
        let subjects =
            certificate.subject.isEmpty ? [] : [Principal.Proof(subject: certificate.subject)]
        return (certificate.otherNames.map(Principal.Proof.otherName) + subjects).lazy
            .compactMap(findPrincipal).first
    }

    /// What a client of ZooKeeper's port may do: the same as with this certificate over HTTP, or without
    /// any. Nil if access is not replicated, so that only ACLs apply there.
    package func grants(of certificate: ClientCertificate?) -> [Principal.Grant]? {
        guard ensemble?.table.list != nil else { return nil }
        return certificate.flatMap { owner(of: $0) }?.grants
            ?? [Principal.Grant(role: options.anonymous, subtree: nil)]
    }

    /// The owner of a token that is too long to be guessed. Such a token does not count for
    /// the guesses of its address, so anonymous clients behind the same proxy cannot lock its
    /// client out.
    private func strongTokenOwner(in headers: HTTPHeaders) throws(Problem) -> Principal? {
        let values = headers.values("Authorization")
        guard values.count == 1, isSame(values[0].prefix(7), as: "bearer ") else { return nil }
        let token = trimmed(values[0].dropFirst(7))
        return token.count >= 32 ? try self.owner(of: token) : nil
    }

    /// The owner of a long token that is the password of Basic. The pair stays a `digest` identity too.
    private func passwordTokenOwner(in headers: HTTPHeaders, _ credentials: inout Credentials)
        throws(Problem) -> Principal?
    {
        let values = headers.values("Authorization")
        guard values.count == 1, isSame(values[0].prefix(6), as: "basic "),
            let pair = Base64.decode(trimmed(values[0].dropFirst(6))),
            case let token = pair.drop(while: { $0 != UInt8(ascii: ":") }).dropFirst(),
            token.count >= 32
        else { return nil }
        guard let principal = try owner(of: token) else {
            if token.count == 68, token.starts(with: ClientRegistry.tokenPrefix.utf8) {
                throw refusal(of: token)
            }
            return nil
        }
        // A browser remembers such a login, and adds it to the requests of foreign pages.
        guard !headers.contains("Origin"), !headers.contains("Sec-Fetch-Site"),
            headers["User-Agent"]?.starts(with: "Mozilla/".utf8) != true
        else {
            throw Problem(
                .forbidden,
                "A browser must send a token with Authorization: Bearer, and not as a password.")
        }
        if pair.count > token.count + 1, !headers.contains("Aviary-Auth") {
            credentials.identities.append(try Authenticator.digestIdentity(pair))
        }
        return principal
    }

    /// Reads credentials within the limit for guesses.
    private func readGuessable(
        _ head: HTTPRequestHead, into credentials: inout Credentials
    ) throws(Problem) {
        let attempt = BruteForceLimit.Attempt(head, by: credentials.principal)
        do throws(Problem) {
            try guesses.admit(attempt)
            try readHeaders(head.headers, into: &credentials)
        } catch {
            guesses.failures.add(1, ordering: .relaxed)
            if error.code != .throttled { guesses.countGuess(attempt) }
            throw error
        }
        if credentials.hasPassword {
            guesses.countGuess(attempt)
        } else {
            guesses.rememberToken(attempt)
        }
    }

    private func readHeaders(
        _ headers: HTTPHeaders, into credentials: inout Credentials
    ) throws(Problem) {
        if let (scheme, value) = try Authenticator.splitScheme(headers.values("Authorization")) {
            if isSame(scheme, as: "bearer") {
                guard let principal = try owner(of: value) else {
                    throw refusal(of: value)
                }
                credentials.principal = principal
            } else if isSame(scheme, as: "basic"), let pair = Base64.decode(value) {
                credentials.identities.append(try Authenticator.digestIdentity(pair))
            } else {
                throw Authenticator.refused
            }
        }
        if let (scheme, value) = try Authenticator.splitScheme(headers.values("Aviary-Auth")) {
            guard isSame(scheme, as: "digest") else { throw Authenticator.refused }
            credentials.identities.append(try Authenticator.digestIdentity(Array(value)))
        }
    }

    /// Looks up hashes and not tokens, so the time of a lookup does not help to guess a token.
    private func findPrincipal(_ proof: Principal.Proof) -> Principal? {
        if proof == options.adminToken {
            return Principal(name: "admin-token", role: .admin, proof: proof)
        }
        return switch ensemble?.table.verdicts[proof] {
        case .valid(let principal): principal
        case .expired, .revoked: nil
        case nil: principals.withLock { $0[proof] }
        }
    }

    /// - Throws: Why a JWT is refused.
    private func owner(of token: ArraySlice<UInt8>) throws(Problem) -> Principal? {
        let proof = Principal.Proof(token: token)
        if let known = findPrincipal(proof) { return known }
        do {
            return try issuedTokens?.owner(of: token, proof: proof)
        } catch {
            if error.code == .unauthenticated { guesses.failures.add(1, ordering: .relaxed) }
            throw error
        }
    }

    private func currentPrincipal(_ principal: Principal) throws(Problem) -> Principal? {
        principal.issued == nil
            ? findPrincipal(principal.proof) : try issuedTokens?.currentPrincipal(principal)
    }

    private func refusal(of token: ArraySlice<UInt8>) -> Problem {
        let table = ensemble?.table
        switch table?.verdicts[Principal.Proof(token: token)] {
        case .expired(let name):
            var problem = Problem(.unauthenticated, "The token has expired.")
            problem.expiredName = name
            return problem
        case .revoked: return Problem(.unauthenticated, "The token was revoked.")
        case .valid, nil:
            guard table?.list != nil || token.starts(with: ClientRegistry.tokenPrefix.utf8) else {
                return Problem(.unauthenticated, "This node does not know the token.")
            }
            var problem = Problem(
                .unauthenticated,
                "The ensemble does not know the token. It may have been revoked. `aviary access add` makes a new one."
            )
            if looksLikeJWT(token) {
                problem.detail += " For a JWT, `aviary access trust` must name its issuer."
            }
            problem.isOfNewToken = true
            return problem
        }
    }

    package static let unsynchronized: Problem = {
        var problem = Problem(
            .electing,
            """
            This node cannot check your credentials until it is synchronized with a leader. Its admin-token works \
            without one, as do `sudo aviary status` and `sudo aviary recovery` on its machine.
            """)
        problem.isOfUncheckedToken = true
        return problem
    }()

    private func isSuperUser(_ credentials: Credentials) -> Bool {
        guard let digest = options.superDigest else { return false }
        return credentials.identities.contains {
            $0.scheme == "digest" && isEqualInConstantTime(Array($0.id.utf8), Array(digest.utf8))
        }
    }

    private static func doubt(aboutLocalClient head: HTTPRequestHead) -> Credentials.LocalDoubt? {
        guard let user = head.context.peerUser else { return .unknownUser }
        return !LocalUser.isOwn(user) ? .otherUser : mayBeForwarded(head) ? .forwarded : nil
    }

    /// Whether the request has a sign of a proxy. Not every proxy leaves one. Older versions of
    /// nginx use HTTP/1.0, and other proxies pass on the `Host` that their client has sent.
    private static func mayBeForwarded(_ head: HTTPRequestHead) -> Bool {
        head.isVersion10 || !HostHeader.isLoopback(head.headers["Host"])
            || head.headers.containsName { name in
                isSame(name, as: "via") || isSame(name, as: "forwarded")
                    || isSame(name, as: "x-real-ip") || isSame(name.prefix(12), as: "x-forwarded-")
            }
    }

    private static let refused = Problem(
        .unauthenticated,
        "Send one header Authorization with Bearer or Basic, and Aviary-Auth only with digest.")

    /// Splits the only value of a header into a scheme and the rest; nil if there is no value.
    private static func splitScheme(
        _ values: [ArraySlice<UInt8>]
    ) throws(Problem) -> (scheme: ArraySlice<UInt8>, rest: ArraySlice<UInt8>)? {
        guard let value = values.first else { return nil }
        guard values.count == 1, let space = value.firstIndex(of: UInt8(ascii: " ")) else {
            throw refused
        }
        return (value[..<space], trimmed(value[space...]))
    }

    /// ZooKeeper's `digest` identity for `user:password`.
    private static func digestIdentity(_ pair: [UInt8]) throws(Problem) -> Identity {
        guard let text = String(validating: pair, as: UTF8.self),
            let colon = text.utf8.firstIndex(of: UInt8(ascii: ":")), colon > text.startIndex
        else { throw refused }
        return Identity(digestOf: pair)
    }
}
