import Basics
import Glibc

/// Why bytes could not be read as jute, the format of ZooKeeper's records. The bytes come from
/// peers, clients and disks, so such an error is not a bug in this program.
package enum JuteError: Error, Equatable, Sendable {
    /// The bytes end inside a field.
    case truncated
    /// A length or count is too large, or it is a negative number that is not allowed.
    case badLength(Int32)
    /// A field is null, but must not be null.
    case unexpectedNull
    /// The type of a transaction or request is not known.
    case unknownType(Int32)
    /// A field has a value that its record does not allow.
    case badValue
}

/// ZooKeeper's default for `jute.maxbuffer`, the size of a client's packet, and the highest value.
package let juteBufferBytes: ClosedRange<Int> = 0xF_FFFF...16 << 20

/// The largest string, buffer or record that is read, whatever the settings are. ZooKeeper reads
/// twice its `jute.maxbuffer`.
package let juteMaxRecordBytes: Int = 32 << 20

/// The largest request, proposal or log record that every member can read, in bytes. A larger
/// `jute.maxbuffer` adds its *extra bytes* to this.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Encodings".
package let juteMaximumLength = 2_097_150

/// Reads the basic types of jute, the format of ZooKeeper's records, from a byte array. Integers
/// are big-endian.
///
/// The reader compares every length with the number of remaining bytes before it allocates memory.
package struct JuteReader: Sendable {
    @usableFromInline let bytes: [UInt8]
    /// The index of the next byte to read, in the array that was given to `init`.
    package private(set) var index: Int
    /// The index after the last byte that may be read.
    package let end: Int

    /// Reads all bytes, or only those in `range`, which must lie within the array.
    package init(_ bytes: [UInt8], in range: Range<Int>? = nil) {
        let range = range ?? bytes.indices
        precondition(range.lowerBound >= 0 && range.upperBound <= bytes.count)
        self.bytes = bytes
        index = range.lowerBound
        end = range.upperBound
    }

    package var remaining: Int { end - index }

    package mutating func skip(_ count: Int) throws(JuteError) {
        guard count >= 0, count <= remaining else { throw .truncated }
        index += count
    }

    /// Skips `prefix` if the next bytes are equal to it.
    ///
    /// - Returns: Whether they are equal.
    mutating func skip(prefix: [UInt8]) -> Bool {
        guard prefix.count <= remaining,
            bytes.withUnsafeBytes({
                $0.baseAddress.map { memcmp($0 + index, prefix, prefix.count) }
            }) ?? 0 == 0
        else { return false }
        index += prefix.count
        return true
    }

    package mutating func readByte() throws(JuteError) -> UInt8 {
        guard index < end else { throw .truncated }
        defer { index += 1 }
        return bytes[index]
    }

    package mutating func readBool() throws(JuteError) -> Bool {
        try readByte() != 0
    }

    package mutating func readInt() throws(JuteError) -> Int32 {
        guard remaining >= 4 else { throw .truncated }
        defer { index += 4 }
        return bytes.withUnsafeBytes { $0.loadBigEndian(Int32.self, at: index) }
    }

    package mutating func readLong() throws(JuteError) -> Int64 {
        guard remaining >= 8 else { throw .truncated }
        defer { index += 8 }
        return bytes.withUnsafeBytes { $0.loadBigEndian(Int64.self, at: index) }
    }

    package mutating func readZxid() throws(JuteError) -> Zxid {
        Zxid(rawValue: try readLong())
    }

    package mutating func readSessionID() throws(JuteError) -> SessionID {
        SessionID(rawValue: try readLong())
    }

    /// Skips a buffer or string, and returns the range of its bytes; nil if it is null.
    package mutating func readBufferRange() throws(JuteError) -> Range<Int>? {
        let length = try readInt()
        if length == -1 { return nil }
        guard length >= 0, length <= juteMaxRecordBytes else { throw .badLength(length) }
        guard Int(length) <= remaining else { throw .truncated }
        defer { index += Int(length) }
        return index..<index + Int(length)
    }

    /// Reads a buffer; nil if it is null. In ZooKeeper, null is not the same as an empty buffer.
    package mutating func readBuffer() throws(JuteError) -> [UInt8]? {
        guard let range = try readBufferRange() else { return nil }
        return bytes.withUnsafeBufferPointer { Array(UnsafeBufferPointer(rebasing: $0[range])) }
    }

    /// Reads the bytes of a string that must not be null. They are not always valid UTF-8.
    package mutating func readStringBytes() throws(JuteError) -> [UInt8] {
        guard let bytes = try readBuffer() else { throw .unexpectedNull }
        return bytes
    }

    /// Reads a string that must not be null. Invalid UTF-8 becomes U+FFFD, as in ZooKeeper.
    package mutating func readString() throws(JuteError) -> String {
        guard let range = try readBufferRange() else { throw .unexpectedNull }
        return bytes.withUnsafeBufferPointer {
            String(jute: UnsafeBufferPointer(rebasing: $0[range]))
        }
    }

    package mutating func readPath() throws(JuteError) -> ZnodePath {
        ZnodePath(bytes: try readStringBytes())
    }

    /// Reads a vector. If its count is -1 (null) or any other number below 1, the vector is empty,
    /// as in ZooKeeper.
    ///
    /// - Parameters:
    ///   - minimumSize: The smallest size of one element in bytes. Before the reader allocates
    ///     memory, it checks with this size that the remaining bytes can hold all elements.
    ///   - element: Reads one element.
    /// - Returns: The elements in order.
    /// - Throws: `.badLength` if the remaining bytes are too few for the count, and the errors of
    ///   `element`.
    package mutating func readVector<Element>(
        minimumSize: Int,
        _ element: (inout JuteReader) throws(JuteError) -> Element
    ) throws(JuteError) -> [Element] {
        let count = try readInt()
        guard count > 0 else { return [] }
        guard Int(count) <= remaining / max(1, minimumSize) else { throw .badLength(count) }
        var elements: [Element] = []
        elements.reserveCapacity(Int(count))
        for _ in 0..<count {
            elements.append(try element(&self))
        }
        return elements
    }

    /// The bytes that have not been read yet.
    package func remainingBytes() -> [UInt8] {
        Array(bytes[index..<end])
    }
}
