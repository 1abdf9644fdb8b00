import Access
import Gateway
import GatewayTesting
import HTTPServer
import History
import JSON
import Jute
import LeakSearch
import Node
import Pipeline
import Replica
import Testing
import ZnodeTree

/// A team with one secret folder, `/app/secrets`.
enum Vault {
    static let acl =
        #"[{"scheme":"right","id":"read:/app/secrets","perms":["read"]},{"scheme":"right","id":"write:/app/secrets","perms":["read","write","create","delete","admin"]}]"#
    static let open = Teams.acl(["read", "write", "create", "delete", "admin"])
    static let (service, developer, keeper) = (
        Teams.token("service"), Teams.token("developer"), Teams.token("keeper")
    )

    static var options: GatewayOptions {
        var options = Teams.options
        let lines = [
            "service read \(storedHash(of: "service")) /app read:/app/secrets",
            "developer owner \(storedHash(of: "developer")) /app",
            "keeper owner \(storedHash(of: "keeper")) /app owner:/app/secrets",
        ]
        options.access.principals = TokensFileEntries(
            parsing: Array(lines.joined(separator: "\n").utf8))
        return options
    }
}

extension LoneGateway {
    @discardableResult
    func set(_ path: String, _ value: String = "") async -> String {
        await send(.put, "/v1/znodes\(path)?parents=true", value).zxid
    }

    @discardableResult
    func protect(_ path: String, with acl: String = Vault.acl) async -> String {
        let answer = await send(.put, "/v1/acl" + path, acl)
        #expect(answer.status < 300)
        return answer.zxid
    }

    @discardableResult
    func remove(_ path: String) async -> String { await send(.delete, "/v1/znodes" + path).zxid }

    fileprivate func rollBack(_ path: String, to zxid: String, _ more: String = "") async
        -> HTTPResponse
    {
        let (dry, done) = await confirm("rollbacks", #""path":"\#(path)","to":"\#(zxid)"\#(more)"#)
        return dry.status == 200 ? done : dry
    }

    fileprivate func isProtected(_ path: ZnodePath) -> Bool {
        node.served.read { $0.acl(of: path)?.protects == true }
    }

    /// Whether no way of reading the present or the past gives the developer "hunter2-secret".
    fileprivate func hides(_ path: String, at zxid: String) async -> Bool {
        let folder = path[..<(path.lastIndex(of: "/") ?? path.endIndex)]
        for target in [
            "znodes\(path)?", "znodes\(path)?at=\(zxid)",
            "children\(folder)?include=data&at=\(zxid)",
            "documents/app?at=\(zxid)", "documents/app?protected=omit&at=\(zxid)",
            "events?path=/app&scope=subtree&since=oldest&include=value,previous",
        ] where await get("/v1/" + target, [Vault.developer]).text.contains("hunter2") {
            return false
        }
        return await get("/v1/tree/app?at=\(zxid)", [Vault.developer]).status == 403
    }

    /// Whether each transaction after `zxid` has kept the secret from being written to an open znode.
    fileprivate func neverOpened(after zxid: String) async -> Bool {
        let events = "/v1/events?path=/app&scope=subtree&since=\(zxid)&include=value"
        let all = await get(events).json["events"]?.array ?? []
        guard
            case .transactions(let found, _) = node.history.recentTransactions(
                after: Zxid(parsing: zxid) ?? .zero)
        else { return false }
        let writes = found.flatMap(\.changes).filter { $0.data == Array("hunter2-secret".utf8) }
        return !all.isEmpty && !writes.isEmpty && writes.allSatisfy(\.znode.acl.protects)
    }
}

@Suite struct LeakTests {
    let secret = "hunter2-secret"

    @Test func `seeds find no leak`() async throws {
        let search = try await LeakSearch(seeds: 1..<25)
        #expect(search.leaks.isEmpty, "\(search.leaks.first?.story ?? "")")
        #expect(search.gaps.isEmpty)
    }

    @Test(arguments: [
        #"{"pw":null,"pass":"hunter2-secret"}"#, #"{"pw":null,"pass":"new"}"#,
        #"{"pw":null,"db":{"pass":"new"}}"#, #"{"copy":"hunter2-secret"}"#,
        #"{"host":"hunter2-secret"}"#,
    ])
    func `a document neither renames nor repeats a secret`(patch: String) async throws {
        try await LoneGateway.run(Vault.options) { lone in
            await lone.patch(#"{"host":"a","pw":"hunter2-secret"}"#)
            await lone.protect("/app/pw")
            let preview = await lone.send(.patch, "/v1/documents/app?dryRun", patch)
            #expect(preview.code == "open-acl" && !preview.text.contains("hunter2"))
            #expect(await lone.patch(patch).code == "open-acl")
            let stated = await lone.send(.patch, "/v1/documents/app?acl=" + Vault.open, patch)
            #expect(stated.status == 200)
        }
    }

    @Test func `a refusal confirms no guess, and spares a value that is open anyway`() async throws
    {
        try await LoneGateway.run(Vault.options) { lone in
            await lone.patch(#"{"pw":"hunter2-secret"}"#)
            await lone.protect("/app/pw")
            #expect(await lone.patch(#"{"guess":"hunter2-secret"}"#, Vault.developer).status == 200)
            #expect(await lone.patch(#"{"again":"hunter2-secret"}"#).status == 200)
        }
    }

    @Test func `a move into a protected folder hides the old path's past`() async throws {
        try await LoneGateway.run(Vault.options) { lone in
            let stored = await lone.set("/app/db/pw", secret)
            await lone.set("/app/secrets")
            await lone.protect("/app/secrets")
            let move = #"{"from":"/app/db","to":"/app/secrets/db","move":true,"acl":"inherit"}"#
            #expect(await lone.send(.post, "/v1/copies", move, [Vault.developer]).status == 403)
            #expect(!lone.isProtected("/app/db/pw"))
            #expect(await lone.send(.post, "/v1/copies", move, [Vault.keeper]).status == 200)
            #expect(await lone.hides("/app/db/pw", at: stored))
            #expect(
                await lone.get("/v1/znodes/app/secrets/db/pw?raw", [Vault.service]).text == secret)
        }
    }

    @Test(arguments: [false, true])
    func `a copy or a move publishes only on purpose`(isMove: Bool) async throws {
        try await LoneGateway.run(Vault.options) { lone in
            await lone.set("/app/pw", secret)
            await lone.set("/flags/a", "1")
            await lone.send(.put, "/v1/access")
            await lone.send(.put, "/v1/public/flags")
            func copy(_ from: String, _ to: String, _ more: String = "") async -> HTTPResponse {
                let body = #"{"from":"\#(from)","to":"\#(to)","move":\#(isMove)\#(more)}"#
                return await lone.send(.post, "/v1/copies", body)
            }
            #expect(await copy("/app", "/flags/app").code == "open-acl")
            #expect(await copy("/app/pw", "/flags/pw", #","acl":"inherit""#).code == "open-acl")
            #expect(await copy("/flags/a", "/flags/b").status == 200)
            #expect(await copy("/app/pw", "/flags/pw", #","acl":"keep""#).status == 200)
        }
    }

    @Test(arguments: ["import", "rollback", "rollback in steps"])
    func `a value never comes before its ACL`(way: String) async throws {
        try await LoneGateway.run(Vault.options) { lone in
            await lone.set("/app/pw", "old")
            await lone.protect("/app/pw")
            let stored = await lone.set("/app/pw", secret)
            await lone.set("/app/pw", "harmless")
            let opened = await lone.protect("/app/pw", with: Vault.open)
            let done =
                way == "import"
                ? await lone.send(
                    .put, "/v1/tree/app/pw?onConflict=replace",
                    #"{"path":"/","text":"hunter2-secret","acl":\#(Vault.acl)}"#)
                : await lone.rollBack(
                    "/app", to: stored, #","restoreAcl":true,"atomic":\#(way == "rollback")"#)
            #expect(done.status == 200 && done.json["acl"] == .integer(1))
            #expect(await lone.neverOpened(after: opened))
        }
    }

    @Test(arguments: [false, true])
    func `a rollback writes no secret into a znode that is open now`(isPlaceholder: Bool)
        async throws
    {
        try await LoneGateway.run(Vault.options) { lone in
            await lone.set("/app/pw")
            await lone.protect("/app/pw")
            let stored = await lone.set("/app/pw", secret)
            if isPlaceholder { await lone.remove("/app/pw") }
            await lone.set("/app/pw", "harmless")
            await lone.protect("/app/pw", with: Vault.open)
            #expect(await lone.rollBack("/app", to: stored).code == "open-acl")
            #expect(await lone.rollBack("/app", to: stored, #","restoreAcl":true"#).status == 200)
            #expect(lone.isProtected("/app/pw"))
        }
    }

    @Test func `an ACL for a later value opens no earlier one`() async throws {
        try await LoneGateway.run(Vault.options) { lone in
            let stored = await lone.set("/app/pw", secret)
            await lone.protect("/app/pw")
            await lone.set("/app/pw", "harmless")
            await lone.protect("/app/pw", with: Vault.open)
            #expect(await lone.hides("/app/pw", at: stored))
            #expect(
                await lone.get("/v1/znodes/app/pw?raw&at=\(stored)", [Vault.service]).text == secret
            )
        }
    }

    @Test func `a later znode's ACL guards the earlier ones of its path`() async throws {
        try await LoneGateway.run(Vault.options) { lone in
            let stored = await lone.set("/app/pw", secret)
            await lone.remove("/app/pw")
            await lone.send(
                .patch, "/v1/documents/app?acl=" + Vault.acl, #"{"pw":"hunter2-secret"}"#)
            await lone.remove("/app/pw")
            #expect(await lone.hides("/app/pw", at: stored))
        }
    }

    @Test func `the undo of an earlier deletion keeps the protection`() async throws {
        try await LoneGateway.run(Vault.options) { lone in
            await lone.set("/app/pw", secret)
            let first = #""zxid":"\#(await lone.remove("/app/pw"))""#
            await lone.confirm("undo", first)
            await lone.protect("/app/pw")
            await lone.remove("/app/pw")
            #expect(await lone.confirm("undo", first, Vault.developer).dry.status == 403)
            let (dry, done) = await lone.confirm("undo", first)
            #expect(dry.json["results"]?.array?.first?["protected"] == .bool(true))
            #expect(done.status == 200 && lone.isProtected("/app/pw"))
        }
    }

    @Test(arguments: [false, true], [false, true])
    func `a key returns protected if a right now guards its folder`(isUndo: Bool, isRight: Bool)
        async throws
    {
        try await LoneGateway.run(Vault.options) { lone in
            let stored = await lone.set("/app/secrets/pw", secret)
            let deleted = await lone.remove("/app/secrets/pw")
            let address =
                #"[{"scheme":"ip","id":"0.0.0.0/0","perms":["read","write","create","delete"]}]"#
            await lone.protect("/app/secrets", with: isRight ? Vault.acl : address)
            if isRight { #expect(await lone.hides("/app/secrets/pw", at: stored)) }
            let done =
                isUndo
                ? await lone.confirm("undo", #""zxid":"\#(deleted)""#).done
                : await lone.rollBack("/app", to: stored)
            #expect(done.status == 200 && lone.isProtected("/app/secrets/pw") == isRight)
        }
    }

    @Test(arguments: [
        (HTTPMethod.put, "/v1/znodes/app/secrets/pw", "x"),
        (.put, "/v1/znodes/app/secrets/pw/deeper?parents=true", "x"),
        (.patch, "/v1/documents/app/secrets/pw", #"{"a":1}"#),
        (.post, "/v1/transactions", #"{"operations":[{"op":"put","path":"/app/secrets/pw"}]}"#),
        (.post, "/v1/copies", #"{"from":"/app/open","to":"/app/secrets/pw"}"#),
        (.put, "/v1/tree/app/secrets/pw", #"{"path":"/","text":"x"}"#),
    ])
    func `a child that is ordered after the protection of its folder is protected`(
        method: HTTPMethod, target: String, body: String
    ) async throws {
        try await LoneGateway.run(Vault.options) { lone in
            await lone.set("/app/open", "x")
            await lone.set("/app/secrets")
            let right = Identity(scheme: "right", id: "write:/app/secrets")
            let rival = Write.setACL("/app/secrets", [ACL(.all, right)], .none)
            let gateway = lone.cutOff(after: 0, confirmations: [0, 0], rival: rival)
            #expect(await gateway.send(method, target, Array(body.utf8)).status < 300)
            #expect(lone.isProtected("/app/secrets/pw"))
        }
    }

    @Test(arguments: ["/app/secrets", "/app"], [false, true])
    func `the end of a protection opens no key that was deleted before it`(
        top: String, isDeleted: Bool
    )
        async throws
    {
        try await LoneGateway.run(Vault.options) { lone in
            let stored = await lone.set("/app/secrets/old", secret)
            await lone.remove("/app/secrets/old")
            await lone.protect("/app/secrets")
            _ =
                await isDeleted
                ? lone.remove("/app/secrets") : lone.protect("/app/secrets", with: Vault.open)
            #expect(await lone.hides("/app/secrets/old", at: stored))
            #expect(await lone.rollBack(top, to: stored).status == 200)
            #expect(lone.isProtected("/app/secrets/old"))
        }
    }

    @Test func `only a writer of a protection can delete it, and previews say so`() async throws {
        try await LoneGateway.run(Vault.options) { lone in
            let before = await lone.set("/app/host", "a")
            await lone.set("/app/secrets")
            await lone.protect("/app/secrets")
            for target in ["/app/secrets", "/app?recursive=true"] {
                let refusal = await lone.send(.delete, "/v1/znodes" + target, "", [Vault.developer])
                #expect(refusal.status == 403 && refusal.text.contains("write:/app/secrets"))
            }
            let (preview, _) = await lone.confirm(
                "rollbacks", #""path":"/app","to":"\#(before)""#, Vault.keeper)
            #expect(preview.json["delete"]?.array?.first?["endsProtection"] == .bool(true))
            #expect(await lone.get("/v1/znodes/app/secrets").status == 404)
        }
    }

    @Test func `an owner restores an ACL that shares no reader with the present one`() async throws
    {
        try await LoneGateway.run(Vault.options) { lone in
            await lone.set("/app/pw")
            await lone.protect("/app/pw")
            let stored = await lone.set("/app/pw", secret)
            await lone.protect("/app/pw", with: Vault.acl.replacing("/app/secrets", with: "/app"))
            await lone.set("/app/pw", "harmless")
            let members = #""path":"/app","to":"\#(stored)","restoreAcl":true"#
            #expect(await lone.confirm("rollbacks", members, Vault.keeper).done.status == 200)
            #expect(await lone.hides("/app/pw", at: stored))
        }
    }
}
