import Basics
import HTTPServer
import Synchronization

extension OriginCheck {
    /// Adds the header fields (CORS) that let web pages of members and of the configured origins
    /// read an answer. Any page may read the answers that it gets as an anonymous client. So a
    /// cache must keep an answer that `mayBePublic` apart for each origin.
    func addCORSHeaders(
        _ request: HTTPHeaders, asAnonymous: Bool = false, mayBePublic: Bool = false,
        to response: inout HTTPResponse
    ) {
        let origin = request["Origin"]
        guard origin != nil || mayBePublic || hasOrigins.load(ordering: .relaxed) else { return }
        response.headers.add("Vary", "Origin")
        guard let origin, let text = String(ascii: origin),
            asAnonymous || admits(origin: text.lowercased())
        else { return }
        response.headers.add("Access-Control-Allow-Origin", bytes: origin)
        response.headers.add("Access-Control-Expose-Headers", "*")
        if request.contains("Access-Control-Request-Method") {
            response.headers.add(
                "Access-Control-Allow-Methods",
                asAnonymous ? "GET, HEAD" as String : "GET, HEAD, PUT, POST, DELETE, PATCH, OPTIONS"
            )
            if !asAnonymous { response.headers.add("Vary", "Access-Control-Request-Headers") }
            let asked = asAnonymous ? [] : Self.askedHeaders(request)
            response.headers.add(
                "Access-Control-Allow-Headers", ([Self.ownHeaders] + asked).joined(separator: ", "))
            response.headers.add("Access-Control-Max-Age", "600")
        }
    }

    /// The header fields that the API reads. Any page may send them.
    private static let ownHeaders: String = """
        Authorization, Content-Type, If-Match, If-None-Match, Prefer, Aviary-Session, \
        Aviary-Auth, Aviary-Min-Zxid, Aviary-Fence, Idempotency-Key, Request-Id, \
        Request-Timeout, Last-Event-ID, Aviary-Message, Aviary-Purpose
        """

    /// The lists of field names in a preflight request. Browsers and libraries add fields of their
    /// own, such as `Cache-Control` and `traceparent`.
    private static func askedHeaders(_ request: HTTPHeaders) -> [String] {
        request.values("Access-Control-Request-Headers")
            .filter { !$0.isEmpty && $0.allSatisfy { $0 >= 0x20 && $0 < 0x7F } }
            .map { String(decoding: $0, as: UTF8.self) }
    }
}
