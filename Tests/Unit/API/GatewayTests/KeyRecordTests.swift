import GatewayTesting
import HTTPServer
import JSON
import Jute
import Node
import Replica
import TestSupport
import Testing
import ZnodeTree

@testable import APITypes
@testable import Access
@testable import Pipeline

@Suite struct KeyRecordTests {
    @Test func `a record has the name and the fingerprint that earlier versions give it`()
        async throws
    {
        try await LoneGateway.run(Teams.options) { lone in
            await lone.send(
                .put, "/v1/znodes/a/b?parents&timeout=99s&ttl=1h", "value",
                [basic("ann:pw"), ("Idempotency-Key", "one"), ("If-None-Match", "*")])
            let stored = lone.node.served.view().data(
                of: "/aviary/outcomes/bbb6a880ecf756e30a34fcccb6380784")
            #expect(stored == Base64.decode(slice("AQDK7ZYMC7DCh6GD/PtHW+Bp")))
        }
    }

    @Test func `a connection's next request has its own key and its own rights`() async throws {
        var options = Teams.options
        let (ann, bob) = (String(repeating: "a", count: 32), String(repeating: "b", count: 32))
        options.access.principals = Teams.principals([(ann, "ann", "/app"), (bob, "bob", "/app")])
        try await LoneGateway.run(options) { [options] lone in
            let keeper = AdmissionControl(GatewayContext(lone.node, options))
            var note: (any AnyObject & Sendable)?
            func admit(_ token: String, key: String) throws -> (Credentials, isRecognized: Bool) {
                let head = HTTPRequestHead(
                    method: .put, target: "/v1/znodes/app",
                    headers: [("Host", "localhost"), Teams.token(token), ("Idempotency-Key", key)],
                    contentLength: 0)
                head.context.note = note
                var credentials = Credentials()
                _ = try keeper.admit(head, &credentials, countsIfAdmitted: true)
                return (credentials, exchange(&note, with: head.context.note) === head.context.note)
            }
            let first = try admit(ann, key: "1").0
            #expect(try admit(ann, key: "22").isRecognized)
            let other = try admit(bob, key: "22").0
            #expect(other.principal?.name == "bob" && other.keyOwner != first.keyOwner)
            _ = keeper.authenticator.replace(TokensFileEntries())
            #expect(problem { try admit(bob, key: "3") } == .unauthenticated)
        }
    }

    @Test(arguments: [(600, true), (60, false), (30, false)])
    func `a refusal advises a shorter retention only above a minute`(seconds: Int, advises: Bool)
        async throws
    {
        var options = Teams.options
        options.keyRetention = .seconds(seconds)
        try await LoneGateway.run(options, memoryBytes: 64 << 10) { lone in
            for key in 0..<1_000 {
                let answer = await lone.send(
                    .put, "/v1/znodes/a", "", [("Idempotency-Key", "\(key)")])
                guard answer.status == 429 else { continue }
                #expect(answer.text.contains("more memory"))
                #expect(answer.text.contains("idempotency.retention") == advises)
                return
            }
            Issue.record("No key was refused.")
        }
    }

    @Test func `keys leave space for data, and none is forgotten`() async throws {
        try await LoneGateway.run(Teams.options, memoryBytes: 256 << 10) { lone in
            func write(_ number: Int) async -> HTTPResponse {
                await lone.send(.put, "/v1/znodes/one", "", [("Idempotency-Key", "\(number)")])
            }
            await lone.send(.put, "/v1/znodes/one")
            let before = lone.node.served.view().liveBytes
            var count = 0
            while count < 1_000, await write(count).status == 200 { count += 1 }
            let refusal = await write(count)
            #expect(refusal.status == 429 && refusal.text.contains("too-many-keys"))
            #expect(refusal.text.contains("not-applied") && refusal.headers["Retry-After"] != nil)
            let tree = lone.node.served.view()
            #expect(IdempotencyKey.recordBytes(in: tree) == tree.liveBytes - before)
            #expect(await write(0).headers["Idempotency-Replayed"] == "true")
            #expect(await lone.send(.put, "/v1/znodes/two", "data").status == 201)
            #expect(
                await lone.send(.delete, "/v1/znodes/two", "", [("Idempotency-Key", "last")]).status
                    == 204)
        }
    }
}
