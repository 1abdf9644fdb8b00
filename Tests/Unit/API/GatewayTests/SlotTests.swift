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
@testable import AdminResources
@testable import Gateway
@testable import Pipeline

/// The invariants of docs/internals/zookeeper/semantics.md, "Slots", as far as a node keeps them.
@Suite struct SlotTests {
    private static let nonce = "0123456789abcdef"
    private static let other = "fedcba9876543210"

    @Test(arguments: [
        ("k", true), ("k 1 \(nonce)", true), ("\"k 999999999 \(nonce)\"", true),
        ("k 0 \(nonce)", false), ("k -1 \(nonce)", false), ("k 4294967297 \(nonce)", false),
        ("k  \(nonce)", false), (" 1 \(nonce)", false), ("k 1", false), ("k 1 abc", false),
        ("k 1 \(nonce)0", false), ("k 1 0123456789abcdeg", false), ("a b 1 \(nonce)", false),
    ])
    func `only a slot's write has spaces`(text: String, isValid: Bool) {
        let refusal = problem { try IdempotencyKey(text: slice(text), of: Credentials()) }
        #expect(refusal == (isValid ? nil : .badRequest))
    }

    @Test func `a request has at most one key`() async throws {
        try await LoneGateway.run { lone in
            let keys = [(name: "Idempotency-Key", value: "a"), ("idempotency-key", "b")]
            #expect(await lone.send(.put, "/v1/znodes/a", "", keys).code == "bad-request")
        }
    }

    /// The slot's last write has the number 2.
    @Test(arguments: [
        ("k 2 \(nonce)", "201", "200", "already-committed"),
        ("k 2 \(other)", "slot-lost", "slot-lost", "slot-lost"),
        ("k 1 \(nonce)", "slot-lost", "slot-lost", "slot-lost"),
        ("k", "slot-lost", "slot-lost", "slot-lost"),
        ("k 4 \(nonce)", "slot-lost", "slot-lost", "slot-lost"),
        ("missing 1 \(nonce)", "slot-lost", "slot-lost", "slot-lost"),
    ])
    func `only the next number changes anything`(
        key: String, write: String, question: String, cancellation: String
    ) async throws {
        try await LoneGateway.run { lone in
            for used in ["k", "k 1 \(Self.nonce)", "k 2 \(Self.nonce)"] {
                #expect(await lone.append(key: used).status == 201)
            }
            let answers = [
                await lone.append(key: key), await lone.send(.get, outcome(of: key)),
                await lone.send(.delete, outcome(of: key)),
            ]
            #expect(answers.map { $0.code ?? "\($0.status)" } == [write, question, cancellation])
            for answer in answers where answer.code == "slot-lost" {
                #expect(answer.json["outcome"] == .text("unknown"))
            }
            let tree = lone.node.served.view()
            #expect(tree.stat(of: "/jobs")?.numChildren == 3)
            #expect(tree.stat(of: SystemPath.outcomes)?.numChildren == 1)
        }
    }

    @Test func `a copy gets the answer of its own write`() async throws {
        try await LoneGateway.run { lone in
            await lone.append(key: "k")
            let key = "k 1 \(Self.nonce)"
            let first = await lone.append(key: key)
            let copy = await lone.append(key: key)
            #expect(first.text.contains("n-0000000001") && copy.text == first.text)
            #expect(copy.headers["Idempotency-Replayed"] == "true")
            #expect(await lone.append(key: key, value: "changed").code == "key-reused")
        }
    }

    @Test func `a refused write leaves its number unused, and a cancellation takes it`()
        async throws
    {
        try await LoneGateway.run { lone in
            await lone.append(key: "k")
            let key = "k 1 \(Self.nonce)"
            let refused = await lone.send(
                .delete, "/v1/znodes/jobs", "", [("Idempotency-Key", key)])
            #expect(refused.code == "not-empty")
            #expect(await lone.send(.get, outcome(of: key)).code == "no-outcome")
            for _ in 0..<2 { #expect(await lone.send(.delete, outcome(of: key)).status == 204) }
            #expect(await lone.append(key: key).code == "key-cancelled")
            #expect(await lone.send(.get, outcome(of: key)).json["state"] == .text("cancelled"))
        }
    }

    @Test func `a number is offered after a recorded write`() async throws {
        try await LoneGateway.run { lone in
            func offer(_ target: String, key: String) async -> String? {
                let answer = await lone.send(
                    .put, target, #"{"a":"1"}"#, [("Idempotency-Key", key)])
                #expect(answer.status < 300)
                return answer.headers["Aviary-Key-Next"]
            }
            let key = "k 1 \(Self.nonce)"
            #expect(await offer("/v1/znodes/a", key: "k") == "1")
            #expect(await offer("/v1/documents/b?dryRun=true", key: key) == nil)
            #expect(await offer("/v1/documents/b", key: key) == "2")
        }
    }

    @Test func `a slot goes on when there is no space for new keys`() async throws {
        try await LoneGateway.run(memoryBytes: 64 << 10) { lone in
            func write(key: String) async -> Int {
                await lone.send(.put, "/v1/znodes/a", "", [("Idempotency-Key", key)]).status
            }
            var count = 0
            while count < 1_000, await write(key: "\(count)") != 429 { count += 1 }
            #expect(count < 1_000)
            for number in 1...50 { #expect(await write(key: "0 \(number) \(Self.nonce)") == 200) }
        }
    }

    @Test(arguments: [
        (Operation.delete(path: "/a", version: -1), false),
        (.setData(path: "/a", data: [], version: -1), true),
    ])
    func `a leader without space accepts only a delete through a slot`(
        operation: Operation, grows: Bool
    ) {
        let record = IdempotencyKey([1], owner: .sha256([])).path
        let multi = Operation.multi([.setData(path: record, data: [], version: 0), operation])
        #expect(multi.grows == grows)
    }
}

private func outcome(of key: String) -> String {
    "/v1/outcomes/" + key.replacing(" ", with: "%20")
}

extension LoneGateway {
    @discardableResult
    fileprivate func append(key: String, value: String = "") async -> HTTPResponse {
        await send(
            .post, "/v1/znodes/jobs?name=n-&sequential&parents", value, [("Idempotency-Key", key)])
    }

    fileprivate func replaceAnnouncement(with data: [UInt8]) async throws {
        while node.served.view().find(SystemPath.node(1)) == nil {
            try await Task.sleep(for: .milliseconds(5))
        }
        await withCheckedContinuation { done in
            node.submit(
                .put(SystemPath.node(1), data: data, .none, nil),
                Caller(identities: [Identity(scheme: "super", id: "")]), timeout: .seconds(300)
            ) { _ in done.resume() }
        }
        gateway.handlers.admin.cluster.watch.checkForClusterChange()
    }
}
