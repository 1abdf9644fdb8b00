/// Writes the basic types of jute, the format of ZooKeeper's records, to a byte array. Integers are
/// big-endian.
package struct JuteWriter: Sendable {
    package private(set) var bytes: [UInt8] = []

    package init(reserving capacity: Int = 64) {
        if capacity > 0 { bytes.reserveCapacity(capacity) }
    }

    package mutating func write(byte: UInt8) {
        bytes.append(byte)
    }

    package mutating func write(bool: Bool) {
        bytes.append(bool ? 1 : 0)
    }

    package mutating func write(int: Int32) {
        bytes.append(bigEndian: int)
    }

    package mutating func write(long: Int64) {
        bytes.append(bigEndian: long)
    }

    /// Writes several fields with one append, which costs no more than that of one field.
    @inline(__always) package mutating func write(
        sizeBytes: Int, _ fields: (inout ByteCursor) -> Void
    ) {
        bytes.append(reserving: sizeBytes, fields)
    }

    package mutating func write(zxid: Zxid) {
        write(long: zxid.rawValue)
    }

    package mutating func write(session: SessionID) {
        write(long: session.rawValue)
    }

    /// Writes the length of a buffer, and then its bytes. Nil is written as null.
    package mutating func write(buffer: [UInt8]?) {
        guard let buffer else { return write(int: -1) }
        write(sizeBytes: 4 + buffer.count) { fields in
            fields.put(bigEndian: Int32(buffer.count))
            fields.put(bytes: buffer)
        }
    }

    package mutating func write(string: String) {
        var string = string
        string.withUTF8 { utf8 in
            write(int: Int32(utf8.count))
            write(raw: UnsafeRawBufferPointer(utf8))
        }
    }

    package mutating func write(path: ZnodePath) {
        write(buffer: path.bytes)
    }

    package mutating func write<Element>(
        vector: [Element],
        _ element: (inout JuteWriter, Element) -> Void
    ) {
        write(int: Int32(vector.count))
        for item in vector {
            element(&self, item)
        }
    }

    /// Replaces an integer that was written earlier, at this index of `bytes`.
    package mutating func replace(intAt index: Int, with int: Int32) {
        precondition(index >= 0 && index + 4 <= bytes.count)
        bytes.withUnsafeMutableBytes {
            $0.storeBytes(of: int.bigEndian, toByteOffset: index, as: Int32.self)
        }
    }

    /// Removes everything after the first `count` bytes. If this is most of the bytes, their memory
    /// is freed.
    package mutating func truncate(to count: Int) {
        if bytes.count > 2 * count {
            bytes = Array(bytes[..<count])
        } else {
            bytes.removeLast(bytes.count - count)
        }
    }

    /// Removes the bytes, and keeps their memory.
    package mutating func clear() { bytes.removeAll(keepingCapacity: true) }

    /// Writes bytes without a length.
    package mutating func write(raw: [UInt8]) {
        raw.withUnsafeBytes { write(raw: $0) }
    }

    package mutating func write(raw: UnsafeRawBufferPointer) {
        bytes.append(bytes: raw)
    }
}
