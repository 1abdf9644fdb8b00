import APITypes
import Access
import JWT
import Jute
import Node
import Synchronization

/// Judges JWTs by the served access list. It checks the signature of each only once.
package final class JWTAuthenticator: Sendable {
    package let keys: KeyRefresher
    private let node: any NodeInterface
    private let access: CommittedAccessList
    private let cache: Mutex<TokenCache> = Mutex(TokenCache())

    init(_ node: any NodeInterface, _ access: CommittedAccessList, fetch: @escaping IssuerFetch) {
        self.node = node
        self.access = access
        keys = KeyRefresher(node, fetch: fetch)
    }

    /// Nil if the token is no JWT, or the ensemble trusts no issuer.
    func owner(of token: ArraySlice<UInt8>, proof: Principal.Proof) throws(Problem) -> Principal? {
        if let known = cache.withLock({ $0[proof] }) { return try currentPrincipal(known) }
        guard looksLikeJWT(token) else { return nil }
        // A node with an empty disk does not know the issuers yet.
        if !access.isTrusted, access.table.list != nil || node.servedZxid == .zero {
            throw Authenticator.unsynchronized
        }
        if access.issuers.issuers.isEmpty { return nil }
        return try verifyAndCache(proof) { terms throws(TokenRefusal) in
            try verify(Array(token), by: terms, now: node.wallClock)
        }
    }

    /// The owner of a JWT that was accepted earlier, with the rights that it has now.
    func currentPrincipal(_ principal: Principal) throws(Problem) -> Principal {
        try currentPrincipal(
            cache.withLock { $0[principal.proof] }
                ?? TokenCache.Entry(principal: principal, version: -1))
    }

    func hasExpired(_ issued: IssuedIdentity) -> Bool { issued.end <= node.wallClock }

    /// Ends the waits of expired tokens, and keeps the keys up to date.
    package func checkExpiryAndKeys() {
        if cache.withLock({ $0.takeDueExpiryCheck(now: node.wallClock) }) {
            node.waits.recheck(nil)
        }
        keys.startDueFetches(access.issuers)
    }

    private func currentPrincipal(_ entry: TokenCache.Entry) throws(Problem) -> Principal {
        guard let issued = entry.principal.issued else {
            preconditionFailure("only a JWT is judged here")
        }
        let now = node.wallClock
        if entry.version == access.version, now < issued.end { return entry.principal }
        return try verifyAndCache(entry.principal.proof) { terms throws(TokenRefusal) in
            try issued.token.verifiedAgain(by: terms, now: now)
        }
    }

    private func verifyAndCache(
        _ proof: Principal.Proof,
        _ check: ([TokenRequirements]) throws(TokenRefusal) -> VerifiedToken
    )
        throws(Problem) -> Principal
    {
        // The version is read first, so that a verdict cannot seem newer than it is.
        let version = access.version
        let registry = access.issuers
        do {
            let principal = registry.principal(of: try check(registry.terms), proof: proof)
            cache.withLock { $0.add(TokenCache.Entry(principal: principal, version: version)) }
            return principal
        } catch {
            let names = registry.issuers.filter { $0.terms.url == error.issuer }
            if names.count(where: { keys.requestFetch(error, of: $0) }) > 0 {
                throw Problem(
                    .nodeBehind,
                    "This node does not know the token's key, and is asking the issuer. Send the request again."
                )
            }
            var problem = Problem(.unauthenticated, error.reason)
            problem.members = [("check", error.check.rawValue)]
            // An administrator may just have changed these terms at another node.
            problem.isOfNewToken = [.issuer, .audience, .key].contains(error.check)
            throw problem
        }
    }
}
