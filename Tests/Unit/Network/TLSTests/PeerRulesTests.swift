import TLS
import TLSTesting
import Testing

struct PeerRulesTests {
    let authority: CertificateAuthority.Pair

    init() throws { authority = try CertificateAuthority.create(days: 1) }

    private func member(
        _ generation: Int, of family: Set<String>, version: TLSContext.Version = .thirteen
    ) throws -> (rules: PeerRules, profile: TLSProfile) {
        let pair = try CertificateAuthority(authority).issue(
            PeerRules.memberName(generation: generation), for: .member(hosts: ["127.0.0.1"]),
            days: 1, uris: PeerRules.uris(ofFamily: family))
        let rules = PeerRules(generation: generation)
        rules.family = family
        var settings = TLSContext.Settings(
            certificate: KeyFile("own", content: pair.certificate + pair.key),
            authorities: KeyFile("ca", content: authority.certificate))
        settings.versions = [version]
        return (rules, TLSProfile(try TLSContext(settings, rules: rules), .server(hosts: nil)))
    }

    private func refusal(of client: TLSProfile, at server: TLSProfile) -> TLSError? {
        do { _ = try TLSPair(server: server, client: client).transfer([1]) } catch { return error }
        return nil
    }

    @Test(
        arguments: [
            (9, ["new", "own", "first"], .proven), (9, ["sibling", "first"], .proven),
            (9, [], .possible),
            (9, ["other"], nil), (1, ["first"], nil),
        ] as [(Int, Set<String>, PeerRules.Successor?)])
    func `only a later generation of the same origin is a successor`(
        generation: Int, family: Set<String>, expected: PeerRules.Successor?
    ) throws {
        let old = try member(5, of: ["own", "first"])
        #expect(refusal(of: old.profile, at: try member(generation, of: family).profile) != nil)
        #expect(old.rules.successor == expected)
        let reachesOwnMembers =
            refusal(of: old.profile, at: try member(5, of: ["own"]).profile) == nil
        #expect(reachesOwnMembers == (expected == nil))
    }

    @Test(
        arguments: [(.thirteen, false, true), (.thirteen, true, false), (.twelve, false, false)]
            as [(TLSContext.Version, Bool, Bool)])
    func `only an encrypted alert tells a member of its removal`(
        version: TLSContext.Version, isForged: Bool, counts: Bool
    ) throws {
        let removed = try member(1, of: [], version: version).profile
        let other = try member(1, of: [], version: version)
        other.rules.setRefusedKeys([try #require(removed.context.certificate).key])
        let pair = try TLSPair(server: other.profile, client: removed)
        #expect(throws: TLSError.self) { try pair.transfer([1]) }
        let alert: [UInt8] = isForged ? [21, 3, 3, 0, 2, 2, 44] : pair.server.takeOutput()
        alert.withUnsafeBytes(pair.client.receive)
        let error = #expect(throws: TLSError.self) {
            try version == .twelve ? pair.client.handshake() : pair.client.read { _ in }
        }
        #expect(error?.isOwnKeyRevoked == counts)
    }
}
