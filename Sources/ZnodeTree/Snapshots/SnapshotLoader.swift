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
    private var siblings: Siblings?
    private var extent: Extent?

    /// The parent of the znode that was read last. The next znode often has the same parent.
    private struct Siblings: Sendable {
        var parent: UInt32
        /// The parent's path with a slash at the end.
        var path: [UInt8]
        /// The largest name of its children so far; empty if it is unknown.
        var lastName: [UInt8]

        func owns(_ child: UnsafeRawBufferPointer) -> Bool {
            guard path.count < child.count, let start = child.baseAddress else { return false }
            let rest = child.count - path.count
            return memcmp(path, start, path.count) == 0
                && memchr(start + path.count, Int32(ZnodeStore.slash), rest) == nil
        }
    }

    /// The size of the snapshot, and how much was read. Used to estimate the number of znodes.
    private struct Extent: Sendable {
        let bytes: Int
        var read = 0
        var znodes = 0

        /// After this many znodes, their average size is known well enough for the estimate.
        static let sample = 4_096
    }

    /// - Parameters:
    ///   - options: The options of the tree.
    ///   - sizeBytes: The size of the snapshot, if it is known. It helps to allocate memory early.
    package init(options: DataTree.Options = DataTree.Options(), sizeBytes: Int? = nil) {
        tree = DataTree(bareRootWith: options)
        extent = sizeBytes.map { Extent(bytes: $0) }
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
        let start = reader.offset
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
        measure(reader.offset - start)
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

    private mutating func measure(_ bytes: Int) {
        extent?.read += bytes
        extent?.znodes += 1
        guard let known = extent, known.znodes == Extent.sample else { return }
        tree.store.reserve(known.bytes / (known.read / known.znodes))
        extent = nil
    }

    /// The parent of a path, and the index of the last slash. Siblings often follow each other, so
    /// the parent is often the same as for the previous znode.
    private func parent(of path: UnsafeRawBufferPointer) -> (slash: Int, parent: UInt32)? {
        if let siblings, siblings.owns(path) {
            return (siblings.path.count - 1, siblings.parent)
        }
        return tree.parent(ofPath: path)
    }

    /// Remembers the name of a znode in `siblings`. Returns whether the name is known to be larger
    /// than the names of all siblings so far.
    private mutating func note(
        _ name: UnsafeRawBufferPointer, of path: UnsafeRawBufferPointer, _ slash: Int,
        under parent: UInt32
    ) -> Bool {
        if siblings?.parent != parent {
            let isFirst = tree.store[parent].childCount == 0
            siblings = Siblings(
                parent: parent, path: Array(path[...slash]), lastName: isFirst ? Array(name) : [])
            return isFirst
        }
        guard let last = siblings?.lastName, !last.isEmpty,
            last.withUnsafeBytes({ NameOrder.isLess($0, name) })
        else { return false }
        siblings?.lastName.removeAll(keepingCapacity: true)
        siblings?.lastName.append(contentsOf: name)
        return true
    }

    private mutating func insert(
        _ path: UnsafeRawBufferPointer, data: UnsafeRawBufferPointer?, acl: UInt32,
        stat: StoredStat
    ) throws(SnapshotError) {
        guard let (slash, parent) = parent(of: path), slash + 1 < path.count else {
            throw .badPath(ZnodePath(bytes: Array(path)))
        }
        let name = UnsafeRawBufferPointer(rebasing: path[(slash + 1)...])
        let isLast = note(name, of: path, slash, under: parent)
        guard isLast || tree.store.find(path) == nil else {
            throw .repeatedPath(ZnodePath(bytes: Array(path)))
        }
        guard !tree.store[parent].flags.contains(.ephemeral) else {
            throw .ephemeralParent(ZnodePath(bytes: Array(path)))
        }
        tree.insert(
            path, slash: slash, parent: parent, data: data, acl: acl, stat: stat, isLast: isLast)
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
