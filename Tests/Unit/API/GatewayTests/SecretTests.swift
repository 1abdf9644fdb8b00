import GatewayTesting
import HTTPServer
import JSON
import Jute
import TestSupport
import Testing
import ZnodeTree

@testable import APITypes
@testable import DataResources
@testable import Edits

@Suite struct SecretTests {
    let events = "/v1/events?path=/app&scope=subtree&since=oldest&include=value,previous"
    let own = #"[{"scheme":"auth","id":"","perms":["read","write","create"]}]"#
    let ann = basic("ann:secret")

    @Test func `a present ACL hides the past of a znode that was created again`() async throws {
        try await LoneGateway.run(Teams.options) { lone in
            let first = await lone.patch(#"{"pw":"hunter2"}"#).zxid
            await lone.send(.put, "/v1/acl/app/pw", own, [ann])
            let deleted = await lone.send(.delete, "/v1/znodes/app/pw").zxid
            #expect(await lone.confirm("undo", #""zxid":"\#(deleted)""#).done.status == 200)
            for target in [events, "/v1/history?path=/app&scope=subtree"] {
                let answer = await lone.get(target, [Teams.token("app")])
                #expect(answer.status == 200 && !answer.text.contains("/app/pw"))
            }
            for resource in ["znodes/app/pw", "documents/app", "tree/app"] {
                #expect(
                    await lone.get("/v1/\(resource)?at=\(first)", [Teams.token("app")]).status
                        == 403)
            }
            #expect(await lone.get(events, [ann]).text.contains("hunter2"))
        }
    }

    @Test func `a put and a document create protected znodes, and write into no open one`()
        async throws
    {
        try await LoneGateway.run { lone in
            let first = await lone.patch(#"{"open":1}"#).zxid
            for (put, patch, status) in [("a", "b", 200), ("a", "b", 200), ("open", "open", 400)] {
                let body =
                    #"{"operations":[{"op":"put","path":"/app/\#(put)","text":"hunter2","acl":\#(own)}]}"#
                #expect(await lone.send(.post, "/v1/transactions", body, [ann]).status == status)
                let patched = await lone.send(
                    .patch, "/v1/documents/app?acl=" + own, #"{"\#(patch)":"hunter2"}"#, [ann])
                #expect(patched.status == status)
            }
            let same = await lone.send(
                .patch, "/v1/documents/app?acl=" + own, #"{"open":1}"#, [ann])
            #expect(same.status == 400)
            #expect(await !lone.get(events).text.contains("hunter2"))
            let preview = await lone.send(
                .patch, "/v1/documents/app?dryRun", #"{"a":null,"b":null,"open":null}"#, [ann])
            #expect(
                preview.json["results"]?.array?.map { $0["protected"] } == [
                    .bool(true), .bool(true), nil,
                ])
            let rollback = await lone.confirm("rollbacks", #""path":"/app","to":"\#(first)""#).dry
            #expect(rollback.json["delete"]?.array?.first?["protected"] == .bool(true))
        }
    }

    @Test(arguments: ["null", #""replaced""#], ["/app/db/pw", "/app/db", "/"])
    func `a forgotten value cannot be read or brought back`(next: String, path: String) async throws
    {
        try await LoneGateway.run { lone in
            let stored = await lone.patch(#"{"db":{"pw":"hunter2","host":"kept"}}"#).zxid
            let removed = await lone.patch(#"{"db":{"pw":\#(next)}}"#).zxid
            #expect(await lone.get(events).text.contains("hunter2"))
            #expect(await lone.confirm("forget", #""path":"\#(path)""#).done.status == 200)
            let before = await lone.document
            for target in [
                "znodes/app/db/pw?", "children/app/db?include=data&", "documents/app?", "tree/app?",
            ] {
                #expect(await lone.get("/v1/\(target)at=\(stored)").code == "forgotten")
            }
            for (dry, done) in await [
                lone.confirm("undo", #""zxid":"\#(removed)""#),
                lone.confirm("rollbacks", #""path":"/app","to":"\#(stored)""#),
            ] {
                #expect(dry.code == "forgotten" && done.status == 410)
            }
            let told = await lone.get(events).text
            #expect(
                !told.contains("hunter2") && told.contains("kept")
                    && told.contains(#""forgotten":true"#))
            #expect(
                await lone.get("/v1/history?path=/app/db/pw").json["transactions"]?.array?.count
                    == 2)
            #expect(await lone.get("/v1/children/app/db?at=\(stored)").text.contains("pw"))

            // What was present at the mark is not forgotten, until the next mark.
            let later = await lone.patch(#"{"db":{"pw":"later","host":"later"}}"#).zxid
            #expect(
                await lone.confirm("rollbacks", #""path":"/app","to":"\#(removed)""#).done.status
                    == 200)
            #expect(await lone.document == before)
            await lone.confirm("forget", #""path":"\#(path)""#)
            #expect(await lone.get("/v1/znodes/app/db/pw?at=\(later)").code == "forgotten")
        }
    }

    @Test func `forgetting needs a confirmation, and covers only its subtree`() async throws {
        try await LoneGateway.run { lone in
            let first = await lone.patch(#"{"a":1,"ab":1}"#).zxid
            await lone.patch(#"{"a":2,"ab":2}"#)
            let other = await lone.confirm("forget", #""path":"/app/a""#).dry.approval
            #expect(await lone.send(.post, "/v1/forget", #"{"path":"/app"}"#).status == 428)
            #expect(
                await lone.send(.post, "/v1/forget", #"{"path":"/app"}"#, [other]).status == 412)
            #expect(await lone.confirm("forget", #""path":"/app/""#).done.code == "bad-path")
            #expect(await lone.get("/v1/znodes/app/ab?raw&at=\(first)").text == "1")
        }
        #expect(
            problem { try ForgetResource.plan("/app", in: DataTree(), others: [2]) }
                == .needsUpgrade)
    }
}
