import Basics
package import Jute

package enum PercentEncoding {
    /// Decodes percent-encoded text.
    ///
    /// - Parameters:
    ///   - text: Percent-encoded bytes.
    ///   - plusIsSpace: True in form encoding, where `+` is a space.
    /// - Returns: The bytes. Nil if a percent sign is not followed by two hex digits.
    package static func decode(_ text: ArraySlice<UInt8>, plusIsSpace: Bool) -> [UInt8]? {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(text.count)
        var index = text.startIndex
        while index < text.endIndex {
            switch text[index] {
            case UInt8(ascii: "%"):
                guard index + 2 < text.endIndex, let high = hexValue(text[index + 1]),
                    let low = hexValue(text[index + 2])
                else { return nil }
                bytes.append(high << 4 | low)
                index += 3
            case UInt8(ascii: "+") where plusIsSpace:
                bytes.append(UInt8(ascii: " "))
                index += 1
            case let byte:
                bytes.append(byte)
                index += 1
            }
        }
        return bytes
    }

    /// Whether a byte needs no percent-encoding in a segment of a URL's path (RFC 3986).
    static func isPlainInSegment(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(lowercased(byte)) || isDigit(byte)
            || "-._~!$&'()*,;=:@".utf8.contains(byte)
    }
}

extension ZnodePath {
    /// Makes the path of a znode from the path of a URL.
    ///
    /// The text is decoded once. The character `+` stays as it is, and does not become a space.
    /// A path with segments such as `..` is refused, not simplified.
    ///
    /// - Parameter text: The part of the URL's path after the resource's name, as the client sent
    ///   it. It is empty or begins with a slash.
    /// - Throws: `bad-path`, with the reason.
    package init(percentEncoded text: ArraySlice<UInt8>) throws(Problem) {
        let slash = UInt8(ascii: "/")
        if text.isEmpty || text.count == 1 && text.first == slash {
            self = .root
            return
        }
        guard text.first == slash else { throw Problem(.badPath) }
        if ZnodePath.isPlain(text) {
            self.init(bytes: text.withUnsafeBufferPointer { Array($0) })
            return
        }
        // An encoded slash separates names too. Generated clients send paths in this way.
        guard let bytes = PercentEncoding.decode(text, plusIsSpace: false) else {
            throw Problem(.badPath, "A percent sign must have two hex digits after it.")
        }
        self = try ZnodePath.parseAllowingTrailingSlash(bytes)
    }

    /// A fast check for the usual names of printable ASCII. If the result is true, `text` is a
    /// valid path and needs no decoding. If the result is false, `text` can still be valid.
    private static func isPlain(_ text: ArraySlice<UInt8>) -> Bool {
        text.withUnsafeBufferPointer { bytes in
            var hasName = true
            for byte in bytes {
                switch byte {
                case UInt8(ascii: "0")...0x7E: hasName = true
                case UInt8(ascii: "/"):
                    // If the segment before this slash is empty or has only dots, the path needs
                    // the slow check.
                    guard hasName else { return false }
                    hasName = false
                case UInt8(ascii: "."): break
                case UInt8(ascii: "%"): return false
                case 0x21..<UInt8(ascii: "."): hasName = true
                default: return false
                }
            }
            return hasName
        }
    }

    /// Checks one segment of a path that a client has sent.
    package static func checkName(_ name: [UInt8]) throws(Problem) {
        if ZnodePath.isValidName(name) { return }
        if name.isEmpty { throw Problem(.badPath, "A path must not have an empty segment.") }
        if name.elementsEqual(".".utf8) || name.elementsEqual("..".utf8) {
            throw Problem(.badPath, "A path must not have the segments . and ..")
        }
        if name.contains(UInt8(ascii: "/")) {
            throw Problem(.badPath, "A name must not have a slash.")
        }
        guard String(validating: name, as: UTF8.self) != nil else {
            throw Problem(.badPath, "A name must be valid UTF-8.")
        }
        throw Problem(
            .badPath, "A name must have no control character, emoji or private character.")
    }

    /// Like `parse`, but ignores a slash after the last name.
    package static func parseAllowingTrailingSlash(_ bytes: [UInt8]) throws(Problem) -> ZnodePath {
        try parse(bytes.count > 2 && bytes.last == UInt8(ascii: "/") ? bytes.dropLast() : bytes)
    }

    /// `/app/$name` ends with a slash if the variable is empty, and must not write `/app`.
    package static let trailingSlash: Problem = Problem(
        .badPath,
        "The path of a write must not end with a slash, because a variable may have been empty.")

    /// Checks a whole path that a client has sent in JSON or in a header.
    package static func parse(_ bytes: [UInt8]) throws(Problem) -> ZnodePath {
        if bytes.count > 1, bytes.last == UInt8(ascii: "/") { throw trailingSlash }
        let path = ZnodePath(bytes: bytes)
        guard bytes.first == UInt8(ascii: "/") else {
            throw Problem(.badPath, "A path must begin with a slash.")
        }
        if isPlain(bytes[...]) { return path }
        if let name = path.firstInvalidName { try checkName(Array(name)) }
        return path
    }

    /// The path of the znode's URL for the header `Location`, such as `/v1/znodes/app/a%20b`.
    package func urlPath(below resource: StaticString) -> [UInt8] {
        var address: [UInt8] = []
        resource.withUTF8Buffer { address.append(contentsOf: $0) }
        if isRoot { return address }
        for byte in bytes {
            if byte == UInt8(ascii: "/") || PercentEncoding.isPlainInSegment(byte) {
                address.append(byte)
            } else {
                let digits = Array("0123456789ABCDEF".utf8)
                address.append(UInt8(ascii: "%"))
                address.append(digits[Int(byte >> 4)])
                address.append(digits[Int(byte & 15)])
            }
        }
        return address
    }
}
