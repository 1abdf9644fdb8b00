package import Jute

/// Checks the permissions of one client, and evaluates each ACL only once. This saves time, because
/// an ACL may have many entries, and thousands of znodes may share it.
package struct CachedAccessCheck: Sendable {
    private struct Question: Hashable, Sendable {
        /// The address of the ACL's array.
        var list: Int
        var permission: Permissions
    }

    private let identities: [Identity]
    private var verdicts: [Question: Bool] = [:]
    /// Keeps the arrays alive, so that their addresses are not reused.
    private var lists: [[ACL]] = []

    /// Made for the first ACL that is not open.
    private var client: AccessPolicy.Client?
    /// How many entries were evaluated, without the first entry of each ACL.
    private(set) var evaluatedEntries = 0

    /// Whether so many entries were evaluated that further checks are slow work.
    package var isSlow: Bool { evaluatedEntries > 2_000 }

    package init(for identities: [Identity]) {
        self.identities = identities
    }

    /// Whether the ACL is open, or allows the client by its only entry, as that of an idempotency key's
    /// record does. These cases need no tables.
    static func triviallyAllows(_ permission: Permissions, by acl: [ACL], _ identities: [Identity])
        -> Bool
    {
        if acl.isOpen { return true }
        // A node appends its identity for records last.
        return acl.count == 1 && identities.count <= 8 && acl[0].permissions.contains(permission)
            && acl[0].identity.scheme == "digest" && identities.reversed().contains(acl[0].identity)
    }

    package mutating func allows(_ permission: Permissions, by acl: [ACL]) -> Bool {
        if Self.triviallyAllows(permission, by: acl, identities) { return true }
        let client = client ?? AccessPolicy.Client(identities)
        self.client = client
        if client.isSuper { return true }
        let list = acl.withUnsafeBufferPointer { Int(bitPattern: $0.baseAddress) }
        let question = Question(list: list, permission: permission)
        if let known = verdicts[question] { return known }
        let verdict =
            AccessPolicy.allowsAnyone(permission, by: acl) || client.isAllowed(permission, by: acl)
        verdicts[question] = verdict
        lists.append(acl)
        evaluatedEntries += max(0, acl.count - 1)
        return verdict
    }
}
