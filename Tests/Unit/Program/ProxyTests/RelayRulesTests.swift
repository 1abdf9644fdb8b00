import GatewayTesting
import HTTPServer
import Jute
import Synchronization
import Testing

@testable import AviaryKit
@testable import Proxy

/// Plays replies in order, and repeats the last one. Probes and questions get a plain answer.
private final class Replies: AviaryTransport {
    let left: Mutex<[String]>
    let methods = Mutex<[String]>([])

    /// A reply is `lost`, `down`, or a status and a problem's code.
    init(_ replies: [String]) { left = Mutex(replies) }

    func send(_ request: Request, to endpoint: Endpoint, patience: Duration) async
        -> Result<Answer, TransportFailure>
    {
        if request.method == .GET, !request.target.hasPrefix("/v1/znodes") {
            return .success(answer("200"))
        }
        methods.withLock { $0.append(request.method.rawValue) }
        switch left.withLock({ $0.count > 1 ? $0.removeFirst() : $0[0] }) {
        case "lost": return .failure(TransportFailure(stage: .sent, reason: "closed"))
        case "down": return .failure(TransportFailure(stage: .connecting, reason: "refused"))
        case let reply: return .success(answer(reply))
        }
    }
}

private func answer(_ reply: String, zxid: Int = 1) -> Answer {
    let words = reply.split(separator: " ")
    let (status, code) = (Int(words[0]) ?? 0, words.last ?? "")
    let outcome = ["slot-lost", "outcome-unknown"].contains(code) ? "unknown" : "not-applied"
    let isRetryable = status == 503 || code == "session-moved"
    let body =
        #"{"detail":"No.","code":"\#(code)","retryable":\#(isRetryable),"outcome":"\#(outcome)"}"#
    let headers = [
        ("Aviary-Node", "1"), ("Aviary-Zxid", "000000010000000\(zxid)"), ("Aviary-Key-Next", "1"),
        ("Content-Length", "7"), ("ETag", "x"),
    ]
    return Answer(status: status, headers: headers, body: Array(body.utf8))
}

@Suite struct RelayRulesTests {
    /// `told` is the status, the code and the outcome. Each of two addresses is asked once.
    @Test(
        arguments: [
            (.read, ["lost", "404 no-node"], "404 no-node not-applied", "GET GET"),
            (.read, ["down"], "503 no-quorum not-applied", "GET GET"),
            (.read, ["503 electing", "down"], "503 electing not-applied", "GET GET"),
            (.once, ["lost"], "504 outcome-unknown unknown", "PUT"),
            (.once, ["409 session-moved", "412 x"], "412 x not-applied", "PUT PUT"),
            (
                .harmless, ["lost", "410 session-expired"], "410 session-expired not-applied",
                "PUT PUT"
            ),
            (.harmless, ["lost", "503 electing"], "503 no-quorum unknown", "PUT PUT"),
            (.ownKey, ["lost", "412 x"], "504 outcome-unknown unknown", "PUT PUT"),
            (.ownKey, ["409 slot-lost"], "409 slot-lost unknown", "PUT"),
            (
                .newKey(mayUseSlot: true), ["429 too-many-keys"], "429 too-many-keys not-applied",
                "PUT"
            ),
            (.newKey(mayUseSlot: true), ["409 slot-lost"], "504 outcome-unknown unknown", "PUT"),
            (
                .newKey(mayUseSlot: true), ["lost", "412 x", "204"], "412 x not-applied",
                "PUT PUT DELETE"
            ),
            (
                .newKey(mayUseSlot: true), ["lost", "412 x", "down"], "504 outcome-unknown unknown",
                "PUT PUT DELETE DELETE"
            ),
            (
                .newKey(mayUseSlot: true), ["504 outcome-unknown", "lost", "204"],
                "503 no-quorum not-applied",
                "PUT PUT DELETE"
            ),
            (
                .newKey(mayUseSlot: true), ["lost", "lost", "409 already-committed", "down"],
                "504 outcome-unknown applied", "PUT PUT DELETE PUT PUT"
            ),
        ] as [(Forwarding.Manner, [String], String, String)])
    func `a failure has its true outcome`(
        manner: Forwarding.Manner, replies: [String], told: String, sent: String
    ) async throws {
        let transport = Replies(replies)
        let nodes = ["a", "b"].compactMap { Endpoint($0) }
        let client = try EnsembleClient(nodes, token: nil, transport: transport, timeout: .zero) {
            _ in
        }
        let write = Request(.PUT, "/v1/znodes/a")
        var request =
            switch manner {
            case .read: Request(.GET, "/v1/znodes/a")
            case .once: write
            case .harmless: write.repeatable()
            case .ownKey, .newKey: write.once()
            }
        request.hasBorrowedKey = manner == .ownKey
        let error = try await #require(throws: AviaryError.self) { try await client.send(request) }
        let response = Translation(manner: manner, withheld: nil).response(to: error)
        let problem: ProblemDocument = try Answer(body: response.body).decoded()
        #expect("\(response.status) \(problem.code) \(problem.outcome ?? "")" == told)
        #expect(transport.methods.withLock { $0.joined(separator: " ") } == sent)
    }

    @Test func `only the offer of the proxy's own slot is hidden`() {
        for (manner, offer) in [(Forwarding.Manner.newKey(mayUseSlot: true), nil), (.ownKey, "1")] {
            let headers = Translation(manner: manner, withheld: nil).response(to: answer("200"))
                .headers
            #expect(headers.value(of: "Aviary-Key-Next") == offer)
            #expect(headers.value(of: "ETag") == "x" && headers["Content-Length"] == nil)
        }
    }

    @Test(arguments: [
        (
            LendingRule.Reason.otherUser, "401 x",
            "The proxy lends its login only to its own Unix user. No."
        ),
        (
            .ownCredentials, "401 x",
            "The proxy has not lent its login, because the request has its own header Authorization. No."
        ), (.otherUser, "404 x", "No."),
    ])
    func `a 401 says why the login was withheld`(
        reason: LendingRule.Reason, reply: String, detail: String
    ) throws {
        let response = Translation(manner: .read, withheld: reason).response(to: answer(reply))
        #expect(try Answer(body: response.body).decoded(as: ProblemDocument.self).text == detail)
    }

    /// A small letter is a probe while no other node is ready.
    @Test(arguments: [
        ("R", false), ("S", false), ("SS", true), ("ss", true), ("SRS", false), ("UU", true),
        ("uu", false),
        ("US", true),
    ])
    func `two bad probes in a row end the waits`(probes: String, leaves: Bool) throws {
        var verdict = NodeVerdict()
        let kinds: [String: NodeVerdict.Probe] = ["R": .ready, "U": .unready, "S": .silent]
        let results = try probes.map {
            verdict.note(try #require(kinds[$0.uppercased()]), isAnotherReady: $0.isUppercase)
        }
        #expect(results.last == leaves)
    }
}
