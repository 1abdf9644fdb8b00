import JSON
import Jute
import Replica
import TestSupport
import Testing

@testable import APITypes

@Suite struct EntityTagTests {
    private let mzxid = Zxid(epoch: 1, counter: 7)
    private let pzxid = Zxid(epoch: 1, counter: 9)

    private func text(_ tag: EntityTag) -> String { String(decoding: tag.text, as: UTF8.self) }

    @Test func `the forms of the contract`() {
        #expect(text(.raw(mzxid: mzxid)) == #""0000000100000007""#)
        #expect(
            text(.znode(mzxid: mzxid, pzxid: pzxid, aversion: 2))
                == #""0000000100000007.0000000100000009.2""#)
        #expect(
            text(.children(pzxid: pzxid, mzxid: mzxid, aversion: 2))
                == #""c0000000100000009.0000000100000007.2""#)
        #expect(text(.acl(czxid: mzxid, aversion: 0)) == #""a0000000100000007.0""#)
        #expect(text(EntityTag(opaque: [0x61], isWeak: true)) == #"W/"a""#)
    }

    @Test func `the mzxid is in both forms of a znode's tag and in no other`() {
        #expect(EntityTag.raw(mzxid: mzxid).mzxid == mzxid)
        #expect(EntityTag.znode(mzxid: mzxid, pzxid: pzxid, aversion: -1).mzxid == mzxid)
        #expect(EntityTag.children(pzxid: pzxid, mzxid: mzxid, aversion: 2).mzxid == nil)
        #expect(EntityTag.acl(czxid: mzxid, aversion: 2).mzxid == nil)
        for other in [
            "", "0x100000007", "0000000100000007.", "0000000100000007.x.2",
            "0000000100000007.0000000100000009", "0000000100000007.0000000100000009.2.1",
        ] {
            #expect(EntityTag(opaque: Array(other.utf8)).mzxid == nil)
        }
    }

    @Test func `lists of tags`() throws {
        func parse(_ values: String...) throws -> EntityTagCondition? {
            try EntityTagCondition.parse(values.map(slice))
        }
        let a = EntityTag(opaque: [0x61])
        let b = EntityTag(opaque: [0x62])
        #expect(try parse() == nil)
        #expect(try parse("*") == .any)
        #expect(try parse(#""a""#) == .tags([a]))
        #expect(try parse(#""a" , W/"b""#) == .tags([a, b]))
        #expect(try parse(#""a""#, #"W/"b""#) == .tags([a, b]))
        #expect(try parse(#","a",,"#) == .tags([a]))
        #expect(try parse(#""a,b""#) == .tags([EntityTag(opaque: Array("a,b".utf8))]))
        for malformed in [
            "", ",", "a", "\"a", "*, \"a\"", "\"a\" \"b\"", "w/\"a\"", "W/", "\"a b\"",
        ] {
            #expect(problem { try parse(malformed) } == .badRequest)
        }
    }
}
