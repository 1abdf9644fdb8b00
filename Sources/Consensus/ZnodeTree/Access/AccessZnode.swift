package import Jute

/// The znode with the ensemble's access list.
///
/// - Source: docs/internals/trust.md, "The access list".
package enum AccessZnode {
    /// Only the node's own writes of the list have this identity.
    package static let systemIdentity = Identity(scheme: "aviary", id: "access")
    /// No client of any version can give a znode this ACL, so it proves where the znode comes from.
    package static let acl: [ACL] = [ACL([], systemIdentity)]
}

extension DataTree {
    /// Whether access is replicated.
    package var hasAccessList: Bool { acl(of: SystemPath.access) == AccessZnode.acl }
}
