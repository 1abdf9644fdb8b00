// `append(contentsOf:)` takes about a hundred instructions, even for four bytes. Records and
// answers consist of many such small parts, so they use these methods, which the compiler inlines.

extension [UInt8] {
    /// Appends bytes that are written in place.
    ///
    /// - Parameters:
    ///   - count: The size of the buffer for the bytes.
    ///   - write: Fills the beginning of the buffer, and returns how many bytes it has written.
    @inlinable @inline(__always)
    package mutating func append(atMost count: Int, _ write: (UnsafeMutableRawBufferPointer) -> Int)
    {
        append(addingCapacity: count) { span in
            span.withUnsafeMutableBufferPointer { space, written in
                written = write(UnsafeMutableRawBufferPointer(space))
            }
        }
    }

    @inlinable
    package mutating func append(bytes: UnsafeRawBufferPointer) {
        append(atMost: bytes.count) { space in
            space.copyMemory(from: bytes)
            return bytes.count
        }
    }

    @inlinable @inline(__always)
    package mutating func append<Integer: FixedWidthInteger & BitwiseCopyable>(
        bigEndian integer: Integer
    ) {
        append(atMost: MemoryLayout<Integer>.size) { space in
            space.storeBytes(of: integer.bigEndian, as: Integer.self)
            return MemoryLayout<Integer>.size
        }
    }
}
