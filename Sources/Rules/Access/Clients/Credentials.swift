package import APITypes
package import Jute

/// Who a client is, as far as this node can tell.
package struct Credentials: Sendable {
    /// Why a client without credentials is no administrator, on a node that trusts its own user.
    package enum LocalDoubt: Sendable {
        case otherUser, unknownUser, forwarded

        package var explanation: String {
            let cause =
                switch self {
                case .otherUser: "Only the node's own Unix user needs no token."
                case .unknownUser: "The kernel does not tell whose connection this is."
                case .forwarded:
                    "A request that has passed a proxy, or uses HTTP/1.0, needs a token."
                }
            return cause
                + " The administrator's is in the file admin-token, in the node's data directory."
        }
    }

    /// The identities that are compared with ACLs: `ip` for the address, `digest` for each
    /// password, `x509` for the certificate, its rights, and `super` for an administrator with credentials.
    package var identities: [Identity]
    /// The owner of the client's token, or else of its certificate; nil for an anonymous client.
    package var principal: Principal?
    package var role: Role
    /// Set if the request is signed with the ensemble's secret. The answer is then signed too.
    package var proof: PeerProof?
    /// Whether the request comes from a member: its nonce is unused, and it has a member's
    /// certificate if one is required.
    package var isMember = false
    package var hasMemberCertificate = false
    /// Whether the request has a password or a short token, so that it passes the `BruteForceLimit`.
    package var areGuessable = false
    /// Whether the request is admitted only because a subtree is public.
    package var isAnonymous: Bool = false
    /// Whether a page of an unlisted origin has sent the request. Its credentials were not even read.
    package var isForeignPage: Bool
    package var localDoubt: LocalDoubt?
    /// See `ClientCounts`.
    package var countingSlot: Int16 = 0
    /// Whether the client no longer has the same rights; nil if they cannot change.
    package var areOutdated: (@Sendable () -> Bool)?
    /// `keyOwner`, if it was computed for an earlier request of the connection.
    package var knownKeyOwner: Digest?

    package init(
        identities: [Identity] = [], principal: Principal? = nil, role: Role = Role.none,
        isForeignPage: Bool = false
    ) {
        self.identities = identities
        self.principal = principal
        self.role = role
        self.isForeignPage = isForeignPage
    }

    /// Whether the client has sent credentials. If not, a refusal may have status 401 instead of
    /// 403. Status 401 asks the client for credentials.
    package var areGiven: Bool {
        principal != nil || identities.contains { $0.scheme != "ip" && !$0.isRight }
    }

    package var areOfMember: Bool { isMember || hasMemberCertificate }

    /// Makes the holder of a member's key an administrator, for one request. That gives it no new
    /// power, because a member can forward any write to its leader.
    package mutating func elevateMemberToAdmin() {
        assert(hasMemberCertificate, "only a member rescues")
        principal = Principal(name: "member:rescue", role: .admin, proof: .subject([]))
        role = .admin
        identities.append(Identity(scheme: "super", id: ""))
        knownKeyOwner = nil
    }

    package var hasPassword: Bool { identities.contains { $0.scheme == "digest" } }

    /// The identities without rights and secret parts: of a `digest` identity, only the user is left.
    package var publicIdentities: [Identity] {
        identities.filter { !$0.isRight }.map { identity in
            guard identity.scheme == "digest" else { return identity }
            let user = identity.id.utf8.prefix { $0 != UInt8(ascii: ":") }
            return Identity(scheme: "digest", id: String(decoding: user, as: UTF8.self))
        }
    }

    /// Refuses a client whose role is too low.
    ///
    /// - Throws: `unauthenticated` if the client has sent no credentials, otherwise `forbidden`.
    package func require(_ needed: Role) throws(Problem) {
        if role >= needed { return }
        if principal?.issued?.rules.isEmpty == true {
            throw Problem(
                .forbidden,
                "The token is valid, but no rule matches its claims. `aviary whoami` and /v1/whoami show them."
            )
        }
        let isUnlisted = principal == nil && identities.contains { $0.scheme == "x509" }
        let hint =
            isUnlisted
            ? "Your certificate has no line in http.tokens."
            : localDoubt?.explanation
                ?? (principal == nil || principal?.issued != nil
                    ? "See /v1/whoami."
                    : "See /v1/whoami. An administrator changes rights with `aviary access set`.")
        throw Problem(
            areGiven ? .forbidden : .unauthenticated,
            "This needs the role \(needed), and your role is \(role). \(hint)")
    }

    package func role(at path: ZnodePath) -> Role {
        guard let granted = principal?.role(at: path) else { return role }
        // ZooKeeper's super user raises the role of a token, but stays within its subtrees.
        return role == .admin && (granted > .none || principal?.subtree == nil) ? .admin : granted
    }

    /// The role for the history, and for the names and messages of writers. These are for colleagues, so
    /// the right of all clients to read is not enough.
    package var roleForAuthors: Role { principal == nil ? .owner : .read }

    package func maySeeAuthors(at path: ZnodePath) -> Bool { role(at: path) >= roleForAuthors }

    /// Refuses a path outside the subtrees in which the client has this role.
    package func require(_ needed: Role, at path: ZnodePath) throws(Problem) {
        if role(at: path) >= needed { return }
        try require(needed)
        let names = (subtrees(with: needed) ?? []).map { "\($0)" }.joined(separator: " and ")
        throw Problem(
            .forbidden,
            "This needs the role \(needed), and you may use only the subtree \(names) for that.",
            path: path
        )
    }

    /// Nil if the client has the role everywhere.
    package func subtrees(with needed: Role) -> [ZnodePath]? {
        role(at: .root) >= needed
            ? nil : principal?.grants.compactMap(\.subtree).filter { role(at: $0) >= needed }
    }
}
