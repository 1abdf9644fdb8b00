/// The header fields of a request, in the order in which the client sent them.
///
/// Names and values are slices of one block of bytes. This block begins with the request's target.
/// Values have no blanks at their ends and no control characters except tabs.
package struct HTTPHeaders: Sendable {
    private typealias Field = (name: Range<Int32>, value: Range<Int32>)

    private(set) var bytes: [UInt8] = []
    private var fields: [Field] = []
    /// A bit for the length of each name, modulo 64. A request has few of the many fields that the
    /// handler looks for, so most searches end here.
    private var nameLengths: UInt64 = 0

    /// The size of the target and of all names and values.
    package var byteCount: Int { bytes.count }

    /// Creates headers without fields. The block of bytes begins with `target`.
    package init(
        behind target: [UInt8] = [], reservingBytes byteCount: Int = 0, fields fieldCount: Int = 0
    ) {
        bytes.reserveCapacity(byteCount)
        bytes.append(contentsOf: target)
        fields.reserveCapacity(fieldCount)
    }

    package mutating func add(_ name: some Collection<UInt8>, _ value: some Collection<UInt8>) {
        let start = Int32(bytes.count)
        bytes.append(contentsOf: name)
        let middle = Int32(bytes.count)
        bytes.append(contentsOf: value)
        nameLengths |= 1 &<< UInt64(middle - start)
        fields.append((start..<middle, middle..<Int32(bytes.count)))
    }

    /// The value of the first field with this name. The name is case-insensitive.
    package subscript(_ name: StaticString) -> ArraySlice<UInt8>? {
        mayHave(name) ? fields.first { matches($0, name) }.map(value) : nil
    }

    package func values(_ name: StaticString) -> [ArraySlice<UInt8>] {
        mayHave(name) ? fields.compactMap { matches($0, name) ? value($0) : nil } : []
    }

    package func contains(_ name: StaticString) -> Bool {
        mayHave(name) && fields.contains { matches($0, name) }
    }

    package func containsName(where matches: (ArraySlice<UInt8>) -> Bool) -> Bool {
        fields.contains { matches(bytes[Int($0.name.lowerBound)..<Int($0.name.upperBound)]) }
    }

    private func mayHave(_ name: StaticString) -> Bool {
        nameLengths & (1 &<< UInt64(name.utf8CodeUnitCount)) != 0
    }

    private func value(_ field: Field) -> ArraySlice<UInt8> {
        bytes[Int(field.value.lowerBound)..<Int(field.value.upperBound)]
    }

    private func matches(_ field: Field, _ name: StaticString) -> Bool {
        field.name.count == name.utf8CodeUnitCount
            && isSame(bytes[Int(field.name.lowerBound)..<Int(field.name.upperBound)], as: name)
    }
}

/// Whether both texts are equal, ignoring the case of ASCII letters.
@inlinable
package func isSame(_ text: some Collection<UInt8>, as wanted: StaticString) -> Bool {
    text.count == wanted.utf8CodeUnitCount
        && wanted.withUTF8Buffer { bytes in
            text.elementsEqual(bytes) { lowercased($0) == lowercased($1) }
        }
}

/// Converts an ASCII letter to lower case. Every other byte stays as it is.
@inlinable
package func lowercased(_ byte: UInt8) -> UInt8 {
    (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(byte) ? byte | 0x20 : byte
}
