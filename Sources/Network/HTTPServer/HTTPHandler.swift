/// Answers the requests of a server. The methods are called on the threads of the event loops,
/// so they must never block, and several calls can run at the same time.
package protocol HTTPHandler: AnyObject, Sendable {
    /// Decides how long the body of a request may be. Called when the head is complete and valid.
    func bodyPolicy(for head: HTTPRequestHead) -> BodyPolicy

    /// Handles a whole request. Either returns the answer, or returns nil and answers later through
    /// `exchange`, from any thread.
    func handle(_ request: HTTPRequest, _ exchange: HTTPExchange) -> HTTPResponse?

    /// Makes the answer for an error that the server itself has found. `head` is nil if there is no
    /// valid head, or if it is no longer known.
    func response(to refusal: HTTPRefusal, head: HTTPRequestHead?) -> HTTPResponse

    /// Whether a request is served even above the limits of connections, such as a health check. It
    /// must have no body, and must be answered quickly. Its connection is closed after the answer.
    func isEssential(_ head: HTTPRequestHead) -> Bool

    /// Whether a request changes nothing, although its method usually does.
    func onlyReads(_ head: HTTPRequestHead) -> Bool

    /// Called when a TLS handshake has failed because of the client's certificate.
    func certificateRefused(from address: String, reason: String)
}

/// What the server does with the body of a request.
package enum BodyPolicy: Sendable {
    /// Accepts up to `limit` bytes. A longer body gets status 413. If the head contains the length,
    /// the server checks the length before it reads the body.
    case accept(limit: Int)
    /// Accepts up to `limit` bytes and gives them to the receiver. The request that `handle` gets
    /// has the receiver instead of a body. For each receiver, the server calls either `handle` or
    /// `HTTPBodyReceiver.abandon`, never both.
    case receive(any HTTPBodyReceiver, limit: Int)
    /// Answers without using the body.
    case refuse(HTTPResponse)
}
