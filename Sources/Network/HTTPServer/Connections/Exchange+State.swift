/// The state of a connection's request. Any thread may use this state, but only the loop's thread
/// may use the rest of the connection.
///
/// In the stages `parked` and `drained`, the connection is suspended, and must be resumed exactly
/// once. The stage changes a little before libmicrohttpd suspends the connection. But the resume
/// cannot come before the suspension, because both happen on the loop's thread.
struct ExchangeState {
    enum Stage: Equatable {
        /// There is no request, or it is already answered. Answers are refused.
        case closed
        /// The handler is being called.
        case running
        /// Suspended until there is an answer.
        case parked
        /// The answer's body is a stream, and some of it is being sent.
        case streaming
        /// Suspended until there is more of the body.
        case drained
        /// There is an answer or more of the body, but the loop has not resumed the connection yet.
        case resuming
    }

    private(set) var stage = Stage.closed
    /// The number of the current request or stream.
    private(set) var number: UInt64 = 0
    /// Whether the kernel sends keep-alive probes to the peer.
    var isProbed = false
    private var response: HTTPResponse?
    private var goneAction: (@Sendable () -> Void)?
    /// The number of the last request whose client disconnected before there was an answer.
    private var goneNumber: UInt64 = 0

    /// - Returns: The number of the new request.
    mutating func begin() -> UInt64 {
        number += 1
        stage = .running
        return number
    }

    /// Accepts an answer for request `number` if this request has none yet.
    ///
    /// - Returns: Whether the answer was accepted, and whether the connection must be resumed now.
    mutating func answer(
        _ number: UInt64, with response: HTTPResponse
    ) -> (taken: Bool, resume: Bool) {
        guard number == self.number, self.response == nil else { return (false, false) }
        switch stage {
        case .closed, .streaming, .drained, .resuming:
            return (false, false)
        case .running:
            self.response = response
            return (true, false)
        case .parked:
            self.response = response
            stage = .resuming
            // The action is no longer needed. Free it on this thread, because the loop's thread has
            // more to do.
            goneAction = nil
            return (true, true)
        }
    }

    /// Called when the handler has returned.
    ///
    /// - Parameter answer: What the handler has returned. An earlier answer replaces it. If it stays
    ///   nil, the connection must be suspended.
    mutating func handlerReturned(_ answer: inout HTTPResponse?) {
        if response != nil { swap(&answer, &response) }
        if answer == nil { stage = .parked } else { end() }
    }

    /// Called when the loop resumes a connection whose request has waited. Returns the answer.
    mutating func takeAnswerOnResume() -> HTTPResponse? {
        defer { end() }
        return response.take()
    }

    /// Ends the exchange, so that further answers are refused.
    private mutating func end() {
        stage = .closed
        response = nil
        goneAction = nil
    }

    /// Called when the connection is free for the next request, or closed.
    ///
    /// - Returns: An answer that was accepted but will not be sent; nil if there is none.
    mutating func requestEnded() -> HTTPResponse? {
        switch stage {
        case .closed: return nil
        case .running, .parked, .resuming: goneNumber = number
        case .streaming, .drained: break
        }
        defer { end() }
        return response.take()
    }

    /// Called when the answer's body is a stream.
    ///
    /// - Returns: The number of the stream. The number of the request is no longer valid.
    mutating func beginStream() -> UInt64 {
        number += 1
        stage = .streaming
        return number
    }

    /// Called when there is nothing to send, before the connection is suspended.
    mutating func markDrained() {
        precondition(stage == .streaming, "a body is read in stage \(stage)")
        stage = .drained
    }

    /// Called when there is more of the body, or when the body has ended.
    ///
    /// - Returns: Whether the connection must be resumed now.
    mutating func markRefilled(_ number: UInt64) -> Bool {
        guard number == self.number, stage == .drained else { return false }
        stage = .resuming
        return true
    }

    /// Called before the next piece of the body is sent, also after a suspension.
    mutating func resumeStreaming() {
        if stage == .resuming { stage = .streaming }
    }

    /// Whether request or stream `number` is still in progress.
    func isInProgress(_ number: UInt64) -> Bool {
        number == self.number && stage != .closed
    }

    /// Called when the client has disconnected, or when the server stops.
    ///
    /// - Returns: The action of `onGone`; nil if there is none, or if there is already an answer.
    mutating func takeGoneAction() -> (@Sendable () -> Void)? {
        guard stage == .parked else { return nil }
        goneNumber = number
        return goneAction.take()
    }

    /// Sets the action of `onGone`.
    ///
    /// - Returns: The action if the client has already disconnected: the caller must then run it
    ///   immediately. Otherwise nil.
    mutating func setGoneAction(
        for number: UInt64, _ action: @escaping @Sendable () -> Void
    ) -> (@Sendable () -> Void)? {
        if number == goneNumber { return action }
        guard number == self.number, stage == .running || stage == .parked else { return nil }
        goneAction = action
        return nil
    }
}
