package import APITypes
package import Access
package import HTTPServer
import Jute
import Logging
import Node
import PeerTransport
import Replica
package import Routes
import Synchronization

/// Decides who may ask what, how often, and with how much memory.
package final class AdmissionControl: Sendable {
    private let context: GatewayContext
    package let gate: OriginCheck
    package let authenticator: Authenticator
    private let publicReads: PublicReads
    private let nonces = ReplayGuard()
    package let budget: RequestBudget
    package let rateLimit: RateLimit
    private let logger: Logger
    private let hasReportedUnknownUser: Atomic<Bool> = Atomic(false)

    init(_ context: GatewayContext, logger: Logger) {
        let options = context.options
        self.logger = logger
        self.context = context
        publicReads = PublicReads(access: context.access)
        budget = RequestBudget(options.budget)
        gate = OriginCheck(hosts: options.hosts, origins: options.origins, hasTLS: options.hasTLS)
        authenticator = context.authenticator
        rateLimit = RateLimit(perSecond: options.access.requestsPerSecond)
    }

    /// Like `admit`, and counts a refused request for `http.rate.max`. With `countsIfAdmitted`,
    /// also counts an admitted one.
    package func admit(
        _ head: HTTPRequestHead, _ credentials: inout Credentials, countsIfAdmitted: Bool
    ) throws(Problem) -> MatchedRequest {
        let match: MatchedRequest
        do {
            match = try admit(head, &credentials)
        } catch {
            try rateLimit.admit(head, credentials)
            throw error
        }
        let isExempt =
            match.traits.contains(.essential) && head.byteCount <= RequestBudget.smallBytes
        if countsIfAdmitted, !isExempt { try rateLimit.admit(head, credentials) }
        return match
    }

    /// Decides whether a client may send a request. This is the only check of roles, except for the
    /// requests that an administrator may send in the place of a session's owner.
    ///
    /// - Parameters:
    ///   - head: The head of the request.
    ///   - credentials: Set once the client is identified, so that later refusals are logged with
    ///     its name.
    /// - Returns: What the request asks for.
    /// - Throws: The problems of `OriginCheck`, `Authenticator`, `MatchedRequest` and
    ///   `Credentials`.
    private func admit(
        _ head: HTTPRequestHead, _ credentials: inout Credentials
    ) throws(Problem) -> MatchedRequest {
        // This comes first, because a refusal of the credentials would end the client's call.
        if context.ensembleHeaders.isForOther(head) {
            try gate.checkHost(head)
            throw Problem(.otherEnsemble)
        }
        credentials = try identifyClient(head)
        checkProof(head, &credentials)
        let match = try MatchedRequest(head)
        if credentials.areOfMember, match.traits.contains(.forMembers) { return match }
        if credentials.hasMemberCertificate, match.traits.contains(.forRescues),
            context.options.management != nil
        {
            credentials.elevateMemberToAdmin()
        }
        do {
            try requireRole(for: match, head, credentials)
        } catch {
            if try publicReads.admit(match, &credentials) { return match }
            if let doubt = credentials.localDoubt, doubt == .unknownUser,
                !hasReportedUnknownUser.exchange(true, ordering: .relaxed)
            {
                logger.warning("a request without a token was refused. \(doubt.explanation)")
            }
            throw error
        }
        if match.traits.contains(.severalPaths) { try publicReads.admit(match, &credentials) }
        return match
    }

    @inline(__always) private func requireRole(
        for match: MatchedRequest, _ head: HTTPRequestHead, _ credentials: Credentials
    ) throws(Problem) {
        let isLooking = match.traits.contains(.document) ? try match.query.flag("dryRun") : false
        let role = isLooking ? .read : match.operation?.role ?? .none
        try credentials.require(role)
        // Even a read could otherwise push the earlier lines out of the audit log.
        if match.operation?.traits.contains(.audited) == true { try gate.checkOrigin(head) }
        if case .path(let path) = match.target {
            try credentials.require(role, at: path)
        }
    }

    /// What `identifyClient` has found for an earlier request of a connection, and what this depends on.
    private final class CachedIdentity: Sendable {
        typealias IdentityDependencies = (method: HTTPMethod, hosts: Int, principals: Int)

        /// These values change from one request of a client to the next. `identifyClient` must not
        /// read them.
        private static let varyingFields: [StaticString] = [
            "Idempotency-Key", "Content-Length", "If-None-Match", "If-Match", "Aviary-Min-Zxid",
            "Request-Timeout",
        ]

        let credentials: Credentials
        private let headers: HTTPHeaders
        private let dependencies: IdentityDependencies
        /// When the JWT expires.
        private let end: Int64?

        init(credentials: Credentials, headers: HTTPHeaders, dependencies: IdentityDependencies) {
            self.credentials = credentials
            self.headers = headers
            self.dependencies = dependencies
            end = credentials.principal?.issued?.end
        }

        func isValid(
            for request: RequestContext, _ dependencies: IdentityDependencies,
            at context: GatewayContext
        ) -> Bool {
            self.dependencies == dependencies && end.map { context.node.wallClock < $0 } != false
                && (headers.isCopy(of: request.headers)
                    || headers.equals(request.headers, apartFromValuesOf: Self.varyingFields))
        }
    }

    /// Checks the host and the origin, and identifies the client. The same fields give the same result,
    /// until the tokens or the members change.
    private func identifyClient(_ head: HTTPRequestHead) throws(Problem) -> Credentials {
        let dependencies = (head.method, gate.version, authenticator.version)
        if let known = head.context.note as? CachedIdentity,
            known.isValid(for: head.context, dependencies, at: context)
        {
            return known.credentials
        }
        // This result is not kept, because the next request may be for another resource.
        if head.headers.contains("Origin"), case let traits = Resource.traits(of: head),
            traits.contains(.file)
        {
            // The dashboard's policy names the members, so its files need one of this server's names.
            if !traits.contains(.anyOrigin) { try gate.checkHost(head) }
            return Credentials()
        }
        let isForeign = head.headers.contains("Origin") && gate.isForeign(head)
        if isForeign, publicReads.mayTry(head) { return Credentials(isForeignPage: true) }
        try gate.check(head)
        // An old browser does not say that a page has sent its read.
        if isForeign, !context.access.publicSubtrees.isEmpty { try gate.checkOrigin(head) }
        // Before the request of a web page, a browser sends a *preflight request* with OPTIONS. A
        // preflight request has no credentials.
        if head.method == .options { return Credentials() }
        var credentials = try authenticator.identify(head)
        if let name = credentials.principal?.knownName {
            credentials.countingSlot = context.clientCounts.slot(of: name)
        }
        if head.headers.contains("Idempotency-Key") {
            credentials.knownKeyOwner = credentials.keyOwner
        }
        if !credentials.areGuessable, !isForeign {
            head.context.note = CachedIdentity(
                credentials: credentials, headers: head.headers, dependencies: dependencies)
        }
        return credentials
    }

    /// Checks whether the request is signed by another member.
    private func checkProof(_ head: HTTPRequestHead, _ credentials: inout Credentials) {
        guard let header = head.headers[PeerProof.header],
            let proof = PeerProof(
                request: header, for: head.rawTarget, at: context.node.id,
                keys: context.node.served.secrets)
        else { return }
        credentials.proof = proof
        let needsCertificate =
            context.options.hasTLS && context.options.cluster.tls?.acceptsPlain == false
        credentials.isMember =
            (credentials.hasMemberCertificate || !needsCertificate)
            && nonces.accept(proof, now: context.node.wallClock)
    }
}
