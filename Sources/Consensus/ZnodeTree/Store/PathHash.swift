/// The hash function for paths in the index. It multiplies 64 by 64 bits, as in wyhash.
///
/// The seed is secret, so clients cannot choose paths with the same hash.
enum PathHash {
    /// As secret as the standard library's own seed.
    static let secretSeed: UInt64 = UInt64(truncatingIfNeeded: 0.hashValue)

    static func hash(_ bytes: UnsafeRawBufferPointer, seed: UInt64) -> UInt32 {
        var state = seed ^ 0xA076_1D64_78BD_642F
        var offset = 0
        while bytes.count - offset >= 8 {
            let word = bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
            state = foldedMultiply(state ^ UInt64(littleEndian: word), 0xE703_7ED1_A0B4_28DB)
            offset += 8
        }
        var tail: UInt64 = 0
        if bytes.count < 8 {
            for byte in bytes { tail = tail << 8 | UInt64(byte) }
        } else {
            let last = bytes.loadUnaligned(fromByteOffset: bytes.count - 8, as: UInt64.self)
            tail = last.bigEndian & (1 &<< UInt64(8 * (bytes.count & 7)) &- 1)
        }
        state = foldedMultiply(state ^ tail, 0x8EBC_6AF0_9C88_C6E3)
        state = foldedMultiply(state ^ UInt64(bytes.count), 0x5899_65CC_7537_4CC3)
        return UInt32(truncatingIfNeeded: state ^ state >> 32)
    }

    private static func foldedMultiply(_ left: UInt64, _ right: UInt64) -> UInt64 {
        let product = left.multipliedFullWidth(by: right)
        return product.high ^ product.low
    }
}

/// A key of a dictionary that is a path. `PathHash` has a secret seed, so the dictionary needs no
/// second hash function.
package protocol PathKey: Hashable {
    func withPathBytes(_ body: (UnsafeRawBufferPointer) -> UInt32) -> UInt32
}

extension PathKey {
    package func hash(into hasher: inout Hasher) { hasher.combine(_rawHashValue(seed: 0)) }

    /// The requirement of `Hashable` that `Dictionary` and `Set` call. Each table has its own `seed`.
    package func _rawHashValue(seed: Int) -> Int {
        let seed = PathHash.secretSeed ^ UInt64(truncatingIfNeeded: seed)
        return Int(withPathBytes { PathHash.hash($0, seed: seed) })
    }
}

package enum NameOrder {
    @inline(__always)
    package static func isLess(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer)
        -> Bool
    {
        let common = min(left.count, right.count)
        var offset = 0
        while common - offset >= 8 {
            let first = left.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
            let second = right.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
            if first != second {
                return UInt64(bigEndian: first) < UInt64(bigEndian: second)
            }
            offset += 8
        }
        while offset < common {
            if left[offset] != right[offset] { return left[offset] < right[offset] }
            offset += 1
        }
        return left.count < right.count
    }

    @inline(__always)
    package static func isEqual(_ left: UnsafeRawBufferPointer, _ right: UnsafeRawBufferPointer)
        -> Bool
    {
        guard left.count == right.count else { return false }
        var offset = 0
        while left.count - offset >= 8 {
            let first = left.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
            let second = right.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
            if first != second { return false }
            offset += 8
        }
        if left.count - offset >= 4 {
            let first = left.loadUnaligned(fromByteOffset: offset, as: UInt32.self)
            if first != right.loadUnaligned(fromByteOffset: offset, as: UInt32.self) {
                return false
            }
            offset += 4
        }
        while offset < left.count {
            if left[offset] != right[offset] { return false }
            offset += 1
        }
        return true
    }
}
