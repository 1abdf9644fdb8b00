package import Jute

/// ZooKeeper's schemes and rules for access control, and the scheme `right`.
///
/// - Source: docs/internals/zookeeper/semantics.md, "Access control".
package enum AccessPolicy {
    /// Whether one of `identities` has a permission.
    ///
    /// - Parameters:
    ///   - permission: The permission to check; only one bit.
    ///   - identities: The identities of the connection, including its `ip`.
    ///   - acl: The ACL of the znode. An empty ACL allows everything.
    /// - Returns: False if the request must fail with `.noAuth`.
    package static func allows(
        _ permission: Permissions, to identities: [Identity], by acl: [ACL]
    ) -> Bool {
        allowsAnyone(permission, by: acl) || Client(identities).isAllowed(permission, by: acl)
    }

    static func allowsAnyone(_ permission: Permissions, by acl: [ACL]) -> Bool {
        acl.isEmpty
            || acl.contains { $0.permissions.contains(permission) && $0.identity.isAnyone }
    }

    /// The identities of a client, in the form in which they are compared with ACLs.
    struct Client: Sendable {
        let isSuper: Bool
        private let addresses: [IPAddress]
        /// A set, because both the client and the ACL can have a thousand identities.
        private let users: Set<Identity>
        private let isSASLSuper: Bool
        private let hasAllRights: Bool

        init(_ identities: [Identity]) {
            isSuper = identities.contains { $0.scheme == "super" }
            addresses = identities.filter { $0.scheme == "ip" }.compactMap { IPAddress($0.id) }
            users = Set(identities.lazy.filter { isAuthentication(scheme: $0.scheme) })
                .union(identities.compactMap(Right.init).flatMap(\.included).map(\.identity))
            hasAllRights = identities.contains(Right.all)
            isSASLSuper = users.contains(Identity(scheme: "sasl", id: "super"))
        }

        /// Whether the client is the super user, or has an identity with the permission.
        func isAllowed(_ permission: Permissions, by acl: [ACL]) -> Bool {
            if isSuper { return true }
            return acl.contains { entry in
                guard entry.permissions.contains(permission) else { return false }
                guard entry.identity.scheme == "ip" else {
                    return users.contains(entry.identity)
                        || isSASLSuper && entry.identity.scheme == "sasl"
                        || hasAllRights && entry.identity.isRight
                }
                guard let range = IPRange(entry.identity.id) else { return false }
                return addresses.contains { range.contains($0) }
            }
        }
    }

    /// The limits for the entries of an ACL: their number, and the total size of their ids. ACLs
    /// must be small, because each access compares all entries, and the history stores the ACL with
    /// each write. ZooKeeper limits only the size of the request.
    private static let maxEntries = 1_000
    private static let maxBytes = 16 << 10

    /// The ACL that a create or setACL stores. Repeated entries of the request are left out, and
    /// `auth` is replaced by the authenticated identities of the client.
    ///
    /// - Parameters:
    ///   - acl: The ACL in the request.
    ///   - identities: The identities of the connection.
    /// - Returns: The ACL to store.
    /// - Throws: `.invalidACL` for an empty or too large list, an unknown scheme, an id that its
    ///   scheme does not allow or that has a character above U+FFFF, and `auth` without an
    ///   authenticated identity.
    @export(interface)
    package static func resolve(
        _ acl: [ACL], for identities: [Identity]
    ) throws(ErrorCode) -> [ACL] {
        if acl == ACL.open || acl == ACL.ofKeyRecords { return acl }
        if acl == AccessZnode.acl, identities.contains(AccessZnode.systemIdentity) { return acl }
        guard !acl.isEmpty, acl.count <= Self.maxEntries,
            // Refuse a long scheme, because comparing text with many combining characters takes
            // seconds.
            acl.allSatisfy({ $0.identity.scheme.utf8.count <= 16 })
        else { throw .invalidACL }
        var resolved: [ACL] = []
        var seen: Set<ACL> = []
        for entry in acl where acl.count == 1 || seen.insert(entry).inserted {
            guard entry.identity.scheme == "auth" else {
                guard Self.isValid(entry.identity) else { throw .invalidACL }
                resolved.append(entry)
                continue
            }
            let authenticated = identities.filter { Self.isAuthentication(scheme: $0.scheme) }
            guard !authenticated.isEmpty else { throw .invalidACL }
            resolved += authenticated.map { ACL(entry.permissions, $0) }
        }
        guard resolved.reduce(0, { $0 + $1.identity.id.utf8.count }) <= Self.maxBytes,
            // ZooKeeper writes a character above U+FFFF in six bytes instead of four. It cannot read
            // them again, and a transaction could become too long for its own log.
            resolved.allSatisfy({ $0.identity.id.utf8.allSatisfy { $0 < 0xF0 } })
        else { throw .invalidACL }
        return resolved
    }

    private static func isAuthentication(scheme: String) -> Bool {
        scheme == "digest" || scheme == "x509" || scheme == "sasl"
    }

    private static func isValid(_ identity: Identity) -> Bool {
        switch identity.scheme {
        case "world": identity == .anyone
        case "digest": isNameWithHash(identity.id)
        case "ip": IPRange(identity.id) != nil
        case "x509": isDistinguishedName(identity.id)
        case "sasl": isKerberosName(identity.id)
        case Right.scheme: Right(identity) != nil
        default: false
        }
    }

    /// Whether the text has the form `user:hash`.
    private static func isNameWithHash(_ text: String) -> Bool {
        var (text, colon) = (text, UInt8(ascii: ":"))
        return text.withUTF8 { $0.count { $0 == colon } == 1 && $0.last != colon }
    }

    /// Whether the text has the form `CN=name,O=organization`: parts with a type and a value.
    private static func isDistinguishedName(_ text: String) -> Bool {
        var (isQuoted, isEscaped) = (false, false)
        let parts = text.utf8.split(omittingEmptySubsequences: false) { byte in
            if exchange(&isEscaped, with: false) { return false }
            isEscaped = byte == UInt8(ascii: "\\")
            if byte == UInt8(ascii: "\"") { isQuoted.toggle() }
            return byte == UInt8(ascii: ",") && !isQuoted
        }
        return parts.allSatisfy { part in
            let sides = part.split(
                separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
            return sides.count == 2
                && sides.allSatisfy { side in
                    side.contains { $0 != UInt8(ascii: " ") }
                }
        }
    }

    /// Whether the text has the form `service`, `user@REALM` or `service/host@REALM`.
    private static func isKerberosName(_ text: String) -> Bool {
        guard !text.isEmpty else { return false }
        let sides = text.utf8.split(
            separator: UInt8(ascii: "@"), omittingEmptySubsequences: false)
        if sides.count == 1 { return true }
        let slash = UInt8(ascii: "/")
        return sides.count == 2 && sides[0].count(where: { $0 == slash }) <= 1
            && !sides[1].contains(slash)
    }
}
