import APITypes
import Jute
import Testing

@Suite struct EnsembleNameTests {
    @Test(arguments: [(1 as UInt32, "00000001"), (0x9A0F_5C6E, "9a0f5c6e"), (.max, "ffffffff")])
    func `only its own ensemble reads a named tag`(ensemble: UInt32, digits: String) throws {
        let tag = EntityTag.raw(mzxid: Zxid(rawValue: 5))
        let text = String(decoding: tag.named(ensemble).text, as: UTF8.self)
        #expect(text == "\"0000000000000005@\(digits)\"")
        for sent in [text, "W/" + text, text.dropLast() + "-gzip\""] {
            let values = [Array(sent.utf8)[...]]
            #expect(try EntityTagCondition.parse(values, in: ensemble) == .tags([tag]))
            #expect(try EntityTagCondition.parse(values, in: 7) != .tags([tag]))
        }
    }
}
