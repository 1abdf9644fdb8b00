import Basics

/// What an access control entry allows.
///
/// As in ZooKeeper, bits that have no meaning are stored and returned too.
package struct Permissions: OptionSet, Hashable, Sendable {
    package var rawValue: Int32

    @inlinable
    package init(rawValue: Int32) {
        self.rawValue = rawValue
    }

    package static let read = Permissions(rawValue: 1)
    package static let write = Permissions(rawValue: 2)
    package static let create = Permissions(rawValue: 4)
    package static let delete = Permissions(rawValue: 8)
    package static let admin = Permissions(rawValue: 16)
    package static let all = Permissions(rawValue: 31)
}

/// An identity: a scheme (`world`, `digest`, `ip`, …) and an id in the form of that scheme.
package struct Identity: Hashable, Sendable {
    package var scheme: String
    package var id: String

    package init(scheme: String, id: String) {
        self.scheme = scheme
        self.id = id
    }

    package static let anyone = Identity(scheme: "world", id: "anyone")

    /// Faster than `==`. The lengths keep long texts from being normalized.
    package var isAnyone: Bool {
        scheme.utf8.count == 5 && id.utf8.count == 6 && scheme == "world" && id == "anyone"
    }

    package static func == (one: Identity, other: Identity) -> Bool {
        one.id.hasSameBytes(as: other.id) && one.scheme.hasSameBytes(as: other.scheme)
    }

    package func hash(into hasher: inout Hasher) {
        var (scheme, id) = (scheme, id)
        scheme.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
        id.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
        hasher.combine(id.utf8.count)
    }

    package init(from reader: inout JuteReader) throws(JuteError) {
        scheme = try reader.readString()
        id = try reader.readString()
    }

    package func write(to writer: inout JuteWriter) {
        writer.write(string: scheme)
        writer.write(string: id)
    }
}

/// One access control entry. A znode has a list of them.
package struct ACL: Hashable, Sendable {
    package var permissions: Permissions
    package var identity: Identity

    package init(_ permissions: Permissions, _ identity: Identity) {
        self.permissions = permissions
        self.identity = identity
    }

    /// `world:anyone` with every permission.
    package static let open = [ACL(.all, .anyone)]
    /// In a request to create a znode: the leader gives it the ACL that its parent has at that moment.
    /// ZooKeeper and 0.9 refuse it.
    package static let inherited: [ACL] = [ACL(.all, Identity(scheme: "aviary", id: "above"))]
    /// See `IdempotencyKey.acl`. Each write of the clients contains it, so it is not parsed or
    /// encoded again.
    package static let ofKeyRecords: [ACL] = [
        ACL(.all, Identity(scheme: "digest", id: "aviary:records"))
    ]

    fileprivate static let encodedOfKeyRecords: [UInt8] = {
        var writer = JuteWriter()
        writer.write(vector: ofKeyRecords) { writer, entry in entry.write(to: &writer) }
        return writer.bytes
    }()

    package init(from reader: inout JuteReader) throws(JuteError) {
        permissions = Permissions(rawValue: try reader.readInt())
        // kazoo writes an empty string as null, for example the id of the scheme `auth`.
        identity = Identity(
            scheme: String(jute: try reader.readBuffer() ?? []),
            id: String(jute: try reader.readBuffer() ?? []))
    }

    package func write(to writer: inout JuteWriter) {
        writer.write(int: permissions.rawValue)
        identity.write(to: &writer)
    }
}

extension [ACL] {
    /// Identifies the array's storage. Valid as long as the array is in memory.
    package var address: UnsafePointer<ACL>? { withUnsafeBufferPointer { $0.baseAddress } }

    /// The same as `== ACL.open`, but compares no text for the two most frequent lists.
    package var isOpen: Bool { address != ACL.ofKeyRecords.address && self == ACL.open }

    /// The size of the entries in ZooKeeper's format. Each entry has three numbers of four bytes:
    /// the permissions, the length of the scheme and the length of the id.
    package var sizeBytes: Int {
        reduce(0) { $0 + 12 + $1.identity.scheme.utf8.count + $1.identity.id.utf8.count }
    }
}

extension JuteReader {
    package mutating func readACL() throws(JuteError) -> [ACL] {
        if skip(prefix: ACL.encodedOfKeyRecords) { return ACL.ofKeyRecords }
        // The shortest entry has the permissions and two empty strings, with 4 bytes each.
        return try readVector(minimumSize: 12, ACL.init(from:))
    }
}

extension JuteWriter {
    package mutating func write(acl: [ACL]) {
        if acl == ACL.ofKeyRecords { return write(raw: ACL.encodedOfKeyRecords) }
        write(vector: acl) { writer, entry in entry.write(to: &writer) }
    }
}
