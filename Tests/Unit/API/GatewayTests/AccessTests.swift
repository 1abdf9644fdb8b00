import GatewayTesting
import HTTPServer
import JSON
import Jute
import TestSupport
import Testing

@testable import APITypes
@testable import Access
@testable import Pipeline

@Suite struct OriginCheckTests {
    private func check(
        _ gate: OriginCheck, _ method: HTTPMethod, host: String?, origin: String...
    ) -> ProblemCode? {
        var pairs = origin.map { (name: "Origin", value: $0) }
        if let host { pairs.append(("Host", host)) }
        return problem {
            try gate.check(HTTPRequestHead(method: method, target: "/", headers: pairs))
        }
    }

    private let loopback = OriginCheck(hosts: ["Aviary.Test", "x.test:99", "*.all.test"])

    @Test(arguments: [
        "localhost", "LOCALHOST:7181", "localhost.:7181", "127.0.0.1", "127.1.2.3:80", "[::1]:7181",
        "a.localhost", "aviary.test", "aviary.test:5", "x.test:99", "a.all.test",
    ])
    func `loopback names and configured ones are this server's`(host: String) {
        #expect(check(loopback, .get, host: host) == nil)
    }

    @Test(arguments: [
        "evil.test", "127.0.0.1.evil.test", "localhost.evil.test", "127.0.0.256", "127.0.0",
        "[::2]",
        "x.test", "localhost:x", "localhost:123456", "[::1", "all.test", "a.b.all.test", "", ":80",
        "0.0.0.0",
    ])
    func `other names are refused`(host: String) {
        #expect(check(loopback, .get, host: host) == .misdirected)
    }

    @Test func `a page without TLS is another origin for a node with TLS`() {
        let (gate, host) = (OriginCheck(hasTLS: true), "localhost:7181")
        #expect(check(gate, .put, host: host, origin: "https://" + host) == nil)
        #expect(check(gate, .put, host: host, origin: "http://" + host) == .forbidden)
    }

    @Test func `a page of another origin may read but not change`() {
        let gate = OriginCheck(origins: ["https://ui.test"])
        let host = "localhost:7181"
        for method in [HTTPMethod.put, .post, .delete, .patch] {
            #expect(check(gate, method, host: host) == nil)
            #expect(check(gate, method, host: host, origin: "http://localhost:7181") == nil)
            #expect(check(gate, method, host: host, origin: "https://UI.test") == nil)
            for other in [
                "null", "", "http://evil.test", "http://localhost:7182",
                "https://ui.test.evil.test",
                "http://localhost", "file://localhost:7181",
            ] {
                #expect(check(gate, method, host: host, origin: other) == .forbidden)
                #expect(check(gate, .get, host: host, origin: other) == nil)
            }
            #expect(
                check(gate, method, host: host, origin: "https://ui.test", "http://evil.test")
                    == .forbidden)
        }
    }
}

@Suite struct CredentialsTests {
    private func credentials(
        _ values: String..., token: String? = "secret"
    ) throws -> Credentials {
        let head = HTTPRequestHead(
            method: .get, target: "/", headers: values.map { ("Authorization", $0) },
            peerAddress: "10.0.0.1")
        var options = AccessOptions()
        options.trustsLocalClients = false
        if let token { options.setToken(token) }
        return try Authenticator(options).identify(head)
    }

    @Test func `everybody has an address`() throws {
        let credentials = try credentials()
        #expect(credentials.identities == [Identity(scheme: "ip", id: "10.0.0.1")])
        #expect(credentials.role == .write && !credentials.areGiven)
    }

    @Test func `Basic is ZooKeeper's digest identity`() throws {
        // The original's DigestAuthenticationProvider for super:test.
        let value = "basic " + Base64.encode(Array("super:test".utf8))
        let credentials = try credentials(value)
        #expect(
            credentials.identities.last
                == Identity(scheme: "digest", id: "super:D/InIHSb7yEEbrWz8b9l71RjZJU="))
        #expect(credentials.areGiven && credentials.role == .write)
    }

    @Test func `the token makes the administrator`() throws {
        #expect(try credentials("Bearer secret").role == .admin)
        #expect(try credentials("bearer  secret").role == .admin)
    }

    @Test(arguments: [
        "Bearer Secret", "Bearer secre", "Bearer secrets", "Bearer ", "Bearer", "Digest x", "Basic",
        "Basic !", "Basic dXNlcg==", "Basic OnA=", "Basic //46eA==", "",
    ])
    func `what is malformed or wrong is refused`(value: String) {
        #expect(problem { try credentials(value) } == .unauthenticated)
    }

    @Test func `two credentials or a token that nobody configured are refused`() {
        #expect(problem { try credentials("Bearer secret", "Bearer secret") } == .unauthenticated)
        #expect(problem { try credentials("Bearer secret", token: nil) } == .unauthenticated)
    }

    @Test func `who may administer`() throws {
        #expect(problem { try credentials().require(.admin) } == .unauthenticated)
        #expect(problem { try credentials("Basic dTpw").require(.admin) } == .forbidden)
        #expect(problem { try credentials("Bearer secret").require(.admin) } == nil)
    }
}

@Suite struct SessionTokenTests {
    private let id = SessionID(rawValue: 0x0100_0000_0000_00FF)
    private let key = Array("a key of the ensemble".utf8)

    @Test func `a token reads back and belongs to its session`() throws {
        let token = SessionToken(id, key: key)
        #expect(token.text.hasPrefix("01000000000000ff."))
        let read = try SessionToken(parsing: token.text.utf8)
        #expect(read == token)
        #expect(read.id == id)
        #expect(read.isGenuine(key: key))
    }

    @Test func `a token of another session, key or bit is not genuine`() throws {
        let token = SessionToken(id, key: key)
        #expect(!token.isGenuine(key: Array("another".utf8)))
        let other = "01000000000000fe" + token.text.dropFirst(16)
        #expect(try !SessionToken(parsing: other.utf8).isGenuine(key: key))
        let last = token.text.last == "0" ? "1" : "0"
        let flipped = token.text.dropLast() + last
        #expect(try !SessionToken(parsing: flipped.utf8).isGenuine(key: key))
    }

    @Test(arguments: [
        "", "01000000000000ff", "01000000000000ff.", "01000000000000ff.00", "x.y",
        "01000000000000fg.00000000000000000000000000000000",
        "01000000000000ff.0000000000000000000000000000000g",
        "01000000000000ff.00000000000000000000000000000000.",
    ])
    func `a malformed token is refused`(text: String) {
        #expect(problem { try SessionToken(parsing: text.utf8) } == .badSession)
    }
}
