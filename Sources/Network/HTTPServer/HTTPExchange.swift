internal import Synchronization

/// Allows one answer to one request.
///
/// It contains the connection and the number of the request on this connection. So a late answer
/// cannot go to the next request of the same connection. If the answer's body is a stream, the
/// stream gets a number of its own.
package struct HTTPExchange: Sendable {
    let connection: Connection
    let number: UInt64

    /// Answers the request. May be called from any thread, also before `handle` has returned.
    ///
    /// - Parameters:
    ///   - response: What to send.
    ///   - flush: If false, the answer is only queued. After answering many requests, the caller
    ///     calls `HTTPServer.flush` once.
    /// - Returns: False if the request already has an answer, if its connection is closed, or if
    ///   the server has answered because it is stopping. True does not mean that the client
    ///   receives the answer.
    @discardableResult
    package func respond(_ response: HTTPResponse, flush: Bool = true) -> Bool {
        let response = connection.chargeOrRefuse(response, to: number)
        let outcome = connection.exchange.withLock { $0.answer(number, with: response) }
        if outcome.resume { connection.resumeLater(flush: flush) }
        if !outcome.taken { response.discard() }
        return outcome.taken
    }

    /// Reserves memory for the answer to a write. Such an answer is always sent, so a write with a
    /// large answer must be refused before it begins. May be called from any thread.
    ///
    /// - Returns: Nil if the answer is large, and other answers already exceed the limit.
    package func reserveAnswer(bytes: Int) -> AnswerReservation? {
        connection.reserveAnswer(bytes: bytes)
    }

    /// Sets the action that is called if the client disconnects before the answer, or if the server
    /// stops. It is called at most once, on the loop's thread. If the client has already
    /// disconnected, it is called immediately, on the caller's thread.
    ///
    /// Answer the request even after the action was called: perhaps the client has closed only its
    /// sending side, and still reads the answer. The server cannot know this before it sends
    /// something. If you do not answer, the connection can stay open for ever. If the connection is
    /// broken, the server closes it after the action.
    package func onGone(_ action: @escaping @Sendable () -> Void) {
        connection.exchange.withLock { $0.setGoneAction(for: number, action) }?()
    }

    /// Whether the client has closed the connection, or only its own sending side. Also true if the
    /// request is already over. May be called from any thread, and makes one system call.
    package var hasPeerFinished: Bool {
        // The socket stays open while this lock is held. Before the socket is closed,
        // `requestEnded` is called, and it needs the lock.
        connection.exchange.withLock { !$0.isInProgress(number) || connection.hasClientClosed }
    }

    /// The time since the last TCP packet from the client, even if it was only an acknowledgement.
    /// Nil if the request is over, or if the client has closed the connection.
    ///
    /// After the first use of this property, the kernel sends a keep-alive probe every second.
    /// Before that, a healthy client may be silent too, so use the property early. The client's
    /// system answers the probes, even if the client's program hangs.
    /// May be called from any thread.
    package var peerSilence: Duration? {
        // The socket stays open while this lock is held; see `hasPeerFinished`.
        connection.exchange.withLock { state in
            guard state.isInProgress(number), !connection.hasClientClosed else { return nil }
            if !state.isProbed {
                state.isProbed = true
                enableTCPKeepalive(
                    connection.socket, timeout: connection.loop.configuration.peerTimeout)
            }
            return silenceMilliseconds(connection.socket).map { .milliseconds($0) }
        }
    }
}
