import AviaryKit
import Synchronization

/// A transport whose answers come from a function. The addresses are `a` and `b`.
final class Script: AviaryTransport {
    typealias Reply = Result<AviaryAnswer, TransportFailure>

    private let reply: @Sendable (AviaryRequest, _ host: String) -> Reply
    private let log = Mutex<[String]>([])

    init(_ reply: @escaping @Sendable (AviaryRequest, _ host: String) -> Reply) {
        self.reply = reply
    }

    /// The method and host of each request, without the probes.
    var sent: [String] { log.withLock { $0 } }

    /// A client that asks each address once.
    func client(
        keepsOrder: Bool = true, now: @escaping @Sendable () -> ContinuousClock.Instant = { .now }
    ) -> EnsembleClient {
        EnsembleClient(
            ClientSettings(
                ["a", "b"].compactMap { AviaryEndpoint($0) }, credentials: [:], transport: self,
                timeout: .zero, keepsOrder: keepsOrder, wording: nil, report: { _ in },
                environment: CallEnvironment(now: now)))
    }

    func send(_ request: AviaryRequest, to endpoint: AviaryEndpoint, patience: Duration) async
        -> Reply
    {
        if request.target.hasPrefix("/v1/") {
            log.withLock { $0.append("\(request.method) \(endpoint.host)") }
        }
        if request.headers["Prefer"] != nil { _ = await pause(.milliseconds(5)) }
        return reply(request, endpoint.host)
    }
}

extension Script.Reply {
    static let lost = failure(TransportFailure(stage: .sent, reason: "no answer in time"))

    static func node(_ body: String = "{}", status: Int = 200) -> Self {
        .success(
            AviaryAnswer(status: status, headers: [("aviary-node", "1")], body: Array(body.utf8)))
    }

    static let down = failure(TransportFailure(stage: .connecting, reason: "refused"))
    static let stranger = failure(
        TransportFailure(stage: .refusedCertificate, reason: "unknown CA"))
    static let electing = problem(503, "electing")

    static func problem(_ status: Int, _ code: String, outcome: String = "not-applied") -> Self {
        let body =
            #"{"code":"\#(code)","outcome":"\#(outcome)","retryable":\#([429, 503].contains(status))}"#
        return .success(
            AviaryAnswer(status: status, headers: [("Aviary-Node", "1")], body: Array(body.utf8)))
    }

    /// `zxid` has one digit, and is also the tag.
    static func state(_ body: String, zxid: Int = 1, type: String = "application/json") -> Self {
        let headers = [
            ("Aviary-Node", "1"), ("ETag", "\(zxid)"), ("Aviary-Zxid", "000000010000000\(zxid)"),
            ("Content-Type", type),
        ]
        return .success(AviaryAnswer(status: 200, headers: headers, body: Array(body.utf8)))
    }

    static func page(_ status: Int) -> Self {
        .success(AviaryAnswer(status: status, headers: [("Location", "https://login/v1/")]))
    }
}
