import GatewayTesting
import HTTPServer
import JSON
import JWT
import Node
import Replica
import Simulation
import Synchronization
import TLSTesting
import Testing

@testable import APITypes
@testable import Access
@testable import Edits
@testable import Pipeline

/// Clients with tokens and JWTs, on a node whose access list and clocks a test changes.
private final class Visitors {
    private final class Provider: Sendable {
        let keys = Mutex(SampleTokens.keys)
    }

    static let tokens = ["a", "b"].map { String(repeating: $0, count: 40) }

    let node: TimedNode
    private let provider = Provider()
    private let context: GatewayContext
    private let keeper: AdmissionControl
    private var connections: [String: HTTPRequestHead] = [:]
    private var waiting: [String: Credentials] = [:]

    init(_ lone: LoneGateway) {
        var options = GatewayOptions()
        options.fetchFromIssuer = { [provider] _ in
            let keys = provider.keys.withLock { $0 }.dropFirst()
            return Array(#"{"issuer":"https://id","jwks_uri":"https://id/keys",\#(keys)"#.utf8)
        }
        node = TimedNode(lone.node)
        context = GatewayContext(node, options)
        keeper = AdmissionControl(context)
    }

    var keyCount: Int? { context.access.issuers["corp"]?.terms.keys.count }

    func edit(_ change: (inout AccessList) throws -> Void) async throws {
        let tree = node.served.view()
        var list = AccessList(in: tree) ?? AccessList()
        try change(&list)
        let outcome = await node.submitAsSystem(try list.write(over: tree).write)
        guard case .committed = outcome else { throw Problem(.noQuorum) }
    }

    func trust(as role: String) async throws {
        let rule = #"{"name":"r","issuer":"corp","claims":{"sub":"ann"},"rights":["\#(role)"]}"#
        try await edit { list in
            if list.issuers["corp"] == nil {
                try list.trust(
                    Issuer(name: "corp", terms: .init(url: "https://id", audience: "us")))
            }
            try list.add(
                ClaimRule(JSONParser.parse(Array(rule.utf8))), replacing: true,
                beside: TokensFileEntries(), now: 0)
        }
    }

    func publishKeys(without kind: String) {
        provider.keys.withLock { $0 = SampleTokens.keys.replacing("\"\(kind)\"", with: "null") }
    }

    func review() async {
        context.issuedTokens.checkExpiryAndKeys()
        await context.issuedTokens.keys.awaitFetches()
        context.access.checkExpiryAndRights()
    }

    func step(_ random: inout SeededGenerator) async throws {
        let token = Self.tokens[Int.random(in: 0...1, using: &random)]
        let role = Bool.random(using: &random) ? "read" : "write"
        let isKnown = context.access.table.list?.clients.names(at: .min).contains(token) == true
        switch Int.random(in: 0..<8, using: &random) {
        case 0, 1:
            let order = ClientRegistry.TokenRequest(
                name: token, rights: [role], lifetime: 400_000, overlap: isKnown ? 0 : nil)
            try await edit {
                _ = try $0.clients.add(
                    order, hash: storedHash(of: token), beside: TokensFileEntries(),
                    now: node.wallClock)
            }
        case 2 where isKnown: try await edit { try $0.revoke(token, beside: TokensFileEntries()) }
        case 3 where keyCount != nil: try await edit { _ = try $0.issuers.distrust("corp") }
        case 3, 4: try await trust(as: role)
        case 5:
            publishKeys(without: Bool.random(using: &random) ? "RSA" : "EC")
            node.pass(seconds: 900)
        default: node.jump(seconds: .random(in: -500...800, using: &random))
        }
    }

    /// Compares a known connection and a waiting request with a new `AdmissionControl`.
    ///
    /// - Returns: The token's role; nil if it is refused.
    func compare(_ token: String) -> Role? {
        let fresh = admit(head(token), by: AdmissionControl(GatewayContext(node, context.options)))
        let connection = connections[token] ?? head(token)
        connections[token] = connection
        let known = admit(connection, by: keeper)
        #expect(known?.principal == fresh?.principal)
        if let request = waiting[token] {
            let goesOn = keeper.authenticator.revocationProblem(of: request) == nil
            #expect(goesOn == (request.principal == fresh?.principal))
            if goesOn { return fresh?.role }
        }
        waiting[token] = known
        return fresh?.role
    }

    private func head(_ token: String) -> HTTPRequestHead {
        HTTPRequestHead(
            method: .get, target: "/v1/znodes/app",
            headers: [("Host", "localhost"), ("Authorization", "Bearer " + token)], contentLength: 0
        )
    }

    private func admit(_ head: HTTPRequestHead, by keeper: AdmissionControl) -> Credentials? {
        var credentials = Credentials()
        do {
            _ = try keeper.admit(head, &credentials, countsIfAdmitted: false)
            return credentials
        } catch {
            #expect([.unauthenticated, .nodeBehind].contains(error.code))
            return nil
        }
    }
}

/// `CachedIdentity`, `TokenCache` and `CommittedAccessList` together.
@Suite struct AdmissionCacheTests {
    @Test func `no cache changes a verdict`() async throws {
        let tokens = Visitors.tokens + [SampleTokens.rsa, SampleTokens.elliptic]
        var verdicts: Set<String> = []
        for seed in UInt64(1)...8 {
            try await LoneGateway.run { lone in
                var random = SeededGenerator(seed: seed)
                let visitors = Visitors(lone)
                for _ in 0..<60 {
                    try await visitors.step(&random)
                    await visitors.review()
                    for token in tokens {
                        verdicts.insert("\(token) \(visitors.compare(token) ?? .none)")
                    }
                }
            }
        }
        #expect(
            verdicts.count == 3 * tokens.count, "each token has read, written, and been refused")
    }

    @Test func `a leader fetches keys each quarter of an hour, whatever the date is`() async throws
    {
        try await LoneGateway.run { lone in
            let visitors = Visitors(lone)
            try await visitors.trust(as: "read")
            await visitors.review()
            visitors.publishKeys(without: "RSA")
            visitors.node.jump(seconds: 86_400)
            for (seconds, count) in [(899, 2), (1, 1)] {
                visitors.node.pass(seconds: seconds)
                await visitors.review()
                #expect(visitors.keyCount == count)
            }
        }
    }
}
