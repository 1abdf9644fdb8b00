/// A checksum of data that comes in pieces. The size of the pieces does not change the result.
package protocol StreamingChecksum: Sendable {
    init()

    /// The checksum of all bytes so far.
    var value: UInt32 { get }

    mutating func update(_ bytes: UnsafeRawBufferPointer)
}

extension StreamingChecksum {
    @inlinable
    package mutating func update(_ bytes: [UInt8]) {
        bytes.withUnsafeBytes { update($0) }
    }

    // A generic function for arrays and slices would be slow, because the compiler would not
    // specialize it for callers in other targets.
    @inlinable
    package mutating func update(_ bytes: ArraySlice<UInt8>) {
        bytes.withUnsafeBytes { update($0) }
    }

    /// Adds the bytes of an integer, the highest byte first.
    @inlinable
    package mutating func update(bigEndian integer: some FixedWidthInteger) {
        withUnsafeBytes(of: integer.bigEndian) { update($0) }
    }

    @inlinable
    package static func checksum(of bytes: [UInt8]) -> UInt32 {
        checksum(of: bytes[...])
    }

    @inlinable
    package static func checksum(of bytes: ArraySlice<UInt8>) -> UInt32 {
        var checksum = Self()
        checksum.update(bytes)
        return checksum.value
    }
}
