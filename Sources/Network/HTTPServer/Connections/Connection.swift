import LocalUsers
internal import Synchronization
internal import TLS

/// One client connection and the request on it.
///
/// `@unchecked Sendable` is correct: the variables belong to the loop's thread, which also runs
/// libmicrohttpd's callbacks. Other threads use only constants, `exchange`, `pause`, `readAhead`
/// and `socket`. They use `socket` only while they hold the lock of `exchange`.
final class Connection: @unchecked Sendable {
    /// The stage of the current request. For each request, libmicrohttpd calls in this order:
    ///
    /// - `requestLineRead`
    /// - `advanceRequest` when the head is complete
    /// - `receive` for each piece of the body
    /// - `advanceRequest` when the request is complete, and again after a resume
    /// - `requestEnded`
    enum Stage {
        case idle
        case readingHead
        /// The body is collected for the handler.
        case receiving(HTTPRequestHead, limit: Int)
        /// The receiver gets the body. The connection is suspended while the receiver has no capacity.
        indirect case forwarding(HTTPRequestHead, any HTTPBodyReceiver, limit: Int)
        /// The answer is already known. The rest of the body is read and discarded.
        /// This case is indirect, because it is rare and would make every stage slow to copy.
        indirect case discarding(HTTPResponse)
        /// The handler is running, or the connection is suspended until there is an answer.
        case handling
        case answered
        /// The answer's body is a stream. The connection is suspended while there is nothing to
        /// send.
        case streaming(HTTPBodyStream)
    }

    let loop: EventLoop
    /// The descriptor of the client's socket. It changes when the connection leaves libmicrohttpd.
    /// The lock of `exchange` is held during this change.
    var socket: Int32
    /// libmicrohttpd's pointer to this connection. Nil while our code serves the client without the
    /// library; see `Connection+Outside.swift`. The library may still make callbacks with the old
    /// pointer. They are ignored.
    var handle: ConnectionHandle?
    /// Nil without TLS, and after libmicrohttpd has closed the connection.
    var tls: TLSSession?
    /// Empty without TLS. Never take the lock of `exchange` while this one is held.
    let readAhead = Mutex(ReadAhead())
    /// The last run of libmicrohttpd in which a read left bytes in `readAhead`. Nil unless the
    /// connection is in the loop's list `readers`.
    var lastReadRun: UInt64?
    var heldRecord = HeldRecord()
    /// Whether the TLS handshake has got its first byte.
    var hasReceivedBytes: Bool = false
    /// How often the TLS handshake has found no bytes since it last found some.
    var emptyReads = 0
    /// Whether the connection is suspended until more of its TLS handshake arrives.
    var awaitsHandshake = false
    let peerAddress: String
    let peerUser: UInt32?
    /// The refusal for this connection if it was opened above a limit of connections. It then gets
    /// only one answer, which is this refusal unless the request is essential.
    var surplus: HTTPRefusal?
    /// Until this time, the connection is not closed to admit another one. Zero for most connections.
    var sparedUntil: UInt64 = 0
    /// The index in the loop's list of settled connections or of active connections.
    var slot = 0
    var suspension: Suspension = .none

    /// Whether the system reports when the client disconnects.
    var isWatched = false
    var peer: Peer = .open
    private(set) var traits: RequestTraits = RequestTraits()
    /// Whether our code has ended the connection or its sending side, and libmicrohttpd has not
    /// noticed it yet.
    var isClosing = false
    /// Whether the connection ends after this answer, because the client or the server wants it.
    var endsConnection = false

    var stage = Stage.idle
    /// The total size of the heads and bodies of all requests on this connection. libmicrohttpd may
    /// have read more bytes, such as the beginning of the next request.
    private(set) var consumedBytes = 0
    var progress: TransferProgress
    var target: [UInt8] = []
    private var targetAddress: UInt = 0
    /// The context of the last request, if it is small.
    private var context: RequestContext?
    var body: [UInt8] = []
    /// Counts the size of the body for the limit `bodyMemoryBytes`. Nil for a small body.
    var bodyMemory: BodyMemory?
    /// The size of the answer that is being sent, and the time when the sending began. Nil if the
    /// answer is too small to be counted.
    var countedAnswer: (bytes: Int, since: UInt64)?
    /// What the answer that libmicrohttpd is sending grants.
    var grant: RevocableGrant?
    /// The answer that libmicrohttpd is sending, if it can be used again.
    var pooledReply: PooledReply?
    var outside: OutsideAnswer = OutsideAnswer()

    /// The number of the present pause; 0 if there is none. In a pause, the connection is suspended
    /// until the receiver of the body has capacity. Both the receiver and `cancel` can end the pause.
    /// Only the one that ends it first may resume the connection.
    private let pause = Atomic(0)
    private var lastPause = 0
    let exchange = Mutex(ExchangeState())

    init(_ handle: ConnectionHandle, loop: EventLoop) {
        self.handle = handle
        self.loop = loop
        socket = handle.socket
        peerAddress = handle.peerAddress
        peerUser = loop.configuration.findsPeerUsers ? LocalUser.ofPeer(handle.socket) : nil
        progress = TransferProgress(now: loop.now)
    }
}

extension Connection {
    // MARK: Called by libmicrohttpd, through `Daemon.swift`

    func requestLineRead(target: UnsafeBufferPointer<UInt8>) {
        loop.assertOnLoop()
        self.target.removeAll(keepingCapacity: true)
        self.target.append(contentsOf: target)
        targetAddress = UInt(bitPattern: target.baseAddress)
        tls?.contentArrived()
        stage = .readingHead
        progress.headBegan(now: loop.now)
    }

    /// Sends a refusal without libmicrohttpd, and ends the connection. This is safe while the
    /// library reads a request, because it sends nothing then. The library notices that the
    /// connection has ended.
    func refuseAndEnd(_ refusal: HTTPRefusal) {
        loop.assertOnLoop()
        isClosing = true
        sendAndShutDown(socket, refuse(refusal, head: nil).serializedWithClose(), through: tls)
    }

    /// Called when a head or a whole request is complete, and when a waiting request was resumed.
    ///
    /// - Returns: False to close the connection without an answer.
    func advanceRequest(method: UnsafePointer<CChar>, version: UnsafePointer<CChar>) -> Bool {
        loop.assertOnLoop()
        // libmicrohttpd may have read the rest of a request that was already refused.
        if isClosing { return false }
        switch stage {
        case .readingHead:
            guard let handle else { return false }
            let raw = handle.head(
                method: method, version: version, target: target, targetAddress: targetAddress,
                reusing: Swift.exchange(&loop.spareFields, with: []))
            defer { loop.spareFields = raw.fields }
            return headCompleted(raw)
        case .receiving(let head, _):
            var request = HTTPRequest(head: head, body: Swift.exchange(&body, with: []))
            request.memory = bodyMemory.take()
            request.wasJustConnected =
                !traits.isRead && isWatched && peer == .open && !loop.hasTLS
                && head.receivedAt < loop.hangupsSeenAt + .milliseconds(1)
            return bodyCompleted(request)
        case .forwarding(let head, let receiver, _):
            return bodyCompleted(HTTPRequest(head: head, body: [], receiver: receiver))
        case .discarding(let response):
            return answer(response)
        case .handling:
            loop.waiting -= 1
            guard let response = exchange.withLock({ $0.takeAnswerOnResume() }) else {
                return false
            }
            return answer(response)
        case .idle, .answered, .streaming:
            return false
        }
    }

    /// Takes a piece of the body.
    ///
    /// - Returns: False to close the connection. An answer may already have been sent.
    func receive(_ bytes: UnsafeRawBufferPointer) -> Bool {
        loop.assertOnLoop()
        tls?.contentArrived()
        progress.bodyBytes += bytes.count
        consumedBytes += bytes.count
        progress.lastByteAt = loop.now
        switch stage {
        case .receiving(let head, let limit):
            let isTooLarge = bytes.count > limit - body.count
            if isTooLarge || !hasCapacity(for: bytes.count) {
                dropBody()
                stage = .discarding(refuse(isTooLarge ? .bodyTooLarge : .tooManyBodies, head: head))
            } else {
                body.append(contentsOf: bytes)
            }
            return true
        case .forwarding(let head, let receiver, let limit):
            forward(bytes, of: head, to: receiver, limit: limit)
            return true
        case .discarding(let response):
            if progress.bodyBytes <= loop.configuration.drainLimitBytes { return true }
            if isClosing { return false }
            isClosing = true
            // libmicrohttpd accepts no answer before it has read the whole body. So our code writes
            // the answer to the socket. This is safe, because the library is not sending anything
            // now.
            sendAndShutDown(
                socket, response.serializedWithClose(), through: tls, keepsReading: true)
            // Closing now would reset the connection, and the client's sending could fail before it
            // has read the answer. So it may send the same amount once more.
            progress.bodyBegan(now: loop.now)
            return true
        case .idle, .readingHead, .handling, .answered, .streaming:
            return false
        }
    }

    private func forward(
        _ bytes: UnsafeRawBufferPointer, of head: HTTPRequestHead,
        to receiver: any HTTPBodyReceiver, limit: Int
    ) {
        if progress.bodyBytes > limit {
            receiver.abandon()
            stage = .discarding(refuse(.bodyTooLarge, head: head))
            if endPause() { resumeLater(flush: true) }
            return
        }
        // If a body is chunked, libmicrohttpd passes on all chunks that it has already read, even
        // if the connection was suspended after the first one. All these chunks belong to the same
        // pause.
        if !isSuspended {
            lastPause += 1
            pause.store(lastPause, ordering: .releasing)
        }
        let number = lastPause
        let hasCapacity = receiver.receive(Array(bytes)) { [self] in
            let (isFirst, _) = pause.compareExchange(
                expected: number, desired: 0, ordering: .acquiringAndReleasing)
            if isFirst { resumeLater(flush: true) }
        }
        if isSuspended { return }
        if hasCapacity { _ = endPause() } else { suspend() }
    }

    /// - Returns: Whether the connection is suspended because of its body, and the caller has to
    ///   resume it.
    func endPause() -> Bool {
        pause.exchange(0, ordering: .acquiringAndReleasing) != 0
    }

    /// Gives libmicrohttpd the next bytes of a streamed body.
    func readBody(into buffer: UnsafeMutableRawBufferPointer) -> HTTPBodyStream.Piece {
        loop.assertOnLoop()
        let piece = nextPiece(into: buffer)
        if case .drained = piece { suspend() }
        // In HTTP/1.0, an orderly end of the connection says that the body is complete.
        if case .closed = piece, !traits.speaksVersion11 { reset(socket) }
        return piece
    }

    func nextPiece(into buffer: UnsafeMutableRawBufferPointer) -> HTTPBodyStream.Piece {
        guard case .streaming(let stream) = stage else { return .closed }
        exchange.withLock { $0.resumeStreaming() }
        return stream.next(into: buffer) {
            exchange.withLock { $0.markDrained() }
        }
    }

    func requestEnded() {
        loop.assertOnLoop()
        switch stage {
        case .handling:
            // The client disconnected while its request waited. When the connection was resumed,
            // libmicrohttpd ended it without calling `advanceRequest`.
            loop.waiting -= 1
        case .streaming(let stream):
            loop.counters.streams.subtract(1, ordering: .relaxed)
            stream.close()
            // Remove the time limit, which was only for the stream.
            setTCPUserTimeout(socket, timeout: .zero)
        case .forwarding(_, let receiver, _):
            receiver.abandon()
        case .idle, .readingHead, .receiving, .discarding, .answered:
            break
        }
        exchange.withLock { $0.requestEnded() }?.discard()
        dropBody()
        answerEnded()
        heldRecord.holdsNext = false
        stage = .idle
        progress.requestEnded(now: loop.now)
    }

    // MARK: From head to answer

    private func headCompleted(_ raw: RawHead) -> Bool {
        guard tls?.isAcceptable != false else { return false }
        loop.counters.requests.add(1, ordering: .relaxed)
        endsConnection = raw.asksToClose
        consumedBytes += raw.sizeBytes
        // After a refusal, the connection must be closed. libmicrohttpd closes it automatically,
        // because the library gets the answer before it has read the body.
        let head: HTTPRequestHead
        do throws(HTTPRefusal) {
            head = try validatedHead(raw)
        } catch {
            return answer(refuse(error, head: nil))
        }
        let length = head.contentLength
        traits = RequestTraits(head, isVersion11: raw.isVersion11)
        // A proxy and libmicrohttpd may disagree about where a chunked body ends, because the
        // library accepts line ends without CR. So the connection is closed after the answer, and
        // the bytes after the body are never read as a request.
        if traits.isChunked { endsConnection = true }
        if let surplus {
            endsConnection = true
            guard length == 0, loop.handler.isEssential(head) else {
                return answer(refuse(surplus, head: head))
            }
        }
        if loop.phase.refusesRequests { return answer(refuse(.stopping, head: head)) }
        switch loop.handler.bodyPolicy(for: head) {
        case .accept(let limit):
            if let length, length > limit {
                return reject(head, with: refuse(.bodyTooLarge, head: head))
            }
            // No budget counts this memory, so more is allocated only when the bytes arrive.
            if let length, length > 0 { body.reserveCapacity(min(length, 4 << 10)) }
            stage = .receiving(head, limit: limit)
        case .receive(let receiver, let limit):
            if let length, length > limit {
                receiver.abandon()
                return reject(head, with: refuse(.bodyTooLarge, head: head))
            }
            stage = .forwarding(head, receiver, limit: limit)
        case .refuse(let response):
            return reject(head, with: response)
        }
        progress.bodyBegan(now: loop.now)
        return true
    }

    private func validatedHead(_ raw: RawHead) throws(HTTPRefusal) -> HTTPRequestHead {
        let certificate = tls.flatMap { tls in
            tls.peer.map {
                ClientCertificate(
                    subject: $0.subject, otherNames: $0.otherNames, isOfMember: tls.isOfMember)
            }
        }
        var note: (any AnyObject & Sendable)?
        if let last = context,
            !raw.matchesEarlierRequest(last) || loop.hasTLS && last.certificate != certificate
        {
            if last.certificate == certificate, last.isVersion10 != raw.isVersion11 {
                note = last.note
            }
            context = nil
        }
        let length = try loop.gate.check(raw, like: context)
        let current =
            context
            ?? RequestContext(
                headers: raw.headers, peerAddress: peerAddress, contentLength: length,
                certificate: certificate, isVersion10: !raw.isVersion11, peerUser: peerUser)
        if let note { current.note = note }
        if context == nil, raw.hasPlainPath, raw.fieldSizeBytes <= 2 << 10 { context = current }
        let target = raw.hasPlainPath ? target : raw.absoluteTarget?.rest ?? target
        return HTTPRequestHead(method: raw.knownMethod, target: target, context: current)
    }

    /// Larger bodies and answers are *large*. They must leave memory for the others.
    static let maxSmallBytes = 128 * 1024
    /// The largest `ConnectionHandle.trailerBytes`.
    private static let trailerLimit = 1024

    /// Refuses a request without using its body. A client that waits for `100 Continue` gets the
    /// answer immediately. Other clients first send the whole body. If the connection were closed
    /// before the end of the body, they might not see the answer. So their body is read and
    /// discarded, up to a limit.
    private func reject(_ head: HTTPRequestHead, with response: HTTPResponse) -> Bool {
        let length = head.contentLength ?? 0
        if head.headers.contains("expect") || length > loop.configuration.drainLimitBytes {
            return answer(response)
        }
        stage = .discarding(response)
        progress.bodyBegan(now: loop.now)
        return true
    }

    private func bodyCompleted(_ request: HTTPRequest) -> Bool {
        // Trailer fields use the memory that libmicrohttpd needs for the head of the answer. The
        // request must not be run if its answer cannot be sent.
        if request.head.contentLength == nil, handle?.trailerBytes ?? 0 > Connection.trailerLimit {
            request.receiver?.abandon()
            stage = .answered
            refuseAndEnd(.headersTooLarge)
            return false
        }
        if loop.phase.refusesRequests {
            request.receiver?.abandon()
            return answer(refuse(.stopping, head: request.head))
        }
        stage = .handling
        let number = exchange.withLock { $0.begin() }
        var direct = loop.handler.handle(request, HTTPExchange(connection: self, number: number))
        exchange.withLock { $0.handlerReturned(&direct) }
        if let response = consume direct {
            return answer(response)
        }
        loop.waiting += 1
        suspend()
        if !isWatched { watchForHangup() }
        if peer != .open { peerLeft() }
        return true
    }

    func resumeLater(flush: Bool) {
        loop.enqueue(self, flush: flush)
    }

    private func suspend() {
        precondition(!isSuspended)
        markSuspended()
        loop.suspended += 1
        handle?.suspend()
    }

    func markSuspended() {
        assert(suspension == .none, "only a running connection is suspended")
        suspension = .new
        // A stream is suspended when the client has caught up with it.
        progress.answerStart = nil
    }
}
