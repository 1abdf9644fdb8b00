import Basics
package import Jute

/// The records that have become complete with one piece of a snapshot.
package struct SnapshotBatch: Sendable {
    enum Record {
        case session(SessionID, timeoutMs: Int32)
        case acl(id: Int64, [ACL])
        case root(data: [UInt8]?, aclID: Int64, StoredStat)
        /// The ranges are places in `bytes`.
        case znode(NewZnode, path: Range<Int>, data: Range<Int>?, aclID: Int64)
    }

    var bytes: [UInt8] = []
    var records: [Record] = []
    /// Whether more bytes are needed, the snapshot is complete, or an error follows the records.
    package internal(set) var end = Result<SnapshotLoader.Progress, SnapshotError>.success(
        .needsMore)

    /// Whether the snapshot ends in this batch, or cannot be read further.
    package var isLast: Bool { end != .success(.needsMore) }

    /// A znode other than the root; nil if this batch does not have it.
    package func znode(at wanted: ZnodePath) -> (data: [UInt8], stat: StoredStat)? {
        for case .znode(let znode, let path, let data, _) in records
        where bytes[path].elementsEqual(wanted.bytes) {
            return (data.map { Array(bytes[$0]) } ?? [], znode.record.stat)
        }
        return nil
    }
}

/// The first step of loading a snapshot: reads its records, and computes their checksums.
///
/// It needs no tree. So it can decode a piece while another thread gives the previous one to the
/// `TreeBuilder`.
///
/// - Source: docs/internals/zookeeper/files.md, "Snapshots", parts 2 to 4.
package struct SnapshotDecoder: Sendable {
    private enum Phase: Sendable {
        case sessionCount
        case sessions(left: Int32)
        case aclCount
        case acls(left: Int32)
        case root
        case znodes
        case ended
    }

    private let hashSeed: UInt64
    private var phase = Phase.sessionCount
    /// The beginning of a record whose end has not arrived.
    private var rest: [UInt8] = []

    package init(options: DataTree.Options) { hashSeed = options.hashSeed }

    /// Decodes the bytes after the previous piece. If they are not valid, the batch ends with the
    /// error.
    @export(interface)
    package mutating func decode(_ piece: UnsafeRawBufferPointer) -> SnapshotBatch {
        var bytes = exchange(&rest, with: [])
        bytes.append(contentsOf: piece)
        var batch = SnapshotBatch()
        // Each znode is larger than its stat, so the array seldom has to grow.
        batch.records.reserveCapacity(piece.count / StoredStat.persistedSize)
        let used = bytes.withUnsafeBytes { read($0, into: &batch) }
        // If no record is complete, the bytes are kept without a copy.
        (batch.bytes, rest) = used == 0 ? ([], bytes) : (bytes, Array(bytes[used...]))
        return batch
    }

    /// Reads all complete records, and returns how many bytes they have.
    private mutating func read(
        _ bytes: UnsafeRawBufferPointer, into batch: inout SnapshotBatch
    ) -> Int {
        var reader = RawReader(bytes: bytes, offset: 0)
        while true {
            let used = reader.offset
            do throws(SnapshotError) {
                if let record = try readRecord(&reader) { batch.records.append(record) }
            } catch .malformed(.truncated) {
                return used
            } catch {
                (phase, batch.end) = (.ended, .failure(error))
                return used
            }
            if case .ended = phase {
                batch.end = .success(.complete(unused: bytes.count - reader.offset))
                return reader.offset
            }
        }
    }

    /// - Returns: Nil if the bytes only lead to the next phase.
    private mutating func readRecord(
        _ reader: inout RawReader
    ) throws(SnapshotError) -> SnapshotBatch.Record? {
        switch phase {
        case .sessionCount:
            phase = .sessions(left: try reader.readCount())
        case .sessions(0):
            phase = .aclCount
        case .sessions(let left):
            let (id, timeoutMs) = (try reader.readLong(), try reader.readInt())
            phase = .sessions(left: left - 1)
            return .session(SessionID(rawValue: id), timeoutMs: timeoutMs)
        case .aclCount:
            phase = .acls(left: try reader.readCount())
        case .acls(0):
            phase = .root
        case .acls(let left):
            let (id, acl) = (try reader.readLong(), try reader.readACL())
            phase = .acls(left: left - 1)
            return .acl(id: id, acl)
        case .root, .znodes:
            return try readZnode(&reader)
        case .ended:
            throw .notExpectingMore
        }
        return nil
    }

    private mutating func readZnode(
        _ reader: inout RawReader
    ) throws(SnapshotError) -> SnapshotBatch.Record? {
        let isFirst = if case .root = phase { true } else { false }
        guard let pathRange = try reader.readBufferRange() else {
            throw .malformed(.unexpectedNull)
        }
        let path = reader.bytes.part(pathRange)
        if path.count == 1, path[0] == ZnodeStore.slash {
            if isFirst { throw .noRoot }
            phase = .ended
            return nil
        }
        let dataRange = try reader.readBufferRange()
        let aclID = try reader.readLong()
        let stat = StoredStat(persisted: try reader.readBytes(StoredStat.persistedSize))
        guard path.isEmpty == isFirst else { throw isFirst ? .noRoot : .repeatedPath(.root) }

        let data = dataRange.map(reader.bytes.part)
        if isFirst {
            phase = .znodes
            return .root(data: data.map { Array($0) }, aclID: aclID, stat)
        }
        guard let slash = path.lastIndex(of: ZnodeStore.slash), slash + 1 < path.count else {
            throw .badPath(ZnodePath(bytes: Array(path)))
        }
        let znode = NewZnode(path, slash: slash, data: data, stat: stat, hashSeed: hashSeed)
        return .znode(znode, path: pathRange, data: dataRange, aclID: aclID)
    }
}

extension UnsafeRawBufferPointer {
    func part(_ range: Range<Int>) -> UnsafeRawBufferPointer { Self(rebasing: self[range]) }
}

/// Reads jute from raw bytes without copying. If bytes are missing, it throws
/// `.malformed(.truncated)`.
private struct RawReader {
    let bytes: UnsafeRawBufferPointer
    var offset: Int

    mutating func readBytes(_ count: Int) throws(SnapshotError) -> UnsafeRawBufferPointer {
        guard count <= bytes.count - offset else { throw .malformed(.truncated) }
        defer { offset += count }
        return UnsafeRawBufferPointer(rebasing: bytes[offset..<offset + count])
    }

    mutating func readInt() throws(SnapshotError) -> Int32 {
        try readBytes(4).loadBigEndian(Int32.self, at: 0)
    }

    mutating func readLong() throws(SnapshotError) -> Int64 {
        try readBytes(8).loadBigEndian(Int64.self, at: 0)
    }

    mutating func readCount() throws(SnapshotError) -> Int32 {
        let count = try readInt()
        guard count >= 0 else { throw .malformed(.badLength(count)) }
        return count
    }

    /// The place of a buffer's content in `bytes`; nil for a null buffer.
    mutating func readBufferRange() throws(SnapshotError) -> Range<Int>? {
        let length = try readInt()
        if length == -1 { return nil }
        guard length >= 0, length <= juteMaxRecordBytes else {
            throw .malformed(.badLength(length))
        }
        _ = try readBytes(Int(length))
        return offset - Int(length)..<offset
    }

    mutating func readACL() throws(SnapshotError) -> [ACL] {
        let count = try readCount()
        // Each entry has at least 12 bytes.
        guard count <= juteMaximumLength / 12 else { throw .malformed(.badLength(count)) }
        var list: [ACL] = []
        for _ in 0..<count {
            let permissions = Permissions(rawValue: try readInt())
            let scheme = try readString()
            list.append(ACL(permissions, Identity(scheme: scheme, id: try readString())))
        }
        return list
    }

    private mutating func readString() throws(SnapshotError) -> String {
        guard let text = try readBufferRange() else { throw .malformed(.unexpectedNull) }
        return String(jute: bytes.part(text))
    }
}
