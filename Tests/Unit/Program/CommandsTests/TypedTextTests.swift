import AviaryKit
import JSON
import Testing

struct TypedTextTests {
    /// The values are JSON, and nil stands for a new key and for a change of type.
    @Test(
        arguments: [
            ("false", "true", "true"), ("false", "False", nil), ("false", "1", nil),
            ("true", "false\r\n", "false"), ("20", "5O", nil), ("20", "", nil),
            ("1.9", "1.10", nil), ("7", "1e5", nil), ("1.10", "1.20", "1.20"), ("1.10", "2", "2"),
            ("0.001", "0.00001", "0.00001"), ("1", "0.000010", nil),
            ("20", "30\n", "30"), ("[1]", "[2]", "[2]"), ("[1]", "2", nil),
            (#""abc""#, "123456", #""123456""#), (#""12""#, "34\n", #""34\n""#),
            ("null", "5", "5"), ("{}", "true", "true"), ("null", "", #""""#),
            (nil, "0.5", "0.5"), (nil, "false\n", "false"), (nil, "a\n", #""a\n""#),
            (nil, "1.10", #""1.10""#), (nil, "1e5", #""1e5""#),
            (nil, "12345678901234567890", #""12345678901234567890""#),
        ] as [(String?, String, String?)])
    func `a key keeps its type`(old: String?, text: String, expected: String?) throws {
        func value(_ json: String) throws -> Document {
            try Document(json: Array(#"{"k":\#(json)}"#.utf8))[[0x6B]] ?? Document([], kind: .null)
        }
        #expect(try Document(typing: Array(text.utf8), over: old.map(value)) == expected.map(value))
    }

    @Test func `the event of a note has an empty value`() throws {
        let json = #"{"zxid":"1","type":"changed","path":"/a","text":"{\"/note\":{}}","note":true}"#
        let event: ZnodeEvent = try AviaryAnswer(body: Array(json.utf8)).decoded()
        #expect(event.text == "" && event.bytes.isEmpty)
    }
}
