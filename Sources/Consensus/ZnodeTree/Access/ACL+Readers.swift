package import Jute

// Who can read a znode.
extension [ACL] {
    /// Whether this ACL hides a value from some clients.
    package var protects: Bool { !AccessPolicy.allowsAnyone(.read, by: self) }

    package var namesRight: Bool { contains { $0.identity.isRight } }

    /// Whether deleting the znode needs the permission of this ACL too, and not only of its folder's.
    /// Otherwise any writer could remove a protection, and read the next value that is stored there.
    package var guardsDeletion: Bool {
        contains { $0.identity.isRight && $0.permissions.contains(.delete) }
    }

    /// Whether this is the top of a protection: a new znode at its path would not get this ACL.
    package func isTop(at path: ZnodePath) -> Bool { contains { Right($0.identity)?.path == path } }

    /// The entries that let clients read whom `other` may refuse.
    package func readers(beyond other: [ACL]) -> [ACL] {
        guard other.protects, self != other else { return [] }
        let known = Set(other.lazy.filter { $0.permissions.contains(.read) }.map(\.identity))
        return (isEmpty ? ACL.open : self).filter { entry in
            // A right includes the lower ones.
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

/// The protecting ACLs that were given after some moment, the oldest first.
package struct LaterACLs: Sendable {
    /// Those of a path itself.
    package var own: [[ACL]]
    /// Those that name a right, of the nearest folder above it that has got any.
    package var folder: [[ACL]]

    package init(own: [[ACL]] = [], folder: [[ACL]] = []) {
        (self.own, self.folder) = (own, folder)
    }

    package static func + (earlier: LaterACLs, later: LaterACLs) -> LaterACLs {
        LaterACLs(own: earlier.own + later.own, folder: earlier.folder + later.folder)
    }
}
