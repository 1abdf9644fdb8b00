/// What an ACL entry of the scheme `right` names: a role for exactly one subtree, as in `read:/app/secrets`.
///
/// A client gets its rights as identities. So a check needs only the ACL, and not the znode's path.
///
/// - Source: docs/internals/secrets.md.
package struct Right: Hashable, Sendable {
    /// Each one includes those before it.
    package enum Role: String, CaseIterable, Sendable {
        case read, write, owner
    }

    package static let scheme: String = "right"
    /// The identity of an administrator, who has every right. No ACL can name it.
    package static let all: Identity = Identity(scheme: scheme, id: "admin")

    package let role: Role
    package let path: ZnodePath

    /// Nil for the root, where a right would protect nothing.
    package init?(_ role: Role, _ path: ZnodePath) {
        guard path.isValid, !path.isRoot else { return nil }
        (self.role, self.path) = (role, path)
    }

    /// Nil for another scheme, or a bad id.
    package init?(_ identity: Identity) {
        guard identity.isRight else { return nil }
        let parts = identity.id.utf8.split(
            separator: UInt8(ascii: ":"), maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2,
            let role = Role.allCases.first(where: { $0.rawValue.utf8.elementsEqual(parts[0]) })
        else { return nil }
        self.init(role, ZnodePath(bytes: Array(parts[1])))
    }

    package var identity: Identity {
        Identity(
            scheme: Self.scheme, id: "\(role):" + String(decoding: path.bytes, as: UTF8.self))
    }

    /// This right, and the lower ones for the same path.
    package var included: [Right] {
        (Role.allCases.prefix { $0 != role } + [role]).compactMap { Right($0, path) }
    }
}

extension Identity {
    package var isRight: Bool { scheme.utf8.count == 5 && scheme == Right.scheme }
}
