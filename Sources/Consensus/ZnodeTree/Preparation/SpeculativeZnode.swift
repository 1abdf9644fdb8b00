import Jute

/// The state of a znode after all outstanding changes. It has only the properties that are needed
/// to check requests and to compute the digest.
struct SpeculativeZnode: Sendable {
    var stat: StoredStat
    var numChildren: Int32
    /// -1 for null data.
    var dataLength: Int32
    var contentCRC: UInt32
    var acl: [ACL]
    var isSystem: Bool

    var digest: UInt64 {
        isSystem ? 0 : stat.digest(contentCRC: contentCRC)
    }

    var isEphemeral: Bool { DataTree.isEphemeral(owner: stat.ephemeralOwner) }
}

extension DataTree {
    func speculativeZnode(at path: ArraySlice<UInt8>) -> SpeculativeZnode? {
        guard let number = store.find(path) else { return nil }
        let record = store[number]
        return SpeculativeZnode(
            stat: record.stat, numChildren: Int32(record.childCount),
            dataLength: record.dataLength, contentCRC: record.contentCRC,
            acl: acls[record.acl], isSystem: record.flags.contains(.system))
    }
}
