import Basics
import JSON
import Jute
import Routes
import Storage
import TestSupport
import Testing

@testable import APITypes

@Suite struct QueryTests {
    @Test func `values are form-encoded`() throws {
        let query = try query("name=a+b%2Fc%2B&x=%C3%A4=&flag")
        #expect(try query.text("name") == "a b/c+")
        #expect(try query.text("x", isASCII: false) == "ä=")
        #expect(problem { _ = try query.text("x") } == .badParameter)
        #expect(try query.text("missing") == nil)
        #expect(query.contains("flag"))
    }

    @Test(arguments: ["a=%FF", "%C3=1", "a=%C0%80", "a=%4", "a=%zz"])
    func `what is not percent-encoded UTF-8 is refused`(text: String) {
        #expect(problem { try query(text) } == .badParameter)
    }

    @Test(arguments: ["raw", "raw=", "raw=true", "raw=1"])
    func `a flag is set`(text: String) throws {
        #expect(try query(text).flag("raw"))
    }

    @Test func `a flag is unset, missing or malformed`() throws {
        #expect(try !query("raw=false").flag("raw"))
        #expect(try !query("").flag("raw"))
        #expect(try query("").flag("atomic", default: true))
        #expect(problem { try query("raw=maybe").flag("raw") } == .badParameter)
        #expect(problem { try query("raw=%C3%A4").flag("raw") } == .badParameter)
    }

    @Test func `unknown and repeated parameters are refused`() throws {
        try query("a=1&b").check(known: ["a", "b"])
        #expect(problem { try query("A=1").check(known: ["a"]) } == .badParameter)
        #expect(problem { try query("a=1&a=1").check(known: ["a"]) } == .badParameter)
        #expect(problem { try query("a=1&%61=2").check(known: ["a"]) } == .badParameter)
        try query("a=1&a=2").check(known: ["a"], lists: ["a"])
    }

    @Test func `a number is accepted in one notation only`() throws {
        #expect(try query("limit=10").integer("limit", in: 1...10) == 10)
        for text in ["0", "11", "+5", "5.0", "0x5", "", " 5", "99999999999999999999"] {
            #expect(problem { try query("n=\(text)").integer("n", in: 1...10) } == .badParameter)
        }
        #expect(try query("version=3").version() == 3)
        #expect(try query("version=-1").version() == nil)
        #expect(try query("version=-2").version() == -2)
        #expect(problem { try query("version=4294967296").version() } == .badParameter)
    }

    @Test(arguments: [
        ("30s", 30_000), ("500ms", 500), ("5m", 300_000), ("2h", 7_200_000), ("7d", 604_800_000),
        ("30", 30_000), ("0", 0),
    ])
    func `durations`(text: String, milliseconds: Int64) throws {
        #expect(try query("ttl=\(text)").duration("ttl")?.milliseconds == milliseconds)
    }

    @Test(arguments: ["", "s", "-1", "٣s", "9999999999999999", "1e3"])
    func `what is no duration`(text: String) {
        #expect(throws: Problem.self) { try query("ttl=\(text)").duration("ttl") }
    }

    @Test func `zxids and points`() {
        let zxid = Zxid(epoch: 1, counter: 7)
        #expect(Zxid(parsing: "0000000100000007") == zxid)
        #expect(Zxid(parsing: "0x100000007") == zxid)
        for text in [
            "", "100000007", "0x", "0x00000000100000007", "000000010000000g", "+x1",
            "ffffffffffffffff", "8000000000000000",
        ] {
            #expect(Zxid(parsing: text) == nil)
        }
    }
}
