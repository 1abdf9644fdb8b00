import Testing

@testable import Proxy

@Suite struct LendingRuleTests {
    let rule = LendingRule(hasLogin: true, user: 1_000)

    @Test(
        arguments: [
            ([], nil),
            (["Aviary-Auth: digest a:b"], nil),
            (["Origin: http://127.0.0.1:7180", "Sec-Fetch-Site: same-origin"], nil),
            (["Host: localhost:9000", "Origin: http://localhost:9000"], nil),
            (["Sec-Fetch-Site: none"], nil),
            (["Authorization: Bearer x"], .ownCredentials),
            (["authorization: Basic eDp5"], .ownCredentials),
            (["Via: 1.1 squid"], .forwarded),
            (["Forwarded: for=10.0.0.1"], .forwarded),
            (["x-forwarded-host: a"], .forwarded),
            (["X-Real-IP: 10.0.0.1"], .forwarded),
            (["Origin: https://example.org"], .foreignPage),
            (["Origin: null"], .foreignPage),
            (["Origin: http://127.0.0.1:8000"], .foreignPage),
            (["Origin: http://localhost:7180"], .foreignPage),
            (["Origin: https://127.0.0.1:7180"], .foreignPage),
            (["Origin: http://127.0.0.1:7180", "Origin: https://example.org"], .foreignPage),
            (["Sec-Fetch-Site: cross-site"], .foreignPage),
            (["Sec-Fetch-Site: same-site"], .foreignPage),
            (["Sec-Fetch-Site: none", "Sec-Fetch-Site: Cross-Site"], .foreignPage),
        ] as [([String], LendingRule.Reason?)])
    func `the headers decide for the proxy's own user`(
        fields: [String], reason: LendingRule.Reason?
    ) {
        for line in ["GET /v1/znodes/a", "PUT /v1/znodes/a"] {
            #expect(rule.reasonToWithhold(from: head(line, fields)) == reason)
        }
    }

    @Test(
        arguments: [
            (own: 1_000, peer: 1_001, reason: .otherUser), (1_000, 0, .otherUser),
            (0, 1_000, .otherUser),
            (0, 0, nil), (0, nil, .unknownUser),
        ] as [(own: UInt32, peer: UInt32?, reason: LendingRule.Reason?)])
    func `only a certain owner counts`(own: UInt32, peer: UInt32?, reason: LendingRule.Reason?) {
        let rule = LendingRule(hasLogin: true, user: own)
        #expect(rule.reasonToWithhold(from: head(user: peer)) == reason)
    }

    @Test func `an older nginx is recognized by its version of HTTP`() {
        #expect(rule.reasonToWithhold(from: head(isVersion10: true)) == .forwarded)
    }

    @Test func `without a login, nothing is lent`() {
        let rule = LendingRule(hasLogin: false, user: 1_000)
        #expect(rule.reasonToWithhold(from: head()) == .noLogin)
    }
}
