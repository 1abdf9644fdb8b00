import GatewayTesting
import HTTPServer
import JSON
import Jute
import Testing

@testable import Access
@testable import Pipeline
@testable import Routes

@Suite struct RoleTests {
    /// Each token is the name of its owner.
    private static func principals(_ lines: String...) -> TokensFileEntries {
        let text = lines.map { line in
            let words = line.split(separator: " ")
            let hash = Digest.sha256(Array(words[0].utf8)).hexadecimal
            return (words[..<2] + [hash[...]] + words[2...]).joined(separator: " ")
        }
        return TokensFileEntries(parsing: Array(text.joined(separator: "\n").utf8))
    }

    private func options() -> GatewayOptions {
        var options = GatewayOptions()
        options.access.setToken("admin")
        options.access.anonymous = .none
        options.access.principals = Self.principals(
            "reader read", "writer write", "tenant write /apps/a")
        return options
    }

    private func token(_ name: String) -> [(name: String, value: String)] {
        [("Authorization", "Bearer \(name)")]
    }

    /// A new resource must be added here if it needs less than its method says.
    @Test func `every operation refuses each role below its own`() async throws {
        let exceptions: [String: Role] = [
            "GET /livez": .none, "GET /readyz": .none, "GET /v1/whoami": .none,
            "GET /client.js": .none, "GET /client/{name}": .none, "GET /": .none,
            "GET /dashboard/{name}": .none, "POST /v1/reads": .read,
            "GET /v1/cluster/standing": .none, "GET /v1/sign-in": .none, "GET /signed-in": .none,
            "GET /v1/cluster/ca": .none, "POST /v1/cluster/join": .none,
        ]
        try await LoneGateway.run(options()) { lone in
            for resource in Resource.all {
                for operation in resource.operations {
                    let path = operation.method == .delete ? "a/b__lock__0000000000" : "a"
                    let target = resource.address.replacing("{path}", with: path)
                        .replacing(/\{\w+\}/, with: "0000000100000001")
                    let name = "\(operation.method.rawValue) \(resource.address)"
                    let least = exceptions[name] ?? (operation.method == .get ? .read : .write)
                    #expect(operation.role >= least, "\(name)")
                    let clients: [(Role, String?)] = [
                        (.none, nil), (.read, "reader"), (.write, "writer"),
                    ]
                    for (role, client) in clients where role < operation.role {
                        let answer = await lone.send(
                            operation.method, target, "{}", client.map(token) ?? [])
                        #expect(answer.status == (client == nil ? 401 : 403), "\(name)")
                    }
                }
            }
            #expect(await lone.send(.put, "/v1/znodes/a", "", token("writer")).status == 201)
            #expect(await lone.get("/v1/znodes/a", token("reader")).status == 200)
            #expect(await lone.get("/livez").status == 200)
        }
    }

    @Test(arguments: [[], ["Origin", "https://other.test", "Authorization", "Bearer admin"]])
    func `a public subtree opens four routes to an anonymous client`(fields: [String]) async throws
    {
        let headers = stride(from: 0, to: fields.count, by: 2).map {
            (name: fields[$0], value: fields[$0 + 1])
        }
        try await LoneGateway.run(options()) { lone in
            for target in ["access", "znodes/a", "public/a"] {
                #expect(await lone.send(.put, "/v1/" + target, "", token("admin")).status < 300)
            }
            var served: [String] = []
            for resource in Resource.all {
                for operation in resource.operations where operation.role > .none {
                    for top in ["a", "ab"] {
                        let path = operation.method == .delete ? top + "/b__lock__0000000000" : top
                        let target =
                            resource.address.replacing("{path}", with: path).replacing(
                                /\{\w+\}/, with: "0000000100000001")
                            + (operation.parameters.contains("path") ? "?path=/" + top : "")
                        let status = await lone.send(operation.method, target, "", headers).status
                        if ![401, 403].contains(status) { served.append("\(status) \(target)") }
                    }
                }
            }
            #expect(
                served
                    == ["znodes/a", "children/a", "documents/a", "events?path=/a"].map {
                        "200 /v1/" + $0
                    })
        }
    }

    @Test func `a token with a subtree reaches nothing outside it`() async throws {
        try await LoneGateway.run(options()) { lone in
            let tenant = token("tenant")
            let inside = "/v1/znodes/apps/a/x?parents=true"
            #expect(await lone.send(.put, inside, "", tenant).code == "no-parent")
            await lone.send(.put, "/v1/znodes/apps/b?parents=true", "", token("admin"))
            #expect(await lone.send(.put, inside, "", tenant).status == 201)
            for target in [
                "znodes/apps/b", "znodes/apps/ab", "znodes/apps", "children/", "acl/apps",
                "locks/apps", "elections/apps/b", "events?path=/apps/a&path=/apps/b",
                "events?path=/&scope=subtree", "znodes/apps/b?at=0000000100000001",
            ] {
                #expect(await lone.get("/v1/\(target)", tenant).status == 403, "\(target)")
            }
            for (resource, operation) in [
                ("reads", #""op":"get","path":"/apps/b""#),
                ("transactions", #""op":"check","path":"/apps/b""#),
                ("transactions", #""op":"create","path":"/apps/a","sequential":true"#),
            ] {
                let body = #"{"operations":[{\#(operation)}]}"#
                #expect(await lone.send(.post, "/v1/\(resource)", body, tenant).status == 403)
            }
            let fence = [(name: "Aviary-Fence", value: "/apps/b;x__lock__0000000000")]
            #expect(await lone.send(.put, inside, "", tenant + fence).status == 403)
        }
    }

    @Test func `whoami shows the role and the identities, but no hash`() async throws {
        try await LoneGateway.run(options()) { lone in
            let answer = await lone.get(
                "/v1/whoami", token("tenant") + [("Aviary-Auth", "digest bob:secret")])
            #expect(
                answer.text == """
                    {"name":"tenant","role":"write",\
                    "subtrees":[{"path":"/apps/a","role":"write"}],"identities":[\
                    {"scheme":"ip","id":"127.0.0.1"},{"scheme":"digest","id":"bob"}]}

                    """)
            #expect(await lone.get("/v1/whoami").json["role"] == .text("none"))
        }
    }

    @Test(arguments: ["Forwarded", "X-Forwarded-For", "x-forwarded-proto", "Via", "X-Real-IP"])
    func `a request through a proxy is not a local administrator's`(header: String) async throws {
        try await LoneGateway.run { lone in
            #expect(await lone.get("/v1/sessions").status == 200)
            #expect(await lone.get("/v1/sessions", [(header, "x")]).status == 401)
            #expect(await lone.send(.put, "/v1/znodes/a", "", [(header, "x")]).status == 401)
        }
    }

    @Test func `a request for another host than loopback is not a local administrator's`() throws {
        let head = HTTPRequestHead(method: .get, target: "/", headers: [("Host", "machine:7181")])
        #expect(try Authenticator(AccessOptions()).identify(head).role == Role.none)
    }

    @Test func `a revoked client cannot keep its session with a health check`() async throws {
        try await LoneGateway.run(options()) { lone in
            let opened = await lone.send(
                .post, "/v1/sessions", #"{"timeout":"4s"}"#, token("writer"))
            let session = [
                (name: "Aviary-Session", value: try #require(opened.json["token"]?.text))
            ]
            let target = "/v1/sessions/\(try #require(opened.json["id"]?.text))"
            let deadline = ContinuousClock.now + .seconds(60)
            while await lone.get(target, token("admin")).status == 200 {
                try #require(ContinuousClock.now < deadline, "the session never expires")
                _ = await lone.get("/livez", session)
                try await Task.sleep(for: .milliseconds(100))
            }
        }
    }

    @Test func `guesses are slowed down, but a token that has worked still works`() async throws {
        try await LoneGateway.run(options()) { lone in
            #expect(await lone.get("/v1/whoami", token("reader")).status == 200)
            for _ in 0..<100 { #expect(await lone.get("/v1/whoami", token("old")).status == 401) }
            let start = ContinuousClock.now
            var checked = 0
            for guess in 0..<200 where await lone.get("/v1/whoami", token("\(guess)")).status == 401
            {
                checked += 1
            }
            #expect(checked >= 19 && checked <= 20 + (.now - start).components.seconds)
            #expect(await lone.get("/v1/whoami", token("reader")).status == 200)
            let metrics = await lone.get("/metrics", token("reader")).text
            #expect(metrics.contains("\naviary_wrong_credentials_total 300\n"))
        }
    }

    @Test func `each way to split a text into two headers is another guess`() async throws {
        try await LoneGateway.run(options()) { lone in
            let text = String(repeating: "x", count: 100)
            var statuses: Set<Int> = []
            for length in 1..<100 {
                let headers =
                    token(String(text.prefix(length)))
                    + [("Aviary-Auth", String(text.dropFirst(length)))]
                statuses.insert(Int(await lone.get("/v1/whoami", headers).status))
            }
            #expect(statuses.contains(429))
        }
    }

    @Test func `guesses cannot lock out a long token`() async throws {
        var options = options()
        let long = String(repeating: "t", count: 32)
        options.access.setToken(long)
        try await LoneGateway.run(options) { lone in
            for guess in 0..<100 { _ = await lone.get("/v1/whoami", token("\(guess)")) }
            #expect(await lone.get("/v1/whoami", token(long)).json["role"] == .text("admin"))
            // Its passwords have their own limit.
            var statuses: [Int] = []
            for guess in 0..<100 {
                let password = [("Aviary-Auth", "digest bob:\(guess)")]
                statuses.append(await lone.get("/v1/whoami", token(long) + password).status)
            }
            #expect(statuses.prefix(20).allSatisfy { $0 == 200 } && statuses.contains(429))
        }
    }

    @Test func `each client has its own rate, and health checks have none`() async throws {
        var options = options()
        options.access.requestsPerSecond = 5
        try await LoneGateway.run(options) { lone in
            var refused: HTTPResponse?
            for _ in 0..<10_000 where refused == nil {
                let answer = await lone.get("/v1/znodes/", token("reader"))
                if answer.status != 200 { refused = answer }
            }
            #expect(refused?.code == "throttled" && refused?.headers["Retry-After"] == "1")
            #expect(await lone.get("/v1/znodes/", token("writer")).status == 200)
            #expect(await lone.get("/metrics", token("reader")).status == 200)
        }
    }

    @Test func `a session survives one new secret, but not two or a revocation`() async throws {
        try await LoneGateway.run { lone in
            func open() async throws -> [(name: String, value: String)] {
                let token = await lone.send(.post, "/v1/sessions").json["token"]?.text
                return [("Aviary-Session", try #require(token))]
            }
            let first = try await open()
            #expect(await lone.send(.post, "/v1/cluster/secret").status == 204)
            let second = try await open()
            #expect(await lone.get("/v1/znodes/", first).status == 200)
            await lone.send(.post, "/v1/cluster/secret")
            #expect(await lone.get("/v1/znodes/", first).status == 410)
            #expect(await lone.get("/v1/znodes/", second).status == 200)
            let third = try await open()
            await lone.send(.post, "/v1/cluster/secret?revoke=true")
            #expect(await lone.get("/v1/znodes/", third).status == 410)
        }
    }

    @Test func `a PUT with Content-Range is refused`() async throws {
        try await LoneGateway.run { lone in
            let range = [(name: "Content-Range", value: "bytes 0-0/9")]
            #expect(await lone.send(.put, "/v1/znodes/a", "x", range).status == 400)
            #expect(await lone.get("/v1/znodes/a").status == 404)
        }
    }

    @Test(arguments: [
        "a read", "a boss CN=a", "a read my-plain-token", "a admin CN=a /x", "a read CN=a x",
        #"a read "CN=a b"#, "a read CN=a\nb write CN=a",
    ])
    func `a wrong line of the file of tokens gives no rights, and is not repeated`(text: String) {
        let principals = TokensFileEntries(parsing: Array("good read CN=good\n\(text)".utf8))
        #expect(
            principals[.init(subject: "CN=a")] == nil
                && principals[.init(subject: "CN=good")] != nil)
        #expect(principals.mistakes.count == 1 && !"\(principals.mistakes)".contains("plain"))
    }

    @Test func `guesses do not replace a password that is in use`() {
        var hashes = RecentHashes()
        let newAt = (1...5_000).filter { guess in
            _ = hashes.remember(guess)
            return guess % 100 == 0 && hashes.remember(0)
        }
        #expect(newAt == [100] && !hashes.contains(1))
    }

    @Test func `a subject that only looks the same has no role`() {
        let principals = TokensFileEntries(parsing: Array("kate admin CN=Kate".utf8))
        #expect(principals[.init(subject: "CN=\u{212A}ate")] == nil)
    }

    @Test func `a subject with blanks is in quotes`() {
        let text = #"a read "CN=a b,O=c" "/d e" # comment"# + "\r\n"
        let principal = TokensFileEntries(parsing: Array(text.utf8))[.init(subject: "CN=a b,O=c")]
        #expect(principal?.role == .read && principal?.subtree == "/d e")
    }
}
