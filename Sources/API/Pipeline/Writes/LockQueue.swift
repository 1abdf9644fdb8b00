package import Jute
package import ZnodeTree

/// What the clients in a queue compete for: a lock, or the leadership in an election.
package enum LockQueueKind: String, Sendable {
    case lock
    case election
}

/// The clients that compete for a lock or in an election. Each client has an ephemeral znode below
/// the znode of the lock: its *entry*. The entries have the same names as in kazoo, a Python client
/// for ZooKeeper (see `EntryName`).
///
/// The entry that was created first (with the lowest `czxid`) is first in the queue. The number at
/// the end of a name does not determine the order, because a ZooKeeper client can create a znode
/// with any number. If one transaction has created several entries, they are sorted by their whole
/// names.
package struct LockQueue: Sendable {
    package struct Contender: Equatable, Sendable {
        package var name: [UInt8]
        package var isShared: Bool
        package var stat: Stat
        /// The value of the entry. Nil if the client that asks is not allowed to read the value.
        /// Also nil if the values of earlier contenders are already too long for one answer.
        package var data: [UInt8]?
        /// The transaction that created the entry. Later contenders have a higher zxid, so other
        /// systems can use this zxid as a fencing token.
        package var czxid: Zxid { stat.czxid }
        /// For a request that waits. A ZooKeeper client may have given the entry a large value.
        package var withoutData: Contender { Contender(name: name, isShared: isShared, stat: stat) }
    }

    /// The contenders in the order of the queue, with the holders first. At most 10,000.
    package let contenders: [Contender]

    /// Finds the contenders of a lock or election.
    ///
    /// - Parameters:
    ///   - parent: The znode of the lock or election.
    ///   - tree: The committed state.
    ///   - mayRead: Whether the client is allowed to read the data of a znode with this ACL.
    package init(below parent: ZnodeID, in tree: DataTree, mayRead: ([ACL]) -> Bool) {
        var found: [(czxid: Zxid, index: Int, isShared: Bool, znode: ZnodeID)] = []
        tree.forEachChild(of: parent) { child in
            if let isShared = tree.withName(of: child, { EntryName.isShared($0) }) {
                // `forEachChild` visits the children in the order of their names, so `found.count`
                // is the position in this order.
                found.append((tree.stat(of: child).czxid, found.count, isShared, child))
            }
            return true
        }
        found.sort { ($0.czxid, $0.index) < ($1.czxid, $1.index) }
        var bytes = 0
        contenders = found.prefix(LockQueue.maxListed).map { _, _, isShared, znode in
            var contender = Contender(
                name: tree.name(of: znode), isShared: isShared, stat: tree.stat(of: znode))
            if bytes < LockQueue.maxDataBytes, mayRead(tree.acl(of: znode)) {
                let data = tree.data(of: znode) ?? []
                contender.data = data
                bytes += data.count
            }
            return contender
        }
    }

    private static let maxListed = 10_000
    /// When the values of the first contenders have this many bytes together, the values of the
    /// remaining contenders are left out of the answer.
    private static let maxDataBytes = 4 << 20

    /// Makes a random name for a new entry. ZooKeeper appends a number to it.
    package static func randomEntryPrefix(_ kind: EntryName.Kind, isShared: Bool) -> [UInt8] {
        var name: [UInt8] = []
        name.append(hexadecimal: .random(in: .min ... .max))
        name.append(hexadecimal: .random(in: .min ... .max))
        return EntryName.prefix(kind, isShared: isShared, id: name)
    }

    /// The contenders that hold the lock, and the contenders that wait for it. If the first
    /// contender has a shared lock, the shared contenders directly after it hold the lock too.
    package var parted: (holders: ArraySlice<Contender>, queue: ArraySlice<Contender>) {
        let sharing = contenders.prefix { $0.isShared }
        let holders = sharing.isEmpty ? contenders.prefix(1) : sharing
        return (holders, contenders[holders.endIndex...])
    }

    /// A hash of the contenders' values. The entity tag contains this hash, so the tag changes when
    /// a value changes. With a weaker hash, a contender could choose a value that hides a change.
    package var valuesHash: UInt64 {
        var hash = SHA256()
        for contender in contenders {
            let data = contender.data ?? []
            hash.update(withUnsafeBytes(of: UInt32(data.count).bigEndian) { Array($0) })
            hash.update(data)
        }
        return hash.finish().bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
}

/// The contenders that a client has to wait for before it gets the lock. They are only counted, not
/// listed, because there can be thousands.
package struct Blockers: Sendable {
    package private(set) var count = 0
    /// The last transaction of the tree in which the contenders were counted.
    package let zxid: Zxid
    /// The name of the newest of these contenders. The client has to wait at least until the znode
    /// with this name is deleted.
    package private(set) var last: [UInt8]?

    /// Counts the contenders.
    ///
    /// - Parameters:
    ///   - path: The path of the lock or election.
    ///   - tree: The committed state.
    ///   - isShared: Whether the client wants a shared lock. If so, it waits only for exclusive
    ///     contenders.
    ///   - own: The client's entry. Only earlier entries are counted. Nil if the client has no
    ///     entry yet: its new entry would be the last one.
    package init(
        at path: ZnodePath, in tree: DataTree, isShared: Bool, before own: LockQueue.Contender?
    ) {
        zxid = tree.lastApplied
        guard let parent = tree.find(path) else { return }
        var latest = Zxid.zero
        var blocker: ZnodeID?
        tree.forEachChild(of: parent) { child in
            guard let othersShare = tree.withName(of: child, { EntryName.isShared($0) }),
                !(isShared && othersShare)
            else { return true }
            let came = tree.stat(of: child).czxid
            if let own {
                let isEarlier =
                    came == own.czxid
                    ? tree.withName(of: child) { $0.lexicographicallyPrecedes(own.name) }
                    : came < own.czxid
                guard isEarlier else { return true }
            }
            count += 1
            if came >= latest {
                latest = came
                blocker = child
            }
            return true
        }
        last = blocker.map { tree.name(of: $0) }
    }
}

extension LockQueue.Contender {
    /// Finds an entry by its name; nil if there is none.
    ///
    /// - Parameters:
    ///   - name: The name of the entry's znode.
    ///   - path: The path of the lock or election.
    ///   - tree: The committed state.
    package init?(named name: [UInt8], at path: ZnodePath, in tree: DataTree) {
        guard let isShared = EntryName.isShared(name[...]),
            let znode = tree.find(path.appending(name))
        else { return nil }
        self.init(
            name: name, isShared: isShared, stat: tree.stat(of: znode), data: tree.data(of: znode))
    }

    /// Finds the shared or the exclusive entry of a session, according to `isShared`. If the
    /// session has several such entries, finds the oldest one.
    package init?(of session: SessionID, isShared: Bool, at path: ZnodePath, in tree: DataTree) {
        guard let parent = tree.find(path) else { return nil }
        let first = tree.ephemerals(of: session, below: parent)
            .filter { tree.withName(of: $0, { EntryName.isShared($0) }) == isShared }
            .min { one, other in
                let (earlier, later) = (tree.stat(of: one).czxid, tree.stat(of: other).czxid)
                return earlier == later
                    ? tree.name(of: one).precede(tree.name(of: other)) : earlier < later
            }
        guard let first else { return nil }
        self.init(named: tree.name(of: first), at: path, in: tree)
    }
}
