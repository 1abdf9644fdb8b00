import JSON
import Jute
import NIOHTTP1
import PeerTransport

/// The address of one node.
struct Endpoint: Equatable, Sendable, CustomStringConvertible {
    var hasTLS: Bool
    var address: PeerAddress

    /// Parses `host`, `host:port` or a URL with no path but `/v1`. Without a scheme, the port is 7181 by
    /// default, and only a loopback host is used without TLS. So a token is never sent over a
    /// network in plain text by mistake.
    init?(_ text: some StringProtocol, prefersTLS: Bool = false) {
        let parts = String(text).split(separator: "://", omittingEmptySubsequences: false)
        let scheme = parts.count == 2 ? parts[0].lowercased() : nil
        guard parts.count <= 2, [nil, "http", "https"].contains(scheme), var host = parts.last
        else { return nil }
        if host.hasSuffix("/") { host.removeLast() }
        if host.hasSuffix("/v1") { host.removeLast(3) }
        let port = scheme == nil ? 7181 : scheme == "https" ? 443 : 80
        guard !host.contains("/"),
            let address = PeerAddress(parsing: host) ?? PeerAddress(parsing: "\(host):\(port)")
        else { return nil }
        self.address = address
        // The system may ask the DNS for names such as `a.localhost` and `127.0.0.08`.
        let isLocal =
            ["localhost", "::1"].contains(address.host)
            || address.host.wholeMatch(
                of: /127(\.(0|[1-9][0-9]?|1[0-9][0-9]|2[0-4][0-9]|25[0-5])){3}/) != nil
        hasTLS = scheme.map { $0 == "https" } ?? (prefersTLS || !isLocal)
    }

    var description: String { (hasTLS ? "https://" : "http://") + address.description }
}

/// An HTTP request of a client command.
struct Request: Sendable {
    enum Body: Sendable {
        case bytes([UInt8])
        /// Is read while it is sent. `onSent` gets the size of each piece.
        case file(Int32, size: Int?, onSent: @Sendable (Int) -> Void)
    }

    var method: HTTPMethod
    /// The path and the query.
    var target: String
    var headers = HTTPHeaders()
    var body = Body.bytes([])
    /// Whether the request may be sent again if its outcome is unknown.
    var isRepeatable: Bool
    /// Whether `--local` would make this request work without a leader.
    var hasLocalForm: Bool {
        target.contains("consistency=linearizable")
            && ["/v1/znodes", "/v1/children", "/v1/tree", "/v1/documents"].contains(
                where: target.hasPrefix)
    }
    /// The idempotency key of a write.
    private(set) var key: String?
    /// For how long the node may be silent. Nil for the client's default.
    var patience: Duration?
    /// Gets the body of an answer with status 200, piece by piece, instead of `Answer.body`.
    var sink: (@Sendable ([UInt8]) -> Void)?

    /// Parameters whose value is nil are left out.
    init(
        _ method: HTTPMethod, _ resource: String, _ path: ZnodePath? = nil,
        _ query: KeyValuePairs<String, String?> = [:]
    ) {
        self.method = method
        isRepeatable = method == .GET
        let parameters = query.compactMap { name, value in
            value.map { "\(name)=\(Request.escaped($0.utf8))" }
        }
        target = resource + Request.escaped(path?.bytes ?? [])
        if !parameters.isEmpty { target += "?" + parameters.joined(separator: "&") }
    }

    func with(header name: String, _ value: String?) -> Request {
        var request = self
        if let value { request.headers.replaceOrAdd(name: name, value: value) }
        return request
    }

    func with(json members: (inout JSONWriter) -> Void) -> Request {
        with(body: JSONWriter.object(members))
    }

    func with(body: [UInt8]) -> Request {
        var request = self
        request.body = .bytes(body)
        return request
    }

    /// Lets the node hold the request until something changes.
    func waiting(_ wait: Duration = .seconds(10)) -> Request {
        var request = with(header: "Prefer", "wait=\(wait.milliseconds)ms")
        request.patience = wait + .seconds(3)
        return request
    }

    /// Marks a write that has the same effect if it is sent twice.
    func repeatable() -> Request {
        var request = self
        request.isRepeatable = true
        return request
    }

    /// Gives a write of znodes a new idempotency key, so that it can be sent several times.
    func once() -> Request {
        let key = (0..<2).map { _ in hexadecimal(UInt64.random(in: .min ... .max)) }.joined()
        var request = with(header: "Idempotency-Key", key).repeatable()
        request.key = key
        return request
    }

    /// Whether the node may be silent for longer than during an ordinary wait.
    var isSlow: Bool { patience ?? .zero > .seconds(60) }

    /// For work that takes the longer the more data there are.
    func slow() -> Request {
        var request = self
        request.patience = .seconds(3_600)
        return request
    }

    /// Percent-encodes everything except letters, digits and `-._~/`.
    static func escaped(_ bytes: some Sequence<UInt8>) -> String {
        bytes.map { byte in
            let character = Character(Unicode.Scalar(byte))
            let isPlain =
                character.isASCII
                && (character.isLetter || character.isNumber || "-._~/".contains(character))
            return isPlain ? "\(character)" : (byte < 16 ? "%0" : "%") + String(byte, radix: 16)
        }.joined()
    }
}

struct Answer: Sendable {
    var status = 0
    var headers = HTTPHeaders()
    var body: [UInt8] = []
    /// The node that has answered.
    var endpoint: Endpoint?

    var tag: String? { headers.first(name: "ETag") }

    /// The last transaction of the state that was read, or the transaction of a write.
    var zxid: String? { headers.first(name: "Aviary-Zxid") }

    func json() throws(ClientFailure) -> JSONValue {
        do {
            return try JSONParser.parse(body)
        } catch {
            throw ClientFailure(.other, "the answer is not JSON: \(error)")
        }
    }
}
