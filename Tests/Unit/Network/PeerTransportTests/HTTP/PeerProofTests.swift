import HTTPServer
import Jute
import PeerTransport
import Testing

@Suite struct PeerProofTests {
    private let key = Array("the secret".utf8)

    @Test func `a request is valid for one target at one member`() {
        let header = PeerProof(time: 5, key: key).requestHeader(for: "/a".utf8, at: 2)
        func isValid(_ header: String, _ target: String, at id: Int64, _ keys: [[UInt8]]) -> Bool {
            PeerProof(request: header.utf8, for: target.utf8, at: id, keys: keys) != nil
        }
        #expect(isValid(header, "/a", at: 2, [[1], key]))
        #expect(!isValid(header, "/b", at: 2, [key]))
        #expect(!isValid(header, "/a", at: 3, [key]))
        #expect(!isValid(header, "/a", at: 2, [[1]]))
        #expect(!isValid("6" + header.dropFirst(), "/a", at: 2, [key]))
    }

    @Test func `a request is accepted once, and only for a short time`() {
        let log = ReplayGuard(startedAt: .now - .seconds(60))
        let proof = PeerProof(time: 100_000, key: key)
        #expect(!log.accept(proof, now: 131_000) && !log.accept(proof, now: 69_000))
        #expect(log.accept(proof, now: 100_000))
        for _ in 0..<3_000 { _ = log.accept(PeerProof(time: 100_000, key: key), now: 110_000) }
        #expect(!log.accept(proof, now: 120_000))
    }

    @Test func `an answer is valid for one request, with its status and its body`() {
        let proof = PeerProof(time: 5, key: key)
        let header = proof.answerHeader(time: 9, status: 200, body: [1])
        #expect(proof.verifiedTime(ofAnswer: header, status: 200, body: [1]) == 9)
        #expect(proof.verifiedTime(ofAnswer: header, status: 200, body: [2]) == nil)
        #expect(proof.verifiedTime(ofAnswer: header, status: 401, body: [1]) == nil)
        #expect(
            PeerProof(time: 5, key: key).verifiedTime(ofAnswer: header, status: 200, body: [1])
                == nil)
    }

    /// Member 2, whose clock is a day ahead.
    private final class Member: HTTPHandler {
        private let nonces = ReplayGuard(startedAt: .now - .seconds(60))
        private let key: [UInt8]

        init(key: [UInt8]) { self.key = key }

        func handle(_ request: HTTPRequest, _ exchange: HTTPExchange) -> HTTPResponse? {
            let now = WallClock.now.components.seconds * 1_000 + 86_400_000
            guard let header = request.headers[PeerProof.header],
                let proof = PeerProof(
                    request: header, for: request.head.rawTarget, at: 2, keys: [key])
            else { return HTTPResponse(status: 200, body: [0]) }
            var response = HTTPResponse(
                status: nonces.accept(proof, now: now) ? 200 : 401, body: [1])
            response.headers.add(
                PeerProof.header, proof.answerHeader(time: now, status: response.status, body: [1]))
            return response
        }
    }

    @Test func `a member learns the other's clock, and notices an answer without proof`()
        async throws
    {
        let server = HTTPServer(HTTPServerConfiguration(), handler: Member(key: key))
        try server.start()
        defer { server.stop() }
        let (request, url) = (PeerRequest("/v1/node"), "http://127.0.0.1:\(server.port)")
        let client = PeerClient { key }
        #expect(await client.ask(request, of: 2, at: url) == .useless)
        #expect(await client.ask(request, of: 2, at: url) == .body([1]))
        #expect(await PeerClient { [9] }.ask(request, of: 2, at: url) == .unproven([0]))
    }
}

// What the handlers of these tests have in common.
extension HTTPHandler {
    func bodyPolicy(for head: HTTPRequestHead) -> BodyPolicy { .accept(limit: 0) }
    func onlyReads(_ head: HTTPRequestHead) -> Bool { false }
    func isEssential(_ head: HTTPRequestHead) -> Bool { false }
    func certificateRefused(from address: String, reason: String) {}
    func response(to refusal: HTTPRefusal, head: HTTPRequestHead?) -> HTTPResponse {
        HTTPResponse(status: refusal.status)
    }
}
