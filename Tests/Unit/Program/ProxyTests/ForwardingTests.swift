import APITypes
import HTTPServer
import Routes
import Testing

@testable import AviaryKit
@testable import Proxy

@Suite struct ForwardingTests {
    let start = ContinuousClock.now

    func forwarding(_ line: String, _ fields: [String] = [], isVersion10: Bool = false)
        throws(Problem) -> Forwarding
    {
        let head = head(line, fields, isVersion10: isVersion10)
        let route = RouteSummary(of: head)
        try Forwarding.check(head, route, members: [Endpoint("a.example.org")].compactMap(\.self))
        return try Forwarding(head, route, timeout: .seconds(10), now: start)
    }

    @Test(
        arguments: [
            ("GET /v1/znodes/a", [], .read), ("HEAD /v1/znodes/a", [], .read),
            ("OPTIONS /v1/znodes/a", [], .read), ("POST /v1/reads", [], .read),
            ("GET /v2/future", [], .read),
            ("PUT /v1/znodes/a", [], .newKey(mayUseSlot: true)),
            ("POST /v1/transactions", [], .newKey(mayUseSlot: true)),
            ("PATCH /v1/documents/a", [], .newKey(mayUseSlot: true)),
            ("DELETE /v1/znodes/a?recursive", [], .newKey(mayUseSlot: true)),
            ("PUT /v1/znodes/a", ["Aviary-Auth: digest a:b"], .newKey(mayUseSlot: false)),
            ("PUT /v1/znodes/a", ["Authorization: Bearer x"], .newKey(mayUseSlot: false)),
            ("PUT /v1/znodes/a", ["idempotency-key: k"], .ownKey),
            ("DELETE /v1/znodes/a?recursive&atomic=false", [], .once),
            ("POST /v1/sessions", [], .harmless),
            ("POST /v1/sessions/0000000000000001/keepalive", [], .harmless),
            ("DELETE /v1/locks/a/lock-1", [], .harmless), ("DELETE /v1/outcomes/k", [], .harmless),
            ("POST /v1/locks/a?wait=5s", [], .once), ("POST /v1/elections/a", [], .once),
            ("PUT /v1/acl/a", [], .once), ("POST /v1/rollbacks", [], .once),
            ("PUT /v1/tree/a", [], .once), ("POST /v2/future", [], .once),
        ] as [(String, [String], Forwarding.Manner)])
    func `only what is safe is repeated`(line: String, fields: [String], manner: Forwarding.Manner)
        throws
    {
        let forwarding = try forwarding(line, fields)
        #expect(forwarding.manner == manner)
        #expect(forwarding.request.isRepeatable == (manner != .once))
        #expect(forwarding.request.hasBorrowedKey == (forwarding.request.key != nil))
    }

    @Test(arguments: [
        ("GET /", "Host: example.org:7180", 421), ("GET /", "Host: 127.0.0.1.example.org", 421),
        ("GET /metrics", "Accept: */*", 403), ("GET /commands/stat", "Accept: */*", 403),
        ("PUT /v1/recovery/flag", "Accept: */*", 403),
        ("TRACE /", "Accept: */*", 405), ("GET /v1/znodes/a", "Request-Timeout: soon", 400),
    ])
    func `some requests never leave`(line: String, field: String, status: Int) {
        let problem = #expect(throws: Problem.self) { try forwarding(line, [field]) }
        #expect(problem?.status == status)
        #expect(problem?.detail.contains("https://a.example.org:7181") == (status == 403))
    }

    @Test func `a node sees the headers that its guards read`() throws {
        let fields = [
            "origin: https://example.org", "sec-fetch-site: cross-site", "USER-AGENT: x",
            "X-Forwarded-For: a", "x-forwarded-for: b", "Cookie: secret", "Expect: 100-continue",
        ]
        #expect(
            try forwarding("GET /", fields).request.headers == [
                "Origin": "https://example.org", "Sec-Fetch-Site": "cross-site", "User-Agent": "x",
                "X-Forwarded-For": "a, b",
            ])
        #expect(try forwarding("GET /", ["Origin: http://127.0.0.1:7180"]).request.headers == [:])
        #expect(try forwarding("GET /", isVersion10: true).request.headers.keys.contains("Via"))
    }

    @Test(arguments: [
        ("GET /v1/znodes/a", "Accept: */*", 10),
        ("GET /v1/znodes/a?timeout=2s", "Request-Timeout: 3s", 2),
        ("PUT /v1/znodes/a", "Request-Timeout: 3s", 3),
        ("GET /v1/znodes/a?wait=30s", "Accept: */*", 40),
        ("GET /v1/cluster?timeout=1s", "Prefer: wait=5", 6), ("GET /readyz", "Accept: */*", 0),
    ])
    func `the limit is the client's timeout and its wait`(line: String, field: String, seconds: Int)
        throws
    {
        #expect(try forwarding(line, [field]).limit == .seconds(seconds))
    }

    @Test func `a repeated wait has only the rest`() throws {
        let request = try forwarding("GET /v1/znodes/a?raw&wait=30s&until=deleted").request
        #expect(request.waitingForRest(now: start).target == request.target)
        let repeated = request.waitingForRest(now: start + .seconds(12))
        #expect(repeated.target == "/v1/znodes/a?raw&until=deleted")
        #expect(repeated.headers["Prefer"] == "wait=18000ms")
        #expect(request.waitingForRest(now: start + .seconds(31)).headers["Prefer"] == "wait=1ms")
    }

    @Test(arguments: [
        ("?wait=5s", true), ("?wait=5s&since=now", true), ("?wait=5s&since=oldest", false),
        ("", false),
    ])
    func `a wait for events is repeated only with a cursor, or at once`(
        query: String, isFinal: Bool
    ) throws {
        // A node reads this header only for a stream.
        let request = try forwarding("GET /v1/events" + query, ["Last-Event-ID: 1"]).request
        let refusal = AviaryError(Answer(status: 503), nil)
        #expect(request.isFinal(.cancelled, .milliseconds(5)) == isFinal)
        #expect(request.isFinal(refusal, .seconds(1)) == isFinal)
        #expect(!request.isFinal(refusal, .milliseconds(5)))
    }

    @Test func `the client's timeout becomes a header, which an attempt can shorten`() throws {
        let request = try forwarding("GET /v1/znodes/a?raw&timeout=2s").request
        #expect(
            request.target == "/v1/znodes/a?raw"
                && request.headers["Request-Timeout"] == "2s")
        #expect(try forwarding("POST /v1/sessions?timeout=2s").request.target.contains("timeout"))
    }

    @Test(arguments: [
        "GET /v1/znodes/a", "GET /v1/znodes/a?maxStale=2s", "POST /v1/reads", "GET /v1/documents/a",
        "PUT /v1/documents/a", "PATCH /v1/documents/a?prune=false",
    ])
    func `a node gets the client's parameters, and no others`(line: String) throws {
        #expect(try forwarding(line).request.target == line.split(separator: " ")[1])
    }
}
