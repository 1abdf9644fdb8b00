import Dispatch
import GatewayTesting
import HTTPServer
import JSON
import Jute
import Node
import TestSupport
import Testing

@testable import APITypes
@testable import Gateway
@testable import Pipeline
@testable import Routes

@Suite struct HeldReadTests {
    @Test func `how long a request may wait is stated in either of two ways`() throws {
        func wait(_ prefer: String?, _ parameter: String?) throws -> Duration? {
            try WaitPreference.parse(
                headers: HTTPHeaders(prefer.map { [("Prefer", $0)] } ?? []),
                query: query(parameter.map { "wait=\($0)" } ?? ""), maximum: .seconds(60))
        }
        #expect(try wait(nil, nil) == nil)
        #expect(try wait("wait=30", nil) == .seconds(30))
        #expect(try wait("respond-async, Wait = \"10\"; foo=bar", nil) == .seconds(10))
        #expect(try wait("wait=soon, return=minimal", nil) == nil, "no preference that is known")
        #expect(try wait(nil, "500ms") == .milliseconds(500))
        #expect(try wait("wait=30", "5s") == .seconds(5))
        #expect(try wait(nil, "2h") == .seconds(60), "clipped")
        #expect(try wait(nil, "0") == nil)
        #expect(problem { try wait(nil, "soon") } == .badParameter)
        #expect(WaitPreference.preferenceAppliedValue(.seconds(60)) == "wait=60")
        #expect(WaitPreference.preferenceAppliedValue(.milliseconds(1_050)) == "wait=1.050")
    }

    @Test func `a read is held until the tag differs`() async throws {
        try await LoneGateway.run { lone in
            _ = await lone.send(.put, "/v1/znodes/a", "one")
            let first = await lone.get("/v1/znodes/a")
            let tag = try #require(first.headers["ETag"])
            async let held = lone.get(
                "/v1/znodes/a", [("If-None-Match", tag), ("Prefer", "wait=60")])
            try await lone.waitForWaits(1)
            _ = await lone.send(.put, "/v1/znodes/other", "x")
            _ = await lone.send(.put, "/v1/znodes/a", "two")
            let answer = await held
            #expect(answer.status == 200)
            #expect(answer.json["text"] == .text("two"))
            #expect(answer.headers["ETag"] != tag)
            #expect(answer.headers["Preference-Applied"] == "wait=60")
            #expect(answer.headers["Cache-Control"] == "no-store")
            #expect(lone.node.waits.count == 0)
        }
    }

    @Test(arguments: ["/v1/znodes/long?until=exists", "/v1/events?path=/long&include=value"])
    func `a long answer does not delay other waiting requests`(long: String) async throws {
        let short = "/v1/znodes/short?until=exists"
        try await LoneGateway.run { lone in
            let (answers, answer) = AsyncStream.makeStream(of: String.self)
            for target in [long, short] {
                let head = HTTPRequestHead(
                    method: .get, target: target + "&wait=60s", headers: [("Host", "localhost")],
                    contentLength: 0)
                let direct = lone.gateway.answer(
                    HTTPRequest(head: head, body: []), CallbackClient { _ in answer.yield(target) })
                #expect(direct == nil)
            }
            try await lone.waitForWaits(2)
            lone.gateway.responder.queues.reading.suspend()
            await lone.send(.put, "/v1/znodes/long", String(repeating: "x", count: 100_000))
            await lone.send(.put, "/v1/znodes/short")
            var order = answers.makeAsyncIterator()
            let first = await order.next()
            lone.gateway.responder.queues.reading.resume()
            let second = await order.next()
            #expect([first, second] == [short, long])
        }
    }

    @Test func `a wait that ends is 304 with the same tag`() async throws {
        try await LoneGateway.run { lone in
            _ = await lone.send(.put, "/v1/znodes/a", "one")
            let first = await lone.get("/v1/znodes/a?raw")
            let tag = try #require(first.headers["ETag"])
            let answer = await lone.get("/v1/znodes/a?raw&wait=200ms", [("If-None-Match", tag)])
            #expect(answer.status == 304)
            #expect(answer.headers["ETag"] == tag)
            #expect(answer.headers["Preference-Applied"] == "wait=0.200")
        }
    }

    @Test func `without a tag, and with one that differs, the answer comes at once`() async throws {
        try await LoneGateway.run { lone in
            _ = await lone.send(.put, "/v1/znodes/a", "one")
            #expect(await lone.get("/v1/znodes/a?wait=60s").status == 200)
            #expect(
                await lone.get("/v1/znodes/a?wait=60s", [("If-None-Match", "\"x\"")]).status == 200)
            let missing = await lone.get("/v1/znodes/b?wait=60s", [("If-None-Match", "\"x\"")])
            #expect(missing.status == 404)
        }
    }

    @Test func `a znode that is deleted meanwhile is 404 at once`() async throws {
        try await LoneGateway.run { lone in
            _ = await lone.send(.put, "/v1/znodes/a", "one")
            let tag = try #require(await lone.get("/v1/znodes/a").headers["ETag"])
            async let held = lone.get("/v1/znodes/a?wait=60s", [("If-None-Match", tag)])
            try await lone.waitForWaits(1)
            _ = await lone.send(.delete, "/v1/znodes/a")
            let answer = await held
            #expect(answer.status == 404)
            #expect(answer.headers["Preference-Applied"] == "wait=60")
        }
    }

    @Test func `creation and removal can be waited for`() async throws {
        try await LoneGateway.run { lone in
            async let created = lone.get("/v1/znodes/a?until=exists&wait=60s")
            try await lone.waitForWaits(1)
            _ = await lone.send(.put, "/v1/znodes/a", "one")
            #expect(await created.json["text"] == .text("one"))
            #expect(await lone.get("/v1/znodes/a?until=exists&wait=60s").status == 200)
            async let removed = lone.get("/v1/znodes/a?until=deleted&wait=60s")
            try await lone.waitForWaits(1)
            _ = await lone.send(.delete, "/v1/znodes/a")
            #expect(await removed.status == 404)
            #expect(await lone.get("/v1/znodes/a?until=exists&wait=100ms").status == 404)
            _ = await lone.send(.put, "/v1/znodes/a", "two")
            #expect(await lone.get("/v1/znodes/a?until=deleted&wait=100ms").status == 200)
            #expect(await lone.get("/v1/znodes/a?until=never").code == "bad-parameter")
        }
    }

    @Test func `a creation ends the wait even if a deletion follows at once`() async throws {
        try await LoneGateway.run { lone in
            async let created = lone.get("/v1/znodes/a?until=exists&wait=60s")
            try await lone.waitForWaits(1)
            _ = await lone.send(
                .post, "/v1/transactions",
                #"{"operations":[{"op":"create","path":"/a"},{"op":"delete","path":"/a"}]}"#)
            #expect(await created.status == 404)
        }
    }

    @Test func `lists of children and access control lists can be waited for`() async throws {
        try await LoneGateway.run { lone in
            _ = await lone.send(.put, "/v1/znodes/a", "one")
            let childrenTag = try #require(await lone.get("/v1/children/a").headers["ETag"])
            let aclTag = try #require(await lone.get("/v1/acl/a").headers["ETag"])
            async let children = lone.get(
                "/v1/children/a?wait=60s", [("If-None-Match", childrenTag)])
            async let acl = lone.get("/v1/acl/a?wait=60s", [("If-None-Match", aclTag)])
            try await lone.waitForWaits(2)
            _ = await lone.send(.put, "/v1/znodes/a/b", "x")
            #expect(await children.json["children"] == .array([.text("b")]))
            try await lone.waitForWaits(1)
            _ = await lone.send(
                .put, "/v1/acl/a", #"[{"scheme":"world","id":"anyone","perms":["read","admin"]}]"#)
            #expect(await acl.status == 200)
            #expect(await acl.headers["ETag"] != aclTag)
        }
    }

    @Test func `a list with values waits for the values on its page`() async throws {
        try await LoneGateway.run { lone in
            for name in ["b", "c"] { _ = await lone.send(.put, "/v1/znodes/a/\(name)?parents") }
            let (data, stats) = (
                "/v1/children/a?limit=1&include=data", "/v1/children/a?include=stat"
            )
            let dataTag = [("If-None-Match", try #require(await lone.get(data).headers["ETag"]))]
            let statTag = [("If-None-Match", try #require(await lone.get(stats).headers["ETag"]))]
            async let values = lone.get(data + "&wait=60s", dataTag)
            async let counts = lone.get(stats + "&wait=60s", statTag)
            try await lone.waitForWaits(2)
            _ = await lone.send(.put, "/v1/znodes/a/b/below")
            #expect(await counts.status == 200)
            _ = await lone.send(.put, "/v1/znodes/a/c", "on the next page")
            #expect(await lone.get(data, dataTag).status == 304)
            _ = await lone.send(.put, "/v1/znodes/a/b", "new")
            #expect(await values.children.first?["text"] == .text("new"))
        }
    }

    @Test func `the tag of a missing znode waits for its creation`() async throws {
        try await LoneGateway.run { lone in
            let tag = [
                ("If-None-Match", try #require(await lone.get("/v1/znodes/a").headers["ETag"]))
            ]
            #expect(await lone.get("/v1/znodes/a?wait=10ms", tag).status == 404)
            async let created = lone.get("/v1/znodes/a?wait=60s", tag)
            try await lone.waitForWaits(1)
            _ = await lone.send(.put, "/v1/znodes/a", "here")
            #expect(await created.json["text"] == .text("here"))
        }
    }

    @Test func `a wait sees the state only as long as it may`() async throws {
        try await LoneGateway.run { lone in
            _ = await lone.send(.put, "/v1/znodes/a", "one")
            let tag = try #require(await lone.get("/v1/znodes/a").headers["ETag"])
            async let held = lone.get("/v1/znodes/a?wait=60s", [("If-None-Match", tag)])
            try await lone.waitForWaits(1)
            _ = await lone.send(
                .put, "/v1/acl/a", #"[{"scheme":"ip","id":"9.9.9.9","perms":["read"]}]"#)
            #expect(await held.status == 403)
        }
    }

    @Test func `more waits than may be are refused and lose nothing`() async throws {
        let node = ScriptedNode()
        let gateway = Gateway(node)
        let only = WaitService.Description(kind: "test", interests: [], address: "", session: nil)
        let wait = try #require(node.waits.begin(only) { _ in })
        let refused = await gateway.send(.get, "/v1/znodes/a?until=exists&wait=60s")
        #expect(refused.status == 429)
        #expect(refused.code == "busy")
        #expect(refused.headers["Retry-After"] != nil)
        node.waits.end(wait)
        #expect(await gateway.send(.get, "/v1/znodes/a?until=exists&wait=100ms").status == 404)
    }

    @Test func `those who wait for a thousand paths leave others a place`() throws {
        let waits = WaitService(limit: 100)
        func wait(for count: Int) -> WaitService.ID? {
            let interests = (0..<count).map { Interest(ZnodePath("/\($0)")) }
            return waits.begin(
                .init(kind: "test", interests: interests, address: "", session: nil)
            ) { _ in }
        }
        #expect(wait(for: 1_000) != nil)
        #expect(wait(for: 1_000) == nil)
        for _ in 0..<99 { #expect(wait(for: 3) != nil) }
        #expect(wait(for: 1) == nil)
    }

    @Test func `administrators see who waits`() async throws {
        try await LoneGateway.run { lone in
            async let held = lone.get("/v1/znodes/a?until=exists&wait=60s")
            try await lone.waitForWaits(1)
            let list = await lone.get("/v1/watchers")
            #expect(list.text.contains(#""kind":"znode","paths":["/a"],"scope":"node""#))
            _ = await lone.send(.put, "/v1/znodes/a", "")
            _ = await held
        }
        var options = GatewayOptions()
        options.access.setToken("secret-token")
        try await LoneGateway.run(options) { lone in
            #expect(await lone.get("/v1/watchers").status == 401)
        }
    }
}
