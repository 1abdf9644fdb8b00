import HTTPServer
import Jute
import NIOCore
import NIOPosix
import PeerTransport
import Testing

@Suite struct PeerPollerTests {
    /// Answers every request alike.
    private final class Handler: HTTPHandler {
        private let answer: HTTPResponse

        init(_ answer: HTTPResponse) {
            self.answer = answer
        }

        func handle(_ request: HTTPRequest, _ exchange: HTTPExchange) -> HTTPResponse? {
            request.head.rawPath.elementsEqual("/v1/node".utf8) ? answer : HTTPResponse(status: 404)
        }
    }

    private func report(
        _ poller: PeerPoller, _ peer: PeerID, _ condition: (PeerPoller.Report) -> Bool
    ) async throws -> PeerPoller.Report {
        let deadline = ContinuousClock.now + .seconds(300)
        while true {
            if let report = poller.reports[peer], condition(report) { return report }
            try #require(ContinuousClock.now < deadline, "nothing is known of member \(peer)")
            try await Task.sleep(for: .milliseconds(5))
        }
    }

    @Test func `what a member says is kept, and that it says no more is noticed`() async throws {
        let answer = HTTPResponse(status: 200, body: Array("hello".utf8))
        let server = HTTPServer(HTTPServerConfiguration(), handler: Handler(answer))
        try server.start()
        let address = "http://127.0.0.1:\(server.port)"
        let poller = PeerPoller(path: "/v1/node")
        poller.start(addresses: { [2: address] }, isInHurry: { true })
        let good = try await report(poller, 2) { $0.isReachable }
        #expect(good.body == Array("hello".utf8))
        server.stop()
        let gone = try await report(poller, 2) { !$0.isReachable }
        #expect(gone.body == Array("hello".utf8))
        #expect(gone.receivedAt != nil)
        #expect(gone.isRefused)
        let (asked, received) = try #require(
            good.askedAtWallClock.flatMap { asked in good.receivedAtWallClock.map { (asked, $0) } })
        #expect(asked <= received)
        await poller.stop()
    }

    @Test func `whoever takes connections and says nothing is silent, not gone`() async throws {
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .bind(host: "127.0.0.1", port: 0).get()
        let port = try #require(listener.localAddress?.port)
        var request = PeerRequest("/v1/node")
        request.timeout = .milliseconds(200)
        #expect(await PeerClient().ask(request, of: 2, at: "http://127.0.0.1:\(port)") == .silence)
        try await listener.close()
        #expect(await PeerClient().ask(request, of: 2, at: "http://127.0.0.1:\(port)") == .refused)
        #expect(await PeerClient().ask(request, of: 2, at: "nonsense") == .useless)
    }

    @Test func `an answer other than 200 is none`() async throws {
        let server = HTTPServer(
            HTTPServerConfiguration(), handler: Handler(HTTPResponse(status: 503)))
        try server.start()
        let address = "http://127.0.0.1:\(server.port)"
        let poller = PeerPoller(path: "/v1/node")
        poller.start(addresses: { [2: address, 3: "nonsense"] }, isInHurry: { true })
        for peer: PeerID in [2, 3] {
            let bad = try await report(poller, peer) { _ in true }
            #expect(bad == PeerPoller.Report())
        }
        await poller.stop()
        server.stop()
    }
}
