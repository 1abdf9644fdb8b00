import GatewayTesting
import HTTPServer
import JSON
import Testing

/// A node without a quorum never tells a client that it holds a lock.
@Suite struct HolderCheckTests {
    @Test(
        arguments: ["locks", "elections"],
        [
            ("", [], 503), ("?wait=60s", [], 503), ("?consistency=linearizable", [], 503),
            ("?consistency=local", [], 200), ("", [0], 200),
            ("?consistency=linearizable", [0], 200),
        ] as [(String, [Int], Int)])
    func `the holder's entry needs one confirmation`(
        resource: String, read: (query: String, confirmations: [Int], status: Int)
    ) async throws {
        try await LoneGateway.run { lone in
            let held = await lone.send(.post, "/v1/\(resource)/l", "", [try await lone.session()])
            let entry = try #require(held.headers["Location"])
            let gateway = lone.cutOff(confirmations: read.confirmations)
            #expect(await gateway.send(.get, entry + read.query, [], []).status == read.status)
        }
    }

    @Test(
        arguments: [
            ("", [0], 503), ("", [0, 0], 200), ("&consistency=local", [], 200),
        ] as [(String, [Int], Int)])
    func `the end of a wait needs its own confirmation`(
        query: String, confirmations: [Int], status: Int
    ) async throws {
        try await LoneGateway.run { lone in
            let holder = try await lone.session()
            let held = await lone.send(.post, "/v1/locks/l", "", [holder])
            let queued = await lone.send(.post, "/v1/locks/l", "", [try await lone.session()])
            let entry = try #require(queued.headers["Location"])
            let gateway = lone.cutOff(confirmations: confirmations)
            #expect(
                await gateway.send(.get, entry + "?consistency=local", [], []).json["position"]
                    == .integer(1))
            async let turn = gateway.send(.get, entry + "?wait=60s" + query, [], [])
            try await lone.waitForWaits(1)
            _ = await lone.send(.delete, try #require(held.headers["Location"]), "", [holder])
            #expect(await turn.status == status)
        }
    }

    @Test(arguments: ["/v1/locks/l", "/v1/elections/l"])
    func `an old queue needs a confirmation only for its holder`(queue: String) async throws {
        try await LoneGateway.run { lone in
            let holder = try await lone.session()
            let waiter = try await lone.session()
            #expect(await lone.send(.post, queue, "", [holder]).status == 201)
            #expect(await lone.send(.post, queue, "", [waiter]).status == 202)
            let known = ("If-None-Match", try #require(await lone.get(queue).headers["ETag"]))
            #expect(await lone.get(queue, [holder]).status == 200)
            #expect(await lone.get(queue, [holder, known]).status == 304)
            let gateway = lone.cutOff(confirmations: [0])
            let old = queue + "?maxStale=1h"
            #expect(await gateway.send(.get, old, [], []).status == 200)
            #expect(await gateway.send(.get, old, [], [waiter]).status == 200)
            #expect(await gateway.send(.get, old, [], [holder]).status == 503)
            #expect(await gateway.send(.get, old, [], [holder, known]).status == 503)
            #expect(await gateway.send(.get, queue, [], []).status == 503)
            #expect(
                await gateway.send(.get, queue + "?consistency=local", [], [holder]).status == 200)
        }
    }
}
