import Synchronization

/// The names and data of all znodes, in chunks of 64 KiB. New bytes are appended, and existing
/// bytes are never changed, so copies of the tree can share chunks.
///
/// A block has `size` and `owner` (4 bytes each), the name, the data, and padding to 8 bytes. The
/// memory of a freed block can only be used again when its whole chunk is empty. Therefore, the
/// store empties chunks that are partly unused: `nextBlockToMove` returns the blocks of such a chunk,
/// and the store moves those that are still in use.
struct PayloadArena: Sendable {
    /// Sendable for the same reason as `Chunk`.
    private struct Entry: @unchecked Sendable {
        let chunk: Chunk
        /// The same address as in `chunk`, so that a read does not wait for that object's memory.
        let base: UnsafeMutableRawPointer
        var used: UInt32 = 0
        var live: UInt32 = 0

        init(chunk: Chunk) {
            self.chunk = chunk
            base = chunk.base
        }
    }

    private static let chunkSize = 1 << 16
    /// A block of at least this size has its own chunk.
    static let dedicatedSize = 1 << 14
    private static let pageSize = 4_096
    private static let headerSize = 8
    private static let unit = 8
    /// A reference has 13 bits for the position in a chunk, because a chunk has 2^13 units of 8
    /// bytes.
    private static let offsetBits: UInt32 = 13

    /// A reference has 19 bits for the number of the chunk.
    static let maxChunks = 1 << 19

    private let chunkLimit: Int
    private var entries: [Entry] = []
    private var freeEntries: [Int] = []
    /// The chunk that takes new blocks.
    private var head: Int?
    /// The chunk that is being compacted, and the offset of the next block in it.
    private var victim: Int?
    private var victimOffset = 0
    /// Where the search for the next chunk to compact begins.
    private var searchStart = 0

    private(set) var capacityBytes = 0
    private(set) var liveBytes = 0
    /// The allocator gives whole pages to a large block, so up to a page is unused for each.
    private(set) var paddingBytes = 0
    /// See `ZnodeStore.everAllocatedBytes`.
    private(set) var everAllocatedBytes: Int = 0

    /// - Parameter chunkLimit: At most `maxChunks`. Tests use a lower limit.
    init(chunkLimit: Int) {
        precondition(chunkLimit <= Self.maxChunks)
        self.chunkLimit = chunkLimit
    }

    /// Whether the arena is full, except for a reserve. Transactions that have already been
    /// proposed need this reserve.
    var isNearlyFull: Bool {
        entries.count - freeEntries.count > chunkLimit - chunkLimit / 16
    }

    /// The address of a block's name. The data directly follow the name.
    ///
    /// - Parameter reference: The reference from `allocate`.
    /// - Returns: The address. It is valid until the arena is changed or freed.
    func bytes(at reference: UInt32) -> UnsafeRawPointer {
        UnsafeRawPointer(start(of: reference) + Self.headerSize)
    }

    /// Allocates a block.
    ///
    /// - Parameters:
    ///   - length: The size of the name and the data together; more than 0.
    ///   - owner: The record that will refer to the block.
    /// - Returns: The reference for the record, and the address where the caller must write the
    ///   name and the data immediately.
    mutating func allocate(
        length: Int, owner: UInt32
    ) -> (reference: UInt32, bytes: UnsafeMutableRawPointer) {
        let size = Self.size(ofBlockWith: length)
        let index =
            size >= Self.dedicatedSize ? openChunk(capacity: size) : reserveInHeadChunk(size)
        let offset = Int(entries[index].used)
        entries[index].used += UInt32(size)
        entries[index].live += UInt32(size)
        liveBytes += size
        if size >= Self.dedicatedSize { paddingBytes += Self.pageSize }
        let reference = UInt32(index) << Self.offsetBits | UInt32(offset / Self.unit)
        let start = entries[index].base + offset
        start.storeBytes(of: UInt32(size), as: UInt32.self)
        start.storeBytes(of: owner, toByteOffset: 4, as: UInt32.self)
        return (reference, start + Self.headerSize)
    }

    /// Frees a block. Copies of the tree that share its chunk can still read the block.
    mutating func free(_ reference: UInt32, length: Int) {
        let size = Self.size(ofBlockWith: length)
        let index = Int(reference >> Self.offsetBits)
        entries[index].live -= UInt32(size)
        liveBytes -= size
        if size >= Self.dedicatedSize { paddingBytes -= Self.pageSize }
        if entries[index].live == 0, index != head { freeChunk(index) }
    }

    /// Whether more than a quarter of the memory is unused.
    var isSparse: Bool {
        capacityBytes - liveBytes > capacityBytes / 4 + 4 * Self.chunkSize
    }

    /// The next block of a chunk that has unused memory; nil if there is no such chunk. The caller
    /// moves the block if its owner still refers to it.
    mutating func nextBlockToMove() -> (reference: UInt32, owner: UInt32, size: Int)? {
        if victim.map({ victimOffset >= Int(entries[$0].used) }) ?? true {
            victim = nextChunkToCompact()
            victimOffset = 0
        }
        guard let index = victim else { return nil }
        let reference = UInt32(index) << Self.offsetBits | UInt32(victimOffset / Self.unit)
        let start = UnsafeRawPointer(entries[index].base + victimOffset)
        let size = Int(start.load(as: UInt32.self))
        victimOffset += size
        return (reference, start.load(fromByteOffset: 4, as: UInt32.self), size)
    }

    private static func size(ofBlockWith length: Int) -> Int {
        (length + headerSize + unit - 1) & ~(unit - 1)
    }

    private func start(of reference: UInt32) -> UnsafeMutableRawPointer {
        let offset = Int(reference & (1 << Self.offsetBits - 1)) * Self.unit
        return entries[Int(reference >> Self.offsetBits)].base + offset
    }

    /// Claims space for a block in the chunk `head`, and returns this chunk. Opens a new one if it
    /// is full, or if another copy of the arena has appended to it.
    private mutating func reserveInHeadChunk(_ size: Int) -> Int {
        if let head {
            if entries[head].chunk.claim(size, at: Int(entries[head].used)) { return head }
            self.head = nil
            if entries[head].live == 0 { freeChunk(head) }
        }
        head = openChunk(capacity: Self.chunkSize)
        return reserveInHeadChunk(size)
    }

    private mutating func openChunk(capacity: Int) -> Int {
        capacityBytes += capacity
        everAllocatedBytes &+= capacity == Self.chunkSize ? capacity : capacity + Self.pageSize
        let entry = Entry(chunk: Chunk(capacity: capacity))
        if let index = freeEntries.popLast() {
            entries[index] = entry
            return index
        }
        precondition(entries.count < chunkLimit, "the tree is full")
        entries.append(entry)
        return entries.count - 1
    }

    private mutating func freeChunk(_ index: Int) {
        capacityBytes -= entries[index].chunk.capacity
        entries[index] = Entry(chunk: .empty)
        freeEntries.append(index)
        if victim == index { victim = nil }
    }

    /// Finds a chunk of which at least an eighth is unused. The search is short: it is made only if
    /// `isSparse` is true, and it continues where the last search ended.
    private mutating func nextChunkToCompact() -> Int? {
        for _ in entries.indices {
            searchStart = searchStart + 1 < entries.count ? searchStart + 1 : 0
            let entry = entries[searchStart]
            if searchStart != head, entry.live > 0, entry.chunk.capacity == Self.chunkSize,
                Int(entry.live) < Self.chunkSize / 8 * 7
            {
                return searchStart
            }
        }
        return nil
    }

    /// Sendable because each byte is written only once, before any other thread knows its address.
    private final class Chunk: @unchecked Sendable {
        static let empty = Chunk(capacity: 0)

        let base: UnsafeMutableRawPointer
        let capacity: Int
        /// The end of the last block that any copy of the arena has appended.
        private let claimed = Atomic(0)

        init(capacity: Int) {
            self.capacity = capacity
            base = .allocate(byteCount: capacity, alignment: 16)
        }

        /// Whether the caller may write these bytes. Only the first caller for an offset may.
        func claim(_ size: Int, at offset: Int) -> Bool {
            offset + size <= capacity
                && claimed.compareExchange(
                    expected: offset, desired: offset + size, ordering: .relaxed
                ).exchanged
        }

        deinit {
            base.deallocate()
        }
    }
}
