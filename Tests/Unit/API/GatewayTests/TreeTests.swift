import GatewayTesting
import HTTPServer
import JSON
import Jute
import Testing

/// Imports over HTTP, on a real node that stands alone.
@Suite struct TreeTests {
    private static let body = """
        {"path":"/","text":"root","znodes":4}
        {"path":"/a","text":"one","mode":"container"}
        {"path":"/a/b","base64":"/w==","acl":[{"scheme":"world","id":"anyone","perms":["read"]}]}
        {"path":"/t","text":null,"mode":"persistent-with-ttl","ttlMs":60000}

        """

    @Test func `an import creates what is there, and again does nothing`() async throws {
        try await LoneGateway.run { lone in
            let done = await lone.send(.put, "/v1/tree/app", Self.body)
            #expect(done.status == 200, "\(done.text)")
            #expect(done.json["created"] == .integer(4))
            #expect(await lone.get("/v1/znodes/app?raw").text == "root")
            #expect(await lone.get("/v1/znodes/app/a").stat["mode"] == .text("container"))
            #expect(await lone.get("/v1/znodes/app/a/b").json["base64"]?.text == "/w==")
            #expect(await lone.get("/v1/znodes/app/t").stat["ttlMs"] == .integer(60_000))
            let acl = await lone.get("/v1/acl/app/a/b").text
            #expect(acl.contains(#""perms":["read"]"#) && !acl.contains("write"))
            let again = await lone.send(.put, "/v1/tree/app?prune", Self.body)
            #expect(again.json["created"] == .integer(0) && again.json["changed"] == .integer(0))
            #expect(again.zxid > done.zxid)
        }
    }

    @Test func `what exists with other content is a conflict, is left, or is replaced`()
        async throws
    {
        try await LoneGateway.run { lone in
            await lone.send(.put, "/v1/znodes/app/a?parents", "other")
            await lone.send(.put, "/v1/znodes/app/extra", "")
            let refused = await lone.send(.put, "/v1/tree/app", Self.body)
            #expect(refused.code == "node-exists")
            #expect(refused.json["conflicts"] == .integer(2))
            #expect(refused.json["path"]?.text == "/app")
            #expect(await lone.get("/v1/znodes/app/t").status == 404)
            let left = await lone.send(.put, "/v1/tree/app?onConflict=skip", Self.body)
            #expect(left.json["created"] == .integer(2) && left.json["kept"] == .integer(2))
            #expect(await lone.get("/v1/znodes/app/a?raw").text == "other")
            let replaced = await lone.send(
                .put, "/v1/tree/app?onConflict=replace&prune=true", Self.body)
            // The container and what is below it are made anew.
            #expect(replaced.json["changed"] == .integer(3), "\(replaced.text)")
            #expect(replaced.json["deleted"] == .integer(1))
            #expect(await lone.get("/v1/znodes/app/a?raw").text == "one")
            #expect(await lone.get("/v1/znodes/app/extra").status == 404)
        }
    }

    @Test func `a dry run names what will be done`() async throws {
        try await LoneGateway.run { lone in
            let dry = await lone.send(.put, "/v1/tree/app?dryRun", Self.body)
            #expect(dry.status == 200 && dry.json["fits"] == .bool(true), "\(dry.text)")
            let tag = [(name: "If-Match", value: try #require(dry.headers["ETag"]))]
            #expect(await lone.get("/v1/znodes/app").status == 404)
            let other = await lone.send(
                .put, "/v1/tree/app", Self.body.replacing("\"one\"", with: "\"two\""), tag)
            #expect(other.code == "precondition-failed")
            #expect(await lone.send(.put, "/v1/tree/app", Self.body, tag).status == 200)
            #expect(await lone.send(.put, "/v1/tree/app", Self.body, tag).status == 412)
        }
    }

    @Test func `more than a transaction holds goes in several when asked for`() async throws {
        try await LoneGateway.run { lone in
            let value = String(repeating: "x", count: 1_000)
            let lines = (0..<5_000).map { #"{"path":"/n\#($0)","text":"\#(value)"}"# }
            let body = ([#"{"path":"/"}"#] + lines).joined(separator: "\n")
            let refused = await lone.send(.put, "/v1/tree/big", body)
            #expect(refused.code == "transaction-too-large")
            #expect(refused.json["operations"] == .integer(5_001))
            let done = await lone.send(.put, "/v1/tree/big?atomic=false", body)
            #expect(done.json["created"] == .integer(5_001), "\(done.text)")
            let emptied = await lone.send(
                .put, "/v1/tree/big?atomic=false&prune", #"{"path":"/"}"#)
            #expect(emptied.json["deleted"] == .integer(5_000), "\(emptied.text)")
        }
    }

    @Test(arguments: [
        ("", "bad-request"), ("{}", "bad-request"), (#"{"path":"/a"}"#, "bad-request"),
        (#"{"path":"a"}"#, "bad-path"), (#"{"path":"/","what":1}"#, "bad-request"),
        ("{\"path\":\"/\"}\n{\"path\":\"/a/b\"}", "bad-request"),
        ("{\"path\":\"/\"}\n{\"path\":\"/a\"}\n{\"path\":\"/a\"}", "bad-request"),
        (#"{"path":"/","znodes":2}"#, "bad-request"),
        (#"{"path":"/","znodes":"1"}"#, "bad-request"),
        (#"{"path":"/","text":null,"base64":"AA=="}"#, "bad-request"),
        (#"{"path":"/","mode":"persistent-with-ttl"}"#, "bad-request"),
        (#"{"path":"/","acl":[{"scheme":"no","id":"","perms":[]}]}"#, "bad-acl"),
        ("{\"path\":\"/\",\"mode\":\"ephemeral\"}\n{\"path\":\"/a\"}", "bad-request"),
        ("ZKSN and nothing else", "bad-snapshot"),
    ])
    func `a malformed body changes nothing`(body: String, code: String) async throws {
        try await LoneGateway.run { lone in
            let answer = await lone.send(.put, "/v1/tree/app", body)
            #expect(answer.code == code, "\(answer.text)")
            #expect(await lone.get("/v1/znodes/app").status == 404)
        }
    }

    @Test func `the number of the wrong line counts empty lines too`() async throws {
        try await LoneGateway.run { lone in
            let answer = await lone.send(
                .put, "/v1/tree/app", "{\"path\":\"/\"}\n\n\n{\"path\":\"a\"}")
            #expect(answer.text.contains("in line 4 of"), "\(answer.text)")
        }
    }

    @Test func `a list of children is complete, whatever comes before it in the answer`()
        async throws
    {
        try await LoneGateway.run { lone in
            for name in 0..<5 {
                let value = String(repeating: "x", count: 1_000_000)
                let put = await lone.send(.put, "/v1/znodes/many/\(name)?parents", value)
                #expect(put.status == 201)
            }
            let values = (0..<5).map { #"{"op":"get","path":"/many/\#($0)"}"# }
            let list = #"{"op":"children","path":"/many"}"#
            let operations = (values + [list]).joined(separator: ",")
            let answer = await lone.send(.post, "/v1/reads", #"{"operations":[\#(operations)]}"#)
            #expect(answer.text.contains(#""children":["0","1","2","3","4"],"next":null"#))
        }
    }

    @Test func `the system's own subtrees are left out`() async throws {
        try await LoneGateway.run { lone in
            for path in ["aviary", "aviary/nodes", "zookeeper", "zookeeper/config"] {
                #expect(await lone.get("/v1/tree/\(path)").code == "forbidden")
                #expect(
                    await lone.send(.put, "/v1/tree/\(path)", #"{"path":"/"}"#).code == "forbidden")
            }
            let inside = "{\"path\":\"/\"}\n{\"path\":\"/aviary\"}"
            #expect(await lone.send(.put, "/v1/tree", inside).code == "forbidden")
            let pruned = await lone.send(
                .put, "/v1/tree?prune&onConflict=replace", #"{"path":"/"}"#)
            #expect(pruned.status == 200, "\(pruned.text)")
            #expect(await lone.get("/v1/znodes/aviary").status == 200)
            #expect(await lone.get("/v1/tree/none").code == "no-node")
            #expect(await lone.send(.put, "/v1/tree/none/x", #"{"path":"/"}"#).code == "no-parent")
            #expect(await lone.get("/v1/tree").stream != nil)
        }
    }
}
