import JSON
import Testing

@testable import Commands

struct DocumentKeyTests {
    /// The values are JSON, and nil stands for a new key and for a refusal.
    @Test(
        arguments: [
            ("false", "true", false, "true"), ("false", "False", false, nil),
            ("false", "False", true, #""False""#), ("false", "1", false, nil),
            ("20", "5O", false, nil), ("20", "", false, nil), ("20", "1.10", false, "1.10"),
            ("20", "30\n", false, "30"), ("[1]", "[2]", false, "[2]"), ("[1]", "2", false, nil),
            (#""abc""#, "123456", false, #""123456""#), (#""abc""#, "123456", true, "123456"),
            (#""12""#, "34", false, #""34""#), (#""12""#, "34", true, "34"),
            (#""12""#, "x", false, #""x""#), ("null", "5", false, "5"),
            ("{}", "true", false, "true"),
            (nil, "0.5", false, "0.5"), (nil, "1.10", false, #""1.10""#),
            (nil, "1e5", false, #""1e5""#),
            (nil, "12345678901234567890", false, #""12345678901234567890""#),
        ] as [(String?, String, Bool, String?)])
    func `a key keeps its type`(old: String?, text: String, mayRetype: Bool, expected: String?)
        throws
    {
        var key = DocumentKey()
        if let old {
            let value =
                try Document(json: Array(#"{"k":\#(old)}"#.utf8))[[0x6B]]
                ?? Document([], kind: .null)
            (key.present, key.entry.type) = (value.value ?? [], value.notedType)
        }
        let result: Document? =
            switch key.write(of: Array(text.utf8), mayRetype: mayRetype) {
            case .plain(let bytes):
                key.entry.typeName(of: bytes) == "string"
                    ? Document(bytes) : Document(asLiteral: bytes)
            case .patch(let value): value
            case .refused: nil
            }
        #expect(result.map { String(decoding: $0.json(), as: UTF8.self) } == expected)
    }
}
