import GatewayTesting
import HTTPServer
import JSON
import Jute
import Testing
import ZnodeTree

@Suite struct ProtectedPartTests {
    private func withService(_ test: (LoneGateway, _ start: String) async throws -> Void)
        async throws
    {
        try await LoneGateway.run(Vault.options) { lone in
            let start = await lone.patch(#"{"db":{"host":"a","pw":"one"},"secrets":{"key":"two"}}"#)
                .zxid
            for path in ["/app/db/pw", "/app/secrets", "/app/secrets/key"] {
                await lone.protect(path)
            }
            try await test(lone, start)
        }
    }

    @Test(arguments: [
        ("read:/app/secrets", "read:/app/secrets", true),
        ("owner:/app/secrets", "write:/app/secrets", true),
        ("read:/app/secrets", "write:/app/secrets", false),
        ("owner:/app", "read:/app/secrets", false),
        ("owner:/app/secrets/db", "read:/app/secrets", false), ("admin", "owner:/a:b", true),
    ])
    func `a right counts for exactly its path`(has: String, named: String, matches: Bool) {
        let acl = [ACL(.read, Identity(scheme: "right", id: named))]
        #expect(
            AccessPolicy.allows(.read, to: [Identity(scheme: "right", id: has)], by: acl) == matches
        )
    }

    @Test(arguments: [
        "admin", "admin:/app", "read", "read:/", "read:app", "read:/app/", "READ:/app", "",
    ])
    func `other ids are refused, and auth names no right`(id: String) {
        let right = Identity(scheme: "right", id: id)
        #expect(throws: ErrorCode.invalidACL) {
            try AccessPolicy.resolve([ACL(.all, right)], for: [])
        }
        #expect(throws: ErrorCode.invalidACL) {
            try AccessPolicy.resolve([ACL(.all, Identity(scheme: "auth", id: ""))], for: [right])
        }
    }

    @Test func `a program gets everything, or a refusal that names the parts`() async throws {
        try await withService { lone, start in
            #expect(await lone.get("/v1/documents/app", [Vault.service]).text.contains("two"))
            for target in ["/v1/documents/app", "/v1/documents/app?at=\(start)"] {
                let refusal = await lone.get(target, [Vault.developer])
                #expect(
                    refusal.json["paths"] == .array([.text("/app/db/pw"), .text("/app/secrets")]))
                #expect(
                    refusal.status == 403 && refusal.text.contains("the right read:/app/secrets"))
            }
            let write = await lone.send(.put, "/v1/znodes/app/secrets/key", "x", [Vault.developer])
            #expect(write.status == 403 && write.text.contains("the right write:/app/secrets"))
            let listed = await lone.get("/v1/children/app?include=stat", [Vault.developer]).children
            #expect(listed.map { $0["protected"] } == [nil, .bool(true)])
        }
    }

    @Test func `the rest is the same for every client, and its tag covers no part`() async throws {
        try await withService { lone, start in
            let rest = await lone.get("/v1/documents/app?protected=omit", [Vault.developer])
            #expect(rest.text == #"{"db":{"host":"a"}}"# + "\n")
            await lone.set("/app/secrets/key", "three")
            for moment in ["", "&at=\(start)"] {
                let again = await lone.get("/v1/documents/app?protected=omit" + moment)
                #expect(again.text == rest.text && again.headers["ETag"] == rest.headers["ETag"])
            }
            #expect(
                await lone.get("/v1/documents/app/secrets?protected=omit", [Vault.developer]).status
                    == 403)
            for (status, client) in [(200, [Vault.developer]), (412, [])] {
                let written = await lone.send(
                    .put, "/v1/documents/app", #"{"db":{"host":"b","new":1}}"#,
                    client + [rest.approval])
                #expect(written.status == status)
            }
        }
    }

    @Test(arguments: ["{}", #"{"db":{"port":1}}"#, #"{"db":"plain"}"#])
    func `omission deletes no part, whoever writes`(document: String) async throws {
        try await withService { lone, _ in
            let target = "/v1/documents/app"
            let preview = await lone.send(.put, target + "?dryRun", document, [Vault.developer])
            #expect(await lone.send(.put, target + "?dryRun", document).text == preview.text)
            #expect(preview.json["kept"]?.array?.count == 2)
            #expect(await lone.send(.put, target, document, [preview.approval]).status == 200)
            let after = await lone.document
            #expect(after.contains("one") && after.contains("two") && !after.contains("host"))
            #expect(await lone.patch(#"{"secrets":null}"#, Vault.developer).status == 403)
            #expect(await lone.patch(#"{"secrets":null}"#).status == 200)
            #expect(await !lone.document.contains("two"))
        }
    }

    @Test func `a client that has read a secret and leaves it out may be renaming it`() async throws
    {
        try await withService { lone, _ in
            let whole = await lone.get("/v1/documents/app")
            let renamed = #"{"db":{"host":"a","pass":"new"},"secrets":{"key":"two"}}"#
            #expect(
                await lone.send(.put, "/v1/documents/app", renamed, [whole.approval]).code
                    == "open-acl")
        }
    }

    @Test func `a short secret does not open under a new name`() async throws {
        try await withService { lone, _ in
            let renamed = #"{"db":{"host":"a","pass":"one"}}"#
            #expect(await lone.send(.put, "/v1/documents/app", renamed).code == "open-acl")
            // A refusal would confirm the guess of a client that cannot read the key.
            #expect(
                await lone.send(.put, "/v1/documents/app", renamed, [Vault.developer]).code == nil)
        }
    }

    @Test func `a rollback needs no permission for what it leaves out`() async throws {
        try await withService { lone, start in
            await lone.patch(#"{"db":{"host":"b","pw":"new"}}"#)
            let members = #""path":"/app","to":"\#(start)""#
            let refusal = await lone.confirm("rollbacks", members, Vault.developer).dry
            #expect(refusal.json["paths"]?.array?.count == 2)
            let rest = members + #","except":["/app/db/pw","/app/secrets"]"#
            #expect(await lone.confirm("rollbacks", rest, Vault.developer).done.status == 200)
            #expect(await lone.document.contains(#""host":"a","pw":"new""#))
        }
    }

    @Test func `a placeholder for a part deletes nothing below it`() async throws {
        try await withService { lone, _ in
            let any: Header = ("If-Match", "*")
            #expect(
                await lone.send(.put, "/v1/documents/app", #"{"secrets":{}}"#, [any]).status == 200)
            #expect(await lone.document.contains("two"))
            #expect(await lone.send(.put, "/v1/documents/app/secrets", "{}", [any]).status == 200)
            #expect(await !lone.document.contains("two"))
        }
    }
}
