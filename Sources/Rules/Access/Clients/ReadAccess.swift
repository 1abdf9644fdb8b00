package import APITypes
package import Jute
import ZnodeTree

extension SystemPath {
    /// Refuses writes to the system's znodes.
    ///
    /// - Throws: `forbidden` for `/aviary`, `/zookeeper` and everything below them. The znodes
    ///   below `/zookeeper/quota` are allowed, because clients write them to set quotas.
    package static func checkWritable(_ path: ZnodePath) throws(Problem) {
        let isQuota = path.isAtOrBelow(quota) && path != quota
        guard path.isAtOrBelow(aviary) || (path.isAtOrBelow(zookeeper) && !isQuota) else { return }
        throw Problem(.forbidden, "This znode belongs to the system.", path: path)
    }

    /// Refuses all of the system's znodes, quotas included.
    package static func requireOrdinary(_ path: ZnodePath) throws(Problem) {
        if isHidden(path, from: .root) {
            throw Problem(.forbidden, "This znode belongs to the system.", path: path)
        }
    }

    /// Refuses subtrees that cannot be exported, imported or rolled back.
    ///
    /// - Throws: `forbidden` for the system's znodes. `/zookeeper/quota` and the znodes below it
    ///   are allowed.
    package static func checkTree(_ path: ZnodePath) throws(Problem) {
        if path != quota { try checkWritable(path) }
    }
}

extension Credentials {
    package func mayRead(_ acl: [ACL]) -> Bool {
        AccessPolicy.allows(.read, to: identities, by: acl)
    }

    /// Checks that the client has a permission on a znode.
    ///
    /// - Throws: The problem that `refusal` returns, if the ACL does not give the client the
    ///   permission. `forbidden` for a private znode of the system.
    package func check(
        _ permission: Permissions, on path: ZnodePath, _ acl: [ACL]
    ) throws(Problem) {
        if SystemPath.isPrivate(path) { throw Problem(.forbidden, path: path) }
        if AccessPolicy.allows(permission, to: identities, by: acl) { return }
        throw refusal(permission, by: acl, path)
    }

    /// The problem to report when an ACL does not give the client a permission.
    ///
    /// The problem is `unauthenticated` if the client has sent no credentials, and the ACL gives
    /// the permission to some user. Otherwise it is `forbidden`.
    package func refusal(
        _ permission: Permissions, by acl: [ACL], _ path: ZnodePath
    ) -> Problem {
        let credentialsHelp = acl.contains { entry in
            entry.permissions.contains(permission)
                && !["world", "ip"].contains(entry.identity.scheme)
        }
        return Problem(
            credentialsHelp && !areGiven ? .unauthenticated : .forbidden,
            namingRights(for: permission, by: [acl]).map { "An ACL refuses this. \($0)" },
            path: path)
    }

    /// A sentence with the rights that would open these ACLs. The public learns nothing of an ACL.
    package func namingRights(for permission: Permissions, by acls: [[ACL]]) -> String? {
        let rights = Set(acls.compactMap { $0.missingRight(for: permission)?.identity.id }).sorted()
        if rights.isEmpty || isAnonymous { return nil }
        return "You need the right\(rights.count > 1 ? "s" : "") \(rights.joined(separator: ", "))."
    }
}

/// Checks the read permissions of a request that reads many znodes.
package struct ReadAccess {
    private let credentials: Credentials
    private var access: CachedAccessCheck
    /// The last refusal. Znodes with the same ACL get the same refusal.
    private var refused: (acl: [ACL], code: ProblemCode)?

    package init(_ credentials: Credentials) {
        self.credentials = credentials
        access = CachedAccessCheck(for: credentials.identities)
    }

    package mutating func allows(_ acl: [ACL]) -> Bool { access.allows(.read, by: acl) }

    package mutating func allowsPast(of path: ZnodePath, by acls: PastACLs) -> Bool {
        acls.all.allSatisfy { allows($0) } && !SystemPath.isPrivate(path)
    }

    package mutating func refusal(
        by acl: [ACL], _ path: ZnodePath
    ) -> ProblemCode {
        if let refused, refused.acl == acl { return refused.code }
        let code = credentials.refusal(.read, by: acl, path).code
        refused = (acl, code)
        return code
    }
}
