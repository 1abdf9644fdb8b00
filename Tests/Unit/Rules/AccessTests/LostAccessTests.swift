import JSON
import Jute
import Simulation
import Testing

@testable import Access

/// One line of an access list's changes. Each entry has a name of its own.
private struct Branch {
    var lists = [AccessList()]
    var clock: Int64 = 0
    var list: AccessList { lists[lists.count - 1] }

    mutating func change(_ count: Int, _ random: inout SeededGenerator) throws {
        for _ in 0..<count {
            clock += 1
            var list = list
            let name = "n\(clock)"
            let issuer = list.issuers.issuers.randomElement(using: &random)?.name
            switch Int.random(in: 0..<7, using: &random) {
            case 0:
                _ = try list.clients.add(
                    .init(name: name, rights: ["read"]), hash: storedHash(of: name),
                    beside: TokensFileEntries(), now: clock)
            case 1:
                try list.publicSubtrees.publish(
                    ZnodePath(bytes: Array("/\(name)".utf8)), after: Zxid(rawValue: clock))
            case 2:
                let json = #"{"audience":"us","url":"https://\#(name)"}"#
                try list.trust(Issuer(name: name, request: Array(json.utf8)))
            case 3:
                guard let issuer else { continue }
                let json =
                    #"{"name":"\#(name)","issuer":"\#(issuer)","claims":{"sub":"a"},"rights":["read"]}"#
                try list.issuers.add(ClaimRule(JSONParser.parse(Array(json.utf8))))
            case 4:
                let names = list.clients.names(at: 0) + list.issuers.rules.map(\.name)
                guard let name = names.randomElement(using: &random) else { continue }
                try list.revoke(name, beside: TokensFileEntries())
            case 5:
                guard let path = list.publicSubtrees.paths.randomElement(using: &random) else {
                    continue
                }
                try list.publicSubtrees.unpublish(path)
            default:
                guard let issuer, Bool.random(using: &random) else { continue }
                _ = try list.issuers.distrust(issuer)
            }
            lists.append(AccessList(data: list.data))
        }
    }
}

extension AccessList {
    fileprivate var selfDated: Set<String> {
        Set(clients.names(at: 0) + publicSubtrees.paths.map { "\($0)" })
    }
    fileprivate var entries: Set<String> {
        selfDated.union(issuers.issuers.map(\.name) + issuers.rules.map(\.name))
    }
}

@Suite struct LostAccessTests {
    @Test func `exactly what the lost writes have revoked is revoked again`() throws {
        var revocations = 0
        for seed in UInt64(1)...300 {
            var random = SeededGenerator(seed: seed)
            var shared = Branch()
            try shared.change(16, &random)
            var (lost, live) = (shared, shared)
            try lost.change(8, &random)
            live.clock += 100
            try live.change(8, &random)

            let revoked = shared.list.entries.subtracting(lost.list.entries)
            let orphans = live.list.issuers.rules.filter { revoked.contains($0.issuer) }
            let access = try #require(LostAccess(lost.lists))
            let result = access.repeatingRevocations(in: live.list, now: 0)
            let expected = live.list.entries.subtracting(revoked).subtracting(orphans.map(\.name))
            #expect(result.entries == expected, "seed \(seed)")
            #expect(live.list.grantsMore(than: result) == (expected != live.list.entries))
            #expect(access.repeatingRevocations(in: result, now: 0) == result)
            revocations += live.list.entries.count - expected.count

            // The member's files have only its last list.
            let end = (Zxid(rawValue: lost.clock + 1), lost.clock + 1)
            let late = try #require(LostAccess([lost.list], gapEnd: end))
            #expect(late.repeatingRevocations(in: live.list, now: 0).selfDated == result.selfDated)
        }
        #expect(revocations > 100)
    }

    @Test func `a token that was replaced ends when it would have ended`() throws {
        var shared = AccessList()
        let file = TokensFileEntries()
        _ = try shared.clients.add(
            .init(name: "app", rights: ["read"]), hash: storedHash(of: "a"), beside: file, now: 1)
        var lost = shared
        _ = try lost.clients.add(
            .init(name: "app", overlap: 50), hash: storedHash(of: "b"), beside: file, now: 10)
        let result = LostAccess([shared, lost])?.repeatingRevocations(in: shared, now: 20)
        #expect(result?.clients.credentials.map(\.expires) == [60])
    }
}
