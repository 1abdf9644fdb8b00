internal import CProcess
internal import Glibc
internal import Synchronization

/// Serves connections without libmicrohttpd while their requests wait for a long time.
///
/// Whenever libmicrohttpd resumes a connection, it goes through all suspended ones. Sending the
/// answer to a write needs such a resume, so every waiting request would make all writes on this
/// node slower. The library also keeps a pool of memory for each connection.
///
/// Therefore a connection leaves the library when its request has waited for more than a second.
/// Our code creates a new descriptor for the client's socket. The library's descriptor is changed
/// to refer to `deadSocket`, a socket that is not connected. So the library can close its
/// descriptor, and the client stays connected. Our code sends the answer. Then the connection
/// returns to the library for its next request.
///
/// A connection can leave only if the library has read nothing after this request. The bytes of the
/// next request are then still in the kernel, and the library reads them when the connection has
/// returned. A connection with TLS never leaves, because the library would free its keys.
extension Connection {
    /// Takes a suspended connection out of libmicrohttpd, if this is possible now.
    func detachFromLibraryIfPossible() {
        if mayLeave { detachFromLibrary() }
    }

    /// Like `detachFromLibraryIfPossible`, but the caller must make sure that no later request is lost.
    func detachFromLibrary() {
        guard let handle, let own = duplicate(socket) else { return }
        let left = socket
        loop.hangups.remove(self)
        // Other threads use `socket` only while they hold this lock, so they never use the dead
        // socket.
        let isReplaced = exchange.withLock { _ in
            guard loop.replaceByDeadSocket(left) else { return false }
            socket = own
            return true
        }
        guard isReplaced else {
            close(own)
            watchForHangup()
            return
        }
        self.handle = nil
        target = []
        outside = OutsideAnswer()
        loop.suspended -= 1
        loop.outside += 1
        handle.resume()
        watchForHangup()
        setTCPNoDelay(own)
    }

    private var mayLeave: Bool {
        guard traits.speaksVersion11, isWatched, peer == .open, !loop.phase.refusesRequests else {
            return false
        }
        switch stage {
        case .handling: break
        // A stream of known length must stay in libmicrohttpd: the library has sent the length, and
        // counts how much of the body is left.
        case .streaming(let stream): if stream.lengthBytes != nil { return false }
        case .idle, .readingHead, .receiving, .forwarding, .discarding, .answered: return false
        }
        // If libmicrohttpd has read a part of the next request, the connection must stay in the
        // library. So check that each received byte belongs to this request or an earlier one, or
        // is still in the kernel. The check also fails in three other cases: bytes arrive between
        // the two system calls; the client has closed its sending side; or a request had bytes
        // outside its head and body, such as the sizes of chunks. In these cases, the connection
        // stays too.
        return surplusBytes == 0
    }

    /// How many bytes libmicrohttpd has read besides the heads and bodies that it has passed on. Nil
    /// if the system does not tell it.
    var surplusBytes: Int? {
        let unread = Int(aviary_unread_bytes(socket))
        guard unread >= 0, let received = receivedByteCount(socket) else { return nil }
        return Int(clamping: received) - consumedBytes - unread - readAheadCount
    }

    /// Sends the answer for which the request has waited, or more of a stream's body.
    func resumeDetached() {
        switch stage {
        case .handling:
            loop.waiting -= 1
            stage = .answered
            guard let response = exchange.withLock({ $0.takeAnswerOnResume() }) else {
                return loop.closeDetached(self)
            }
            if peer == .broken {
                response.discard()
                return loop.closeDetached(self)
            }
            answerDetached(answerOrRefusal(response))
        case .streaming:
            continueSending()
        case .idle, .readingHead, .receiving, .forwarding, .discarding, .answered:
            preconditionFailure("resumed in stage \(stage)")
        }
    }

    private func answerDetached(_ response: HTTPResponse) {
        if response.closesConnection || loop.phase.endsConnections || peer != .open {
            endsConnection = true
        }
        outside.bytesLeft = response.stream?.lengthBytes
        var framing = response.lengthField(outside.bytesLeft ?? response.body.count)
        if let stream = response.stream {
            let isCut = traits.isHead || peer != .open
            if outside.bytesLeft == nil || peer != .open {
                framing = isCut ? "" : "Transfer-Encoding: chunked\r\n"
                if isCut { endsConnection = true }
            }
            if isCut { stream.close() } else { begin(stream) }
        }
        let hasBody = !traits.isHead && response.status != 204 && response.status != 304
        let isStream = if case .streaming = stage { true } else { false }
        outside.outbox = Outbox(
            head: response.head(framing: framing, endsConnection: endsConnection),
            body: hasBody ? response.body : [], isLast: !isStream, movedAt: loop.now)
        continueSending()
    }

    /// Sends until nothing is left or the socket is full.
    func continueSending() {
        loop.assertOnLoop()
        guard isBusy, !isSuspended else { return }
        var pieces = 0
        while true {
            switch outside.outbox.send(on: socket, now: loop.now) {
            case .sent: break
            case .full: return loop.hangups.awaitWritable(self, true)
            case .broken: return loop.closeDetached(self)
            }
            if outside.outbox.isLast { return finishDetachedAnswer() }
            // After `piecesAtOnce` pieces, stop and let other connections send. The socket still
            // has buffer space, so the loop calls `continueSending` again in its next turn.
            if pieces == Connection.piecesAtOnce { return loop.hangups.awaitWritable(self, true) }
            pieces += 1
            guard fillOutbox() else { return }
        }
    }

    private static let piecesAtOnce = 8
    private static let pieceBytes = 8 * 1024

    /// Puts the next piece of the stream into `outbox`.
    ///
    /// - Returns: False if there is nothing to send now, or if the connection was closed.
    private func fillOutbox() -> Bool {
        var chunk = [UInt8](repeating: 0, count: Connection.pieceBytes)
        switch chunk.withUnsafeMutableBytes({ nextPiece(into: $0) }) {
        case .bytes(let count):
            chunk.removeLast(chunk.count - count)
            var head: [UInt8] = []
            if let left = outside.bytesLeft {
                outside.bytesLeft = left - count
            } else {
                head = Array("\(String(count, radix: 16))\r\n".utf8)
                chunk.append(contentsOf: "\r\n".utf8)
            }
            outside.outbox = Outbox(
                head: head, body: chunk, isLast: outside.bytesLeft == 0, movedAt: loop.now)
            return true
        case .end where outside.bytesLeft == nil:
            outside.outbox = Outbox(head: Array("0\r\n\r\n".utf8), isLast: true, movedAt: loop.now)
            return true
        case .drained:
            loop.hangups.awaitWritable(self, false)
            markSuspended()
            return false
        case .end, .closed:
            // The body may be incomplete. The client notices this, because the connection ends too
            // early.
            loop.closeDetached(self)
            return false
        }
    }

    /// Called when the whole answer has been sent.
    private func finishDetachedAnswer() {
        if endsConnection || peer != .open || loop.phase.refusesRequests {
            return loop.closeDetached(self)
        }
        loop.hangups.awaitWritable(self, false)
        requestEnded()
        loop.returning.append(self)
    }

    /// Closes the connection if the client does not read its answer. Called once a second.
    func checkDetachedTimeout() {
        guard isBusy else { return }
        let limit = nanoseconds(loop.configuration.idleTimeout)
        if loop.now > outside.outbox.movedAt + limit || blocksAnswerMemory || readsTooSlowly {
            loop.closeDetached(self)
        } else if !isWatched {
            continueSending()
        }
    }
}
