package import APITypes
import JSON
import Jute
import Replica
package import ZnodeTree

/// Who may use the ensemble, and who may be a member: the value of `/aviary/access`. All times are
/// milliseconds since 1970.
///
/// - Source: docs/internals/trust.md.
package struct AccessList: Equatable, Sendable {
    package var clients: ClientRegistry
    package var members: MemberRegistry
    /// What a new or restored member writes into its configuration.
    package var settings: [String: String]
    package var publicSubtrees: PublicSubtrees
    package var issuers: IssuerRegistry

    package init(
        clients: ClientRegistry = ClientRegistry(), members: MemberRegistry = MemberRegistry(),
        settings: [String: String] = [:], publicSubtrees: PublicSubtrees = PublicSubtrees(),
        issuers: IssuerRegistry = IssuerRegistry()
    ) {
        self.clients = clients
        self.members = members
        self.settings = settings
        self.publicSubtrees = publicSubtrees
        self.issuers = issuers
    }

    package static let maxBytes: Int = 768 << 10

    /// Call this before the credentials of the name are removed.
    ///
    /// - Returns: The ids of the open invitations that have ended.
    package mutating func endInvitations(of name: String, now: Int64) -> [String] {
        let before = members.openInvitations(at: now)
        let isAdministrator = clients.credentials.contains {
            $0.principal.name == name && $0.principal.role == .admin
        }
        members.endInvitations(of: name, isAdministrator: isAdministrator)
        if let rule = issuers.rules.first(where: { $0.name == name }), rule.isForAdministrators {
            members.endInvitations(ofIssuer: rule.issuer)
        }
        let left = Set(members.invitations.map(\.id))
        return before.map(\.id).filter { !left.contains($0) }
    }

    /// An administrator may do this because a key was stolen, so the issuer's invitations end.
    package mutating func trust(_ issuer: Issuer) throws(Problem) {
        try issuers.trust(issuer)
        members.endInvitations(ofIssuer: issuer.name)
    }

    /// Rules and tokens share their names, so that one command revokes either.
    package mutating func add(
        _ rule: ClaimRule, replacing: Bool, beside file: TokensFileEntries, now: Int64
    )
        throws(Problem)
    {
        if rule.name == "admin-token" || clients.names(at: .min, beside: file).contains(rule.name) {
            throw Problem(
                .nameExists,
                "A token has the name \(rule.name). Choose another name, or revoke that token.")
        }
        if replacing {
            _ = endInvitations(of: rule.name, now: now)
            _ = issuers.removeRule(rule.name)
        }
        try issuers.add(rule)
    }

    /// Takes back all access that a later state of the same ensemble no longer gives.
    package mutating func restrict(to later: AccessList) {
        clients.restrict(to: later.clients)
        issuers.restrict(to: later.issuers)
        publicSubtrees.withdraw { top, _ in later.publicSubtrees.publicationZxid(of: top) == nil }
        settings = SharedSettings.narrowed(settings, by: [later.settings])
    }

    /// Whether a later state of the same ensemble has taken back some of this access.
    package func grantsMore(than later: AccessList) -> Bool {
        var narrowed = self
        narrowed.restrict(to: later)
        // An issuer's keys change without any change of rights.
        return narrowed.clients.credentials != clients.credentials
            || narrowed.publicSubtrees != publicSubtrees || narrowed.settings != settings
            || narrowed.issuers.rules != issuers.rules
            || narrowed.issuers.issuers.map(\.name) != issuers.issuers.map(\.name)
    }

    /// Removes a rule, or the credentials of a name. A tokens file can give a name both.
    package mutating func revoke(_ name: String, beside file: TokensFileEntries) throws(Problem) {
        if issuers.removeRule(name) != nil, !clients.names(at: .min, beside: file).contains(name) {
            return
        }
        try clients.revoke(name, beside: file)
    }
}

extension AccessList {
    /// Nil if access is not replicated.
    package init?(in tree: DataTree) {
        guard tree.hasAccessList else { return nil }
        self.init(data: (tree.data(of: SystemPath.access) ?? nil) ?? [])
    }

    package init(data: [UInt8]) {
        // Only nodes write this value. If it is damaged nevertheless, it gives no rights.
        let json = (try? JSONParser.parse(data)) ?? .null
        self.init(
            clients: ClientRegistry(json), members: MemberRegistry(json),
            settings: json["settings"]?.strings ?? [:], publicSubtrees: PublicSubtrees(json),
            issuers: IssuerRegistry(json))
    }

    package var data: [UInt8] {
        JSONWriter.object { json in
            if !publicSubtrees.isEmpty || !issuers.issuers.isEmpty {
                publicSubtrees.write(to: &json)
                issuers.write(to: &json)
            }
            clients.write(to: &json)
            members.write(to: &json)
            json.member("settings", strings: settings)
        }
    }
}

/// 256 random bits as hex digits.
package func newSecret() -> String {
    (0..<4).map { _ in hexadecimal(UInt64.random(in: .min ... .max)) }.joined()
}

/// The form in which the access list keeps a secret.
package func storedHash(of secret: String) -> String {
    Digest.sha256(Array(secret.utf8)).hexadecimal
}
