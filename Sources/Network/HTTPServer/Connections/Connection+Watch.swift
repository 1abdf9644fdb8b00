internal import Glibc
internal import Synchronization

// How the loop handles clients that are slow, silent or disconnected.

extension Connection {
    // MARK: The peer

    /// Whether the client has closed the connection, its sending side, or TLS. Asks the kernel.
    /// Other threads must hold the lock of `exchange`.
    var hasClientClosed: Bool {
        isClosedByPeer(socket)
            || loop.hasTLS && readAhead.withLock { hasAlert(socket, after: $0.bytes) }
    }

    /// Makes the loop call `hungUp` when the client disconnects.
    func watchForHangup() {
        isWatched = loop.hangups.add(self)
        // Perhaps the client has already closed its sending side, right after its request.
        if peer == .open, hasClientClosed { peer = .finished }
    }

    /// Called when the client has closed its sending side, or when the connection is broken.
    func hungUp(isBroken: Bool) {
        loop.assertOnLoop()
        peer = max(peer, isBroken ? .broken : .finished)
        peerLeft()
    }

    /// Called when the client has disconnected. Calls the action of `onGone`, or ends the stream.
    /// Does nothing in the stages in which libmicrohttpd itself notices the end of the connection.
    func peerLeft() {
        switch stage {
        case .handling where isSuspended:
            exchange.withLock { $0.takeGoneAction() }?()
            if peer == .broken {
                // This answer cannot be sent. Its purpose is to resume the connection:
                // libmicrohttpd then notices that the socket is broken, and closes it.
                let number = exchange.withLock { $0.number }
                let waiting = HTTPExchange(connection: self, number: number)
                waiting.respond(refuse(.abandoned, head: nil))
            }
        case .streaming(let stream):
            // Shut down only once, because the shutdown leads to another call of this function.
            if stream.close() { shutdown(socket, Int32(SHUT_RDWR)) }
            // A suspended connection ends later, because the closed stream resumes it.
            if isOutside, !isSuspended { loop.closeDetached(self) }
        case .answered where isOutside && peer == .broken:
            loop.closeDetached(self)
        case .idle, .readingHead, .receiving, .forwarding, .discarding, .handling, .answered:
            // libmicrohttpd itself notices that the client has disconnected.
            break
        }
    }

    // MARK: Called by the loop

    /// Continues a suspended connection. Called when there is an answer, more of a stream, or space
    /// for more of the request's body.
    func resume() {
        loop.assertOnLoop()
        // If the client has closed only its sending side, libmicrohttpd would close the connection
        // after the resume, without an answer.
        let isHalfClosed = peer == .finished
        if isHalfClosed, case .handling = stage, !isOutside, !loop.hasTLS,
            !loop.phase.refusesRequests
        {
            guard loop.hasSpareDescriptor else { return resumeLater(flush: true) }
            detachFromLibrary()
        }
        if suspension == .settled { loop.resumeInspecting(self) }
        suspension = .none
        // The receiver of the body caused this pause, not the client. So the time limit starts
        // again.
        if case .forwarding = stage { progress.lastByteAt = loop.now }
        guard let handle else { return resumeDetached() }
        loop.suspended -= 1
        if isHalfClosed { answerHalfClosed() }
        handle.resume()
    }

    /// Answers on a connection that cannot leave libmicrohttpd. A large answer may be cut.
    private func answerHalfClosed() {
        guard case .handling = stage, let response = exchange.withLock({ $0.takeAnswerOnResume() })
        else {
            return
        }
        loop.waiting -= 1
        stage = .answered
        response.stream?.close()
        sendAndShutDown(
            socket, answerOrRefusal(response).serializedWithClose(withBody: !traits.isHead),
            through: tls)
    }

    /// Ends the connection. libmicrohttpd closes it when it next tries to use it.
    func shutDown() {
        loop.assertOnLoop()
        isClosing = true
        shutdown(socket, Int32(SHUT_RDWR))
    }

    /// Whether our code serves the client without libmicrohttpd; see `Connection+Outside.swift`.
    var isOutside: Bool { handle == nil }

    /// Whether a request is in progress: its head is complete, and its answer is not.
    var isBusy: Bool {
        switch stage {
        case .idle, .readingHead: false
        case .receiving, .forwarding, .discarding, .handling, .answered, .streaming: true
        }
    }

    /// Whether the client waits for an answer, or will probably send a request in a moment. If the
    /// connection were closed then, the client would not know whether this request was run.
    var isInUse: Bool {
        switch stage {
        case .streaming: false
        case .idle: !isClosing && loop.now < progress.idleSince + 250_000_000
        default: true
        }
    }

    /// Whether the connection waits for a request, and is not being closed.
    var isIdle: Bool {
        if case .idle = stage { !isClosing && !isOutside } else { false }
    }

    /// Whether the connection waits for bytes from the client.
    var awaitsData: Bool {
        switch stage {
        case .idle, .readingHead, .receiving, .forwarding, .discarding: true
        case .handling, .answered, .streaming: false
        }
    }

    /// Closes the connection if its client is too slow. Called once a second, unless it is
    /// settled. For a settled connection, the system reports when the client disconnects.
    func checkTimeouts() {
        loop.assertOnLoop()
        if loop.hasTLS { resumeStalledTLSRead() }
        if loop.now > sparedUntil { endIdleExtension() }
        if isSuspended {
            if !isWatched {
                if peer == .open, hasClientClosed { hungUp(isBroken: false) }
            } else if suspension == .seen, loop.hasSpareDescriptor {
                // A client can end TLS without closing its socket.
                if loop.hasTLS {
                    loop.hangups.awaitBytes(self)
                } else if !isOutside {
                    detachFromLibraryIfPossible()
                }
                loop.stopInspecting(self)
                suspension = .settled
                // The system does not report an alert that has already left the socket.
                if readAheadCount > 0, hasClientClosed { hungUp(isBroken: false) }
            }
            if suspension == .new { suspension = .seen }
            return
        }
        if isOutside { return checkDetachedTimeout() }
        if awaitsData, readAheadCount == 0, isAtEnd(socket) {
            // libmicrohttpd does not notice the end of a connection if the end arrived together
            // with data.
            shutdown(socket, Int32(SHUT_RDWR))
            return
        }
        let limits = loop.configuration
        switch stage {
        case .idle:
            switch progress.checkIdle(
                now: loop.now, limit: limits.headTimeout, received: receivedByteCount(socket))
            {
            case .inTime: break
            case .silent: shutdown(socket, Int32(SHUT_RDWR))
            case .dribbling: refuseAndEnd(.headTimeout)
            }
        case .readingHead:
            if progress.isHeadLate(now: loop.now, limit: limits.headTimeout) {
                refuseAndEnd(.headTimeout)
            }
        case .receiving, .forwarding, .discarding:
            if progress.isBodyLate(
                now: loop.now, limit: limits.bodyTimeout, rate: limits.bodyBytesPerSecond)
                || blocksBodyMemory
            {
                refuseAndEnd(.bodyTimeout)
            }
        case .answered:
            if blocksAnswerMemory || readsTooSlowly { shutdown(socket, Int32(SHUT_RDWR)) }
        case .streaming:
            if readsTooSlowly { shutdown(socket, Int32(SHUT_RDWR)) }
        case .handling:
            break
        }
    }

    /// Ends a request if libmicrohttpd seems to be stuck in the head of one of its chunks. This is
    /// only a guess, because many small chunks or TLS records look the same. So writes are not ended,
    /// only requests that are already refused or only read. An anonymous client can send no others.
    func endIfStuckInChunk(silentSince time: UInt64) {
        loop.assertOnLoop()
        guard traits.isChunked, !isClosing, !isSuspended, progress.lastByteAt <= time else {
            return
        }
        switch stage {
        case .discarding(let response) where hasMuchFraming:
            isClosing = true
            sendAndShutDown(
                socket, response.serializedWithClose(withBody: !traits.isHead), through: tls)
        case .receiving(let head, _)
        where traits.isRead || head.method == .options || loop.handler.onlyReads(head):
            if hasMuchFraming { refuseAndEnd(.bodyTimeout) }
        default:
            break
        }
    }

    /// Whether libmicrohttpd has read more than 4 KiB that belong to no head and to no body.
    private var hasMuchFraming: Bool { surplusBytes ?? 0 > 4_096 }

    /// Called twice when the server is stopping. Both calls finish streams, and refuse requests
    /// that only wait or read. Only the second call refuses writes. So a write gets its normal
    /// answer if it is finished before the second call.
    ///
    /// - Parameter isLast: False in the first call, true in the second call, when the time for
    ///   writes is over.
    func cancel(isLast: Bool) {
        loop.assertOnLoop()
        resumeHandshake()
        if case .streaming(let stream) = stage { stream.stop() }
        if case .forwarding(let head, let receiver, _) = stage {
            receiver.abandon()
            stage = .discarding(refuse(.stopping, head: head))
            if endPause() { resume() }
        }
        guard case .handling = stage, isSuspended else { return }
        let (gone, resume) = exchange.withLock { state in
            let gone = state.takeGoneAction()
            // A request with an action for `onGone` only waits for something, and writes nothing.
            // So it can be refused now.
            guard traits.isRead || gone != nil || isLast else { return (gone, false) }
            let response = refuse(traits.isRead ? .stopping : .unfinished, head: nil)
            return (gone, state.answer(state.number, with: response).resume)
        }
        gone?()
        if resume { self.resume() }
    }

    /// Whether the client reads its answer too slowly.
    var readsTooSlowly: Bool {
        let limits = loop.configuration
        return progress.isAnswerLate(
            now: loop.now, limit: limits.bodyTimeout, rate: limits.bodyBytesPerSecond,
            acknowledged: acknowledgedByteCount(socket))
    }
}
