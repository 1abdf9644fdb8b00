package import APITypes
package import Access
package import Jute
package import ZnodeTree

/// What an owner may see of whole subtrees and of the past. An administrator sees everything.
package struct OwnerAccess {
    /// For each state of a subtree that an owner exports, imports or rolls back.
    package static let limits = SubtreeSurvey.Limits(znodes: 100_000, bytes: 32 << 20, levels: 100)
    package static let tooLarge = Problem(
        .tooLarge,
        "Only an administrator can do this with more than 100,000 znodes, 100 levels or 32 MiB.")
    static let hidden = Problem(
        .forbidden, "This concerns znodes that you do not own, or may not read.")

    private let isAdministrator: Bool
    private var access: ReadAccess

    package init(_ credentials: Credentials) {
        isAdministrator = credentials.role == .admin
        access = ReadAccess(credentials)
    }

    /// Whether the client may read the znode before and after the change, and in `tree`. That is enough
    /// to learn of the change, but not to get its values.
    package mutating func mayRead(_ change: Change, now tree: DataTree? = nil) -> Bool {
        isAdministrator
            || !SystemPath.isPrivate(change.path)
                && [change.znode.acl, change.replaced.acl, tree?.acl(of: change.path)].allSatisfy {
                    $0.map { access.allows($0) } != false
                }
    }

    package mutating func mayReadPast(of path: ZnodePath, by acls: PastACLs) -> Bool {
        isAdministrator || access.allowsPast(of: path, by: acls)
    }

    /// Refuses a subtree unless the client may read all of it, with the hashes of passwords in its ACLs.
    package static func requireSubtreeReadable(
        _ path: ZnodePath, in tree: DataTree, except: [ZnodePath] = [], _ credentials: Credentials
    )
        throws(Problem)
    {
        if credentials.role == .admin { return }
        let survey = SubtreeSurvey(path, in: tree, limits, except: except)
        try survey.requireReadable(by: credentials)
        guard survey.isWithinLimits else { throw tooLarge }
        for acl in survey.acls
        where !AccessPolicy.allows(.admin, to: credentials.identities, by: acl) {
            guard
                acl.allSatisfy({
                    $0.identity.scheme != "digest" || credentials.identities.contains($0.identity)
                })
            else {
                throw Problem(
                    .forbidden,
                    "An ACL has the passwords of others, which need the permission admin.",
                    path: path)
            }
        }
    }

    /// Refuses a subtree that the client does not own.
    package static func require(_ path: ZnodePath, _ credentials: Credentials) throws(Problem) {
        if credentials.role == .admin { return }
        try credentials.require(.owner, at: path)
        try SystemPath.requireOrdinary(path)
    }
}
