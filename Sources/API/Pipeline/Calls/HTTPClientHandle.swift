package import HTTPServer

/// The client of a request. If the answer is not ready immediately, it is sent later with `reply`.
package protocol HTTPClientHandle: Sendable {
    /// Queues the answer. The next call of `GatewayContext.flush` sends it.
    func reply(_ response: HTTPResponse)
    /// Reserves memory for the answer to a write. Returns nil if there is none.
    func reserveAnswer(bytes: Int) -> AnswerReservation?
    /// Sets an action that runs if the client disconnects before the answer is sent.
    func onGone(_ action: @escaping @Sendable () -> Void)
    /// Whether the client has closed the connection, or at least stopped sending on it.
    var hasLeft: Bool { get }
    /// The time since the client's system last sent something, such as data or a TCP
    /// acknowledgement. Nil if the request is over.
    var peerSilence: Duration? { get }
}

extension HTTPExchange: HTTPClientHandle {
    package func reply(_ response: HTTPResponse) { respond(response, flush: false) }
    package var hasLeft: Bool { hasPeerFinished }
}
