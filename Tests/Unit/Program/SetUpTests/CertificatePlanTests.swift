import TLS
import Testing

@testable import SetUp

@Suite struct CertificatePlanTests {
    func plan(_ request: CertificatePlan.Request) throws -> CertificatePlan {
        try CertificatePlan(
            request,
            existing: [
                "node": .init(hosts: ["node", "balancer"], expiry: 29 * 86_400, isOwn: true),
                "admin": .init(hosts: [], expiry: -1, isOwn: true),
                "young": .init(hosts: [], expiry: 31 * 86_400, isOwn: true),
                "bought": .init(hosts: ["bought"], expiry: 1), "broken": .init(),
            ], now: 0)
    }

    @Test func `a renewal without names replaces own certificates that are due`() throws {
        let hosts = ["node", "localhost", "127.0.0.1", "::1", "balancer"]
        let renewal = try plan(.init(renews: true))
        #expect(
            renewal.steps == [
                .init(name: "admin", owner: .client, action: .replace),
                .init(name: "node", owner: .member(hosts: hosts), action: .replace),
            ])
        #expect(renewal.warnings.isEmpty)
    }

    @Test func `a renewal keeps the kind`() throws {
        #expect(throws: TLSError.self) { try plan(.init(clients: ["node"], renews: true)) }
        #expect(throws: TLSError.self) { try plan(.init(nodes: ["young"], renews: true)) }
        #expect(throws: TLSError.self) { try plan(.init(nodes: ["missing"], renews: true)) }
        #expect(try plan(.init(nodes: ["broken"], renews: true)).steps.map(\.action) == [.replace])
    }

    @Test func `a kept file that does not fit gets a warning`() throws {
        let kept = try plan(.init(nodes: ["node", "young", "new"], aliases: ["other"]))
        #expect(kept.steps.map(\.action) == [.keep, .keep, .create])
        #expect(
            kept.warnings.map { $0.split(separator: " ").prefix(2).joined(separator: " ") } == [
                "node.pem gets", "young.pem belongs", "admin.pem expired", "node.pem expires",
            ])
    }
}
