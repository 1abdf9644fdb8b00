import APITypes
import JSON
import Jute

/// Marks where the next page of a list of children begins. The cursor contains the last name on the
/// previous page, and the zxid of the state from which that page was read.
struct ChildrenCursor: Equatable, Sendable {
    var zxid: Zxid
    var name: [UInt8]
}

extension ChildrenCursor {
    /// Reads a cursor from the parameter `cursor`.
    ///
    /// - Throws: `bad-parameter` for a malformed cursor.
    init(parsing text: String) throws(Problem) {
        let bytes = Array(text.utf8)
        guard bytes.count > 17, bytes[16] == UInt8(ascii: "."),
            let zxid = Zxid(parsing: String(decoding: bytes[..<16], as: UTF8.self)),
            let name = ChildrenCursor.decode(bytes[17...])
        else { throw Problem(.badParameter, "The cursor must be the next of another page.") }
        self.init(zxid: zxid, name: name)
    }

    var text: [UInt8] {
        let digits = Base64.encode(name).utf8.prefix { $0 != UInt8(ascii: "=") }
        return Array("\(zxid).".utf8) + digits.map(ChildrenCursor.swapBase64Alphabet)
    }

    private static func decode(_ text: ArraySlice<UInt8>) -> [UInt8]? {
        var digits = text.map(swapBase64Alphabet)
        while digits.count % 4 != 0 { digits.append(UInt8(ascii: "=")) }
        return Base64.decode(digits)
    }

    /// Converts a digit of normal base64 to the digit for URLs, or back (RFC 4648, section 5).
    private static func swapBase64Alphabet(_ digit: UInt8) -> UInt8 {
        switch digit {
        case UInt8(ascii: "+"): UInt8(ascii: "-")
        case UInt8(ascii: "/"): UInt8(ascii: "_")
        case UInt8(ascii: "-"): UInt8(ascii: "+")
        case UInt8(ascii: "_"): UInt8(ascii: "/")
        default: digit
        }
    }
}
