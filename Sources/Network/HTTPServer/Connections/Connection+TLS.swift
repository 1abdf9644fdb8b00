internal import CProcess
internal import Glibc
internal import Synchronization
internal import TLS

// libmicrohttpd does the TLS of a connection, but it misjudges when the socket has bytes to read.
// The methods here correct this. They also save system calls; see `ReadAhead` and `HeldRecord`.
extension Connection {
    /// After this number of reads without bytes, a handshake is suspended.
    private static let maxEmptyReads = 4

    /// Sets the session of a new connection; nil if there was no memory for it.
    func setTLSSession(_ session: TLSSession?) {
        loop.assertOnLoop()
        guard let session else { return shutDown() }
        tls = session
        session.read { [unowned self] in readForTLS(into: $0) }
        session.write { [unowned self] in writeForTLS($0) }
        setTCPNoDelay(socket)
    }

    private func writeForTLS(_ record: UnsafeRawBufferPointer) -> Int {
        loop.assertOnLoop()
        return heldRecord.send(record) { sendWithoutSignal($0, on: socket) }
    }

    /// Lets the head of a small answer wait for its body, if libmicrohttpd is sure to send one.
    ///
    /// - Precondition: `traits` describes the request that `response` answers.
    func holdHead(of response: borrowing HTTPResponse) {
        // `RevocableGrant` asks the kernel whether a part of the answer was sent.
        guard traits.getsBody, response.status != 204, response.status != 304, grant == nil else {
            return
        }
        heldRecord.holdsNext = (1...Connection.uncountedAnswerBytes).contains(response.body.count)
    }

    /// How many bytes have left the socket, but have not reached GnuTLS.
    var readAheadCount: Int { readAhead.withLock { $0.bytes.count } }

    private func readForTLS(into buffer: UnsafeMutableRawBufferPointer) -> Int {
        loop.assertOnLoop()
        let (count, hasMore) = readAhead.withLock { ahead in
            let count = ahead.read(into: buffer, scratch: loop.scratch) {
                recv(socket, $0.baseAddress, $0.count, 0)
            }
            return (count, !ahead.bytes.isEmpty)
        }
        if count > 0, !Swift.exchange(&hasReceivedBytes, with: true), isLetter(buffer[0]) {
            return refusePlainHTTP()
        }
        if hasMore { loop.expectRead(of: self) }
        guard count < 0, errno == EAGAIN, tls?.hasShakenHands == false else {
            emptyReads = 0
            return count
        }
        emptyReads += 1
        if emptyReads >= Connection.maxEmptyReads { suspendHandshake() }
        errno = EAGAIN
        return count
    }

    /// A request line begins with a letter, and a TLS record never does.
    private func isLetter(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains(byte)
    }

    /// Answers without TLS, and makes the handshake fail. The answer is not the handler's, so a client
    /// does not take it for a node's, and tries its next address.
    private func refusePlainHTTP() -> Int {
        readAhead.withLock { $0 = ReadAhead() }
        discardReceived(socket)
        var response = HTTPResponse(status: 400, body: Array(Self.plainHTTPAdvice.utf8))
        response.headers.add("Content-Type", "text/plain")
        sendAndShutDown(socket, response.serializedWithClose(), through: nil)
        errno = ECONNRESET
        return -1
    }

    /// Clients recognize the first words.
    private static let plainHTTPAdvice: String = """
        This port has TLS. Use https://, or run `aviary proxy` and send plain HTTP to its port.

        """

    /// libmicrohttpd tries an unfinished handshake again in every turn, even if no bytes have
    /// arrived. With a thousand such handshakes, it would have little time for other clients.
    private func suspendHandshake() {
        guard !awaitsHandshake, !loop.phase.refusesRequests else { return }
        if !isWatched { isWatched = loop.hangups.add(self) }
        guard isWatched else { return }
        loop.hangups.awaitBytes(self)
        awaitsHandshake = true
        loop.suspended += 1
        handle?.suspend()
    }

    /// Called when something has happened to the socket. Does nothing unless the handshake is
    /// suspended.
    func resumeHandshake() {
        loop.assertOnLoop()
        guard awaitsHandshake else { return }
        awaitsHandshake = false
        loop.hangups.ignoreBytes(self)
        loop.suspended -= 1
        loop.mustRun = true
        handle?.resume()
    }

    /// After a record without content, such as a KeyUpdate, libmicrohttpd assumes that the socket
    /// is empty. A resume makes it read again. Called once a second, and when the library has
    /// stopped reading; see `EventLoop.expectRead`.
    func resumeStalledTLSRead() {
        guard tls != nil, awaitsData, !isSuspended, !awaitsHandshake,
            readAheadCount > 0 || aviary_unread_bytes(socket) > 0
        else { return }
        handle?.suspend()
        handle?.resume()
        loop.mustRun = true
    }
}
