package import Jute

// Who can read a znode.
extension [ACL] {
    /// Whether this ACL hides a value from some clients.
    package var protects: Bool { !AccessPolicy.allowsAnyone(.read, by: self) }

    package var namesRight: Bool { contains { $0.identity.isRight } }

    /// The entries that let clients read whom `other` may refuse.
    package func readers(beyond other: [ACL]) -> [ACL] {
        guard other.protects, self != other else { return [] }
        let known = Set(other.lazy.filter { $0.permissions.contains(.read) }.map(\.identity))
        return (isEmpty ? ACL.open : self).filter { entry in
            // Whoever has a right has the lower ones too.
            let implied = Right(entry.identity)?.included.map(\.identity) ?? [entry.identity]
            return entry.permissions.contains(.read) && known.isDisjoint(with: implied)
        }
    }

    /// The right to ask for, if this ACL refuses a permission: the one for the smallest subtree.
    package func missingRight(for permission: Permissions) -> Right? {
        filter { $0.permissions.contains(permission) }.compactMap { Right($0.identity) }.min {
            ($1.path.bytes.count, $0.included.count) < ($0.path.bytes.count, $1.included.count)
        }
    }
}
