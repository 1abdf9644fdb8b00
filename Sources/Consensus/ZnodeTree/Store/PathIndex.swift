/// Finds records by the hash of their path, with extendible hashing.
///
/// The first bits of the hash select a bucket in a directory. A full bucket is split into two. So
/// when the index grows, it moves the entries of only one bucket. Copies of the index share a
/// bucket until one of them changes it.
struct PathIndex: Sendable {
    private var buckets = [HashBucket(capacity: PathIndex.bucketCapacity, depth: 0)]
    /// For each value of the first `depth` bits, the index of its bucket in `buckets`.
    private var directory: [UInt32] = [0]
    private var depth = 0
    private var copiedBucketCount: Int = 0

    private static let bucketCapacity = 512

    /// At this depth, a full bucket is not split but enlarged. This happens only if many paths have
    /// the same hash.
    private static let deepest = 22

    init() {}

    /// The index of all znodes except the root.
    init(of records: PagedArray<ZnodeRecord>) {
        let wanted = records.count / (Self.bucketCapacity * 5 / 8)
        depth = min(Self.deepest, Int.bitWidth - wanted.leadingZeroBitCount)
        buckets = (0..<1 << depth).map { [depth] _ in
            HashBucket(capacity: Self.bucketCapacity, depth: depth)
        }
        directory = Array(0..<UInt32(1 << depth))
        // The znodes are grouped by the first bits of their hashes. A group goes to only a few
        // buckets, which stay in the processor's cache.
        var groups = [[(number: UInt32, hash: UInt32)]](repeating: [], count: 64)
        for number in 1..<records.count where records[number].flags.contains(.inUse) {
            let hash = records[number].hash
            groups[Int(hash >> 26)].append((UInt32(number), hash))
        }
        for (number, hash) in groups.joined() { insert(number, hash: hash, in: records) }
    }

    /// The record with this hash for which `isMatch` is true.
    func find(_ hash: UInt32, isMatch: (UInt32) -> Bool) -> UInt32? {
        buckets[bucket(of: hash)].find(hash, isMatch: isMatch)
    }

    /// Adds a record that is not in the index.
    ///
    /// - Parameters:
    ///   - number: The record; not 0.
    ///   - hash: The hash of its path.
    ///   - records: All records. They contain the hashes of the entries.
    mutating func insert(_ number: UInt32, hash: UInt32, in records: PagedArray<ZnodeRecord>) {
        while buckets[bucket(of: hash)].isFull {
            growBucket(for: hash, in: records)
        }
        let index = bucket(of: hash)
        makeUnique(index)
        buckets[index].insert(number, hash: hash)
    }

    /// Removes a record that is in the index.
    mutating func remove(_ number: UInt32, hash: UInt32, in records: PagedArray<ZnodeRecord>) {
        let index = bucket(of: hash)
        makeUnique(index)
        buckets[index].remove(number, hash: hash) { records[Int($0)].hash }
    }

    var allocatedBytes: Int {
        buckets.reduce(directory.count * 4) { $0 + $1.allocatedBytes }
    }

    /// See `ZnodeStore.everAllocatedBytes`.
    var everAllocatedBytes: Int {
        (buckets.count + copiedBucketCount) * (5 * Self.bucketCapacity + 64)
    }

    private func bucket(of hash: UInt32) -> Int {
        Int(directory[Int(hash >> UInt32(32 - depth))])
    }

    private mutating func makeUnique(_ index: Int) {
        if !isKnownUniquelyReferenced(&buckets[index]) {
            buckets[index] = HashBucket(copying: buckets[index])
            copiedBucketCount &+= 1
        }
    }

    private mutating func growBucket(for hash: UInt32, in records: PagedArray<ZnodeRecord>) {
        let index = bucket(of: hash)
        let full = buckets[index]
        guard full.depth < Self.deepest else {
            let wider = HashBucket(capacity: full.capacity * 2, depth: full.depth)
            full.forEach { wider.insert($0, hash: records[Int($0)].hash) }
            buckets[index] = wider
            return
        }
        if full.depth == depth {
            let old = directory
            directory = (0..<old.count * 2).map { old[$0 / 2] }
            depth += 1
        }
        let low = HashBucket(capacity: full.capacity, depth: full.depth + 1)
        let high = HashBucket(capacity: full.capacity, depth: full.depth + 1)
        let bit: UInt32 = 1 << UInt32(31 - full.depth)
        full.forEach { number in
            let hash = records[Int(number)].hash
            (hash & bit == 0 ? low : high).insert(number, hash: hash)
        }
        buckets[index] = low
        buckets.append(high)
        // The slots of the directory that refer to the full bucket are consecutive. The second half
        // of them now refers to `high`.
        let width = 1 << (depth - full.depth)
        let first = Int(hash >> UInt32(32 - depth)) & ~(width - 1)
        for slot in first + width / 2..<first + width {
            directory[slot] = UInt32(buckets.count - 1)
        }
    }
}
