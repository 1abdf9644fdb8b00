import AviaryKit
import Jute

/// The ACLs that `aviary protect` gives to the znodes of a subtree.
struct Protection: Sendable {
    let top: ZnodePath
    /// For a withdrawal: the ACL of the top's folder, which is empty if the client cannot read it.
    var fallback: [ACLEntry]?

    private var entries: [ACLEntry] {
        [(Right.Role.read, [ACLEntry.Permission.read]), (.write, ACLEntry.Permission.allCases)]
            .compactMap { role, perms in
                Right(role, top).map {
                    ACLEntry(scheme: Right.scheme, id: $0.identity.id, perms: perms)
                }
            }
    }

    /// Nil if the znode's ACL is correct.
    func acl(for path: ZnodePath, replacing present: [ACLEntry]) -> [ACLEntry]? {
        let own = entries
        let others = present.filter { entry in !own.contains { $0.right == entry.right } }
        if let fallback {
            return others.count == present.count ? nil : others.isEmpty ? fallback : others
        }
        // The rights for other subtrees that contain this znode stay, so that protections nest.
        let wanted = others.filter { $0.right.map { path.isAtOrBelow($0.path) } == true } + own
        return wanted.count == present.count && wanted.allSatisfy(present.contains) ? nil : wanted
    }
}
