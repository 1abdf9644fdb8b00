/// An error that the server itself has found in a request. The handler makes the answer from it, so
/// that all errors have the same form.
package struct HTTPRefusal: Error, Hashable, Sendable {
    package let status: Int
    /// A code from the list `ProblemCode` in `openapi/aviary.yaml`.
    package let code: String
    /// Text for the client. It never repeats bytes of the request.
    package let detail: String

    init(status: Int, code: String, detail: String) {
        self.status = status
        self.code = code
        self.detail = detail
    }

    static func badFraming(_ detail: String) -> HTTPRefusal {
        HTTPRefusal(status: 400, code: "bad-request", detail: detail)
    }

    static func badTarget(_ detail: String) -> HTTPRefusal {
        HTTPRefusal(status: 400, code: "bad-path", detail: detail)
    }

    /// For a request that libmicrohttpd refuses itself, with this status.
    init(ofLibrary status: Int) {
        switch status {
        case 413: self = .bodyTooLarge
        case 414: self = .targetTooLong
        case 431: self = .headersTooLarge
        case 505: self = .version
        default:
            self = .badFraming(
                """
                The request line, a header field such as Host or Content-Length, or a chunk is \
                missing or malformed.
                """)
        }
    }

    static let targetTooLong = HTTPRefusal(
        status: 414, code: "uri-too-long",
        detail: "The request target is longer than the server accepts.")
    static let headersTooLarge = HTTPRefusal(
        status: 431, code: "headers-too-large",
        detail: """
            There are too many header fields, or they are too long. Delete this host's cookies, or raise \
            the setting http.head.max.
            """)
    static let bodyTooLarge = HTTPRefusal(
        status: 413, code: "too-large", detail: "The body is longer than this resource accepts.")
    static let expectation = HTTPRefusal(
        status: 417, code: "expectation-failed",
        detail: "The only expectation known is 100-continue.")
    static let version = HTTPRefusal(
        status: 505, code: "http-version", detail: "The server speaks HTTP/1.1 and HTTP/1.0.")
    static let headTimeout = HTTPRefusal(
        status: 408, code: "request-timeout",
        detail: "The head of the request did not arrive in time.")
    static let bodyTimeout = HTTPRefusal(
        status: 408, code: "request-timeout",
        detail: "The body of the request did not arrive in time.")
    static let busy = HTTPRefusal(
        status: 429, code: "busy", detail: "The server has reached its limit of connections.")
    static let tooManyOfAddress = HTTPRefusal(
        status: 429, code: "busy", detail: "Your address has reached its limit of connections.")
    static let tooManyBodies = HTTPRefusal(
        status: 503, code: "overloaded",
        detail: "The server has reached its memory limit for request bodies.")
    static let tooManyAnswers = HTTPRefusal(
        status: 503, code: "overloaded",
        detail: "The server has reached its memory limit for unread answers.")
    static let abandoned = HTTPRefusal(
        status: 400, code: "abandoned",
        detail: "The client closed its end of the connection before the answer was sent.")
    static let stopping = HTTPRefusal(
        status: 503, code: "stopping", detail: "The server is stopping.")
    /// For a write that is not finished when the server stops.
    static let unfinished = HTTPRefusal(
        status: 504, code: "outcome-unknown",
        detail: "The server stopped before the write was finished. It may still be applied, or not."
    )
}
