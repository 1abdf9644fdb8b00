private import CMicroHTTPD
private import Glibc

/// An HTTP server of libmicrohttpd. The library calls it a daemon. The daemon has no thread of its
/// own: the event loop calls `run`.
///
/// Only this file and `ReplyPool` call the library.
/// The library's callbacks are also in this file. They call
/// `EventLoop` and `Connection`, on the thread that called `run`, `add` or `stop`.
struct Daemon {
    private let daemon: OpaquePointer

    /// - Parameters:
    ///   - socket: A listening socket. The daemon closes it.
    ///   - connectionLimit: The largest number of connections. More connections wait in the
    ///     socket's backlog.
    ///   - idleTimeoutSeconds: After this time without traffic, a connection is closed, unless it
    ///     is suspended.
    ///   - loop: The loop that the callbacks call. It must exist as long as the daemon.
    init?(
        socket: Int32, connectionLimit: Int, idleTimeoutSeconds: Int, loop: EventLoop
    ) {
        var settings = CMicroHTTPDSettings()
        settings.listenSocket = socket
        settings.connectionLimit = UInt32(clamping: connectionLimit)
        settings.timeoutSeconds = UInt32(clamping: idleTimeoutSeconds)
        settings.memoryLimitBytes = Daemon.memoryBytes(forHead: loop.configuration.headLimitBytes)
        settings.strictness = Daemon.keepsLayout ? 0 : 1
        settings.access = accessHandlerCallback
        settings.completed = requestCompletedCallback
        settings.connection = connectionNotifyCallback
        settings.target = requestLineCallback
        settings.unescape = skipUnescapeCallback
        settings.hasTLS = loop.hasTLS
        settings.context = Unmanaged.passUnretained(loop).toOpaque()
        guard let daemon = CMicroHTTPDStart(&settings) else { return nil }
        self.daemon = daemon
    }

    /// How much memory libmicrohttpd has for each connection. By default, it needs 16 KiB for the head
    /// of a request and a copy of its cookies, 7 KiB for a list of 100 fields, and 8 KiB for the
    /// head of the answer, which may repeat the target in `Location`. With less memory, the library
    /// would send its own error message, or nothing. With more memory, the library would be slower:
    /// after each request, it fills the whole memory with zeros.
    private static func memoryBytes(forHead limit: Int) -> Int {
        max(2 * limit, limit * 3 / 2 + 8 * 1024)
    }

    static var libraryVersion: String { String(cString: MHD_get_version()) }

    /// Whether version 0.9 of libmicrohttpd is loaded; see `FramingCheck.keepsLayout`. This property
    /// asks the loaded library, because the version in the header file may differ.
    static var keepsLayout: Bool { libraryVersion.hasPrefix("0.9.") }

    /// This descriptor is readable when `run` has something to do.
    var pollDescriptor: Int32 { CMicroHTTPDEpollDescriptor(daemon) }

    /// Milliseconds until `run` must be called even if nothing happens; nil if there is no limit.
    var timeoutMilliseconds: Int? {
        var timeout: UInt64 = 0
        return MHD_get_timeout(daemon, &timeout) == .YES ? Int(clamping: timeout) : nil
    }

    func run() {
        // This call fails only if the daemon is shut down or its epoll descriptor is broken.
        // Neither can be repaired here, so the result is ignored.
        _ = MHD_run(daemon)
    }

    /// Gives libmicrohttpd the socket of a client that is already connected.
    ///
    /// - Returns: False if the library has refused and closed the socket.
    func add(_ socket: Int32) -> Bool {
        withAddress(of: socket, by: getpeername) {
            MHD_add_connection(daemon, socket, $0, $1) == .YES
        }
    }

    /// Closes the listening socket. First accepts the clients that are already connected, because
    /// they may have sent a request, and would not learn what has happened to it.
    func stopListening() {
        let listener = MHD_quiesce_daemon(daemon)
        guard listener >= 0 else { return }
        _ = fcntl(listener, F_SETFL, O_NONBLOCK)
        var waiting: [Int32] = []
        while waiting.count < SOMAXCONN, case let client = accept(listener, nil, nil), client >= 0 {
            waiting.append(client)
        }
        close(listener)
        for client in waiting { _ = add(client) }
    }

    /// Closes every connection and frees the daemon.
    ///
    /// - Precondition: No connection is suspended. Otherwise libmicrohttpd aborts the process.
    func stop() {
        MHD_stop_daemon(daemon)
    }
}

/// libmicrohttpd's pointer to a connection. Valid until the library has closed the connection.
struct ConnectionHandle: Equatable {
    fileprivate let connection: OpaquePointer

    var socket: Int32 { CMicroHTTPDSocket(connection) }

    var peerAddress: String {
        CMicroHTTPDPeer(connection).map { numericAddress(UnsafeRawPointer($0)) } ?? ""
    }

    /// The connection's session of GnuTLS; nil without TLS.
    var session: OpaquePointer? { CMicroHTTPDSession(connection).map(OpaquePointer.init) }

    /// The memory that libmicrohttpd uses for the fields after a chunked body: their text, and 64
    /// bytes for each.
    var trailerBytes: Int {
        var fields: [RawHead.Field] = []
        withUnsafeMutablePointer(to: &fields) {
            _ = MHD_get_connection_values_n(connection, .FOOTER_KIND, collectField, $0)
        }
        return fields.reduce(0) { $0 + $1.name.count + $1.value.count + 64 }
    }

    /// Makes libmicrohttpd ignore the connection until `resume` is called.
    ///
    /// - Precondition: Called on the loop's thread, and the connection is not suspended.
    func suspend() {
        MHD_suspend_connection(connection)
    }

    /// Makes libmicrohttpd free the connection in its next run, after `readBody` has failed.
    /// Otherwise version 0.9.75 frees it only when all older connections are gone.
    fileprivate func freeSoon() {
        CMicroHTTPDSetOwnTimeout(connection)
    }

    /// - Precondition: The connection is suspended, and has not been resumed yet.
    func resume() {
        MHD_resume_connection(connection)
    }

    /// Gives libmicrohttpd an answer.
    ///
    /// - Returns: False if the library refuses the answer. The connection must then be closed.
    func queue(_ response: HTTPResponse) -> Bool {
        queue(makeReply(response.body), response)
    }

    func queue(_ reply: PooledReply, status: Int) -> Bool {
        queueInLibrary(connection, UInt32(status), reply.handle) == MHD_Result.YES.rawValue
    }

    /// Gives libmicrohttpd an answer. The library reads the body from `connection` in pieces.
    func queue(_ response: HTTPResponse, bodyFrom connection: Connection) -> Bool {
        let length = response.stream?.lengthBytes
        let context = Unmanaged.passRetained(BodyReader((connection, self)))
        let reply = MHD_create_response_from_callback(
            length.map(UInt64.init) ?? .max, length == nil ? streamBlockBytes : pieceLimitBytes,
            readBody, context.toOpaque(), release)
        if reply == nil { context.release() }
        return queue(reply, response)
    }

    /// Gives libmicrohttpd only the head of an answer whose body is a stream. Used for HEAD
    /// requests.
    func queueHead(_ response: HTTPResponse) -> Bool {
        let length = response.stream?.lengthBytes
        let reply = MHD_create_response_from_callback(
            length.map(UInt64.init) ?? .max, 1, readBody, nil, nil)
        // For HEAD, libmicrohttpd sends no body. But if the length is unknown, it still sends the
        // last chunk. The client would read this chunk as the beginning of the next answer. So the
        // connection is closed after the head.
        if length == nil, let reply { CMicroHTTPDEndByClosing(reply) }
        return queue(reply, response)
    }

    private func queue(_ reply: OpaquePointer?, _ response: HTTPResponse) -> Bool {
        guard let reply else { return false }
        defer { MHD_destroy_response(reply) }
        response.headers.forEachField { name, value in
            MHD_add_response_header(reply, name.baseAddress, value.baseAddress)
        }
        if response.status == 304 { CMicroHTTPDOmitLength(reply) }
        if response.closesConnection {
            MHD_add_response_header(reply, "Connection", "close")
        }
        return queueInLibrary(connection, UInt32(response.status), reply) == MHD_Result.YES.rawValue
    }

    /// The head of the request that is being handled.
    func head(
        method: UnsafePointer<CChar>, version: UnsafePointer<CChar>, target: [UInt8],
        targetAddress: UInt, reusing fields: consuming [RawHead.Field]
    ) -> RawHead {
        fields.removeAll(keepingCapacity: true)
        var head = RawHead(
            method: buffer(method), target: target, targetAddress: targetAddress,
            version: buffer(version), fields: fields, sizeBytes: CMicroHTTPDHeadSize(connection))
        withUnsafeMutablePointer(to: &head.fields) { fields in
            _ = MHD_get_connection_values_n(
                connection, .HEADER_KIND, collectField, UnsafeMutableRawPointer(fields))
        }
        return head
    }
}

/// The text for a status in the status line, such as `Not Found`.
func reasonPhrase(_ status: Int) -> String {
    MHD_get_reason_phrase_for(UInt32(status)).map { String(cString: $0) } ?? ""
}

/// Bodies of up to this size are copied. Copying such a small body costs less than keeping its
/// array until it is sent.
private let copiedBodyLimit = 2048

private func makeReply(_ body: [UInt8]) -> OpaquePointer? {
    if body.count <= copiedBodyLimit {
        return body.withUnsafeBytes { bytes in
            // libmicrohttpd copies the bytes immediately. It never writes to them, although the
            // type allows it.
            MHD_create_response_from_buffer(
                bytes.count, UnsafeMutableRawPointer(mutating: bytes.baseAddress),
                .RESPMEM_MUST_COPY)
        }
    }
    // libmicrohttpd keeps a pointer to the bytes. They stay in the same place as long as the array
    // exists and is not changed. `Retained` ensures this.
    let owner = Retained(body)
    let context = Unmanaged.passRetained(owner)
    let reply = owner.value.withUnsafeBytes { bytes in
        MHD_create_response_from_buffer_with_free_callback_cls(
            bytes.count, UnsafeMutableRawPointer(mutating: bytes.baseAddress), release,
            context.toOpaque())
    }
    if reply == nil { context.release() }
    return reply
}

/// The size of libmicrohttpd's buffer for a body that has no known length and is not chunked. Only
/// HTTP/1.0 needs this buffer.
private let streamBlockBytes = 1024

/// The largest piece of a stream that libmicrohttpd gets in one call. It is small, because the
/// library needs memory for the piece, and never gives this memory back to the system.
private let pieceLimitBytes = 8 * 1024

/// The context of the callback `readBody`: the connection and its handle.
private typealias BodyReader = Retained<(connection: Connection, handle: ConnectionHandle)>

private func readBody(
    _ context: UnsafeMutableRawPointer?, _ position: UInt64, _ buffer: UnsafeMutablePointer<CChar>?,
    _ size: Int
) -> Int {
    guard let context, let buffer else { return -2 }
    let (connection, handle) = Unmanaged<BodyReader>.fromOpaque(context).takeUnretainedValue().value
    guard connection.handle == handle else {
        // The connection has left the library.
        handle.freeSoon()
        return -2
    }
    connection.loop.idleTurns = 0
    let destination = UnsafeMutableRawBufferPointer(
        start: buffer, count: min(size, pieceLimitBytes))
    switch connection.readBody(into: destination) {
    case .bytes(let count): return count
    // `Connection.readBody` has suspended the connection. Otherwise libmicrohttpd would call this
    // function again immediately.
    case .drained: return 0
    // -1 is MHD_CONTENT_READER_END_OF_STREAM, and -2 is MHD_CONTENT_READER_END_WITH_ERROR. Swift
    // cannot import these constants.
    case .end: return -1
    case .closed:
        handle.freeSoon()
        return -2
    }
}

/// A value that libmicrohttpd keeps until it calls `release`.
private final class Retained<Value> {
    let value: Value

    init(_ value: Value) {
        self.value = value
    }
}

private func release(_ context: UnsafeMutableRawPointer?) {
    guard let context else { return }
    Unmanaged<AnyObject>.fromOpaque(context).release()
}

private func buffer(
    _ string: UnsafePointer<CChar>, count: Int? = nil
) -> UnsafeBufferPointer<UInt8> {
    let start = UnsafeRawPointer(string).assumingMemoryBound(to: UInt8.self)
    return UnsafeBufferPointer(start: start, count: count ?? strlen(string))
}

private func collectField(
    _ context: UnsafeMutableRawPointer?, _ kind: MHD_ValueKind, _ name: UnsafePointer<CChar>?,
    _ nameSize: Int, _ value: UnsafePointer<CChar>?, _ valueSize: Int
) -> MHD_Result {
    guard let context, let name, let value else { return .YES }
    let fields = context.assumingMemoryBound(to: [RawHead.Field].self)
    fields.pointee.append(
        RawHead.Field(
            name: buffer(name, count: nameSize), value: buffer(value, count: valueSize)))
    return .YES
}

/// Called when a socket has been accepted, and when it is closed. The first call retains the
/// connection object, the second releases it.
private func connectionNotifyCallback(
    _ context: UnsafeMutableRawPointer?, _ connection: OpaquePointer?,
    _ socketContext: UnsafeMutablePointer<UnsafeMutableRawPointer?>?,
    _ code: MHD_ConnectionNotificationCode
) {
    guard let context, let connection, let socketContext else { return }
    let loop = Unmanaged<EventLoop>.fromOpaque(context).takeUnretainedValue()
    switch code {
    case .CONNECTION_NOTIFY_STARTED:
        let opened = loop.connectionOpened(ConnectionHandle(connection: connection))
        socketContext.pointee = Unmanaged.passRetained(opened).toOpaque()
    case .CONNECTION_NOTIFY_CLOSED:
        guard let pointer = socketContext.pointee else { return }
        socketContext.pointee = nil
        let closed = Unmanaged<Connection>.fromOpaque(pointer).takeRetainedValue()
        if closed.handle?.connection == connection { loop.connectionClosed(closed) }
    @unknown default:
        break
    }
}

/// Called when a request line is complete. `target` is still as the client sent it. The library
/// passes the returned pointer to `accessHandlerCallback` and `requestCompletedCallback`, as
/// `request.pointee`.
private func requestLineCallback(
    _ context: UnsafeMutableRawPointer?, _ target: UnsafePointer<CChar>?,
    _ connection: OpaquePointer?
) -> UnsafeMutableRawPointer? {
    guard let connection, let pointer = CMicroHTTPDSocketContext(connection) else { return nil }
    let current = Unmanaged<Connection>.fromOpaque(pointer).takeUnretainedValue()
    if let target {
        let bytes = buffer(target)
        current.requestLineRead(target: bytes)
        hideQuery(in: bytes)
    }
    return pointer
}

/// Prevents libmicrohttpd from parsing the query. For a thousand parameters, the library would need
/// more memory than a connection has. Our code does not use the parameters that the library parses.
private func hideQuery(in target: UnsafeBufferPointer<UInt8>) {
    guard let mark = target.questionMark, mark + 1 < target.count else {
        return
    }
    // libmicrohttpd has already found the question mark, and now sees an empty query after it. It
    // is safe to change the library's buffer here, because the library itself writes to the same
    // place next.
    UnsafeMutablePointer(mutating: target.baseAddress)?[mark + 1] = 0
}

/// Called when libmicrohttpd itself refuses a request, and wants to send an HTML page.
///
/// The library has no callback for this. But it queues the page with its own public function
/// `MHD_queue_response`, and the dynamic linker prefers a function of the same name in the
/// executable. A library that was linked with `-Bsymbolic` does not call this function, and sends
/// its page.
///
/// This function sends our answer and shuts the socket down. It then queues the page, which the
/// library cannot send any more. It must not return `MHD_NO` instead: the library would free the
/// connection's memory at once, and the parser of version 0.9.75 would go on using it.
@_cdecl("MHD_queue_response")
public func libraryRefuses(
    _ connection: OpaquePointer, _ status: UInt32, _ page: OpaquePointer
) -> UInt32 {
    if let pointer = CMicroHTTPDSocketContext(connection) {
        let current = Unmanaged<Connection>.fromOpaque(pointer).takeUnretainedValue()
        if current.handle?.connection == connection {
            current.refuseAndEnd(HTTPRefusal(ofLibrary: Int(status)))
        }
    }
    return queueInLibrary(connection, status, page)
}

private typealias QueueResponse = @convention(c) (OpaquePointer, UInt32, OpaquePointer) -> UInt32

/// The library's own `MHD_queue_response`; see `libraryRefuses`.
private let queueInLibrary: QueueResponse = {
    let next = UnsafeMutableRawPointer(bitPattern: -1)  // RTLD_NEXT
    guard let function = dlsym(next, "MHD_queue_response") else {
        preconditionFailure("libmicrohttpd must be a shared library")
    }
    return unsafeBitCast(function, to: QueueResponse.self)
}()

/// Called to decode percent-encoded text. Leaves the text as it is, because the handler decodes the
/// target itself.
private func skipUnescapeCallback(
    _ context: UnsafeMutableRawPointer?, _ connection: OpaquePointer?,
    _ text: UnsafeMutablePointer<CChar>?
) -> Int {
    text.map { strlen($0) } ?? 0
}

private func accessHandlerCallback(
    _ context: UnsafeMutableRawPointer?, _ connection: OpaquePointer?,
    _ url: UnsafePointer<CChar>?, _ method: UnsafePointer<CChar>?,
    _ version: UnsafePointer<CChar>?, _ upload: UnsafePointer<CChar>?,
    _ uploadSize: UnsafeMutablePointer<Int>?,
    _ request: UnsafeMutablePointer<UnsafeMutableRawPointer?>?
) -> MHD_Result {
    guard let pointer = request?.pointee, let connection, let method, let version, let uploadSize
    else { return .NO }
    let current = Unmanaged<Connection>.fromOpaque(pointer).takeUnretainedValue()
    guard current.handle?.connection == connection else { return .NO }
    current.loop.idleTurns = 0
    if uploadSize.pointee > 0, let upload {
        let bytes = UnsafeRawBufferPointer(start: upload, count: uploadSize.pointee)
        uploadSize.pointee = 0
        return current.receive(bytes) ? .YES : .NO
    }
    return current.advanceRequest(method: method, version: version) ? .YES : .NO
}

private func requestCompletedCallback(
    _ context: UnsafeMutableRawPointer?, _ connection: OpaquePointer?,
    _ request: UnsafeMutablePointer<UnsafeMutableRawPointer?>?,
    _ code: MHD_RequestTerminationCode
) {
    guard let pointer = request?.pointee, let connection else { return }
    request?.pointee = nil
    let current = Unmanaged<Connection>.fromOpaque(pointer).takeUnretainedValue()
    current.loop.idleTurns = 0
    guard current.handle?.connection == connection else { return }
    if let grant = current.grant.take(), code != .REQUEST_TERMINATED_COMPLETED_OK {
        grant.revokeIfUnsent(on: current.socket)
    }
    if let reply = current.pooledReply.take(), code == .REQUEST_TERMINATED_COMPLETED_OK {
        current.loop.replies?.giveBack(reply)
    }
    current.requestEnded()
}
