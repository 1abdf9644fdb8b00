import Jute

/// Stores the znodes: their records, names and data, and an index to find them by path.
///
/// It does not handle versions, ACLs or sessions. Numbers of records are used again after `remove`.
struct ZnodeStore: Sendable {
    static let root: UInt32 = 0
    static let slash = UInt8(ascii: "/")
    /// What `liveBytes` counts for a znode's record, links and entry in the index. If this number
    /// grew, a tree that fits before an upgrade could be refused further writes after it.
    static let countedBytes: Int = 112

    private let seed: UInt64
    private var records = PagedArray<ZnodeRecord>()
    /// Has the same numbers as `records`.
    private var links: PagedArray<SiblingLinks> = PagedArray()
    private var payloads: PayloadArena
    private var index = PathIndex()
    /// The first of the free records, which are linked by `SiblingLinks.left`.
    private var firstFree = ZnodeRecord.none

    private(set) var nodeCount = 1
    private(set) var dataBytes = 0
    private(set) var pathBytes = 0
    /// Whether chunks that are partly unused are emptied. That frees nothing while another store shares
    /// them.
    var compacts: Bool = true

    /// A store with only a root, which has empty data.
    init(seed: UInt64, chunkLimit: Int) {
        self.seed = seed
        payloads = PayloadArena(chunkLimit: chunkLimit)
        var root = ZnodeRecord()
        root.flags = .inUse
        root.dataLength = 0
        records.append(root)
        links.append(SiblingLinks())
    }

    subscript(number: UInt32) -> ZnodeRecord {
        unsafeAddress { records.address(of: Int(number)) }
        _modify { yield &records[Int(number)] }
    }

    subscript(linksOf number: UInt32) -> SiblingLinks {
        unsafeAddress { links.address(of: Int(number)) }
        _modify { yield &links[Int(number)] }
    }

    /// A znode's priority in its treap. It needs no read of memory. Different numbers have
    /// different priorities, and the seed hides their order from clients.
    @inline(__always) func priority(of number: UInt32) -> UInt64 {
        let mixed = (UInt64(number) ^ seed) &* 0x9E37_79B9_7F4A_7C15
        return (mixed ^ mixed >> 32) &* 0xD6E8_FEB8_6659_FD93
    }

    /// Builds the index again, with the znodes that were inserted with `isInOrder`.
    mutating func buildIndex() { index = PathIndex(of: records) }

    var isNearlyFull: Bool { payloads.isNearlyFull }

    // MARK: Reading

    /// The record of a path. The empty path and `/` are the root.
    func find(_ path: UnsafeRawBufferPointer) -> UInt32? {
        if path.isEmpty || path.count == 1 && path[0] == Self.slash { return Self.root }
        return index.find(PathHash.hash(path, seed: seed)) { isPath(of: $0, equalTo: path) }
    }

    func find(_ path: ArraySlice<UInt8>) -> UInt32? {
        path.withUnsafeBytes { find($0) }
    }

    /// The last component of a znode's path. Valid until the store is changed or freed.
    @inline(__always) func name(of number: UInt32) -> UnsafeRawBufferPointer {
        let length = self[number].nameLength
        guard length > 0 else { return UnsafeRawBufferPointer(start: nil, count: 0) }
        return UnsafeRawBufferPointer(
            start: payloads.bytes(at: self[number].payload), count: length)
    }

    /// The data, or nil for null data. Valid until the store is changed or freed.
    func data(of number: UInt32) -> UnsafeRawBufferPointer? {
        let record = self[number]
        if record.dataLength < 0 { return nil }
        if record.dataLength == 0 { return UnsafeRawBufferPointer(start: nil, count: 0) }
        return UnsafeRawBufferPointer(
            start: payloads.bytes(at: record.payload) + record.nameLength,
            count: Int(record.dataLength))
    }

    /// The path in the form for digest and snapshots: empty for the root.
    func path(of number: UInt32) -> [UInt8] {
        let length = pathLength(of: number)
        var path: [UInt8] = []
        path.append(atMost: length) { buffer in
            var end = length
            var node = number
            while node != Self.root {
                let name = name(of: node)
                end -= name.count
                UnsafeMutableRawBufferPointer(rebasing: buffer[end...]).copyMemory(from: name)
                end -= 1
                buffer[end] = Self.slash
                node = self[node].parent
            }
            return length
        }
        return path
    }

    func pathLength(of number: UInt32) -> Int {
        var length = 0
        var node = number
        while node != Self.root {
            length += self[node].nameLength + 1
            node = self[node].parent
        }
        return length
    }

    private func isPath(of number: UInt32, equalTo path: UnsafeRawBufferPointer) -> Bool {
        var end = path.count
        var node = number
        while node != Self.root {
            let name = name(of: node)
            let start = end - name.count
            guard start >= 1, path[start - 1] == Self.slash,
                NameOrder.isEqual(name, UnsafeRawBufferPointer(rebasing: path[start..<end]))
            else { return false }
            end = start - 1
            node = self[node].parent
        }
        return end == 0
    }

    // MARK: Changing

    /// Adds a znode.
    ///
    /// - Parameters:
    ///   - record: The record of a `NewZnode`, with its ACL and its parent. The parent must not be
    ///     an ephemeral. The caller links an ephemeral to its session.
    ///   - path: The whole path. It must not be in the store yet.
    ///   - data: The data; nil if the znode has null instead of data.
    ///   - isInOrder: For a snapshot. If true, the name must be larger than the names of all
    ///     siblings, and `find` does not find the znode until `buildIndex` is called.
    /// - Returns: The number of the record.
    mutating func insert(
        _ record: consuming ZnodeRecord, path: UnsafeRawBufferPointer,
        data: UnsafeRawBufferPointer?, isInOrder: Bool
    ) -> UInt32 {
        let number = allocateRecord()
        let name = UnsafeRawBufferPointer(rebasing: path.suffix(record.nameLength))
        let block = payloads.allocate(length: record.payloadLength, owner: number)
        block.bytes.copyMemory(from: name)
        if let data { (block.bytes + name.count).copyMemory(from: data) }
        record.payload = block.reference
        self[number] = record
        self[linksOf: number] = SiblingLinks(namePrefix: SiblingLinks.prefix(of: name))

        if isInOrder {
            linkLast(number, under: record.parent)
        } else {
            index.insert(number, hash: record.hash, in: records)
            link(number, under: record.parent)
        }
        nodeCount += 1
        dataBytes += data?.count ?? 0
        pathBytes += path.count
        compactSome(afterChanging: record.payloadLength)
        return number
    }

    /// Replaces the data of a znode.
    ///
    /// - Parameters:
    ///   - number: The record.
    ///   - path: Its path, empty for the root.
    ///   - data: The data; nil if the znode has null instead of data.
    mutating func replaceData(
        of number: UInt32, path: UnsafeRawBufferPointer, with data: UnsafeRawBufferPointer?
    ) {
        let old = self[number]
        let length = old.nameLength + (data?.count ?? 0)
        if length > 0 {
            let block = payloads.allocate(length: length, owner: number)
            block.bytes.copyMemory(from: name(of: number))
            if let data { (block.bytes + old.nameLength).copyMemory(from: data) }
            self[number].payload = block.reference
        }
        self[number].dataLength = data.map { Int32($0.count) } ?? -1
        self[number].contentCRC = Self.contentCRC(path: path, data: data)
        if old.payloadLength > 0 {
            payloads.free(old.payload, length: old.payloadLength)
        }
        dataBytes += (data?.count ?? 0) - Int(max(0, old.dataLength))
        compactSome(afterChanging: max(length, old.payloadLength))
    }

    /// Removes a znode. It must not have children or be in the list of a session.
    mutating func remove(_ number: UInt32) {
        precondition(number != Self.root && self[number].childCount == 0)
        pathBytes -= pathLength(of: number)
        unlink(number)
        let record = self[number]
        index.remove(number, hash: record.hash, in: records)
        payloads.free(record.payload, length: record.payloadLength)
        self[number] = ZnodeRecord()
        self[linksOf: number] = SiblingLinks(left: firstFree)
        firstFree = number
        nodeCount -= 1
        dataBytes -= Int(max(0, record.dataLength))
        compactSome(afterChanging: record.payloadLength)
    }

    /// Whether a path is below `/zookeeper`. The digest does not include the znodes there.
    static func isBelowZookeeper(_ path: some Sequence<UInt8>) -> Bool {
        path.starts(with: zookeeperPrefix)
    }

    private static let zookeeperPrefix = Array("/zookeeper/".utf8)

    static func contentCRC(path: [UInt8], data: [UInt8]?) -> UInt32 {
        path.withUnsafeBytes { path in
            data.withUnsafeBytes { contentCRC(path: path, data: $0) }
        }
    }

    static func contentCRC(
        path: UnsafeRawBufferPointer, data: UnsafeRawBufferPointer?
    ) -> UInt32 {
        var crc = CRC32()
        crc.update(path)
        if let data { crc.update(data) }
        return crc.value
    }

    var memory: MemoryUsage {
        MemoryUsage(
            recordBytes: records.allocatedBytes + links.allocatedBytes,
            payloadBytes: payloads.capacityBytes, payloadLiveBytes: payloads.liveBytes,
            indexBytes: index.allocatedBytes)
    }

    /// The sum of all allocations, including those that were freed since. So the difference between a
    /// copy and its original bounds the memory that the two do not share.
    var everAllocatedBytes: Int {
        records.everAllocatedBytes + links.everAllocatedBytes + payloads.everAllocatedBytes
            + index.everAllocatedBytes
    }

    /// The memory of the records, of their entries in the index, and of names and data.
    ///
    /// The record of a deleted znode is kept for a new znode, and counts half. If it did not count,
    /// values could fill the same space a second time. If it counted fully, deleting small znodes
    /// would not free space.
    var liveBytes: Int {
        (nodeCount + records.count) * Self.countedBytes / 2
            + payloads.liveBytes + payloads.paddingBytes
    }

    private mutating func allocateRecord() -> UInt32 {
        guard firstFree != ZnodeRecord.none else {
            records.append(ZnodeRecord())
            links.append(SiblingLinks())
            return UInt32(records.count - 1)
        }
        let number = firstFree
        firstFree = self[linksOf: number].left
        return number
    }

    /// Moves some blocks out of chunks that are partly unused, so that these chunks can be freed.
    ///
    /// A change can leave twice its length unused: the old block, and the end of a chunk that the
    /// new block did not fit in. At least an eighth of a chunk that is compacted is unused. So
    /// passing over 16 times the length keeps up with any changes, and no change takes long.
    private mutating func compactSome(afterChanging length: Int) {
        var rest = 16 * min(length + 128, PayloadArena.dedicatedSize)
        while rest > 0, compacts, payloads.isSparse, let block = payloads.nextBlockToMove() {
            rest -= block.size
            let record = self[block.owner]
            guard record.flags.contains(.inUse), record.payload == block.reference,
                record.payloadLength > 0
            else { continue }
            let copy = payloads.allocate(length: record.payloadLength, owner: block.owner)
            copy.bytes.copyMemory(
                from: payloads.bytes(at: block.reference), byteCount: record.payloadLength)
            self[block.owner].payload = copy.reference
            payloads.free(block.reference, length: record.payloadLength)
        }
    }
}

extension UnsafeMutableRawPointer {
    fileprivate func copyMemory(from bytes: UnsafeRawBufferPointer) {
        guard let start = bytes.baseAddress else { return }
        copyMemory(from: start, byteCount: bytes.count)
    }
}

/// The memory of a tree, in bytes.
package struct MemoryUsage: Equatable, Sendable {
    package var recordBytes: Int
    /// Names and data, including unused space.
    package var payloadBytes: Int
    package var payloadLiveBytes: Int
    package var indexBytes: Int
}
