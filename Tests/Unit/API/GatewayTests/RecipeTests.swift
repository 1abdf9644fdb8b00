import GatewayTesting
import HTTPServer
import JSON
import Jute
import Node
import Pipeline
import Replica
import Testing
import ZnodeTree

@Suite struct RecipeTests {
    @Test func `a znode with a very long name is no entry`() {
        let end = Array("__lock__0000000000".utf8)
        #expect(EntryName.isShared(([UInt8](repeating: 0x78, count: 238) + end)[...]) == false)
        #expect(EntryName.isShared(([UInt8](repeating: 0x78, count: 239) + end)[...]) == nil)
    }

    @Test func `a lock is held by one, and passes to the next in the queue`() async throws {
        try await LoneGateway.run { lone in
            let (alice, bob) = (try await lone.session(), try await lone.session())
            let first = await lone.send(.post, "/v1/locks/app/lock", "", [alice])
            #expect(first.status == 201)
            let token = try #require(first.json["token"]?.text)
            #expect(first.headers["Location"] == "/v1/locks/app/lock/\(token)")
            let entry = lone.stat(ZnodePath("/app/lock/\(token)"))
            #expect(first.json["zxid"]?.text == entry.map { "\($0.czxid)" })
            #expect(await lone.send(.post, "/v1/locks/app/lock", "", [alice]).json == first.json)
            #expect(await lone.get("/v1/locks/app/lock/\(token)").json == first.json)
            #expect(await lone.get("/v1/locks/app/lock/x__lock__0000000009").status == 404)

            let second = await lone.send(.post, "/v1/locks/app/lock", "", [bob])
            #expect(second.status == 202)
            #expect(second.json["position"] == .integer(1))
            async let turn = lone.send(.post, "/v1/locks/app/lock?wait=60s", "", [bob])
            try await lone.waitForWaits(1)
            let refused = await lone.send(.delete, "/v1/locks/app/lock/\(token)", "", [bob])
            #expect(refused.status == 204, "bob is an administrator here")
            let held = await turn
            #expect(held.status == 201)
            #expect(held.json["token"] == second.json["token"])
            #expect(held.headers["Preference-Applied"] == "wait=60")
        }
    }

    @Test func `only the session of a lock's entry can delete it`() async throws {
        var options = GatewayOptions()
        options.access.setToken("secret-token")
        try await LoneGateway.run(options) { lone in
            let (alice, bob) = (try await lone.session(), try await lone.session())
            let first = await lone.send(.post, "/v1/locks/l", "", [alice])
            let token = try #require(first.json["token"]?.text)
            #expect(await lone.send(.delete, "/v1/locks/l/\(token)", "", [bob]).status == 401)
            #expect(await lone.send(.delete, "/v1/locks/l/\(token)", "", [alice]).status == 204)
            #expect(await lone.send(.delete, "/v1/locks/l/\(token)", "", [alice]).status == 404)
        }
    }

    @Test func `who has no access to a lock has none to its entries`() async throws {
        var options = GatewayOptions()
        options.access.setToken("secret-token")
        try await LoneGateway.run(options) { lone in
            let team = basic("team:x")
            let alice = try await lone.session()
            #expect(await lone.send(.put, "/v1/znodes/l", "", [team]).status == 201)
            let acl = #"[{"scheme":"auth","id":"","perms":["read","create"]}]"#
            #expect(await lone.send(.put, "/v1/acl/l", acl, [team]).status == 200)
            #expect(await lone.send(.post, "/v1/locks/l", "", [alice]).status == 401)
            let first = await lone.send(
                .post, "/v1/locks/l", #"{"value":"address"}"#, [alice, team])
            let token = try #require(first.json["token"]?.text)

            let entry = "/v1/znodes/l/\(token)"
            #expect(await lone.get(entry).status == 401)
            #expect(await lone.get(entry, [team]).json["text"] == .text("address"))
            #expect(await lone.send(.put, entry, "forged").status == 403)
            let open = #"[{"scheme":"world","id":"anyone","perms":["read"]}]"#
            #expect(await lone.send(.put, "/v1/acl/l/\(token)", open).status == 403)
            let events = await lone.get("/v1/events?path=/l&scope=subtree&since=oldest")
            #expect(!events.text.contains(token))

            // Its session needs no more than the lock gives it.
            let again = await lone.send(
                .post, "/v1/locks/l", #"{"value":"moved"}"#, [alice, team])
            #expect(again.json["token"]?.text == token)
            #expect(await lone.get(entry, [team]).json["text"] == .text("moved"))
            let gone = await lone.send(.delete, "/v1/locks/l/\(token)", "", [alice, team])
            #expect(gone.status == 204)
        }
    }

    @Test func `who does not queue is told at once, and leaves nothing behind`() async throws {
        try await LoneGateway.run { lone in
            let (alice, bob) = (try await lone.session(), try await lone.session())
            _ = await lone.send(.post, "/v1/locks/l", "", [alice])
            let refused = await lone.send(.post, "/v1/locks/l", #"{"queue":false}"#, [bob])
            #expect(refused.status == 409)
            #expect(refused.code == "held")
            #expect(lone.stat("/l")?.numChildren == 1)
        }
    }

    @Test(arguments: [
        (true, [], 202), (false, [], 503), (true, [8, 0], 201), (false, [8, 8, 0], 503),
    ])
    func `a slow request gets no lock unless the leader confirms it quickly`(
        queues: Bool, confirmations: [Int], status: Int
    ) async throws {
        try await LoneGateway.run { lone in
            let session = try await lone.session()
            #expect(await lone.send(.put, "/v1/znodes/l").status == 201)
            // This is more than a quarter of the session's timeout.
            let gateway = lone.cutOff(after: 8, confirmations: confirmations)
            let body = Array(#"{"queue":\#(queues)}"#.utf8)
            #expect(await gateway.send(.post, "/v1/locks/l", body, [session]).status == status)
        }
    }

    @Test func `readers share, writers do not, and nobody overtakes`() async throws {
        try await LoneGateway.run { lone in
            var sessions: [(name: String, value: String)] = []
            for _ in 0..<4 { sessions.append(try await lone.session()) }
            let shared = #"{"mode":"shared"}"#
            #expect(await lone.send(.post, "/v1/locks/l", shared, [sessions[0]]).status == 201)
            #expect(await lone.send(.post, "/v1/locks/l", shared, [sessions[1]]).status == 201)
            let writer = await lone.send(.post, "/v1/locks/l", "", [sessions[2]])
            #expect(writer.json["position"] == .integer(2))
            let late = await lone.send(.post, "/v1/locks/l", shared, [sessions[3]])
            #expect(late.status == 202)
            #expect(late.json["position"] == .integer(1))
            let list = await lone.get("/v1/locks/l")
            #expect(list.names("holders") == ["shared", "shared"])
            #expect(list.names("queue") == ["exclusive", "shared"])
            for session in sessions.prefix(2) {
                _ = await lone.send(
                    .delete, "/v1/sessions/\(session.value.prefix(16))", "", [session])
            }
            #expect(await lone.send(.post, "/v1/locks/l", "", [sessions[2]]).status == 201)
        }
    }

    @Test func `a lock can be watched`() async throws {
        try await LoneGateway.run { lone in
            #expect(await lone.get("/v1/locks/l").status == 404)
            let alice = try await lone.session()
            _ = await lone.send(.post, "/v1/locks/l", "", [alice])
            let tag = try #require(await lone.get("/v1/locks/l").headers["ETag"])
            async let held = lone.get("/v1/locks/l?wait=60s", [("If-None-Match", tag)])
            try await lone.waitForWaits(1)
            _ = await lone.send(.delete, "/v1/sessions/\(alice.value.prefix(16))", "", [alice])
            #expect(await held.names("holders") == [])
        }
    }

    @Test func `who stands in the queue already is told that another holds`() async throws {
        try await LoneGateway.run { lone in
            let (alice, bob) = (try await lone.session(), try await lone.session())
            _ = await lone.send(.post, "/v1/locks/l", "", [alice])
            #expect(await lone.send(.post, "/v1/locks/l", "", [bob]).status == 202)
            let refused = await lone.send(.post, "/v1/locks/l", #"{"queue":false}"#, [bob])
            #expect(refused.code == "held")
            #expect(await lone.send(.post, "/v1/locks/l", "", [bob]).status == 202)
            #expect(lone.stat("/l")?.numChildren == 2)
            let mine = await lone.send(.post, "/v1/locks/l", #"{"queue":false}"#, [alice])
            #expect(mine.status == 201)
        }
    }

    @Test func `a new leader's address wakes those who watch`() async throws {
        try await LoneGateway.run { lone in
            let alice = try await lone.session()
            func stand(_ body: String) async -> Int {
                await lone.send(.post, "/v1/elections/e", body, [alice]).status
            }
            #expect(await stand(#"{"value":"a:1"}"#) == 201)
            let before = await lone.get("/v1/elections/e")
            let tag = try #require(before.headers["ETag"])
            async let held = lone.get("/v1/elections/e?wait=60s", [("If-None-Match", tag)])
            try await lone.waitForWaits(1)
            #expect(await stand("") == 201, "what says nothing changes nothing")
            #expect(await stand(#"{"value":"a:2"}"#) == 201)
            #expect(await held.leader == "a:2")
            #expect(await lone.get("/v1/elections/e").headers["ETag"] != tag)
            #expect(lone.stat("/e")?.numChildren == 1)
        }
    }

    @Test func `a contender cannot choose a value that keeps the tag`() async throws {
        try await LoneGateway.run { lone in
            let eve = try await lone.session()
            var tags: Set<String> = []
            // These values have the same hash with FNV-1a.
            for value in ["8yn0iYCKYHlIj4-BwPqk", "GReLUrM4wMqfg9yzV3KQ"] {
                let body = #"{"value":"\#(value)"}"#
                #expect(await lone.send(.post, "/v1/elections/e", body, [eve]).status == 201)
                tags.insert(try #require(await lone.get("/v1/elections/e").headers["ETag"]))
            }
            #expect(tags.count == 2)
        }
    }

    @Test func `who leaves a queue wakes the next one only, and nobody is forgotten`()
        async throws
    {
        try await LoneGateway.run { lone in
            var sessions: [(name: String, value: String)] = []
            var tokens: [String] = []
            for _ in 0..<6 {
                let session = try await lone.session()
                sessions.append(session)
                let entry = await lone.send(.post, "/v1/locks/l", "", [session])
                tokens.append(try #require(entry.json["token"]?.text))
            }
            func leave(_ index: Int) async {
                let path = "/v1/locks/l/\(tokens[index])"
                #expect(await lone.send(.delete, path, "", [sessions[index]]).status == 204)
            }
            try await withThrowingTaskGroup(of: (Int, Int).self) { group in
                for (index, session) in sessions.enumerated().dropFirst() {
                    group.addTask {
                        let held = await lone.send(.post, "/v1/locks/l?wait=60s", "", [session])
                        return (index, held.status)
                    }
                }
                try await lone.waitForWaits(5)
                let interests = lone.node.waits.descriptions.flatMap(\.interests).map(\.path)
                for token in tokens {
                    #expect(interests.contains(ZnodePath("/l/\(token)")), "one waits for each")
                }
                // The one behind it is not the next to hold.
                await leave(3)
                #expect(try #require(try await group.next()) == (3, 404))
                for index in [0, 1, 2, 4] {
                    await leave(index)
                    let next = index == 2 ? 4 : index + 1
                    #expect(try #require(try await group.next()) == (next, 201))
                }
            }
        }
    }

    @Test func `only requests for a lock change its entries, whose versions count them`()
        async throws
    {
        try await LoneGateway.run { lone in
            let (alice, bob) = (try await lone.session(), try await lone.session())
            let entry = await lone.send(.post, "/v1/locks/l", "", [alice])
            let token = try #require(entry.json["token"]?.text)
            let path = "/l/\(token)"
            let set = #"{"operations":[{"op":"set","path":"\#(path)","text":"mine"}]}"#
            for session in [alice, bob] {
                for target in ["/v1/znodes\(path)", "/v1/znodes\(path)?mode=ephemeral"] {
                    #expect(await lone.send(.put, target, "mine", [session]).code == "forbidden")
                }
                let transaction = await lone.send(.post, "/v1/transactions", set, [session])
                #expect(transaction.code == "forbidden")
            }
            #expect(lone.stat(ZnodePath(path))?.version == 0)
            #expect(await lone.send(.post, "/v1/locks/l", "", [alice]).status == 201)
            #expect(lone.stat(ZnodePath(path))?.version == 1)
        }
    }

    @Test func `only a request for a lock creates an entry`() async throws {
        try await LoneGateway.run { lone in
            let alice = try await lone.session()
            await lone.send(.put, "/v1/znodes/l")
            func create(_ path: String, _ more: String = "") -> String {
                #"{"operations":[{"op":"create","path":"\#(path)"\#(more)}]}"#
            }
            let requests = [
                ("/v1/znodes/l?name=x__lock__&sequential", ""),
                ("/v1/znodes/l?name=x__rlock__&sequential&mode=ephemeral", ""),
                ("/v1/znodes/l?name=x__lock__-&sequential", ""),
                ("/v1/znodes/l?name=x__lock__0000000000", ""),
                ("/v1/znodes/l/x__lock__0000000000?name=child&parents", ""),
                ("/v1/transactions", create("/l/x__lock__0000000000")),
                ("/v1/transactions", create("/l/x__lock__", #","sequential":true"#)),
                ("/v1/locks/l/x__lock__0000000000/lock", ""),
            ]
            for (target, body) in requests {
                let answer = await lone.send(.post, target, body, [alice])
                #expect(answer.code == "forbidden", "\(target) \(body)")
            }
            let entry = "/v1/locks/l/x__lock__0000000000"
            #expect(await lone.send(.post, entry, "", [alice]).code == "method-not-allowed")
            let child = "/v1/znodes/l/x__lock__0000000000/child?parents"
            #expect(await lone.send(.put, child).code == "forbidden")
            #expect(lone.stat("/l")?.numChildren == 0)

            // These names only look similar.
            for name in ["x__lock__", "x__lock__1", "x__lock__00000000000", "x_lock_0000000000"] {
                #expect(await lone.send(.post, "/v1/znodes/l?name=\(name)").status == 201)
            }
            #expect(await lone.get("/v1/locks/l").names("holders") == [])
        }
    }

    @Test func `a granted lock is held, even if the client leaves the queue`() async throws {
        try await LoneGateway.run { lone in
            let (alice, bob) = (try await lone.session(), try await lone.session())
            for _ in 0..<60 {
                let first = await lone.send(.post, "/v1/locks/l", "", [alice])
                let token = try #require(first.json["token"]?.text)
                #expect(await lone.send(.post, "/v1/locks/l", "", [bob]).status == 202)
                async let waiting = lone.send(.post, "/v1/locks/l?wait=10s", "", [bob])
                async let leaving = lone.send(.post, "/v1/locks/l", #"{"queue":false}"#, [bob])
                async let release = lone.send(.delete, "/v1/locks/l/\(token)", "", [alice])
                let (held, left) = (await waiting, await leaving)
                #expect(await release.status == 204)
                // A client that was told 201 holds the lock, whatever its other request was told.
                let holds = lone.stat("/l")?.numChildren == 1
                if held.status == 201 { #expect(holds, "\(left.status)") }
                if holds {
                    let own = await lone.get("/v1/locks/l").json["holders"]
                    guard case .array(let holders)? = own, case .object(let holder)? = holders.first
                    else { continue }
                    let path = "/v1/locks/l/\(holder["token"]?.text ?? "")"
                    #expect(await lone.send(.delete, path, "", [bob]).status == 204)
                }
            }
        }
    }

    @Test func `what a contender holds is told to those who may read it`() async throws {
        try await LoneGateway.run { lone in
            let acl = [ACL(.read, Identity(scheme: "digest", id: "joe:x"))]
            await lone.write(
                .create(
                    "/l/x__lock__0000000000", data: Array("secret".utf8),
                    CreateOptions(acl: acl, parents: true)))
            let told = await lone.get("/v1/locks/l")
            #expect(told.names("holders") == ["exclusive"])
            #expect(!told.text.contains("secret"))
        }
    }

    @Test func `two sessions take turns with a lock, and neither misses its turn`() async throws {
        try await LoneGateway.run { lone in
            let players = [try await lone.session(), try await lone.session()]
            try await withThrowingTaskGroup(of: Void.self) { group in
                for player in players {
                    group.addTask {
                        for _ in 0..<150 {
                            let start = ContinuousClock.now
                            let held = await lone.send(.post, "/v1/locks/l?wait=60s", "", [player])
                            #expect(held.status == 201)
                            #expect(ContinuousClock.now - start < .seconds(30))
                            let token = try #require(held.json["token"]?.text)
                            await lone.send(.delete, "/v1/locks/l/\(token)", "", [player])
                        }
                    }
                }
                try await group.waitForAll()
            }
        }
    }

    @Test func `a fence lets a write through only while its lock is held`() async throws {
        try await LoneGateway.run { lone in
            let (alice, bob) = (try await lone.session(), try await lone.session())
            let first = await lone.send(.post, "/v1/locks/app/lock", "", [alice])
            let second = await lone.send(.post, "/v1/locks/app/lock", "", [bob])
            let alices = try #require(first.json["token"]?.text)
            let bobs = try #require(second.json["token"]?.text)
            func write(_ method: HTTPMethod, _ target: String, _ body: String, _ token: String)
                async -> HTTPResponse
            {
                await lone.send(
                    method, target, body, [("Aviary-Fence", "%2Fapp%2Flock;\(token)")])
            }
            #expect(await write(.put, "/v1/znodes/app/value", "1", alices).status == 201)
            #expect(await write(.put, "/v1/znodes/app/value", "2", alices).status == 200)
            let queued = await write(.put, "/v1/znodes/app/value", "3", bobs)
            #expect(queued.status == 412)
            #expect(queued.code == "fence-lost")
            let transaction = #"{"operations":[{"op":"set","path":"/app/value","text":"4"}]}"#
            #expect(await write(.post, "/v1/transactions", transaction, alices).status == 200)
            #expect(await write(.post, "/v1/transactions", transaction, bobs).code == "fence-lost")
            let tagged = await lone.send(
                .put, "/v1/znodes/app/value", "x",
                [("Aviary-Fence", "/app/lock;\(alices)"), ("If-Match", "\"0000000000000001\"")])
            #expect(tagged.code == "precondition-failed")
            _ = await lone.send(.delete, "/v1/locks/app/lock/\(alices)", "", [alice])
            #expect(await write(.put, "/v1/znodes/app/value", "5", alices).code == "fence-lost")
            #expect(await write(.delete, "/v1/znodes/app/value", "", alices).code == "fence-lost")
            let child = await write(
                .post, "/v1/znodes/app?name=n-&sequential=true", "", bobs)
            #expect(child.status == 201)
            #expect(await lone.get("/v1/znodes/app/value").json["text"] == .text("4"))
            #expect(await write(.delete, "/v1/znodes/app/value", "", bobs).status == 204)
            for bad in ["x", "/app/lock", "/app/lock;x", "app;\(bobs)", "/app/lock;\(bobs)/x"] {
                let answer = await lone.send(
                    .put, "/v1/znodes/app/value", "", [("Aviary-Fence", bad)])
                #expect(answer.status == 400, "\(bad)")
            }
        }
    }

    @Test func `one of two entries of one transaction holds the lock`() async throws {
        try await LoneGateway.run { lone in
            let alice = try await lone.session()
            let (first, second) = ("a__lock__0000000001", "b__lock__0000000000")
            let id = try #require(UInt64(alice.value.prefix(16), radix: 16))
            let creates = [second, first].map { name in
                CreateOperation(path: ZnodePath("/l/\(name)"), mode: .ephemeral(sequential: false))
            }
            let steps = ([CreateOperation(path: "/l")] + creates).map {
                TransactionStep(.create($0))
            }
            await lone.write(
                .transaction(steps), under: SessionID(rawValue: Int64(bitPattern: id)))
            #expect(await lone.get("/v1/locks/l/\(first)").json["position"] == nil)
            #expect(await lone.get("/v1/locks/l/\(second)").json["position"] == .integer(1))
            let own = await lone.send(.post, "/v1/locks/l", "", [alice])
            #expect(own.json["token"]?.text == first)
            let held = await lone.send(
                .put, "/v1/znodes/value", "1", [("Aviary-Fence", "/l;\(first)")])
            #expect(held.status == 201)
            let queued = await lone.send(
                .put, "/v1/znodes/value", "2", [("Aviary-Fence", "/l;\(second)")])
            #expect(queued.code == "fence-lost")
        }
    }

    @Test func `candidates stand in line, and the first one leads`() async throws {
        try await LoneGateway.run { lone in
            let (alice, bob) = (try await lone.session(), try await lone.session())
            let first = await lone.send(.post, "/v1/elections/e", #"{"value":"a:1"}"#, [alice])
            #expect(first.status == 201)
            #expect(
                await lone.send(.post, "/v1/elections/e", #"{"value":"b:1"}"#, [bob]).status == 202)
            let before = await lone.get("/v1/elections/e")
            #expect(before.leader == "a:1")
            let tag = try #require(before.headers["ETag"])
            async let held = lone.get("/v1/elections/e?wait=60s", [("If-None-Match", tag)])
            try await lone.waitForWaits(1)
            let token = try #require(first.json["token"]?.text)
            _ = await lone.send(.delete, "/v1/elections/e/\(token)", "", [alice])
            #expect(await held.leader == "b:1")
        }
    }

    @Test func `requests that make no sense are told so`() async throws {
        try await LoneGateway.run { lone in
            let alice = try await lone.session()
            #expect(await lone.send(.post, "/v1/locks/l").code == "bad-session")
            #expect(await lone.send(.post, "/v1/locks/", "", [alice]).code == "bad-path")
            #expect(await lone.send(.post, "/v1/locks/aviary/l", "", [alice]).code == "forbidden")
            for body in [#"{"mode":"x"}"#, #"{"queue":1}"#, #"{"x":1}"#, "[]", "x"] {
                let answer = await lone.send(.post, "/v1/locks/l", body, [alice])
                #expect(answer.code == "bad-request", "\(body)")
            }
            #expect(await lone.send(.delete, "/v1/locks/l/x", "", [alice]).status == 405)
            #expect(lone.stat("/l") == nil)
        }
    }
}

extension LoneGateway {
    func stat(_ path: ZnodePath) -> Stat? { node.served.read { $0.stat(of: path) } }

    /// Writes what only ZooKeeper clients can write, such as entries of locks.
    func write(_ write: Write, under session: SessionID? = nil) async {
        var caller = Caller(identities: [], session: session)
        caller.mayWriteEntries = true
        let outcome: WriteOutcome = await withCheckedContinuation { [caller] continuation in
            node.submit(write, caller, timeout: .seconds(30)) { continuation.resume(returning: $0) }
        }
        guard case .committed = outcome else {
            Issue.record("not committed: \(outcome)")
            return
        }
    }

    /// A new session's header.
    func session() async throws -> (name: String, value: String) {
        let token = await send(.post, "/v1/sessions", #"{"timeout":"30s"}"#).json["token"]?.text
        return ("Aviary-Session", try #require(token))
    }
}

extension HTTPResponse {
    fileprivate func names(_ member: StaticString) -> [String] {
        guard case .array(let list)? = json[member] else { return ["none"] }
        return list.map { entry in
            if case .object(let object) = entry { object["mode"]?.text ?? "?" } else { "?" }
        }
    }

    fileprivate var leader: String? {
        if case .object(let leader)? = json["leader"] { leader["text"]?.text } else { nil }
    }
}
