import GatewayTesting
import HTTPServer
import JSON
import Jute
import Node
import Replica
import Simulation
import TestSupport
import Testing
import ZnodeTree

@testable import APITypes
@testable import Pipeline

@Suite struct PlannedChangeTests {
    let owner = Teams.token("app")

    @Test(arguments: [
        ("PUT /v1/documents/app", #"{"a":2,"b":2}"#, "/app/b", 200, #"{"a":2,"b":2}"#),
        ("PATCH /v1/documents/app", #"{"b":2}"#, "/app/b", 200, #"{"a":1,"b":2}"#),
        ("PUT /v1/tree/app?prune", #"{"path":"/"}"#, "/app/b", 200, "{}"),
        ("PUT /v1/tree/app/a?prune", #"{"path":"/","text":"1"}"#, "/app/a/b", 200, #"{"a":1}"#),
        ("DELETE /v1/znodes/app/a?recursive&atomic=false", "", "/app/a/b", 204, "{}"),
        ("PUT /v1/quotas/app", #"{"maxZnodes":9}"#, "/zookeeper/quota/app", 200, #"{"a":1}"#),
        ("POST /v1/cluster/secret", "", "/aviary/secret", 409, #"{"a":1}"#),
    ])
    func `a change is planned again after a rival, and its writes are counted`(
        request: String, body: String, rival: String, status: Int, result: String
    ) async throws {
        try await LoneGateway.run { lone in
            await lone.patch(#"{"a":1}"#)
            let gateway = lone.cutOff(
                after: 0, confirmations: [], rival: .put(ZnodePath(rival), data: [0x78], .none, nil)
            )
            let words = request.split(separator: " ").map(String.init)
            let method = try #require(HTTPMethod(rawValue: words[0]))
            #expect(await gateway.send(method, words[1], Array(body.utf8)).status == status)
            #expect(await lone.document == result)
            let count =
                #"aviary_write_stage_seconds_count{stage="committed"} \#(status == 409 ? 1 : 2)"#
            #expect(await gateway.send(.get, "/metrics").text.contains(count))
        }
    }

    @Test func `the retry policy ends with the right refusal`() {
        typealias RetryPolicy = ChangeRunner.RetryPolicy
        #expect(
            problem { try RetryPolicy.untilDeadline.requireRetryAllowed(after: 99, isLate: false) }
                == nil)
        #expect(
            problem { try RetryPolicy.untilDeadline.requireRetryAllowed(after: 1, isLate: true) }
                == .contended)
        #expect(
            problem { try RetryPolicy.untilDeadline.requireRetryAllowed(after: 0, isLate: true) }
                == .busy)
        #expect(
            problem { try RetryPolicy.attempts(2).requireRetryAllowed(after: 1, isLate: true) }
                == nil)
        #expect(
            problem { try RetryPolicy.attempts(2).requireRetryAllowed(after: 2, isLate: false) }
                == .contended)
    }

    @Test func `an undo restores a random document`() async throws {
        try await LoneGateway.run { lone in
            var random = SeededGenerator(seed: 3)
            await lone.patch("{}")
            for _ in 0..<30 {
                await lone.patch(randomDocument(&random))
                let before = await lone.document
                let change = await lone.patch(randomDocument(&random))
                if change.status != 200 { continue }
                await lone.confirm("undo", #""zxid":"\#(change.zxid)""#)
                let after = await lone.document
                #expect(after == before)
            }
        }
    }

    @Test func `a write without changes has a zxid of its own, and no effect`() async throws {
        try await LoneGateway.run { lone in
            let first = await lone.patch(#"{"a":1}"#).zxid
            let theirs = await lone.send(.put, "/v1/znodes/theirs").zxid
            let answers = await [
                lone.patch(#"{"a":1}"#), lone.send(.put, "/v1/documents/app", #"{"a":1}"#),
                lone.send(.put, "/v1/tree/app", #"{"path":"/"}"#),
                lone.confirm("rollbacks", #""path":"/app","to":"\#(first)""#).done,
            ]
            #expect(Set(answers.map(\.zxid).filter { $0 > theirs }).count == 4)
            for answer in answers {
                #expect(answer.json["zxid"]?.text == answer.zxid && answer.status == 200)
                #expect(
                    await lone.confirm("undo", #""zxid":"\#(answer.zxid)""#).done.code
                        == "cannot-undo")
            }
            let since = "?path=/&scope=subtree&since=\(theirs)"
            #expect(await lone.get("/v1/events" + since).json["events"] == .array([]))
            #expect(await lone.get("/v1/history" + since).json["transactions"] == .array([]))
        }
    }

    @Test func `a refusal comes before the first of several transactions`() async throws {
        try await LoneGateway.run(Teams.options) { lone in
            let first = await lone.patch(#"{"z":{"k":1}}"#).zxid
            await lone.send(.put, "/v1/acl/app/z", Teams.acl(["read"]))
            await lone.patch(flatDocument(0..<1_001))
            let before = await lone.document
            let rollback = #""path":"/app","to":"\#(first)","restoreAcl":true"#
            let approval = await lone.send(.post, "/v1/rollbacks", #"{\#(rollback),"dryRun":true}"#)
                .approval
            for answer in await [
                lone.confirm("rollbacks", rollback, owner).dry,
                lone.send(.post, "/v1/rollbacks", "{\(rollback)}", [owner, approval]),
                lone.send(.delete, "/v1/znodes/app?recursive&atomic=false", "", [owner]),
            ] {
                #expect(answer.status == 403 && answer.json["outcome"]?.text == "not-applied")
            }
            #expect(await lone.document == before)
        }
    }

    @Test func `a full quota refuses only growth, also in a dry run`() async throws {
        try await LoneGateway.run { lone in
            await lone.patch(#"{"a":"","b":{"j":1234}}"#)
            // The mark of the document has 24 bytes.
            await lone.send(.put, "/v1/quotas/app", #"{"maxZnodes":4,"maxBytes":28}"#)
            let refused = await lone.send(.patch, "/v1/documents/app?dryRun", #"{"c":""}"#)
            #expect(
                refused.status == 507 && refused.text.contains("/app, which uses 4 of 4 znodes"))
            let moved = await lone.patch(#"{"a":{"j":1234},"b":{"j":null}}"#)
            #expect(moved.status == 200)
            #expect(await lone.patch(#"{"a":{"j":""},"b":1234}"#).status == 200)
            #expect(
                await lone.confirm("rollbacks", #""path":"/app","to":"\#(moved.zxid)""#).done.status
                    == 200)
        }
    }

    @Test func `a document copies a queue in its order, but no entry of a lock`() async throws {
        try await LoneGateway.run { lone in
            await lone.patch(#"{"j-0000000005":1}"#)
            let next = await lone.send(.post, "/v1/znodes/app?name=j-&sequential")
            #expect(next.json["path"]?.text == "/app/j-0000000006")
            #expect(
                await lone.send(.patch, "/v1/documents/app?dryRun", #"{"x__lock__0000000001":1}"#)
                    .status == 403)
        }
    }
}
