// Integers in ZooKeeper's packets and files, and in Aviary's own files, are big-endian.

extension UnsafeRawBufferPointer {
    /// Reads the integer that begins `distance` bytes after the start.
    ///
    /// - Precondition: The integer lies within the buffer. Only debug builds check this.
    @inlinable
    package func loadBigEndian<Integer: FixedWidthInteger & BitwiseCopyable>(
        _: Integer.Type, at distance: Int
    ) -> Integer {
        Integer(bigEndian: loadUnaligned(fromByteOffset: distance, as: Integer.self))
    }
}

extension ArraySlice<UInt8> {
    /// Reads the integer that begins `distance` bytes after the slice's start.
    ///
    /// - Precondition: The integer lies within the slice.
    @inlinable
    package func loadBigEndian<Integer: FixedWidthInteger & BitwiseCopyable>(
        _: Integer.Type, at distance: Int
    ) -> Integer {
        precondition(distance >= 0 && distance + MemoryLayout<Integer>.size <= count)
        return withUnsafeBytes { $0.loadBigEndian(Integer.self, at: distance) }
    }
}
