import JSON
import Testing

@testable import Commands

@Suite struct KnownMembersTests {
    private let members: KnownMembers

    init() throws {
        let text = """
            {"members":[
            {"id":1,"alarms":[],"addresses":{"url":"https://a:8000","quorum":"a:2888"}},
            {"id":2,"alarms":["slow-disk"],"addresses":{"url":null,"quorum":"[fd00::2]:2888"}},
            {"id":3,"alarms":["held"],"addresses":{"url":"https://c:7181","quorum":"c:2888"}}]}
            """
        members = KnownMembers(try JSONParser.parse(Array(text.utf8)))
    }

    @Test func `only a held node that has not answered gets a referral`() {
        let referrals = members.referrals(to: "aviary recovery", except: ["1"])
        #expect(referrals.map { $0.hasPrefix("Node 3 (c) is held.") } == [true])
        #expect(members.referrals(to: "aviary recovery", except: ["3"]).isEmpty)
    }

    @Test(arguments: [(1, false, false), (2, false, true), (2, true, false)])
    func `a held majority without a leader cannot approve`(
        held: Int, isHealthy: Bool, areTooMany: Bool
    ) throws {
        let list = (0..<3).map { $0 < held ? #"{"alarms":["held"]}"# : "{}" }.joined(separator: ",")
        let text = #"{"healthy":\#(isHealthy),"members":[\#(list)]}"#
        #expect(try KnownMembers(JSONParser.parse(Array(text.utf8))).areTooManyHeld == areTooMany)
    }

    @Test func `a member without a known URL is tried at the usual port`() {
        #expect(members.otherURLs(usualPort: 7181) == ["https://a:8000", "https://[fd00::2]:7181"])
    }
}
