import APITypes
import Jute
import Testing
import Zab

@testable import Access

@Suite struct JoinStepTests {
    private var list = AccessList()
    private var members: Membership

    init() throws {
        members = try Membership(parsing: Array("server.1=a:1:2\nserver.2=b:1:2".utf8))
    }

    /// Takes each step of a member, and describes it.
    private mutating func finish(_ id: PeerID, key: String, keepsReplaced: Bool = false) throws
        -> [String]
    {
        let file = TokensFileEntries(parsing: Array("old read \(storedHash(of: "t"))".utf8))
        let joiner = JoinStep.Joiner(
            id: id, key: key, settings: ["tickTime": "1"], tokensFile: file)
        var steps: [String] = []
        while steps.count < 5,
            let step = try JoinStep.next(
                for: joiner, list: list, members: members, keepsReplaced: keepsReplaced, now: 0)
        {
            switch step {
            case .changeMembers(let new, let promoted):
                members = new
                steps.append("\(promoted?.host ?? "nobody") votes in \(new.voters.sorted())")
            case .store(let new, _):
                list = new
                steps.append(new.members.record(of: key)?.stage.rawValue ?? "")
            }
        }
        return steps
    }

    @Test mutating func `a founder enters its key, its settings and its tokens`() throws {
        #expect(try finish(1, key: "a") == ["joined"])
        #expect(list.settings == ["tickTime": "1"] && list.clients.names(at: 0) == ["old"])
        #expect(throws: Problem.self) { try finish(1, key: "another") }
    }

    @Test(
        arguments: [
            ("c", .participant, nil, ["c votes in [1, 2, 3]", "joined"]),
            ("c", .participant, 2, ["c votes in [1, 3]", "joined"]),
            ("b", .participant, 2, ["joined"]),
            ("c", .observer, nil, ["joined"]),
            ("c", .observer, 2, ["nobody votes in [1]", "joined"]),
        ] as [(String, Server.Role, PeerID?, [String])])
    mutating func `each stage of a join has its step`(
        host: String, role: Server.Role, replaces: PeerID?, steps: [String]
    ) throws {
        let server = Server(id: 0, host: host, quorumPort: 1, electionPort: 2, role: role)
        list.members.invite("secret", by: nil, until: 1, now: 0)
        let record = try list.members.admit(
            .init(secret: "secret", key: "new", proof: "", server: server, replaces: replaces),
            to: members, now: 0)
        members = try record.membershipAfterAdding(at: server, to: members)
        if record.stage == .invited { #expect(try finish(record.id, key: "new") == []) }
        list.members.advanceStage("new", from: .invited, to: .joining)
        #expect(try finish(record.id, key: "new") == steps)
    }

    /// Adds a node that is named like its key, as an observer.
    private mutating func admit(_ host: String, replacing old: PeerID) throws {
        let server = Server(id: 0, host: host, quorumPort: 1, electionPort: 2, role: .participant)
        list.members.invite(host, by: nil, until: 1, now: 0)
        let record = try list.members.admit(
            .init(secret: host, key: host, proof: "", server: server, replaces: old),
            to: members, now: 0)
        members = try record.membershipAfterAdding(at: server, to: members)
        list.members.advanceStage(host, from: .invited, to: .joining)
    }

    @Test mutating func `a replaced member that is kept loses its vote at once`() throws {
        try admit("c", replacing: 2)
        #expect(try finish(3, key: "c", keepsReplaced: true) == ["c votes in [1, 3]"])
        #expect(members[2]?.role == .observer)
        #expect(try finish(3, key: "c") == ["nobody votes in [1, 3]", "joined"])
        #expect(members[2] == nil)
    }

    @Test(arguments: [(true, [1, 4]), (false, [1, 2, 4])] as [(Bool, [PeerID])])
    mutating func `replacing an unfinished member removes the observer that it has kept`(
        hasTakenVote: Bool, remaining: [PeerID]
    ) throws {
        try admit("c", replacing: 2)
        if hasTakenVote { _ = try finish(3, key: "c", keepsReplaced: true) }
        try admit("d", replacing: 3)
        #expect(try finish(4, key: "d").last == "joined")
        #expect(members.servers.map(\.id) == remaining && members.voters.sorted() == remaining)
    }

    @Test mutating func `a vote stays at the end of a chain of unfinished replacements`() throws {
        let chain: [(id: PeerID, key: String)] = [(3, "c"), (4, "d"), (5, "e")]
        for (id, key) in chain {
            try admit(key, replacing: id - 1)
            _ = try finish(id, key: key, keepsReplaced: true)
        }
        for (id, key) in chain { #expect(try finish(id, key: key, keepsReplaced: true) == []) }
        #expect(try finish(5, key: "e").last == "joined")
        #expect(members.servers.map(\.id) == [1, 5])
    }

    @Test mutating func `a kept member does not take its vote back to finish its own join`() throws
    {
        try admit("c", replacing: 2)
        _ = try finish(3, key: "c", keepsReplaced: true)
        try admit("d", replacing: 3)
        #expect(try finish(4, key: "d", keepsReplaced: true) == ["d votes in [1, 4]"])
        #expect(try finish(3, key: "c") == ["nobody votes in [1, 4]", "joined"])
        #expect(try finish(4, key: "d") == ["nobody votes in [1, 4]", "joined"])
        #expect(members.servers.map(\.id) == [1, 4])
    }
}
