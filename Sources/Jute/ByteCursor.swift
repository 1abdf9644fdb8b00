/// Fills memory that is already reserved. It traps instead of writing past the end.
@usableFromInline
package struct ByteCursor {
    @usableFromInline let room: UnsafeMutableRawBufferPointer
    @usableFromInline var count: Int = 0

    init(_ room: UnsafeMutableRawBufferPointer) { self.room = room }

    @inlinable @inline(__always)
    package mutating func put<Integer: FixedWidthInteger & BitwiseCopyable>(
        bigEndian integer: Integer
    ) {
        precondition(count + MemoryLayout<Integer>.size <= room.count)
        room.storeBytes(of: integer.bigEndian, toByteOffset: count, as: Integer.self)
        count += MemoryLayout<Integer>.size
    }
}
