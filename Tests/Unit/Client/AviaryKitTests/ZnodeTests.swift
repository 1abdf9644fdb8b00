import Testing

@testable import AviaryKit

@Suite struct ZnodeTests {
    private func answer(_ body: [UInt8], length: Int, tag: String = #""m""#) -> AviaryAnswer {
        let stat = [
            "Czxid": "c", "Mzxid": "m", "Pzxid": "p", "Ctime": "1", "Mtime": "2", "Version": "3",
            "Aversion": "4", "Num-Children": "5", "Mode": "persistent", "Data-Length": "\(length)",
        ]
        let headers = stat.map { ("Aviary-Stat-\($0.key)", $0.value) } + [("ETag", tag)]
        return AviaryAnswer(status: 200, headers: headers, body: body)
    }

    @Test(arguments: [(#""m""#, #""m.p.4""#), (#""m@5c6a0be2""#, #""m.p.4@5c6a0be2""#)])
    func `the tag is that of the whole znode`(ofBytes: String, whole: String) throws {
        #expect(try Znode(answer([], length: 0, tag: ofBytes), at: "/a").tag == whole)
    }

    @Test func `only UTF-8 is text`() throws {
        #expect(try Znode(answer([0xC3, 0xA4], length: 2), at: "/a").text == "ä")
        #expect(try Znode(answer([0xC3], length: 1), at: "/a").text == nil)
    }

    @Test func `a value that a proxy has changed is refused`() {
        #expect(throws: AviaryError.self) { try Znode(answer([0x61], length: 2), at: "/a") }
    }
}
