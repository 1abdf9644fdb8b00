import Foundation
import Testing
import Text

@Suite struct `Text as people save it` {
    private static let lines = ["a=Größe", "", "b=😀\u{85}\u{2028}\u{0A0D}", "c"]

    @Test(
        arguments: [String.Encoding.utf8, .utf16LittleEndian, .utf16BigEndian],
        ["\n", "\r\n", "\r"])
    func `every form with a mark gives the same lines`(encoding: String.Encoding, end: String)
        throws
    {
        let text = "\u{FEFF}" + Self.lines.joined(separator: end) + end
        let bytes = Array(try #require(text.data(using: encoding)))
        #expect(TextDecoder.lines(of: bytes) == Self.lines.map { Array($0.utf8) })
        #expect(try TextDecoder.value(in: bytes) == "a=Größe")
    }

    @Test(arguments: ["", "\u{FEFF}"], ["\n", "\r\n", "\r"])
    func `pieces of any size give the same lines`(mark: String, end: String) {
        let bytes = Array((mark + Self.lines.joined(separator: end)).utf8)
        for size in 1...bytes.count {
            var (reader, found) = (TextDecoder(), [[UInt8]]())
            for start in stride(from: 0, to: bytes.count, by: size) {
                found += reader.lines(in: Array(bytes[start...].prefix(size)), isLast: false)
            }
            found += reader.lines(in: [], isLast: true)
            #expect(found == Self.lines.map { Array($0.utf8) })
        }
    }

    @Test(
        arguments: [
            (String.Encoding.utf16LittleEndian, ""), (.utf16BigEndian, ""), (.utf32BigEndian, ""),
            (.utf32LittleEndian, "\u{FEFF}"), (.utf32BigEndian, "\u{FEFF}"), (.isoLatin1, ""),
        ])
    func `no other encoding is guessed`(encoding: String.Encoding, mark: String) throws {
        let bytes = Array(try #require((mark + "Größe\n").data(using: encoding)))
        #expect(throws: encoding == .isoLatin1 ? EncodingError.invalid : .zeroBytes) {
            try TextDecoder.value(in: bytes)
        }
    }

    @Test(
        arguments: [
            [0xFF, 0xFE, 0x61], [0xFF, 0xFE, 0x3D, 0xD8], [0xFF, 0xFE, 0x3D, 0xD8, 0x61, 0],
            [0xFF, 0xFE, 0, 0xDC], [0xFF, 0xFE, 0x61, 0x62, 0x63, 0x0A], [0x61, 0xF6],
        ] as [[UInt8]])
    func `what is broken stays invalid`(bytes: [UInt8]) {
        #expect(String(validating: TextDecoder.utf8(of: bytes), as: UTF8.self) == nil)
    }

    @Test func `a terminal obeys nothing in printable text`() {
        #expect(
            "a\u{1B}[2J\r\u{9B}\u{202E}ü\t\n".printable == "a\\u001b[2J\\u000d\\u009b\\u202eü\t\n")
    }
}
