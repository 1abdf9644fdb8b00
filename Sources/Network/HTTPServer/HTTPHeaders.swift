public import Basics
import Glibc
import Jute

/// The header fields of a request, in the order in which the client sent them.
///
/// Names and values are slices of one block of bytes.
/// Values have no blanks at their ends and no control characters except tabs.
package struct HTTPHeaders: Sendable {
    private typealias Field = (name: Range<Int32>, value: Range<Int32>)

    private(set) var bytes: [UInt8] = []
    private var fields: [Field] = []
    /// A bit for the length and the first letter of each name. A request has few of the many fields
    /// that the handler looks for, so most searches end here.
    private var nameBits: UInt64 = 0

    package init(reservingBytes byteCount: Int = 0, fields fieldCount: Int = 0) {
        bytes.reserveCapacity(byteCount)
        fields.reserveCapacity(fieldCount)
    }

    /// Whether these are exactly the given fields.
    func equalsRawFields(_ others: [RawHead.Field]) -> Bool {
        guard fields.count == others.count else { return false }
        return bytes.withUnsafeBytes { bytes in
            func has(_ text: UnsafeBufferPointer<UInt8>, at range: Range<Int32>) -> Bool {
                guard let own = bytes.baseAddress, let other = text.baseAddress else {
                    return false
                }
                return text.count == range.count
                    && memcmp(own + Int(range.lowerBound), other, text.count) == 0
            }
            return zip(fields, others).allSatisfy {
                has($1.name, at: $0.name) && has($1.value, at: $0.value)
            }
        }
    }

    /// Whether both share their storage. That is quick to see, and proves that they are equal.
    @inline(__always) package func isCopy(of other: borrowing HTTPHeaders) -> Bool {
        bytes.withUnsafeBytes { $0.baseAddress } == other.bytes.withUnsafeBytes { $0.baseAddress }
    }

    /// Whether both have the same names in the same order, and differ at most in some values.
    package func equals(_ other: HTTPHeaders, apartFromValuesOf names: [StaticString]) -> Bool {
        guard fields.count == other.fields.count else { return false }
        return bytes.withUnsafeBytes { own in
            other.bytes.withUnsafeBytes { theirs in
                func agree(_ one: Range<Int32>, _ two: Range<Int32>) -> Bool {
                    guard let own = own.baseAddress, let theirs = theirs.baseAddress else {
                        return false
                    }
                    return one.count == two.count
                        && memcmp(
                            own + Int(one.lowerBound), theirs + Int(two.lowerBound), one.count) == 0
                }
                return zip(fields, other.fields).allSatisfy { field, twin in
                    agree(field.name, twin.name)
                        && (agree(field.value, twin.value) || names.contains { matches(field, $0) })
                }
            }
        }
    }

    package mutating func add(_ name: some Collection<UInt8>, _ value: some Collection<UInt8>) {
        let start = Int32(bytes.count)
        let middle = start + Int32(name.count)
        bytes.append(atMost: name.count + value.count) { space in
            space.copyBytes(from: name)
            UnsafeMutableRawBufferPointer(rebasing: space[name.count...]).copyBytes(from: value)
            return name.count + value.count
        }
        nameBits |= Self.nameFilterBit(length: name.count, first: name.first ?? 0)
        fields.append((start..<middle, middle..<Int32(bytes.count)))
    }

    /// The value of the first field with this name. The name is case-insensitive.
    @inline(__always) package subscript(_ name: StaticString) -> ArraySlice<UInt8>? {
        mayHave(name) ? first(name) : nil
    }

    @inline(__always) package func values(_ name: StaticString) -> [ArraySlice<UInt8>] {
        mayHave(name) ? all(name) : []
    }

    @inline(__always) package func contains(_ name: StaticString) -> Bool { self[name] != nil }

    /// Whether several fields have this name.
    package func isRepeated(_ name: StaticString) -> Bool {
        mayHave(name) && fields.count { matches($0, name) } > 1
    }

    @inline(never) private func first(_ name: StaticString) -> ArraySlice<UInt8>? {
        fields.first { matches($0, name) }.map(value)
    }

    @inline(never) private func all(_ name: StaticString) -> [ArraySlice<UInt8>] {
        guard let first = fields.firstIndex(where: { matches($0, name) }) else { return [] }
        var found = [value(fields[first])]
        for index in first + 1..<fields.count where matches(fields[index], name) {
            found.append(value(fields[index]))
        }
        return found
    }

    /// Whether a field with this name has a value of at least this many bytes.
    @inline(__always) package func has(_ name: StaticString, withAtLeast count: Int) -> Bool {
        mayHave(name) && fields.contains { $0.value.count >= count && matches($0, name) }
    }

    package var namesAndValues: [(name: ArraySlice<UInt8>, value: ArraySlice<UInt8>)] {
        fields.map { (bytes[Int($0.name.lowerBound)..<Int($0.name.upperBound)], value($0)) }
    }

    package func containsName(where matches: (ArraySlice<UInt8>) -> Bool) -> Bool {
        fields.contains { matches(bytes[Int($0.name.lowerBound)..<Int($0.name.upperBound)]) }
    }

    @inline(__always) private func mayHave(_ name: StaticString) -> Bool {
        nameBits & Self.nameFilterBit(length: name.utf8CodeUnitCount, first: name.utf8Start.pointee)
            != 0
    }

    @inline(__always) private static func nameFilterBit(length: Int, first: UInt8) -> UInt64 {
        1 &<< (length &+ 11 &* Int(first & 31))
    }

    private func value(_ field: Field) -> ArraySlice<UInt8> {
        bytes[Int(field.value.lowerBound)..<Int(field.value.upperBound)]
    }

    private func matches(_ field: Field, _ name: StaticString) -> Bool {
        field.name.count == name.utf8CodeUnitCount
            && bytes.withUnsafeBufferPointer {
                let own = UnsafeBufferPointer(
                    rebasing: $0[Int(field.name.lowerBound)..<Int(field.name.upperBound)])
                return own.is(name) || isSame(own, as: name)
            }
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
