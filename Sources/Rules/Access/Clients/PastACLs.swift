package import Jute
package import ZnodeTree

/// The one rule for earlier values: they need every ACL that their path has had since. Otherwise a
/// deletion, or an ACL that was meant for a later value, would open them.
///
/// - Source: docs/internals/secrets.md, "Reading".
package struct PastACLs: Sendable {
    /// Only those that protect, the oldest first.
    package private(set) var all: [[ACL]] = []

    /// - Parameters:
    ///   - path: The path of the value.
    ///   - then: Its ACL at that moment.
    ///   - later: The ACLs that the path was given since, the oldest first.
    ///   - present: The present state.
    package init(of path: ZnodePath, then: [ACL], later: [[ACL]], present: borrowing DataTree) {
        add(then)
        for acl in later { add(acl) }
        if let now = present.acl(of: path) {
            add(now)
            return
        }
        // `aviary protect` would have covered this znode, if it had still existed. Other ACLs do not
        // count here, because ZooKeeper's clients keep open znodes in closed folders.
        let folder = present.aclForChild(of: path)
        if folder.namesRight, !all.contains(where: \.namesRight) { add(folder) }
    }

    private mutating func add(_ acl: [ACL]) {
        if acl.protects, acl != all.last { all.append(acl) }
    }

    package var protect: Bool { !all.isEmpty }

    /// The ACL with which a deleted znode returns; nil if none has protected it.
    package var newest: [ACL]? { all.last }
}
