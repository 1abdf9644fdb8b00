package import Jute

/// Identifies a znode in a tree. It is valid until the tree is changed.
package struct ZnodeID: Hashable, Sendable {
    let number: UInt32
}

extension DataTree {
    /// The znode at a path. The empty path and `/` are the root.
    package func find(_ path: ZnodePath) -> ZnodeID? {
        store.find(path.bytes[...]).map(ZnodeID.init(number:))
    }

    // MARK: By path

    package func stat(of path: ZnodePath) -> Stat? {
        find(path).map { stat(of: $0) }
    }

    /// The data of a znode. The outer nil means that the znode does not exist. The inner nil means
    /// that the znode has null instead of data.
    package func data(of path: ZnodePath) -> [UInt8]?? {
        find(path).map { data(of: $0) }
    }

    package func acl(of path: ZnodePath) -> [ACL]? {
        find(path).map { acl(of: $0) }
    }

    // MARK: By id

    package func stat(of znode: ZnodeID) -> Stat {
        let record = store[znode.number]
        let mode = ZnodeMode(
            owner: record.stat.ephemeralOwner, extendedTypes: options.extendedTypes)
        return Stat(
            stored: record.stat, mode: mode, dataLength: record.dataLength,
            numChildren: Int32(record.childCount))
    }

    /// The stat in the form that the digest and snapshots use.
    package func storedStat(of znode: ZnodeID) -> StoredStat {
        store[znode.number].stat
    }

    package func mode(of znode: ZnodeID) -> ZnodeMode {
        ZnodeMode(
            owner: store[znode.number].stat.ephemeralOwner, extendedTypes: options.extendedTypes)
    }

    package func acl(of znode: ZnodeID) -> [ACL] {
        acls[store[znode.number].acl]
    }

    package func attributes(of znode: ZnodeID) -> ZnodeAttributes {
        ZnodeAttributes(stat: stat(of: znode), mode: mode(of: znode), acl: acl(of: znode))
    }

    /// The path; `/` for the root.
    package func path(of znode: ZnodeID) -> ZnodePath {
        znode.number == ZnodeStore.root
            ? .root : ZnodePath(bytes: store.path(of: znode.number))
    }

    /// The last component of the path; empty for the root.
    package func name(of znode: ZnodeID) -> [UInt8] {
        Array(store.name(of: znode.number))
    }

    package func data(of znode: ZnodeID) -> [UInt8]? {
        store.data(of: znode.number).map { Array($0) }
    }

    /// Reads data without a copy.
    ///
    /// - Parameters:
    ///   - znode: The znode.
    ///   - body: Called with the data, or with nil if the znode has null instead of data. The bytes
    ///     are valid only until `body` returns.
    /// - Returns: The result of `body`.
    /// - Throws: The errors of `body`.
    package func withData<Result, Failure>(
        of znode: ZnodeID, _ body: (UnsafeRawBufferPointer?) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        defer { extendLifetime(self) }
        return try body(store.data(of: znode.number))
    }

    /// Reads a name without a copy.
    ///
    /// - Parameters:
    ///   - znode: The znode.
    ///   - body: Called with the last component of the path. The bytes are valid only until `body`
    ///     returns.
    /// - Returns: The result of `body`.
    package func withName<Result>(
        of znode: ZnodeID, _ body: (UnsafeRawBufferPointer) throws -> Result
    ) rethrows -> Result {
        try withExtendedLifetime(self) { try body(store.name(of: znode.number)) }
    }

    /// Visits children in the order of their names' bytes.
    ///
    /// - Parameters:
    ///   - znode: The parent.
    ///   - name: Only children after this name are visited; nil for all.
    ///   - body: Called for each child. Returns whether to continue.
    package func forEachChild(
        of znode: ZnodeID, after name: [UInt8]? = nil, _ body: (ZnodeID) throws -> Bool
    ) rethrows {
        var cursor = name.withUnsafeBytes {
            ZnodeStore.ChildCursor(of: znode.number, after: $0, in: store)
        }
        while let child = cursor.next(in: store) {
            guard try body(ZnodeID(number: child)) else { return }
        }
    }

    /// Visits everything below a znode, then the znode itself: children before their parents, and
    /// siblings in the order of their names' bytes.
    ///
    /// - Parameters:
    ///   - top: The root of the subtree. It is visited last.
    ///   - body: Called for each znode. Returns whether to continue.
    /// - Throws: The errors of `body`.
    package func forEachFromLeaves<Failure: Error>(
        to top: ZnodeID, _ body: (ZnodeID) throws(Failure) -> Bool
    ) throws(Failure) {
        // No recursion, because clients may create very deep trees.
        var open = [(top, ZnodeStore.ChildCursor(of: top.number, after: nil, in: store))]
        while !open.isEmpty {
            if let child = open[open.count - 1].1.next(in: store) {
                open.append((ZnodeID(number: child), .init(of: child, after: nil, in: store)))
            } else {
                guard try body(open.removeLast().0) else { return }
            }
        }
    }

    /// The total length of the paths below a znode, with `extra` bytes for each. Counting ends when
    /// the sum exceeds `limit`.
    package func pathBytes(below path: ZnodePath, extra: Int, limit: Int) -> Int {
        var open = find(path).map { [(znode: $0, length: path.bytes.count)] } ?? []
        var sum = 0
        while sum <= limit, let parent = open.popLast() {
            forEachChild(of: parent.znode) { child in
                let length = parent.length + 1 + withName(of: child) { $0.count }
                open.append((child, length))
                sum += length + extra
                return sum <= limit
            }
        }
        return sum
    }

    /// The number of znodes below a znode. Each of them is visited, except for the root.
    package func descendantCount(of znode: ZnodeID) -> Int {
        if znode.number == ZnodeStore.root { return nodeCount - 1 }
        var count = -1
        forEachDescendant(of: znode.number) { _ in count += 1 }
        return count
    }

    /// The parent of a znode; nil for the root.
    package func parent(of znode: ZnodeID) -> ZnodeID? {
        znode.number == ZnodeStore.root ? nil : ZnodeID(number: store[znode.number].parent)
    }

    /// All children in the order of their names' bytes.
    package func namedChildren(of znode: ZnodeID) -> [(name: [UInt8], id: ZnodeID)] {
        var found: [(name: [UInt8], id: ZnodeID)] = []
        forEachChild(of: znode) { child in
            found.append((name(of: child), child))
            return true
        }
        return found
    }

    // MARK: Sessions

    /// The timeout that a session got when it was created; nil if there is no such session.
    package func timeout(of session: SessionID) -> Int32? {
        sessionTable[session]?.timeoutMs
    }

    /// All sessions in the order of their ids.
    package var sessions: [(id: SessionID, timeoutMs: Int32)] { sessionTable.open }

    package var sessionCount: Int { sessionTable.openCount }

    /// The paths of a session's ephemerals, in the order in which they were created or loaded.
    package func ephemerals(of session: SessionID) -> [ZnodePath] {
        sessionTable.ephemerals(of: session, in: store).map {
            ZnodePath(bytes: store.path(of: $0))
        }
    }

    /// The ephemerals of a session that are children of `parent`, in any order. No path is built,
    /// and only the shorter of the two lists is searched, because each can be very long.
    package func ephemerals(of session: SessionID, below parent: ZnodeID) -> [ZnodeID] {
        guard store[parent.number].childCount < ephemeralCount(of: session) else {
            return sessionTable.ephemerals(of: session, in: store)
                .filter { store[$0].parent == parent.number }.map(ZnodeID.init(number:))
        }
        var found: [ZnodeID] = []
        forEachChild(of: parent) { child in
            if store[child.number].stat.ephemeralOwner == session.rawValue { found.append(child) }
            return true
        }
        return found
    }

    package func ephemeralCount(of session: SessionID) -> Int {
        sessionTable[session]?.ephemeralCount ?? 0
    }

    /// How many bytes the paths of a session's ephemerals need in its closeSession.
    package func ephemeralPathBytes(of session: SessionID) -> Int {
        sessionTable[session]?.pathBytes ?? 0
    }

    package var ephemeralCount: Int { sessionTable.ephemeralCount }

    /// Sessions that are not open but own ephemerals. A snapshot may have such sessions if it is
    /// damaged or from another program. A leader proposes a closeSession for each of them.
    package var orphanedOwners: [SessionID] { sessionTable.orphans }

    // MARK: The whole tree

    /// The number of znodes, including the four built-in ones.
    package var nodeCount: Int { store.nodeCount }

    /// The size of the data of all znodes.
    package var dataBytes: Int { store.dataBytes }

    /// The length of the paths of all znodes.
    package var pathBytes: Int { store.pathBytes }

    /// The size of a snapshot of this tree, roughly.
    package var snapshotBytes: Int {
        pathBytes + dataBytes + 76 * nodeCount + acls.liveBytes + 12 * sessionCount
    }

    package var memory: MemoryUsage { store.memory }

    /// The memory that the znodes, their ACLs and the quotas need, roughly. Memory that was freed
    /// does not count, even if the tree keeps it for later znodes.
    ///
    /// ACLs count four times. One transaction can delete all of them, and each reader of the history
    /// then has its own copy.
    package var liveBytes: Int { store.liveBytes + 4 * acls.liveBytes + quotas.liveBytes }

    /// Computes the digest again from all bytes. The result differs from `digest` only if memory is
    /// damaged or the code has a bug.
    package func recomputedDigest() -> UInt64 {
        var sum: UInt64 = 0
        forEachDescendant(of: ZnodeStore.root) { number in
            var record = store[number]
            record.contentCRC = store.path(of: number).withUnsafeBytes {
                ZnodeStore.contentCRC(path: $0, data: store.data(of: number))
            }
            sum &+= record.digest
        }
        return sum
    }
}

extension DataTree {
    /// The number of znodes without the root and those of the system, such as the records of
    /// idempotency keys.
    package var clientZnodeCount: Int {
        var count = nodeCount - 1
        var pending = SystemPath.roots.compactMap { find($0) }
        // These folders can have very many children, which have none of their own.
        let flat = [SystemPath.outcomes, SystemPath.forgotten].compactMap { find($0) }
        while let znode = pending.popLast() {
            count -= 1
            if flat.contains(znode) {
                count -= Int(stat(of: znode).numChildren)
            } else {
                forEachChild(of: znode) { child in
                    pending.append(child)
                    return true
                }
            }
        }
        return count
    }
}
