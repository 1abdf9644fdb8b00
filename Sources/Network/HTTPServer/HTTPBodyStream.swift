internal import Synchronization

/// A body that is written while it is being sent. If its length is known in advance, the answer has
/// a `Content-Length`. Otherwise the body is chunked for HTTP/1.1, and for HTTP/1.0 the end of the
/// connection is the end of the body.
///
/// Written bytes stay in memory until the client's connection takes them. So the code that writes
/// the body should write one piece of limited size, and then wait for `onDrained`. While it waits,
/// it should keep only its position, not the next piece.
///
/// The stream ends when the client closes its sending side, because such a client counts as
/// disconnected. A request that waits for its answer is different: its client gets the answer even
/// after it has closed its sending side.
///
/// To avoid deadlocks, a thread that needs two locks takes the stream's lock first, and then the
/// lock of the connection's `exchange`. No lock is held while an action runs.
package final class HTTPBodyStream: Sendable {
    fileprivate enum Phase {
        case open
        /// No more bytes can be written. The body ends when the remaining bytes have been sent.
        case finished
        /// The connection has taken the whole body.
        case complete
        /// The stream ended before the connection had taken the whole body.
        case closed
    }

    fileprivate struct State {
        var phase = Phase.open
        var bytes: [UInt8] = []
        /// How many of `bytes` the connection has taken.
        var taken = 0
        /// The exchange that sends the body; nil before the answer begins, and after the body has
        /// ended.
        var carrier: HTTPExchange?
        var drainedAction: (@Sendable () -> Void)?
        var closedAction: (@Sendable () -> Void)?
        var stoppingAction: (@Sendable () -> Void)?

        /// Whether the stream has not ended yet.
        var hasRest: Bool { phase == .open || phase == .finished }

        /// Called when there are new bytes to send, or when the body has ended.
        ///
        /// - Returns: The connection if it was suspended because there was nothing to send. The
        ///   caller must resume it.
        func refill() -> Connection? {
            guard let carrier else { return nil }
            let isSuspended = carrier.connection.exchange.withLock {
                $0.markRefilled(carrier.number)
            }
            return isSuspended ? carrier.connection : nil
        }

        /// Copies the next bytes of the body to `buffer`. The result is nil if there are none yet.
        mutating func take(into buffer: UnsafeMutableRawBufferPointer) -> HTTPBodyStream.Piece? {
            guard hasRest else { return .closed }
            let count = min(bytes.count - taken, buffer.count)
            if count > 0 {
                bytes.withUnsafeBytes { source in
                    buffer.copyMemory(
                        from: UnsafeRawBufferPointer(rebasing: source[taken..<(taken + count)]))
                }
                taken += count
                if taken == bytes.count {
                    bytes = []
                    taken = 0
                }
                return .bytes(count)
            }
            if phase == .open { return nil }
            self = HTTPBodyStream.State(phase: .complete)
            return .end
        }
    }

    /// The length of the body, if it is known. Exactly this many bytes must be written.
    let lengthBytes: Int?
    private let state = Mutex(State())

    /// - Parameter lengthBytes: The value of `Content-Length`. If fewer bytes are written before
    ///   `finish`, the connection is closed. This shows the client that something is missing.
    package init(lengthBytes: Int? = nil) {
        self.lengthBytes = lengthBytes
    }

    /// Appends bytes to the body. May be called from any thread.
    ///
    /// - Parameters:
    ///   - bytes: The bytes to append. The client may receive them in several chunks.
    ///   - flush: If false, the bytes are only queued. After writing to many streams, the caller
    ///     calls `HTTPServer.flush` once.
    /// - Returns: False if the stream is already finished or closed. True does not mean that the
    ///   client receives the bytes.
    @discardableResult
    package func write(_ bytes: [UInt8], flush: Bool = true) -> Bool {
        let (taken, suspended) = state.withLock { state -> (Bool, Connection?) in
            guard state.phase == .open else { return (false, nil) }
            if bytes.isEmpty { return (true, nil) }
            if state.bytes.isEmpty {
                state.bytes = bytes
            } else {
                state.bytes.append(contentsOf: bytes)
            }
            return (true, state.refill())
        }
        suspended?.resumeLater(flush: flush)
        return taken
    }

    /// Ends the body after the bytes that were written. Does nothing if the body has already ended.
    /// May be called from any thread.
    package func finish(flush: Bool = true) {
        let suspended = state.withLock { state -> Connection? in
            guard state.phase == .open else { return nil }
            state.phase = .finished
            state.drainedAction = nil
            state.stoppingAction = nil
            return state.refill()
        }
        suspended?.resumeLater(flush: flush)
    }

    /// Breaks the connection off, so that the client sees that the body is incomplete. May be called
    /// from any thread, on which the action of `onClosed` then runs.
    package func abort() { close() }

    /// Sets the action that is called when the connection has taken all written bytes and has
    /// buffer space for more. If nothing has been written yet, the action is called too, and can
    /// write the first piece. The action runs on the loop's thread, and must not block this thread.
    /// It can write the next piece itself, or let another thread write the piece later. When the
    /// connection has taken the piece, the action is called again.
    package func onDrained(_ action: @escaping @Sendable () -> Void) {
        state.withLock { state in
            if state.phase == .open { state.drainedAction = action }
        }
    }

    /// Sets the action that is called if the stream ends before the connection has taken the whole
    /// body. This happens if the client has disconnected or wanted only the head, or if the answer
    /// was refused. The action is called once, on the loop's thread. If the stream is already
    /// closed, the action is called immediately, on the caller's thread.
    package func onClosed(_ action: @escaping @Sendable () -> Void) {
        let isLate = state.withLock { state in
            if state.hasRest { state.closedAction = action }
            return state.phase == .closed
        }
        if isLate { action() }
    }

    /// Sets the action that is called on the loop's thread when the server stops. The action can
    /// still write a last piece. Then the server finishes the stream.
    package func onStopping(_ action: @escaping @Sendable () -> Void) {
        state.withLock { state in
            if state.phase == .open { state.stoppingAction = action }
        }
    }

    /// The time since the last TCP packet from the client; see `HTTPExchange.peerSilence`.
    package var peerSilence: Duration? { state.withLock { $0.carrier }?.peerSilence }
}

// MARK: - The connection's side, on the loop's thread

extension HTTPBodyStream {
    package enum Piece {
        case bytes(Int)
        /// There is nothing to send now, so the connection must be suspended.
        case drained
        case end
        case closed
    }

    /// Sets the exchange that sends this body.
    func begin(on carrier: HTTPExchange) {
        state.withLock { state in
            if state.hasRest { state.carrier = carrier }
        }
    }

    /// Copies the next bytes of the body. If there are none, calls the action of `onDrained`, and
    /// then tries again.
    ///
    /// - Parameters:
    ///   - buffer: The memory to which the bytes are copied.
    ///   - suspend: Called if there are still no bytes. The stream's lock is held then.
    /// - Returns: The number of bytes, or why there are none.
    package func next(into buffer: UnsafeMutableRawBufferPointer, orElse suspend: () -> Void)
        -> Piece
    {
        let (piece, action) = state.withLock { state -> (Piece?, (@Sendable () -> Void)?) in
            (state.take(into: buffer), state.drainedAction)
        }
        if let piece { return piece }
        action?()
        return state.withLock { state in
            if let piece = state.take(into: buffer) { return piece }
            suspend()
            return .drained
        }
    }

    /// Ends the stream without sending the remaining bytes.
    ///
    /// - Returns: False if the stream had already ended.
    @discardableResult
    func close() -> Bool {
        let (isNews, action, suspended) = state.withLock {
            state -> (Bool, (@Sendable () -> Void)?, Connection?) in
            guard state.hasRest else { return (false, nil, nil) }
            let action = state.closedAction
            let suspended = state.refill()
            // The new state refers to nothing, so the actions and the exchange are released.
            state = State(phase: .closed)
            return (true, action, suspended)
        }
        suspended?.resumeLater(flush: true)
        action?()
        return isNews
    }

    /// Lets the action of `onStopping` write a last piece, then finishes the stream.
    func stop() {
        let action = state.withLock { $0.stoppingAction.take() }
        action?()
        finish()
    }
}
