import APITypes
import Access
import Basics
import HTTPServer
import Routes
import Synchronization

/// Answers on the HTTP port of a declared node that is no member at present.
final class StandbyHandler: HTTPHandler {
    /// Tells `nonce`. No running member has this route.
    static let nonceRoute: String = "/waiting-room"

    /// A random text by which this process recognizes itself.
    let nonce: [UInt8] = Array(newSecret().utf8)
    /// Without a bootstrap status, the node counts as one that has not started yet.
    private let present: Mutex<(bootstrapStatus: BootstrapStatus?, reason: String)> = Mutex(
        (nil, "this node is starting"))

    func publish(_ bootstrapStatus: BootstrapStatus) {
        present.withLock { $0.bootstrapStatus = bootstrapStatus }
    }

    /// - Returns: Whether the reason is a new one.
    func updateReason(_ reason: String) -> Bool {
        present.withLock { exchange(&$0.reason, with: reason) } != reason
    }

    func handle(_ request: HTTPRequest, _ exchange: HTTPExchange) -> HTTPResponse? {
        let path = String(decoding: request.head.rawPath, as: UTF8.self)
        if path == Self.nonceRoute { return HTTPResponse(status: 200, body: nonce) }
        // A startup probe must not succeed before a member has loaded its tree.
        guard let bootstrapStatus = present.withLock({ $0.bootstrapStatus }) else {
            return refusal(of: request.head)
        }
        switch path {
        case "/livez":
            return HTTPResponse(status: 200)
        case BootstrapStatus.route:
            var response = HTTPResponse(status: 200, body: bootstrapStatus.body)
            response.headers.add("Content-Type", "application/json" as String)
            return response
        default:
            return refusal(of: request.head)
        }
    }

    /// The reason names hosts and files, so only the node's own machine gets it.
    private func refusal(of head: HTTPRequestHead) -> HTTPResponse {
        let isLocal = HostPort(host: head.peerAddress, port: 0).isLoopback
        let detail =
            isLocal
            ? present.withLock { $0.reason }
            : "This node is no member at present. Its log says why."
        return Problem(.noQuorum, detail).response()
    }

    func bodyPolicy(for head: HTTPRequestHead) -> BodyPolicy {
        head.contentLength == 0 ? .accept(limit: 0) : .refuse(refusal(of: head))
    }

    func response(to refusal: HTTPRefusal, head: HTTPRequestHead?) -> HTTPResponse {
        Problem(refusal).response()
    }
    func isEssential(_ head: HTTPRequestHead) -> Bool { false }
    func onlyReads(_ head: HTTPRequestHead) -> Bool { true }
    func certificateRefused(from address: String, reason: String) {}
}
