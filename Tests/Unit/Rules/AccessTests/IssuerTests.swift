import JSON
import JWT
import TLSTesting
import TestSupport
import Testing

@testable import APITypes
@testable import Access

/// Single quotes stand for double ones.
private func bytes(_ json: String) -> [UInt8] { Array(json.replacing("'", with: "\"").utf8) }

private func issuer(_ members: String = "'url':'https://id'", name: String = "corp") throws(Problem)
    -> Issuer
{
    try Issuer(name: name, request: bytes("{'audience':'us',\(members)}"))
}

@Suite struct IssuerRegistryTests {
    private var list = AccessList()

    init() throws {
        try list.issuers.trust(
            issuer("'url':'https://id'," + SampleTokens.keys.dropFirst().dropLast()))
        try list.issuers.trust(issuer("'url':'https://other'", name: "other"))
        try add("web", "'groups':'web'", "'owner:/app'")
        try add("all", "'groups':'staff','level':'2'", "'read','read:/app'")
        try add("ops", "'email':'a@b'", "'admin'")
        try add("far", "'sub':'ann'", "'admin'", of: "other")
    }

    private mutating func add(
        _ name: String, _ claims: String, _ rights: String, of issuer: String = "corp"
    ) throws {
        let json =
            "{'name':'\(name)','issuer':'\(issuer)','claims':{\(claims)},'rights':[\(rights)]}"
        try list.add(
            ClaimRule(JSONParser.parse(bytes(json))), replacing: false, beside: TokensFileEntries(),
            now: 0
        )
    }

    private func owner(_ claims: String = "'a':1", subject: String = "ann", expiry: Int = 2_000)
        throws -> Principal
    {
        let parts = [
            "{'alg':'RS256'}",
            "{'iss':'https://id','aud':'us','sub':'\(subject)','exp':\(expiry),\(claims)}", "",
        ]
        let token = Array(parts.map { Base64URL.encode(bytes($0)) }.joined(separator: ".").utf8)
        let verified = try verify(token, by: list.issuers.terms, now: 0) { _, _, _ in true }
        return list.issuers.principal(of: verified, proof: Principal.Proof(token: token))
    }

    @Test(arguments: [
        ("'groups':'web'", "owner:/app"), ("'groups':['x','web']", "owner:/app"),
        ("'groups':'web x'", "none"),
        ("'groups':[['web']]", "none"), ("'groups':'staff'", "none"),
        ("'groups':['staff','web'],'level':2", "read owner:/app"),
        ("'email':'a@b'", "none"), ("'email':'a@b','email_verified':true,'groups':'web'", "admin"),
    ])
    func `matching rules of the token's own issuer add up`(claims: String, rights: String) throws {
        #expect(try owner(claims).rights.joined(separator: " ") == rights)
        #expect(try (owner(claims).knownName == nil) == (rights == "none"))
    }

    @Test(arguments: [
        "", "'aud':'us'", "'azp':'us'", "'iss':'https://id','email_verified':'true'", "'sub':''",
        "'sub':'a','b':1",
    ])
    mutating func `a rule must tell tokens apart`(claims: String) {
        #expect(throws: Problem.self) { try add("new", claims, "'read'") }
    }

    @Test mutating func `a rule for GitHub names an owner`() throws {
        try list.trust(
            issuer("'url':'https://token.actions.githubusercontent.com'", name: "github"))
        #expect(throws: Problem.self) {
            try add("ci", "'ref':'refs/heads/main'", "'read'", of: "github")
        }
        try add("ci", "'ref':'refs/heads/main','repository_id':'1'", "'read'", of: "github")
    }

    @Test(arguments: [
        ("'ref':'main','ref_protected':'true'", true), ("'environment':'prod','aud':'us'", true),
        ("'ref':'main','project_id':'7'", false), ("'groups_direct':'ops'", false),
    ])
    mutating func `a rule for any project warns, and GitLab's service refuses it`(
        claims: String, isOpen: Bool
    ) throws {
        try add("ci", claims, "'read'")
        #expect(
            list.issuers.rules.filter { $0.warning != nil }.map(\.name) == (isOpen ? ["ci"] : []))
        try list.trust(issuer("'url':'https://gitlab.com'", name: "gitlab"))
        #expect((problem { try add("public", claims, "'read'", of: "gitlab") } != nil) == isOpen)
    }

    @Test mutating func `invitations end when the issuer is trusted anew`() throws {
        list.members.invite("secret", by: "corp:ann", until: 9, now: 0)
        try list.trust(issuer())
        #expect(list.members.invitations.isEmpty)
    }

    @Test mutating func `rules never pass to another issuer`() throws {
        #expect(throws: Problem.self) { try list.issuers.trust(issuer("'url':'https://new'")) }
        #expect(throws: Problem.self) { try list.issuers.trust(issuer(name: "twin")) }
        #expect(try list.issuers.distrust("corp") == ["all", "ops", "web"])
        #expect(list.issuers.rules.map(\.name) == ["far"])
    }

    @Test func `the stored list is complete`() throws {
        #expect(IssuerRegistry(try JSONParser.parse(list.data)) == list.issuers)
    }

    @Test mutating func `invitations end with a rule for administrators`() {
        let id = list.members.invite("secret", by: "corp:ann", until: 9, now: 0)
        #expect(
            list.endInvitations(of: "web", now: 0) + list.endInvitations(of: "far", now: 0) == [])
        #expect(list.endInvitations(of: "ops", now: 0) == [id])
    }

    @Test func `long names stay apart`() throws {
        let names = try ["a", "b"].map {
            try owner(subject: String(repeating: "€", count: 99) + $0).name
        }
        #expect(names[0] != names[1] && names[0].utf8.count <= 128)
    }

    @Test func `the cache forgets old tokens, but not their expiry`() throws {
        var cache = TokenCache(maxBytes: 100)
        let owners = try [1, 2, 30].map { try owner(expiry: $0) }
        for owner in owners { cache.add(TokenCache.Entry(principal: owner, version: 0)) }
        #expect(owners.map { cache[$0.proof] != nil } == [false, true, true])
        #expect(
            (0...99).filter { cache.takeDueExpiryCheck(now: 1_000 * Int64($0)) } == [61, 65, 90])
    }
}

@Suite struct IssuerFetchTests {
    private var schedule = KeyFetchSchedule()

    private mutating func fetches(
        in seconds: Range<Int>, isLeader: Bool = false, failure: String? = nil
    ) -> [Int] {
        seconds.filter { second in
            defer { schedule.end(failure: failure) }
            return schedule.beginIfDue(isLeader: isLeader, now: .seconds(second))
        }
    }

    @Test mutating func `the leader fetches regularly, and any node after its failure`() {
        #expect(fetches(in: 0..<1_000) == [])
        #expect(fetches(in: 1_000..<2_000, isLeader: true) == [1_000, 1_900])
        #expect(fetches(in: 2_000..<2_900, isLeader: true, failure: "down") == [2_800, 2_860])
        #expect(fetches(in: 2_900..<5_000) == [2_920])
    }

    @Test mutating func `a refuted key is soon sought again`() {
        _ = schedule.recordUnknown(key: 1)
        #expect(fetches(in: 0..<1) == [0])
        _ = schedule.recordUnknown(key: 1)
        #expect(fetches(in: 1..<99) == [5])
    }

    @Test mutating func `only a later and successful fetch refutes a key`() {
        var mayBeNew = [schedule.recordUnknown(key: 1)]
        _ = schedule.beginIfDue(isLeader: false, now: .zero)
        mayBeNew.append(schedule.recordUnknown(key: 2))
        schedule.end(failure: nil)
        mayBeNew += [schedule.recordUnknown(key: 1), schedule.recordUnknown(key: 2)]
        #expect(fetches(in: 0..<30, failure: "down") == [5])
        mayBeNew.append(schedule.recordUnknown(key: 2))
        #expect(mayBeNew == [true, true, false, true, true])
    }

    @Test(arguments: [
        "'url':'http://id'", "'url':'https://a@id'", "'url':'https://id/?a'",
        "'url':'https://id; script-src *'",
        "'url':'https://id','kubernetes':true", "'kubernetes':true,'signIn':true",
        "'url':'https://id','keys':[]", "'signIn':false",
    ])
    func `an unfit request names no issuer`(members: String) {
        #expect(throws: Problem.self) { try issuer(members) }
    }

    @Test(arguments: [
        ("", "", true), ("'https://id'", "'https://id/'", false),
        ("https://keys", "http://keys", false),
        ("https://id/a", "javascript:a", false), ("token_endpoint", "x", false),
    ])
    func `a discovery document must fit`(old: String, new: String, fits: Bool) async throws {
        let document =
            "{'issuer':'https://id','jwks_uri':'https://keys','authorization_endpoint':'https://id/a','token_endpoint':'https://id/t'}"
        let discovery = OpenIDDiscovery {
            guard case .web(let address, _) = $0, address.authority == "id" else {
                return bytes(SampleTokens.keys)
            }
            return bytes(document.replacing(old, with: new))
        }
        let stated = try issuer("'url':'https://id','signIn':true")
        #expect((try? await discovery.refreshed(stated))?.terms.keys.count == (fits ? 2 : nil))
    }

    @Test func `a pod calls only its API server`() async throws {
        let discovery = OpenIDDiscovery {
            guard case .kubernetes(let path) = $0 else { throw Problem(.forbidden) }
            return bytes(
                path.hasSuffix("jwks")
                    ? SampleTokens.keys : "{'issuer':'https://far','jwks_uri':'https://far/k'}")
        }
        #expect(
            try await discovery.refreshed(issuer("'kubernetes':true")).terms.url == "https://far")
    }
}
