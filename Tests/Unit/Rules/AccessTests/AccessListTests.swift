import Edits
import JSON
import Jute
import Replica
import Testing
import Zab
import ZnodeTree

@testable import APITypes
@testable import Access

private func code(_ body: () throws -> Void) -> String? {
    do { try body() } catch { return (error as? Problem)?.code.name }
    return nil
}

private func tree(with list: AccessList, acl: [ACL]) -> DataTree {
    var tree = DataTree()
    for (path, data) in [(SystemPath.aviary, []), (SystemPath.access, list.data)] {
        let txn = Txn.create(
            CreateTxn(
                path: path, data: data, acl: acl, mode: .ordinary(ephemeral: false, create2: false),
                parentCVersion: -1))
        let header = TxnHeader(
            session: .none, cxid: 0, zxid: Zxid(epoch: 1, counter: 1), time: 0, type: txn.type)
        _ = tree.apply(TxnRecord(header: header, txn: txn, digest: nil))
    }
    return tree
}

struct ClientRegistryTests {
    let file = TokensFileEntries(
        parsing: Array(
            "old write \(storedHash(of: "old")) /a read:/b\n\"Ann B\" admin \"CN=Ann B\"".utf8))
    var list = AccessList()

    mutating func add(_ order: ClientRegistry.TokenRequest, _ token: String, now: Int64 = 0) throws
    {
        _ = try list.clients.add(order, hash: storedHash(of: token), beside: file, now: now)
    }

    func rights(_ token: String, now: Int64 = 0) -> [String]? {
        guard
            case .valid(let principal) = AccessTable(list, now: now).verdicts[
                .init(token: token.utf8)]
        else { return nil }
        return principal.rights
    }

    @Test(
        arguments: [
            ("bob", ["owner:/app", "read"], nil), ("alice", ["read"], "name-exists"),
            ("old", ["read"], "name-in-file"),
            ("admin-token", ["read"], "name-in-file"), ("", ["read"], "bad-request"),
            ("..", ["read"], "bad-request"),
            ("a\nb", ["read"], "bad-request"), ("bob", [], "bad-request"),
            ("bob", ["wirte"], "bad-request"),
            ("bob", ["admin:/app"], "bad-request"), ("bob", ["write:/teams/"], "bad-request"),
            ("bob", ["write:"], "bad-request"),
            ("bob", ["write", "/app"], "bad-request"),
        ] as [(String, [String], String?)])
    mutating func `names and rights are checked`(name: String, rights: [String], refusal: String?)
        throws
    {
        try add(.init(name: "alice", rights: ["read"]), "first")
        let found = code { try add(.init(name: name, rights: rights), "second") }
        #expect(found == refusal)
    }

    @Test mutating func `a replacement overlaps, and inherits rights and lifetime`() throws {
        try add(.init(name: "a", rights: ["owner:/app"], lifetime: 100), "one")
        try add(.init(name: "a", overlap: 10), "two", now: 50)
        #expect(rights("one", now: 59) != nil && rights("one", now: 60) == nil)
        #expect(rights("two", now: 149) == ["owner:/app"] && rights("two", now: 150) == nil)
        try list.clients.revoke("a", beside: file)
        #expect(rights("one") == nil && rights("two") == nil)
    }

    @Test mutating func `a revoked line does not come back`() throws {
        let refusal = code { try list.clients.revoke("old", beside: file) }
        #expect(refusal == "name-in-file")
        #expect(try list.clients.importTokensFile(file, now: 0) == ["Ann B", "old"])
        #expect(AccessList(in: tree(with: list, acl: AccessZnode.acl)) == list)
        try list.clients.revoke("old", beside: file)
        #expect(try list.clients.importTokensFile(file, now: 0) == [])
        #expect(AccessTable(list, now: 0).verdicts[.init(token: "old".utf8)] == .revoked)
    }

    @Test(
        arguments: [("alice", ["bob"]), ("bob", ["alice"]), ("web", ["alice", "bob", nil])]
            as [(String, [String?])])
    mutating func `invitations end with their maker, and unknown ones with any administrator`(
        revoked: String, left: [String?]
    ) throws {
        for (name, role) in [("alice", "admin"), ("bob", "admin"), ("web", "write")] {
            try add(.init(name: name, rights: [role]), name)
        }
        for maker in ["alice", "bob", nil] {
            list.members.invite(maker ?? "", by: maker, until: 100, now: 0)
        }
        list = try #require(AccessList(in: tree(with: list, acl: AccessZnode.acl)))
        let ended = list.endInvitations(of: revoked, now: 0)
        #expect(list.members.openInvitations(at: 0).map(\.maker) == left)
        #expect(ended.count == 3 - left.count)
    }

    @Test func `the first list waits for its parent`() throws {
        let next = try list.write(over: DataTree())
        #expect(next.changesNothing && next.isPartial)
    }

    @Test mutating func `a znode of a client gives no rights, and is deleted first`() throws {
        try add(.init(name: "a", rights: ["admin"]), "one")
        let planted = tree(with: list, acl: [ACL([], .anyone)])
        #expect(AccessList(in: planted) == nil)
        #expect(try AccessList().write(over: planted).isPartial)
        #expect(throws: ErrorCode.invalidACL) {
            try AccessPolicy.resolve(AccessZnode.acl, for: [Identity(scheme: "super", id: "")])
        }
    }
}

struct MemberRegistryTests {
    var registry = MemberRegistry()
    var members: Membership

    init() throws {
        members = try Membership(parsing: Array("server.1=a:1:2\nserver.2=b:1:2".utf8))
        registry.addFounder(1, key: "a")
        registry.addFounder(2, key: "b")
        for secret in ["one", "two"] { registry.invite(secret, by: nil, until: 100, now: 0) }
    }

    @discardableResult
    mutating func join(
        _ secret: String, key: String, proof: String = "", host: String, replaces: PeerID? = nil,
        now: Int64 = 0
    )
        throws -> MemberRegistry.Record
    {
        let server = Server(id: 0, host: host, quorumPort: 1, electionPort: 2, role: .participant)
        let record = try registry.admit(
            .init(secret: secret, key: key, proof: proof, server: server, replaces: replaces),
            to: members, now: now)
        #expect(!registry.refusedKeys(among: members).contains(key))
        members = try record.membershipAfterAdding(at: server, to: members)
        registry.advanceStage(key, from: .invited, to: .joining)
        return record
    }

    @Test mutating func `an invitation belongs to the first private key`() throws {
        let ids = [
            try join("one", key: "c", host: "c").id, try join("one", key: "c", host: "c").id,
        ]
        #expect(ids == [3, 3] && members.voters == [1, 2])
        let refusals = [
            code { try join("one", key: "d", host: "d") },
            code { try join("one", key: "c", proof: "guess", host: "c") },
            code { try join("one", key: "c", host: "d") },
            code { try join("forged", key: "d", host: "d") },
            code { try join("two", key: "d", host: "d", now: 100) },
            code { try join("two", key: "a", host: "a") },
        ]
        #expect(refusals.allSatisfy { $0 == "bad-invitation" })
        let list = AccessList(members: registry, settings: ["a": "b"])
        #expect(AccessList(in: tree(with: list, acl: AccessZnode.acl)) == list)
    }

    @Test mutating func `only an unused invitation is listed and cancelled`() throws {
        let ids = registry.openInvitations(at: 0).map(\.id)
        try join("one", key: "c", host: "c")
        #expect(
            registry.openInvitations(at: 0).map(\.id) == [ids[1]]
                && registry.openInvitations(at: 100).isEmpty)
        let refusals = [
            code { try registry.cancelInvitation(ids[0]) },
            code { try registry.cancelInvitation(ids[1]) },
            code { try registry.cancelInvitation(ids[1]) },
            code { try join("two", key: "d", host: "d") },
        ]
        #expect(refusals == ["member-exists", nil, "no-name", "bad-invitation"])
    }

    @Test mutating func `a removed member loses its key, its invitation and its number`() throws {
        try join("one", key: "c", host: "c")
        members = try members.applyingRequest(joining: [], leaving: [3])
        let (refusal, next) = (
            code { try join("one", key: "c", host: "c") }, try join("two", key: "d", host: "c")
        )
        #expect(
            refusal == "bad-invitation" && next.id == 4
                && registry.refusedKeys(among: members) == ["c"]
        )
    }

    @Test(arguments: [("b", [1, 2]), ("d", [1, 3])] as [(String, [PeerID])])
    mutating func `a replacement refuses the earlier key`(host: String, voters: [PeerID]) throws {
        let refusals = [
            code { try join("one", key: "new", host: "b") },
            code { try join("one", key: "new", host: host, replaces: 7) },
        ]
        #expect(refusals == ["member-exists", "no-member"])
        let record = try join("one", key: "new", host: host, replaces: 2)
        let after = try registry.membership(afterJoinOf: record, in: members)
        #expect(after.voters == voters && registry.refusedKeys(among: after) == ["b"])
    }
}
