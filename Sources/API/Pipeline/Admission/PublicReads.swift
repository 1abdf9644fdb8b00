import APITypes
import Access
import HTTPServer
import Routes

/// Admits the reads for which a client has no role, if all their paths are public.
///
/// - Source: docs/internals/trust.md, "Anonymous clients".
struct PublicReads: Sendable {
    let access: CommittedAccessList

    /// Whether a page of an unlisted origin may try a request, or the one that it asks about.
    func mayTry(_ head: HTTPRequestHead) -> Bool {
        guard [.get, .head, .options].contains(head.method), !access.publicSubtrees.isEmpty,
            let (place, _) = head.withRawPath(Resource.find)
        else { return false }
        return Resource.all[place].operations.contains { $0.traits.contains(.publishable) }
    }

    /// Returns whether the request is served because of public subtrees.
    @discardableResult
    func admit(_ match: MatchedRequest, _ credentials: inout Credentials) throws(Problem) -> Bool {
        let version = access.version
        let subtrees = access.publicSubtrees
        guard match.traits.contains(.publishable), !subtrees.isEmpty else { return false }
        let paths =
            if case .path(let path) = match.target { [path] } else {
                Array(try EventFilter(match.query).paths)
            }
        let foreign = paths.filter { credentials.role(at: $0) < .read }
        if foreign.isEmpty { return false }
        guard access.isTrusted else { throw Problem(.electing) }
        guard !match.query.contains("at"),
            foreign.allSatisfy({ subtrees.publicationZxid(of: $0) != nil })
        else {
            guard credentials.isForeignPage else { return false }
            throw Problem(
                .forbidden,
                "A page whose origin is not in http.cors.origins may read only the present values of public subtrees, even with a token."
            )
        }
        credentials.isAnonymous = true
        // In a request that also has paths of the client, `PublicSubtrees.isPublic` hides protected
        // znodes.
        if foreign.count == paths.count { credentials.identities = [] }
        credentials.areOutdated = { [own = credentials.areOutdated] in
            if own?() == true { return true }
            guard access.version != version else { return false }
            let present = access.publicSubtrees
            return foreign.contains { present.publicationZxid(of: $0) == nil }
        }
        return true
    }
}
