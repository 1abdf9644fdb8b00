/// Everything about a new znode that can be computed without the tree.
struct NewZnode: Sendable {
    /// Without the ACL, the links and the reference to name and data.
    private(set) var record = ZnodeRecord()
    /// The same as `record.digest`. It is stored, so that the thread of a decoder computes it.
    let digest: UInt64

    /// - Parameters:
    ///   - path: The whole path.
    ///   - slash: The index of the last slash. A name must follow it.
    ///   - data: The data; nil if the znode has null instead of data.
    ///   - stat: The stat to store.
    ///   - hashSeed: The seed of the tree that gets the znode.
    init(
        _ path: UnsafeRawBufferPointer, slash: Int, data: UnsafeRawBufferPointer?,
        stat: StoredStat, hashSeed: UInt64
    ) {
        let isEphemeral = DataTree.isEphemeral(owner: stat.ephemeralOwner)
        record.flags = isEphemeral ? [.inUse, .ephemeral] : .inUse
        if ZnodeStore.isBelowZookeeper(path) { record.flags.insert(.system) }
        record.stat = stat
        record.hash = PathHash.hash(path, seed: hashSeed)
        record.nameLength = path.count - slash - 1
        record.dataLength = data.map { Int32($0.count) } ?? -1
        record.contentCRC = ZnodeStore.contentCRC(path: path, data: data)
        digest = record.digest
    }
}
