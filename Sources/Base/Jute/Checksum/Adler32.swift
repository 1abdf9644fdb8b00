import CDeflate

/// Adler-32 of RFC 1950, the checksum in ZooKeeper's log records and snapshots.
package struct Adler32: StreamingChecksum, Equatable {
    package private(set) var value: UInt32 = 1

    package init() {}

    package mutating func update(_ bytes: UnsafeRawBufferPointer) {
        // An empty buffer may have no address. For a null pointer, libdeflate resets the checksum.
        guard let start = bytes.baseAddress else { return }
        value = libdeflate_adler32(value, start, bytes.count)
    }
}
