import AviaryKit
import JSON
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

/// Says that a new znode at this path will not be protected.
func reportEndOfProtection(at path: String, isDone: Bool) {
    printNotice(
        "the protection of \(path) \(isDone ? "has ended" : "ends with this deletion"). Run `aviary protect` again before you store a secret there"
    )
}

/// The same for the rows of a preview.
func reportEndsOfProtection(among rows: [JSONValue]) {
    for row in rows where row["endsProtection"] == .bool(true) {
        reportEndOfProtection(at: row.previewLabel, isDone: false)
    }
}
