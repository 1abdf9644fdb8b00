import CDeflate

/// CRC-32 with zlib's polynomial, used for the digest of a znode and for `Proposal.checksum`.
///
/// - Source: docs/internals/zookeeper/files.md, "Digest of a tree".
package struct CRC32: StreamingChecksum, Equatable {
    package private(set) var value: UInt32 = 0

    package init() {}

    /// Continues a checksum. `value` is the checksum of all earlier bytes.
    package init(resumingAfter value: UInt32) {
        self.value = value
    }

    package mutating func update(_ bytes: UnsafeRawBufferPointer) {
        // An empty buffer may have no address. For a null pointer, libdeflate resets the checksum.
        guard let start = bytes.baseAddress else { return }
        value = libdeflate_crc32(value, start, bytes.count)
    }
}

/// CRC-32C, with Castagnoli's polynomial: the checksum in Aviary's own files.
package struct CRC32C: StreamingChecksum, Equatable {
    private var register = UInt32.max

    package init() {}

    /// Continues a checksum. `value` is the checksum of all earlier bytes.
    package init(resumingAfter value: UInt32) {
        register = ~value
    }

    package var value: UInt32 { ~register }

    package mutating func update(_ bytes: UnsafeRawBufferPointer) {
        if !CDeflateCRC32C(&register, bytes.baseAddress, bytes.count) { updateByTables(bytes) }
    }

    /// For processors without an instruction for this checksum. Takes sixteen bytes at a time, and
    /// then the remaining bytes one by one.
    mutating func updateByTables(_ bytes: UnsafeRawBufferPointer) {
        let (tables, whole) = (CRC32C.tables, bytes.count / 16 * 16)
        for offset in stride(from: 0, to: whole, by: 16) {
            let first = bytes.loadUnaligned(fromByteOffset: offset, as: UInt32.self)
            let start = UInt32(littleEndian: first) ^ register
            var next: UInt32 = 0
            for index in 0..<16 {
                let byte = index < 4 ? Int(start >> (8 * index) & 0xFF) : Int(bytes[offset + index])
                next ^= tables[(15 - index) * 256 + byte]
            }
            register = next
        }
        for byte in bytes[whole...] {
            register = register >> 8 ^ tables[Int(UInt8(truncatingIfNeeded: register) ^ byte)]
        }
    }

    /// Sixteen tables of 256 entries. For each value of a byte, table k has the CRC of this byte
    /// followed by k zero bytes.
    private static let tables: [UInt32] = {
        var tables = (UInt32(0)..<256).map { byte in
            (0..<8).reduce(byte) { crc, _ in crc & 1 == 1 ? crc >> 1 ^ 0x82F6_3B78 : crc >> 1 }
        }
        for index in 0..<15 * 256 {
            tables.append(tables[index] >> 8 ^ tables[Int(tables[index] & 0xFF)])
        }
        return tables
    }()
}
