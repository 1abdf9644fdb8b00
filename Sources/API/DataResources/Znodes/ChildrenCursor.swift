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
            let name = Base64URL.decode(bytes[17...])
        else { throw Problem(.badParameter, "The cursor must be the next of another page.") }
        self.init(zxid: zxid, name: name)
    }

    var text: [UInt8] { Array("\(zxid).\(Base64URL.encode(name))".utf8) }
}
