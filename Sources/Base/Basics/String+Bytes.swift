// Swift normalizes text before it compares or hashes it. If the text is a long sequence of
// combining marks, the time to normalize it grows with the square of its length. So one small
// request could block a thread that serves all clients. To prevent this, text from clients is
// compared as bytes, or as a String that has only ASCII characters. Such a String needs no
// normalization.

extension String {
    /// Creates a string from ASCII bytes; nil if a byte is not ASCII.
    @inlinable
    package init?(ascii bytes: some Collection<UInt8>) {
        guard bytes.allSatisfy({ $0 < 0x80 }) else { return nil }
        self.init(decoding: bytes, as: UTF8.self)
    }

    /// Reads a string of a record. ZooKeeper writes each half of a character above U+FFFF in three
    /// bytes, and reads such a half as one U+FFFD. Swift would make three of them, and the string
    /// could become too long for a snapshot.
    @inlinable
    package init(jute bytes: some Collection<UInt8>) {
        guard bytes.contains(0xED) else {
            self.init(decoding: bytes, as: UTF8.self)
            return
        }
        var bytes = Array(bytes)
        for index in bytes.indices.dropLast(2)
        where bytes[index] == 0xED && bytes[index + 1] & 0xE0 == 0xA0
            && bytes[index + 2] & 0xC0 == 0x80
        {
            (bytes[index], bytes[index + 1], bytes[index + 2]) = (0xEF, 0xBF, 0xBD)
        }
        self.init(decoding: bytes, as: UTF8.self)
    }

    package func hasSameBytes(as other: String) -> Bool {
        guard utf8.count == other.utf8.count else { return false }
        // `==` is faster, but it takes different spellings of a character as equal. Within ASCII,
        // each character has only one spelling.
        if utf8Span.isKnownASCII, other.utf8Span.isKnownASCII { return self == other }
        var (one, other) = (self, other)
        return one.withUTF8 { one in
            other.withUTF8 { other in one.count == other.count && one.elementsEqual(other) }
        }
    }

    /// Whether a host always means this machine: `localhost`, names that end with `.localhost`,
    /// `127.0.0.0/8` and `::1`. The host must be in lower case and without brackets.
    package var isLoopbackHost: Bool {
        if self == "localhost" || hasSuffix(".localhost") { return true }
        if self == "::1" || self == "0:0:0:0:0:0:0:1" { return true }
        let parts = split(separator: ".", omittingEmptySubsequences: false)
        return parts.count == 4 && parts[0] == "127"
            && parts.allSatisfy { part in
                part.utf8.allSatisfy { (0x30...0x39).contains($0) } && UInt8(part) != nil
            }
    }
}
