import GatewayTesting
import HTTPServer
import JSON
import Testing

@testable import Access
@testable import Gateway
@testable import Pipeline

@Suite struct TeamTests {
    let owner = Teams.token("app")

    private func session(_ lone: LoneGateway) async -> (id: String, header: Header) {
        let json = await lone.send(.post, "/v1/sessions", #"{"timeout":"10m"}"#).json
        return (json["id"]?.text ?? "", ("Aviary-Session", json["token"]?.text ?? ""))
    }

    @Test func `a revoked contender leaves the queue`() async throws {
        try await LoneGateway.run(Teams.options) { lone in
            let (holder, waiter) = await (session(lone), session(lone))
            await lone.send(.post, "/v1/locks/app/l", "{}", [holder.header])
            async let waiting = lone.send(
                .post, "/v1/locks/app/l?wait=50s", "{}", [owner, waiter.header])
            try await lone.waitForWaits(1)
            let queued = try #require(await lone.get("/v1/locks/app/l").headers["ETag"])
            _ = lone.gateway.replace(TokensFileEntries())
            #expect(await waiting.status == 401)
            let left = await lone.get("/v1/locks/app/l?wait=50s", [("If-None-Match", queued)])
            #expect(left.json["queue"] == .array([]))
        }
    }

    @Test func `a lock in a subtree that was taken away is not renewed`() async throws {
        try await LoneGateway.run(Teams.options) { lone in
            let (id, header) = await session(lone)
            #expect(await lone.send(.post, "/v1/locks/app/l", "{}", [owner, header]).status == 201)
            for (subtrees, status) in [("/app write:/b", 200), ("/b", 403)] {
                _ = lone.gateway.replace(Teams.principals([("app", "deploy", subtrees)]))
                #expect(
                    await lone.send(.post, "/v1/sessions/\(id)/keepalive", "", [owner, header])
                        .status == status)
            }
            #expect(
                await lone.send(.delete, "/v1/sessions/\(id)", "", [owner, header]).status == 204)
        }
    }

    @Test func `an outcome obeys subtrees`() async throws {
        try await LoneGateway.run(Teams.options) { lone in
            await lone.patch(#"{"a":1}"#, owner, ("Idempotency-Key", "build-42"))
            #expect(await lone.get("/v1/outcomes/build-42", [owner]).text.contains("/app/a"))
            let foreign = await lone.get("/v1/outcomes/build-42", [Teams.token("b")])
            #expect(foreign.status == 403 && !foreign.text.contains("/app"))
        }
        let principals = Teams.options.access.principals
        #expect(["deploy", "carol"].map(principals.hasSeveralRights) == [true, false])
    }

    @Test func `a hidden znode stops neither the targets nor a patch beside it`() async throws {
        try await LoneGateway.run(Teams.options) { lone in
            await lone.patch(#"{"web":{"1":"web:80"},"db":{"1":"db:5432"}}"#)
            await lone.send(.put, "/v1/acl/app/db/1", Teams.acl(["admin"]))
            await lone.send(.put, "/v1/znodes/app\(String(repeating: "/deep", count: 40))?parents")
            let targets = await lone.get("/v1/targets/app").text
            #expect(targets.contains("web:80") && !targets.contains("db"))
            let dry = await lone.send(.patch, "/v1/documents/app/db?dryRun", #"{"2":1}"#, [owner])
            #expect(
                await lone.send(.patch, "/v1/documents/app/db", #"{"2":1}"#, [owner, dry.approval])
                    .status == 200)
            #expect(await lone.get("/v1/documents/app/db", [owner]).status == 403)
            #expect(await lone.patch(#"{"db":null}"#, owner).status == 403)
        }
    }

    @Test func `one owner cannot take all slots`() async throws {
        try await LoneGateway.run(Teams.options) { lone in
            await lone.send(.patch, "/v1/documents/", #"{"app":1,"c":1}"#)
            var exports: [HTTPResponse] = []
            for team in ["app", "app", "app", "app", "app", "c", "c"] {
                exports.append(await lone.get("/v1/tree/" + team, [Teams.token(team)]))
            }
            #expect(exports.map(\.status) == [200, 200, 200, 200, 429, 200, 429])
            for export in exports { export.stream?.abort() }
        }
    }

    @Test(arguments: [(100, 200), (101, 413)])
    func `an owner imports only what can be exported`(levels: Int, status: Int) async throws {
        let paths = ["/"] + (1...levels).map { String(repeating: "/a", count: $0) }
        let lines = paths.map { #"{"path":"\#($0)"}"# }.joined(separator: "\n")
        try await LoneGateway.run(Teams.options) { lone in
            let answer = await lone.send(.put, "/v1/tree/app?dryRun", lines, [owner])
            #expect(answer.status == status)
        }
    }

    @Test func `a quote before an accent is escaped in a label`() {
        var metrics = PrometheusText()
        metrics.sample(labels: [("path", "\"\u{301}\r\n")], 1)
        #expect(metrics.text == "{path=\"\\\"\u{301}\r\\n\"} 1\n")
    }
}
