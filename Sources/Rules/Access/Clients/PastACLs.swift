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
    ///   - then: Its znode at that moment; nil if it had none.
    ///   - later: The ACLs that were given since.
    ///   - present: The present state.
    package init(
        of path: ZnodePath, then: ZnodeAttributes?, later: LaterACLs, present: borrowing DataTree
    ) {
        let now = present.find(path).map { present.attributes(of: $0) }
        if let then { add(then.acl) }
        for acl in later.own { add(acl) }
        if let now { add(now.acl) }
        guard let then, then.stat.czxid != now?.stat.czxid, !all.contains(where: \.namesRight)
        else { return }
        // `aviary protect` would have covered this znode, if it had still existed. Other ACLs do not
        // count here, because ZooKeeper's clients keep open znodes in closed folders.
        for acl in later.folder { add(acl) }
        if now == nil, case let folder = present.aclForChild(of: path), folder.namesRight {
            add(folder)
        }
    }

    private mutating func add(_ acl: [ACL]) {
        if acl.protects, acl != all.last { all.append(acl) }
    }

    package var protect: Bool { !all.isEmpty }

    /// The ACL with which a deleted znode returns; nil if none has protected it.
    package var newest: [ACL]? { all.last }
}
