/// A dictionary in 256 parts. When the dictionary grows, or is changed after it was copied, only
/// one part is copied.
struct ShardedDictionary<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private var shards: [[Key: Value]] = Array(repeating: [:], count: 256)

    private func shard(of key: Key) -> Int {
        key.hashValue & 255
    }

    subscript(key: Key) -> Value? {
        get { shards[shard(of: key)][key] }
        set { shards[shard(of: key)][key] = newValue }
    }

    /// The results of `transform` that are not nil, in any order.
    func compactMap<Result>(_ transform: (Key, Value) -> Result?) -> [Result] {
        shards.flatMap { shard in shard.compactMap { transform($0.key, $0.value) } }
    }
}

/// Bytes as a key. They are hashed with one call, which is faster than hashing an array.
struct BytesKey: PathKey, Sendable {
    var bytes: ArraySlice<UInt8>

    init(_ bytes: ArraySlice<UInt8>) {
        self.bytes = bytes
    }

    static func == (left: BytesKey, right: BytesKey) -> Bool {
        left.bytes.withUnsafeBytes { left in
            right.bytes.withUnsafeBytes { right in NameOrder.isEqual(left, right) }
        }
    }

    func withPathBytes(_ body: (UnsafeRawBufferPointer) -> UInt32) -> UInt32 {
        bytes.withUnsafeBytes(body)
    }
}
