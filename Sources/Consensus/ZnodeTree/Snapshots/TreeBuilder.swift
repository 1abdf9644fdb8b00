import Glibc
package import Jute

/// The second step of loading a snapshot: adds the batches of a `SnapshotDecoder` to a new tree.
package struct TreeBuilder: Sendable {
    private enum Phase: Sendable {
        case building, complete, failed
    }

    private var tree: DataTree
    private var phase = Phase.building
    /// Maps the numbers of ACLs in the snapshot to their numbers in the tree.
    private var aclNumbers: [Int64: UInt32] = [:]
    /// The znode that was read last, as long as the znodes come in order: each one before its
    /// children, and siblings sorted by name. Aviary writes its snapshots in this order. Such znodes
    /// need no search, so the index of the paths is built only at the end, which is much faster.
    private var previous: UInt32? = ZnodeStore.root
    private var previousPath: [UInt8] = []

    /// - Parameter options: The same options that the decoder has.
    @export(interface)
    package init(options: DataTree.Options) {
        tree = DataTree(bareRootWith: options)
    }

    /// Adds the next batch.
    ///
    /// - Returns: Whether the snapshot is complete, and how many bytes follow it.
    /// - Throws: The first error in the snapshot.
    @export(interface)
    package mutating func add(
        _ batch: SnapshotBatch
    ) throws(SnapshotError) -> SnapshotLoader.Progress {
        guard phase == .building else { throw .notExpectingMore }
        // If an error is thrown, the phase stays `failed`.
        phase = .failed
        try batch.bytes.span.withUnsafeBytes { bytes throws(SnapshotError) in
            for record in batch.records { try add(record, bytes) }
        }
        let progress = try batch.end.get()
        phase = progress == .needsMore ? .building : .complete
        return progress
    }

    /// The tree, after `add` has returned `complete`.
    ///
    /// - Parameter lastApplied: The zxid of the snapshot.
    /// - Returns: The tree. Data that snapshots do not contain, such as quotas, are computed.
    /// - Throws: `.incomplete` if the end has not been read.
    @export(interface)
    package consuming func finish(lastApplied: Zxid) throws(SnapshotError) -> DataTree {
        guard case .complete = phase else { throw .incomplete }
        endSortedInsertion()
        for number in aclNumbers.values { tree.acls.release(number) }
        tree.restoreQuotas()
        (tree.lastApplied, tree.lastProtection) = (lastApplied, lastApplied)
        return tree
    }

    private mutating func add(
        _ record: SnapshotBatch.Record, _ bytes: UnsafeRawBufferPointer
    ) throws(SnapshotError) {
        switch record {
        case .session(let session, let timeoutMs):
            tree.sessionTable.open(session, timeoutMs: timeoutMs)
        case .acl(let id, let acl):
            if let replaced = aclNumbers.updateValue(tree.acls.retain(acl), forKey: id) {
                tree.acls.release(replaced)
            }
        case .root(let data, let aclID, let stat):
            let acl = aclNumber(aclID)
            tree.replaceData(of: ZnodeStore.root, path: [], with: data)
            tree.updateRecord(ZnodeStore.root) { ($0.stat, $0.acl) = (stat, acl) }
            tree.acls.retain(number: acl)
        case .znode(let znode, let path, let data, let aclID):
            let acl = aclNumber(aclID)
            try insert(znode, bytes.part(path), data: data.map(bytes.part), acl: acl)
            tree.acls.retain(number: acl)
        }
    }

    /// Finds the number that an ACL of the snapshot has in the tree.
    ///
    /// ZooKeeper writes all ACLs to the snapshot before the znodes. If a transaction gives a znode
    /// a new ACL between these two steps, the snapshot does not contain this ACL. Until the log is
    /// applied, the znode has an ACL that allows nothing.
    private mutating func aclNumber(_ id: Int64) -> UInt32 {
        if id == -1 { return ACLTable.open }
        if let known = aclNumbers[id] { return known }
        let number = tree.acls.retain([ACL([], .anyone)])
        aclNumbers[id] = number
        return number
    }

    /// The parent of a path that continues the order; nil for any other path.
    private func parentIfSorted(of path: UnsafeRawBufferPointer, slash: Int) -> UInt32? {
        guard var sibling = previous, slash <= previousPath.count, let start = path.baseAddress,
            memcmp(previousPath, start, slash) == 0
        else { return nil }
        if slash == previousPath.count { return sibling }
        // Go up from the previous znode, to the child of the new znode's parent.
        var slashOfSibling = previousPath.count - tree.store[sibling].nameLength - 1
        while slashOfSibling > slash {
            sibling = tree.store[sibling].parent
            slashOfSibling -= tree.store[sibling].nameLength + 1
        }
        let name = UnsafeRawBufferPointer(rebasing: path[(slash + 1)...])
        guard slashOfSibling == slash, NameOrder.isLess(tree.store.name(of: sibling), name) else {
            return nil
        }
        return tree.store[sibling].parent
    }

    private mutating func endSortedInsertion() {
        if previous.take() != nil { tree.store.buildIndex() }
    }

    private mutating func insert(
        _ znode: NewZnode, _ path: UnsafeRawBufferPointer, data: UnsafeRawBufferPointer?,
        acl: UInt32
    ) throws(SnapshotError) {
        var named: ZnodePath { ZnodePath(bytes: Array(path)) }
        let inOrder = parentIfSorted(of: path, slash: path.count - znode.record.nameLength - 1)
        if inOrder == nil {
            endSortedInsertion()
            guard tree.store.find(path) == nil else { throw .repeatedPath(named) }
        }
        guard let parent = inOrder ?? tree.parent(ofPath: path)?.parent else {
            throw .badPath(named)
        }
        guard !tree.store[parent].flags.contains(.ephemeral) else { throw .ephemeralParent(named) }
        let number = tree.insert(
            znode, path, data: data, parent: parent, acl: acl, isInOrder: inOrder != nil)
        guard inOrder != nil else { return }
        previous = number
        previousPath.removeAll(keepingCapacity: true)
        previousPath.append(bytes: path)
    }
}
