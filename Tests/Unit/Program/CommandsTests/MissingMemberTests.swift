import AviaryKit
import Testing

@testable import Commands

@Suite struct MissingMemberTests {
    @Test(arguments: [("a,b,c", 0), ("a", 2), ("a,b,old", 1), ("balancer", 0)])
    func `a context with members should have them all`(saved: String, missing: Int) throws {
        let members = try Endpoint.parseList("a,b,c", prefersTLS: true)
        #expect(
            try Contexts.missingMembers(members, in: Endpoint.parseList(saved, prefersTLS: true))
                .count
                == missing)
    }
}
