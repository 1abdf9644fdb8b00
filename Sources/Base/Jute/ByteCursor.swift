/// Fills memory that is already reserved. It traps instead of writing past the end.
@usableFromInline
package struct ByteCursor {
    @usableFromInline let buffer: UnsafeMutableRawBufferPointer
    @usableFromInline package internal(set) var count: Int = 0

    @inlinable
    package init(_ buffer: UnsafeMutableRawBufferPointer) { self.buffer = buffer }

    @inlinable @inline(__always)
    package mutating func put<Integer: FixedWidthInteger & BitwiseCopyable>(
        bigEndian integer: Integer
    ) {
        precondition(count &+ MemoryLayout<Integer>.size <= buffer.count)
        buffer.storeBytes(of: integer.bigEndian, toByteOffset: count, as: Integer.self)
        count &+= MemoryLayout<Integer>.size
    }

    @inlinable @inline(__always)
    package mutating func put(_ bytes: UnsafeRawBufferPointer) {
        precondition(count &+ bytes.count <= buffer.count)
        UnsafeMutableRawBufferPointer(rebasing: buffer[count...]).copyMemory(from: bytes)
        count &+= bytes.count
    }

    @inlinable @inline(__always)
    package mutating func put(_ text: StaticString) {
        put(UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
    }

    package mutating func put(utf8 text: String) {
        var text = text
        text.withUTF8 { put(UnsafeRawBufferPointer($0)) }
    }

    @inlinable @inline(__always) package mutating func put(bytes: [UInt8]) {
        bytes.withUnsafeBytes { put($0) }
    }

    /// At most 20 bytes.
    @inline(__always) package mutating func put(decimal value: Int64) {
        0...9 ~= value ? put(bigEndian: UInt8(ascii: "0") &+ UInt8(value)) : put(digitsOf: value)
    }

    private mutating func put(digitsOf value: Int64) {
        if value < 0 { put(bigEndian: UInt8(ascii: "-")) }
        var rest = value.magnitude
        // Times have 13 digits.
        var (length, limit): (Int, UInt64) =
            rest >= 1_000_000_000_000 ? (13, 10_000_000_000_000) : (1, 10)
        while rest >= limit { (length, limit) = (length &+ 1, limit &* 10) }
        precondition(count + length <= buffer.count)
        let digits = UnsafeMutableRawBufferPointer(rebasing: buffer[count...])
        count &+= length
        while length > 0 {
            length &-= 1
            digits[length] = UInt8(ascii: "0") &+ UInt8(truncatingIfNeeded: rest % 10)
            rest /= 10
        }
    }

    /// 16 lowercase digits.
    package mutating func put(hexadecimal value: UInt64) {
        func eightDigits(_ half: UInt64) -> UInt64 {
            // Each half of a byte moves into a byte of its own.
            var spread = (half | half << 16) & 0x0000_FFFF_0000_FFFF
            spread = (spread | spread << 8) & 0x00FF_00FF_00FF_00FF
            spread = (spread | spread << 4) & 0x0F0F_0F0F_0F0F_0F0F
            // Adding 6 carries from 10 on. The letter a is 39 above the character after 9.
            let letters = (spread &+ 0x0606_0606_0606_0606) >> 4 & 0x0101_0101_0101_0101
            return spread &+ 0x3030_3030_3030_3030 &+ letters &* 39
        }
        put(bigEndian: eightDigits(value >> 32))
        put(bigEndian: eightDigits(value & 0xFFFF_FFFF))
    }
}

extension [UInt8] {
    /// Makes an array of at most `capacity` bytes.
    @inlinable @inline(__always) package init(
        reserving capacity: Int, _ parts: (inout ByteCursor) -> Void
    ) {
        // `init(unsafeUninitializedCapacity:)` is not specialized, and looks up the array's type.
        self.init()
        reserveCapacity(capacity)
        append(reserving: capacity, parts)
    }

    /// Appends several parts, for the price of one append.
    @inlinable @inline(__always)
    package mutating func append(reserving count: Int, _ parts: (inout ByteCursor) -> Void) {
        append(atMost: count) { buffer in
            var cursor = ByteCursor(buffer)
            parts(&cursor)
            return cursor.count
        }
    }
}
