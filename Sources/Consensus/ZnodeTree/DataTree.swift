package import Jute

/// The replicated state: znodes, their ACLs and the sessions. Only committed transactions change
/// it.
///
/// A copy of the tree is cheap, because it shares its memory pages with the original. When one of
/// the trees changes a page, only this page is copied. So the node can write a snapshot from a copy
/// while it applies transactions to the original.
///
/// - Source: docs/internals/zookeeper/semantics.md;
///   docs/internals/zookeeper/files.md, "Digest of a tree".
package struct DataTree: Sendable {
    package struct Options: Equatable, Sendable {
        /// Whether znodes can have a TTL (ZooKeeper's `extendedTypesEnabled`).
        package var extendedTypes = true
        /// The seed of the path index. Random in production; fixed if runs must be repeatable.
        package var hashSeed: UInt64 = 0x5EED
        /// The largest number of memory chunks for names and data. A chunk has 64 KiB, but a value
        /// of 16 KiB or more has its own chunk. Near the limit, the leader refuses writes that make
        /// the tree larger.
        package var chunkLimit = PayloadArena.maxChunks

        package init() {}
    }

    package let options: Options
    /// The zxid of the last transaction in the tree. If a snapshot was loaded and no transaction
    /// was applied yet, it is the zxid of the snapshot.
    package var lastApplied = Zxid.zero
    /// No later transaction has given a client's znode another ACL than the open one.
    package internal(set) var lastProtection: Zxid = .zero
    /// The sum of the digests of all znodes, as in version 2 of ZooKeeper's digest.
    package internal(set) var digest: UInt64 = 0

    var store: ZnodeStore
    var acls = ACLTable()
    var sessionTable = SessionTable()
    /// Containers and znodes with a TTL.
    var sweepable = NumberSet()
    /// Subtrees with a quota. A quota for the root is ignored.
    var quotas = SubtreeTable<Void>()

    /// The tree of a new ensemble, with the built-in znodes.
    @export(interface)
    package init(options: Options = Options()) {
        self.init(bareRootWith: options)
        insertBuiltIn(SystemPath.zookeeper, acl: ACLTable.open)
        insertBuiltIn(SystemPath.quota, acl: ACLTable.open)
        insertConfig()
    }

    /// A tree with only a root, to be filled from a snapshot.
    init(bareRootWith options: Options) {
        self.options = options
        store = ZnodeStore(seed: options.hashSeed, chunkLimit: options.chunkLimit)
        store[ZnodeStore.root].acl = ACLTable.open
        digest = store[ZnodeStore.root].digest
    }

    /// Writes the configuration into `/zookeeper/config`.
    ///
    /// Each server does this itself, without a transaction. The digest does not include this znode.
    ///
    /// - Parameters:
    ///   - text: The configuration as ZooKeeper prints it.
    ///   - mzxid: The version of the configuration.
    ///   - mtime: The wall clock, in milliseconds since 1970.
    /// - Source: docs/internals/zookeeper/semantics.md, "Built-in znodes".
    @export(interface)
    package mutating func setConfig(text: [UInt8], mzxid: Zxid = .zero, mtime: Int64) {
        if store.find(Self.configPath[...]) == nil { insertConfig() }
        guard let number = store.find(Self.configPath[...]) else { return }
        replaceData(of: number, path: Self.configPath, with: text)
        store[number].stat.version = -1
        store[number].stat.mzxid = mzxid.rawValue
        store[number].stat.mtime = mtime
    }

    static let configPath = SystemPath.config.bytes

    private mutating func insertConfig() {
        guard let number = insertBuiltIn(SystemPath.config, acl: ACLTable.config) else { return }
        acls.retain(number: ACLTable.config)
        store[number].stat.aversion = -1
    }

    @discardableResult
    private mutating func insertBuiltIn(_ path: ZnodePath, acl: UInt32) -> UInt32? {
        path.bytes.withUnsafeBytes { path in
            guard let (slash, parent) = parent(ofPath: path) else { return nil }
            let empty = UnsafeRawBufferPointer(start: nil, count: 0)
            return insert(
                path, slash: slash, parent: parent, data: empty, acl: acl, stat: StoredStat())
        }
    }

    /// The index of the last slash of a path, and the record of the parent, if the parent exists.
    func parent(ofPath path: UnsafeRawBufferPointer) -> (slash: Int, parent: UInt32)? {
        guard let slash = path.lastSlash,
            let parent = store.find(UnsafeRawBufferPointer(rebasing: path[..<slash])),
            // `/` and the empty path both mean the root, but `//a` is not a child of the root.
            slash == 0 || parent != ZnodeStore.root
        else { return nil }
        return (slash, parent)
    }

    // MARK: Changing znodes together with digest, sessions and quotas

    /// Adds a znode. The caller must also call `acls.retain` for the ACL, and update the stat of
    /// the parent.
    @discardableResult
    mutating func insert(
        _ path: UnsafeRawBufferPointer, slash: Int, parent: UInt32, data: UnsafeRawBufferPointer?,
        acl: UInt32, stat: StoredStat
    ) -> UInt32 {
        let znode = NewZnode(path, slash: slash, data: data, stat: stat, hashSeed: options.hashSeed)
        return insert(znode, path, data: data, parent: parent, acl: acl, isInOrder: false)
    }

    /// The same for a znode that is already prepared. See `ZnodeStore.insert` for `isInOrder`.
    mutating func insert(
        _ znode: NewZnode, _ path: UnsafeRawBufferPointer, data: UnsafeRawBufferPointer?,
        parent: UInt32, acl: UInt32, isInOrder: Bool
    ) -> UInt32 {
        var record = znode.record
        (record.parent, record.acl) = (parent, acl)
        let number = store.insert(record, path: path, data: data, isInOrder: isInOrder)
        digest &+= znode.digest
        if record.flags.contains(.ephemeral) {
            sessionTable.linkEphemeral(number, pathLength: path.count, in: &store)
        } else if record.stat.ephemeralOwner != 0 {
            sweepable.insert(number)
        }
        return number
    }

    /// Removes a znode without children. The caller must update the parent's stat.
    mutating func removeLeaf(_ number: UInt32) {
        let record = store[number]
        digest &-= record.digest
        if record.flags.contains(.ephemeral) {
            sessionTable.unlinkEphemeral(
                number, pathLength: store.pathLength(of: number), in: &store)
            // The record of an ephemeral uses the bytes of `children` and `childCount` for other
            // links. Clear them, because `store.remove` needs a record without children.
            store[number].flags.remove(.ephemeral)
            store[number].children = ZnodeRecord.none
            store[number].childCount = 0
        }
        acls.release(record.acl)
        sweepable.remove(number)
        if !quotas.isEmpty { updateQuotaForRemoval(of: number) }
        store.remove(number)
    }

    mutating func replaceData(
        of number: UInt32, path: [UInt8], with data: [UInt8]?,
        and change: (inout ZnodeRecord) -> Void = { _ in }
    ) {
        digest &-= store[number].digest
        let canonical = number == ZnodeStore.root ? [] : path
        canonical.withUnsafeBytes { path in
            data.withUnsafeBytes { data in
                store.replaceData(of: number, path: path, with: data)
            }
        }
        change(&store[number])
        digest &+= store[number].digest
    }

    /// Changes a record and updates the digest.
    mutating func updateRecord(_ number: UInt32, _ body: (inout ZnodeRecord) -> Void) {
        digest &-= store[number].digest
        body(&store[number])
        digest &+= store[number].digest
    }

    /// Whether the value of `ephemeralOwner` is a session. A value that encodes a TTL is not a
    /// session, even if extended types are off.
    static func isEphemeral(owner: Int64) -> Bool {
        owner != 0 && owner != ZnodeMode.containerOwner && ZnodeMode.ttl(ofOwner: owner) == nil
    }
}

extension Optional where Wrapped == [UInt8] {
    func withUnsafeBytes<Result>(_ body: (UnsafeRawBufferPointer?) -> Result) -> Result {
        guard let bytes = self else { return body(nil) }
        return bytes.withUnsafeBytes { body($0) }
    }
}
