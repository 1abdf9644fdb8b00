package import Jute

/// Changes without transactions. They are for trees that are only compared or exported, such as an
/// earlier state, or a tree that a client has sent.
extension DataTree {
    /// The longest time to live, in milliseconds.
    package static var maxTTL: Int64 { ZnodeMode.maxTTL }

    /// Whether the names and data of the znodes use nearly all memory that a tree can have.
    package var isNearlyFull: Bool { store.isNearlyFull }

    /// Creates a znode, or replaces the data and the ACL of an existing one. Does not set the
    /// zxids, times and versions in its stat.
    ///
    /// - Parameters:
    ///   - path: A valid path.
    ///   - mode: The mode. If the znode exists, it must already have this mode.
    ///   - data: The data; nil if the znode has null instead of data.
    ///   - acl: The ACL. It may be empty, unlike in a transaction.
    /// - Returns: False if nothing was changed, because the parent is missing or is an ephemeral.
    @discardableResult
    @export(interface)
    package mutating func upsert(
        _ path: ZnodePath, _ mode: ZnodeMode, data: [UInt8]?, acl: [ACL]
    ) -> Bool {
        if let existing = find(path)?.number {
            replaceData(of: existing, path: path.bytes, with: data)
            setACLNumber(of: existing, to: acls.retain(acl))
            return true
        }
        return path.bytes.withUnsafeBytes { bytes in
            guard let (slash, parent) = parent(ofPath: bytes), slash + 1 < bytes.count,
                !store[parent].flags.contains(.ephemeral)
            else { return false }
            var stat = StoredStat()
            stat.ephemeralOwner = mode.owner
            data.withUnsafeBytes { data in
                _ = insert(
                    bytes, slash: slash, parent: parent, data: data, acl: acls.retain(acl),
                    stat: stat)
            }
            return true
        }
    }

    @export(interface)
    package mutating func replaceACL(of path: ZnodePath, with acl: [ACL]) {
        if let number = find(path)?.number { setACLNumber(of: number, to: acls.retain(acl)) }
    }

    /// Gives a znode the number of its next sequential child.
    @export(interface)
    package mutating func replaceCounter(of path: ZnodePath, with counter: Int32) {
        if let number = find(path)?.number { store[number].stat.cversion = counter }
    }

    /// Creates the missing ancestors of a path, so that `upsert` can create the znode. If an
    /// ancestor is an ephemeral, it becomes persistent, because an ephemeral cannot have children.
    @export(interface)
    package mutating func createAncestors(of path: ZnodePath) {
        guard let nearest = path.parent.flatMap(nearestZnode) else { return }
        if store[nearest.number].flags.contains(.ephemeral) {
            removeLeaf(nearest)
        } else if path.parent.flatMap(find) != nil {
            return
        }
        for ancestor in missingAncestors(of: path) {
            upsert(ancestor, .persistent, data: [], acl: [])
        }
    }

    @export(interface)
    package mutating func removeLeaf(_ znode: ZnodeID) {
        removeLeaf(znode.number)
    }
}

extension ZnodeMode {
    /// The value of `ephemeralOwner` in the stored stat.
    var owner: Int64 {
        switch self {
        case .persistent: 0
        case .ephemeral(let session): session.rawValue
        case .container: ZnodeMode.containerOwner
        case .ttl(let milliseconds): ZnodeMode.ephemeralOwner(ttl: milliseconds)
        }
    }
}
