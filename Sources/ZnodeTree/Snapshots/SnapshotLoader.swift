import Glibc
package import Jute

/// Why a snapshot cannot be loaded.
package enum SnapshotError: Error, Equatable, Sendable {
    /// A field that cannot be read.
    case malformed(JuteError)
    /// The first znode is not the root.
    case noRoot
    /// The parent does not come before the znode, or the path is not valid.
    case badPath(ZnodePath)
    /// The path comes twice.
    case repeatedPath(ZnodePath)
    /// A child of an ephemeral.
    case ephemeralParent(ZnodePath)
    /// The bytes ended too early.
    case incomplete
    /// The loader got more bytes after an error or after the end of the snapshot.
    case notExpectingMore
}

extension SnapshotError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .malformed(let error): "a field of its body cannot be read (\(error))"
        case .noRoot: "its first znode is not the root"
        case .badPath(let path): "there is no parent before \(path)"
        case .repeatedPath(let path): "\(path) comes twice"
        case .ephemeralParent(let path): "\(path) is a child of an ephemeral"
        case .incomplete: "it ends too early"
        case .notExpectingMore: "it has further bytes after its end"
        }
    }
}

/// Loads a snapshot that `SnapshotSerializer` or ZooKeeper has written, from pieces of any size.
///
/// - Source: docs/internals/files.md, "Snapshots", parts 2 to 4.
package struct SnapshotLoader: Sendable {
    package enum Progress: Equatable, Sendable {
        case needsMore
        /// The snapshot is complete. The last `unused` bytes of the piece do not belong to it.
        case complete(unused: Int)
    }

    private enum Phase: Sendable {
        case sessionCount
        case sessions(left: Int32)
        case aclCount
        case acls(left: Int32)
        case znodes(rootSeen: Bool)
        case complete
        case failed
    }

    private var tree: DataTree
    private var phase = Phase.sessionCount
    /// The beginning of a record whose end has not arrived.
    private var rest: [UInt8] = []
    /// Maps the numbers of ACLs in the snapshot to their numbers in the tree.
    private var aclNumbers: [Int64: UInt32] = [:]
    /// The znode that was read last, as long as the znodes come in order: each one before its
    /// children, and siblings sorted by name. Aviary writes its snapshots in this order. Such znodes
    /// need no search, so the index of the paths is built only at the end, which is much faster.
    private var previous: UInt32? = ZnodeStore.root
    private var previousPath: [UInt8] = []

    package init(options: DataTree.Options = DataTree.Options()) {
        tree = DataTree(bareRootWith: options)
    }

    package mutating func consume(_ bytes: [UInt8]) throws(SnapshotError) -> Progress {
        try bytes.span.withUnsafeBytes { bytes throws(SnapshotError) in try self.consume(bytes) }
    }

    /// Reads the next piece.
    ///
    /// - Parameter piece: The bytes after the previous piece.
    /// - Returns: Whether the snapshot is complete, and how many bytes follow it.
    /// - Throws: An error if the snapshot is not valid. After an error, the loader must not be used
    ///   any more.
    package mutating func consume(
        _ piece: UnsafeRawBufferPointer
    ) throws(SnapshotError) -> Progress {
        if rest.isEmpty {
            let consumed = try read(piece)
            rest.append(contentsOf: piece[consumed...])
        } else {
            // `rest` is moved to a local variable, because `read` changes the loader while it reads
            // the bytes.
            var bytes = exchange(&rest, with: [])
            bytes.append(contentsOf: piece)
            let consumed = try bytes.span.withUnsafeBytes { bytes throws(SnapshotError) in
                try read(bytes)
            }
            if consumed > 0 { bytes.removeFirst(consumed) }
            rest = bytes
        }
        guard case .complete = phase else { return .needsMore }
        return .complete(unused: rest.count)
    }

    /// The tree, after `consume` has returned `complete`.
    ///
    /// - Parameter lastApplied: The zxid of the snapshot.
    /// - Returns: The tree. Data that snapshots do not contain, such as quotas, are computed.
    /// - Throws: `.incomplete` if the end has not been read.
    package consuming func finish(lastApplied: Zxid) throws(SnapshotError) -> DataTree {
        guard case .complete = phase else { throw .incomplete }
        endOrder()
        for number in aclNumbers.values { tree.acls.release(number) }
        tree.restoreQuotas()
        tree.lastApplied = lastApplied
        return tree
    }

    /// Reads all complete records, and returns how many bytes they have.
    private mutating func read(_ bytes: UnsafeRawBufferPointer) throws(SnapshotError) -> Int {
        var consumed = 0
        while true {
            var reader = RawReader(bytes: bytes, offset: consumed)
            do throws(SnapshotError) {
                try readRecord(&reader)
            } catch .malformed(.truncated) {
                return consumed
            } catch {
                phase = .failed
                throw error
            }
            consumed = reader.offset
            if case .complete = phase { return consumed }
        }
    }

    private mutating func readRecord(_ reader: inout RawReader) throws(SnapshotError) {
        switch phase {
        case .sessionCount:
            phase = .sessions(left: try reader.count())
        case .sessions(0):
            phase = .aclCount
        case .sessions(let left):
            let session = SessionID(rawValue: try reader.long())
            tree.sessionTable.open(session, timeoutMs: try reader.int())
            phase = .sessions(left: left - 1)
        case .aclCount:
            phase = .acls(left: try reader.count())
        case .acls(0):
            phase = .znodes(rootSeen: false)
        case .acls(let left):
            let id = try reader.long()
            let number = tree.acls.retain(try reader.acl())
            if let replaced = aclNumbers.updateValue(number, forKey: id) {
                tree.acls.release(replaced)
            }
            phase = .acls(left: left - 1)
        case .znodes(let rootSeen):
            try readZnode(&reader, rootSeen: rootSeen)
        case .complete, .failed:
            throw .notExpectingMore
        }
    }

    private mutating func readZnode(
        _ reader: inout RawReader, rootSeen: Bool
    ) throws(SnapshotError) {
        guard let path = try reader.buffer() else { throw .malformed(.unexpectedNull) }
        if path.count == 1, path[0] == ZnodeStore.slash {
            guard rootSeen else { throw .noRoot }
            phase = .complete
            return
        }
        let data = try reader.buffer()
        let aclID = try reader.long()
        let stat = StoredStat(persisted: try reader.bytes(StoredStat.persistedSize))
        guard path.isEmpty != rootSeen else { throw rootSeen ? .repeatedPath(.root) : .noRoot }

        let acl = aclID == -1 ? ACLTable.open : aclNumber(aclID)
        if rootSeen {
            try insert(path, data: data, acl: acl, stat: stat)
        } else {
            tree.replaceData(of: ZnodeStore.root, path: [], with: data.map { Array($0) })
            tree.change(ZnodeStore.root) { ($0.stat, $0.acl) = (stat, acl) }
            phase = .znodes(rootSeen: true)
        }
        tree.acls.retain(number: acl)
    }

    /// Finds the number that an ACL of the snapshot has in the tree.
    ///
    /// ZooKeeper writes all ACLs to the snapshot before the znodes. If a transaction gives a znode
    /// a new ACL between these two steps, the snapshot does not contain this ACL. Until the log is
    /// applied, the znode has an ACL that allows nothing.
    private mutating func aclNumber(_ id: Int64) -> UInt32 {
        if let known = aclNumbers[id] { return known }
        let number = tree.acls.retain([ACL([], .anyone)])
        aclNumbers[id] = number
        return number
    }

    /// The parent of a path that continues the order; nil for any other path.
    private func parentInOrder(of path: UnsafeRawBufferPointer, slash: Int) -> UInt32? {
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

    private mutating func endOrder() {
        if previous.take() != nil { tree.store.buildIndex() }
    }

    private mutating func insert(
        _ path: UnsafeRawBufferPointer, data: UnsafeRawBufferPointer?, acl: UInt32,
        stat: StoredStat
    ) throws(SnapshotError) {
        var named: ZnodePath { ZnodePath(bytes: Array(path)) }
        guard let slash = path.lastIndex(of: ZnodeStore.slash), slash + 1 < path.count else {
            throw .badPath(named)
        }
        let inOrder = parentInOrder(of: path, slash: slash)
        if inOrder == nil {
            endOrder()
            guard tree.store.find(path) == nil else { throw .repeatedPath(named) }
        }
        guard let parent = inOrder ?? tree.parent(ofPath: path)?.parent else {
            throw .badPath(named)
        }
        guard !tree.store[parent].flags.contains(.ephemeral) else { throw .ephemeralParent(named) }
        let number = tree.insert(
            path, slash: slash, parent: parent, data: data, acl: acl, stat: stat,
            isInOrder: inOrder != nil)
        guard inOrder != nil else { return }
        previous = number
        previousPath.removeAll(keepingCapacity: true)
        previousPath.append(contentsOf: path)
    }
}

/// Reads jute from raw bytes without copying. If bytes are missing, it throws
/// `.malformed(.truncated)`.
private struct RawReader {
    let bytes: UnsafeRawBufferPointer
    var offset: Int

    mutating func bytes(_ count: Int) throws(SnapshotError) -> UnsafeRawBufferPointer {
        guard count <= bytes.count - offset else { throw .malformed(.truncated) }
        defer { offset += count }
        return UnsafeRawBufferPointer(rebasing: bytes[offset..<offset + count])
    }

    mutating func int() throws(SnapshotError) -> Int32 {
        try bytes(4).loadBigEndian(Int32.self, at: 0)
    }

    mutating func long() throws(SnapshotError) -> Int64 {
        try bytes(8).loadBigEndian(Int64.self, at: 0)
    }

    mutating func count() throws(SnapshotError) -> Int32 {
        let count = try int()
        guard count >= 0 else { throw .malformed(.badLength(count)) }
        return count
    }

    mutating func buffer() throws(SnapshotError) -> UnsafeRawBufferPointer? {
        let length = try int()
        if length == -1 { return nil }
        guard length >= 0, length <= juteMaximumLength else {
            throw .malformed(.badLength(length))
        }
        return try bytes(Int(length))
    }

    mutating func acl() throws(SnapshotError) -> [ACL] {
        let count = try count()
        // Each entry has at least 12 bytes.
        guard count <= juteMaximumLength / 12 else { throw .malformed(.badLength(count)) }
        var list: [ACL] = []
        for _ in 0..<count {
            let permissions = Permissions(rawValue: try int())
            let scheme = try string()
            list.append(ACL(permissions, Identity(scheme: scheme, id: try string())))
        }
        return list
    }

    private mutating func string() throws(SnapshotError) -> String {
        guard let bytes = try buffer() else { throw .malformed(.unexpectedNull) }
        return String(jute: bytes)
    }
}
