/// A small hash table of record numbers with open addressing.
///
/// For each record, it also stores one byte of the hash. So a search skips most wrong entries
/// without reading their records.
///
/// It is Sendable because it is only changed while a single `PathIndex` refers to it. A shared
/// bucket is copied before a change.
final class HashBucket: @unchecked Sendable {
    let capacity: Int
    /// How many leading bits of the hash are the same in all entries.
    let depth: Int
    private var count = 0
    /// The start of the bucket's memory. `tags` follow in the same allocation, so a search usually
    /// touches one page.
    private let numbers: UnsafeMutablePointer<UInt32>
    private let tags: UnsafeMutablePointer<UInt8>

    /// - Precondition: `capacity` is a power of 2.
    init(capacity: Int, depth: Int) {
        self.capacity = capacity
        self.depth = depth
        let memory = UnsafeMutableRawPointer.allocate(byteCount: 5 * capacity, alignment: 4)
        numbers = memory.initializeMemory(as: UInt32.self, repeating: 0, count: capacity)
        tags = (memory + 4 * capacity).initializeMemory(
            as: UInt8.self, repeating: 0, count: capacity)
    }

    convenience init(copying other: HashBucket) {
        self.init(capacity: other.capacity, depth: other.depth)
        count = other.count
        numbers.update(from: other.numbers, count: capacity)
        tags.update(from: other.tags, count: capacity)
    }

    deinit {
        UnsafeMutableRawPointer(numbers).deallocate()
    }

    /// Full when 13 of 16 places are used.
    var isFull: Bool { count * 16 >= capacity * 13 }

    var allocatedBytes: Int { capacity * 5 + 96 }

    func find(_ hash: UInt32, isMatch: (UInt32) -> Bool) -> UInt32? {
        let tag = Self.tag(of: hash)
        var position = homeSlot(of: hash)
        while true {
            let number = numbers[position]
            if number == 0 { return nil }
            if tags[position] == tag, isMatch(number) { return number }
            position = (position + 1) & (capacity - 1)
        }
    }

    func insert(_ number: UInt32, hash: UInt32) {
        var position = homeSlot(of: hash)
        while numbers[position] != 0 {
            position = (position + 1) & (capacity - 1)
        }
        numbers[position] = number
        tags[position] = Self.tag(of: hash)
        count += 1
    }

    /// Removes an entry. A search ends at the first empty place. So if the new empty place would
    /// hide a later entry from a search, that entry is moved into it.
    func remove(_ number: UInt32, hash: UInt32, hashOf: (UInt32) -> UInt32) {
        let mask = capacity - 1
        var hole = homeSlot(of: hash)
        while numbers[hole] != number {
            precondition(numbers[hole] != 0, "record \(number) is not in the index")
            hole = (hole + 1) & mask
        }
        count -= 1
        var position = hole
        while true {
            position = (position + 1) & mask
            let candidate = numbers[position]
            if candidate == 0 { break }
            let distance = (position - homeSlot(of: hashOf(candidate))) & mask
            if distance >= (position - hole) & mask {
                numbers[hole] = candidate
                tags[hole] = tags[position]
                hole = position
            }
        }
        numbers[hole] = 0
        tags[hole] = 0
    }

    func forEach(_ body: (UInt32) -> Void) {
        for position in 0..<capacity where numbers[position] != 0 {
            body(numbers[position])
        }
    }

    /// The index at which a search for this hash begins. It is computed from the lowest bits of the
    /// hash, because the highest bits are the same for all entries of a bucket.
    private func homeSlot(of hash: UInt32) -> Int {
        Int(hash) & (capacity - 1)
    }

    private static func tag(of hash: UInt32) -> UInt8 {
        UInt8(truncatingIfNeeded: hash >> 9)
    }
}
