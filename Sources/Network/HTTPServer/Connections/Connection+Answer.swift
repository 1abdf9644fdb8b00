internal import Synchronization

/// Something that an answer grants, such as a lock.
struct RevocableGrant {
    let takeBack: @Sendable () -> Void
    /// At least this many bytes were sent before the answer.
    let earlierBytes: UInt64?

    /// Called if libmicrohttpd reports an error. Perhaps it had no memory for the answer's head. But
    /// perhaps the client has read the whole answer, and has then reset the connection. So in doubt,
    /// the client keeps what it was granted.
    func revokeIfUnsent(on socket: Int32) {
        // The end of a connection needs some bytes, with TLS about 30. Each answer is longer.
        guard let earlierBytes, let bytes = sentByteCount(socket), bytes < earlierBytes + 48 else {
            return
        }
        takeBack()
    }
}

extension Connection {
    /// Gives libmicrohttpd the answer.
    ///
    /// - Returns: False to close the connection without an answer.
    func answer(_ response: consuming HTTPResponse) -> Bool {
        let isFromHandler = if case .handling = stage { true } else { false }
        stage = .answered
        if !response.isPlain { response = answerOrRefusal(response) }
        let status = response.status
        precondition((200...599).contains(status), "no final status: \(status)")
        if response.closesConnection || loop.phase.endsConnections { endsConnection = true }
        response.closesConnection = endsConnection
        if response.sparedSeconds > 0, !endsConnection { extendIdleTimeout(after: &response) }
        guard let handle else { return false }
        grant = response.onUndelivered.map {
            RevocableGrant(takeBack: $0, earlierBytes: acknowledgedByteCount(socket))
        }
        guard let stream = response.stream else {
            if loop.hasTLS, isFromHandler { holdHead(of: response) }
            pooledReply = loop.replies?.take(for: response)
            return pooledReply.map { handle.queue($0, status: status) } ?? handle.queue(response)
        }
        if traits.isHead {
            stream.close()
            return handle.queueHead(response)
        }
        begin(stream)
        return handle.queue(response, bodyFrom: self)
    }

    /// Returns the given answer, or a refusal instead of it. There are three reasons for a refusal:
    ///
    /// - The answer has `onUndelivered`, and the client has disconnected.
    /// - There is no memory for the answer.
    /// - The answer is a stream, and the client has closed its sending side. The server could not
    ///   notice when this client disconnects completely.
    func answerOrRefusal(_ response: consuming HTTPResponse) -> HTTPResponse {
        let isUnwatchable = peer != .open && !traits.isHead && response.stream != nil
        let mustArrive = response.onUndelivered != nil
        if isUnwatchable || mustArrive && (peer != .open || hasClientClosed) {
            response.discard()
            return refuse(.abandoned, head: nil)
        }
        return hasCapacity(for: response) ? response : refuse(.tooManyAnswers, head: nil)
    }

    /// Starts to send a stream as the body of the answer.
    func begin(_ stream: HTTPBodyStream) {
        stage = .streaming(stream)
        loop.counters.streams.add(1, ordering: .relaxed)
        let number = exchange.withLock { $0.beginStream() }
        stream.begin(on: HTTPExchange(connection: self, number: number))
        if !isWatched { watchForHangup() }
        setTCPUserTimeout(socket, timeout: loop.configuration.stallTimeout)
        if loop.phase.refusesRequests { stream.stop() }
        if peer != .open { peerLeft() }
    }

    func refuse(_ refusal: HTTPRefusal, head: HTTPRequestHead?) -> HTTPResponse {
        loop.counters.refused.add(1, ordering: .relaxed)
        return loop.handler.response(to: refusal, head: head)
    }
}
