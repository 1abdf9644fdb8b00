import Jute
import Testing
import Zab

@testable import APITypes
@testable import Access

@Suite struct DeclaredMemberTests {
    private let members: Membership
    private var registry = MemberRegistry()

    init() throws {
        members = try Membership(
            parsing: (1...3).flatMap { "server.\($0)=n\($0):2888:3888\n".utf8 })
        registry.addFounder(2, key: "old")
    }

    private mutating func admit(
        _ id: PeerID, at host: String, key: String = "new", expecting secret: String? = "s"
    )
        throws(Problem) -> MemberRegistry.Record
    {
        let server = Server(
            id: 0, host: host, quorumPort: 2888, electionPort: 3888, role: .participant)
        let node = MemberRegistry.JoinRequest(secret: "s", key: key, proof: "", server: server)
        return try registry.admit(declared: node, as: id, secret: secret, to: members)
    }

    @Test mutating func `a new key ends the earlier one`() throws {
        let record = try admit(2, at: "n2")
        #expect(try registry.membership(afterJoinOf: record, in: members).lines == members.lines)
        #expect(try admit(2, at: "n2") == record)
        #expect(registry.refusedKeys(among: members) == ["old"])
        #expect(throws: Problem.self) { try admit(2, at: "n2", key: "old") }
    }

    @Test mutating func `a new node keeps its declared number`() throws {
        #expect(try admit(5, at: "n5") == MemberRegistry.Record(id: 5, key: "new", stage: .invited))
    }

    @Test(
        arguments: [(2, "n2", nil), (2, "n2", "other"), (2, "n9", "s"), (4, "n2", "s")]
            as [(PeerID, String, String?)])
    mutating func `a wrong secret or address changes nothing`(
        id: PeerID, host: String, secret: String?
    ) {
        let before = registry
        #expect(throws: Problem.self) { try admit(id, at: host, expecting: secret) }
        #expect(registry == before)
    }

    @Test func `only a founder that has never logged is empty`() {
        func state(isFounder: Bool, logged: Int64) -> BootstrapStatus.State {
            BootstrapInfo(secret: "", declaration: "", isFounder: isFounder)
                .bootstrapStatus(isSynchronized: false, logged: Zxid(rawValue: logged)).state
        }
        #expect(state(isFounder: true, logged: 0) == .empty)
        #expect(state(isFounder: true, logged: 1) == .leaderless)
        #expect(state(isFounder: false, logged: 0) == .leaderless)
    }
}
