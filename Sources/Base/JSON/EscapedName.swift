import Jute

/// The name of a znode that stands for a key such as `a/b`. Any `%` at its end only makes it unique.
package enum EscapedName {
    package static let percent: UInt8 = UInt8(ascii: "%")

    package static func name(of key: [UInt8]) -> [UInt8] {
        let isDots = key.allSatisfy { $0 == UInt8(ascii: ".") }
        return String(decoding: key, as: UTF8.self).unicodeScalars.flatMap { scalar -> [UInt8] in
            let isPlain =
                scalar == "." ? !isDots : scalar != "%" && ZnodePath.isValidName(scalar.utf8)
            if isPlain { return Array(scalar.utf8) }
            return scalar.utf8.flatMap {
                Array("%\(hexadecimal(UInt64($0), digits: 2).uppercased())".utf8)
            }
        }
    }

    /// Whether this is how a document stores a name that no znode can have.
    package static func standsForKey(_ name: ArraySlice<UInt8>) -> Bool {
        guard name.contains(percent), let key = key(of: Array(name)) else { return false }
        return !ZnodePath.isValidName(key) && Self.name(of: key)[...] == name
    }

    /// Nil if the name is no encoding of a text.
    package static func key(of name: [UInt8]) -> [UInt8]? {
        name.withUnsafeBufferPointer { name in
            var rest = name[...]
            var key: [UInt8] = []
            key.reserveCapacity(name.count)
            while let byte = takeByte(&rest) { key.append(byte) }
            return rest.allSatisfy { $0 == percent } && key.withUnsafeBufferPointer(isValidUTF8)
                ? key : nil
        }
    }

    static func isEncoding(_ name: Slice<UnsafeBufferPointer<UInt8>>, for key: [UInt8]) -> Bool {
        var rest = name
        return key.allSatisfy { takeByte(&rest) == $0 } && rest.allSatisfy { $0 == percent }
    }

    private static func takeByte(_ rest: inout Slice<UnsafeBufferPointer<UInt8>>) -> UInt8? {
        guard rest.first == percent else { return rest.popFirst() }
        guard rest.count >= 3, let high = hexValue(rest[rest.startIndex + 1]),
            let low = hexValue(rest[rest.startIndex + 2])
        else { return nil }
        rest.removeFirst(3)
        return high << 4 | low
    }
}
