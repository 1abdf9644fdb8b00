internal import CProcess
internal import Glibc
internal import Synchronization
internal import TLS

/// An event loop of a server: a thread that runs libmicrohttpd. It waits until a socket is ready
/// or a request has an answer. It also closes the connections of clients that are too slow.
///
/// `@unchecked Sendable` is correct: after `start`, the variables belong to the loop's thread.
/// Other threads use only constants and the methods under "From any thread".
final class EventLoop: @unchecked Sendable {
    let configuration: HTTPServerConfiguration
    let handler: any HTTPHandler
    let gate: FramingCheck
    let counters: ServerCounters
    let hasTLS: Bool

    /// The monotonic clock in nanoseconds, read once in each turn of the loop.
    private(set) var now = monotonicNanoseconds()
    private(set) var phase: LoopPhase = .running
    /// How many requests wait for their answers.
    var waiting = 0 {
        didSet { counters.waiting.add(waiting - oldValue, ordering: .relaxed) }
    }
    /// How many connections libmicrohttpd has suspended: it neither reads from them nor sends to
    /// them until they are resumed. They wait for an answer, for more of a stream, or for capacity for
    /// a request's body.
    var suspended = 0
    /// How many connections our code serves without libmicrohttpd; see `Connection+Outside.swift`.
    var outside = 0 {
        didSet { counters.outside.add(outside - oldValue, ordering: .relaxed) }
    }

    private var daemon: Daemon?
    private var thread: pthread_t?
    /// The loop's thread once it runs. That can be before `start` has set `thread`.
    private var owner: pthread_t?
    /// Every open connection is in `active` or in `settled`. The connections in `active` are
    /// inspected once a second. Those in `settled` have been suspended for more than a second, and
    /// need no inspection.
    private var active = ConnectionList()
    private var settled = ConnectionList()
    private var sweep = InspectionSchedule()
    private var admission: ConnectionLimiter
    /// Nil without TLS, and after the listening socket is closed.
    private var backlog: AcceptQueue?
    /// How many of `ServerCounters.evictionRequests` this loop has made or handled.
    private var seenEvictionRequests = 0
    /// libmicrohttpd frees a session of GnuTLS after it has called `connectionClosed`. Our objects
    /// for these sessions must exist until then, so they stay here until the library's run has
    /// ended.
    private var closedSessions: [TLSSession] = []
    /// The memory into which connections with TLS read; see `ReadAhead`.
    let scratch = UnsafeMutableRawBufferPointer.allocate(
        byteCount: ReadAhead.capacity, alignment: 1)
    /// The connections that libmicrohttpd should read again in its next run; see `expectRead`.
    private var readers: [Connection] = []
    /// The number of libmicrohttpd's current or last run.
    private var libraryRun: UInt64 = 0
    let hangups = HangupPoller()
    /// When the loop last asked which clients have disconnected.
    private(set) var hangupsSeenAt = Uptime.now
    /// The memory for the fields of the next `RawHead`.
    var spareFields: [RawHead.Field] = []
    /// Nil if each answer gets a new object of the library.
    let replies: ReplyPool?
    /// A socket that is not connected. When a connection leaves libmicrohttpd (see
    /// `Connection+Outside.swift`), the library's descriptor is changed to refer to this socket. So
    /// when the library closes its descriptor, the client stays connected.
    private let deadSocket = socket(
        AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
    /// Whether libmicrohttpd must run before the loop sleeps, although it does not ask for
    /// it. It must close descriptors that refer to `deadSocket`, or continue connections with TLS.
    var mustRun = false
    /// How many descriptors refer to `deadSocket`, until libmicrohttpd's next turn closes them.
    private var deadDescriptors = 0
    /// Connections whose answers our code has sent without libmicrohttpd. They are given back to
    /// the library in the next turn of the loop.
    var returning: [Connection] = []
    /// Connections that were given back to libmicrohttpd, but for which it has not called
    /// `connectionOpened` yet. Version 0.9 of the library calls `connectionOpened` immediately.
    /// Version 1.0 calls it in its next run.
    ///
    /// The key is the socket's descriptor. The system can use the same number for another socket
    /// later, so `identity` is compared too.
    private var handedOver: [Int32: (connection: Connection, identity: UInt64?)] = [:]

    /// Other threads write to this descriptor to wake the loop.
    private let wakeDescriptor = aviary_wake_descriptor()
    private let isWakeUpPending = Atomic(false)
    private let isFlushDue = Atomic(false)
    private let isStopRequested = Atomic(false)
    private let answered = Mutex<[Connection]>([])
    /// The connections that are being resumed. This array is swapped with the one in `answered`, so
    /// that both keep their memory.
    private var batch: [Connection] = []
    /// Before this time, the loop sends answers only if there are no requests to read; see
    /// `resumeAnswered`.
    private var resumeDeadline: UInt64 = 0
    /// How often libmicrohttpd has run and asked for another run, without calling our code.
    var idleTurns = 0
    /// The time since which libmicrohttpd has had work without a pause; nil if it has none.
    private var busySince: UInt64?

    init(
        configuration: HTTPServerConfiguration, handler: any HTTPHandler, counters: ServerCounters
    ) throws(HTTPServerError) {
        self.configuration = configuration
        self.handler = handler
        self.counters = counters
        hasTLS = configuration.tls != nil
        replies = ReplyPool(configuration)
        admission = ConnectionLimiter(configuration, counters)
        gate = FramingCheck(
            limits: (configuration.headLimitBytes, configuration.headerFieldLimit),
            keepsLayout: Daemon.keepsLayout)
        guard wakeDescriptor >= 0, deadSocket >= 0, hangups.descriptor >= 0 else {
            throw .cannotStart(reason: systemError())
        }
    }

    deinit {
        for descriptor in [wakeDescriptor, deadSocket] { close(descriptor) }
        scratch.deallocate()
    }

    /// Starts the thread. From now on, the listening socket belongs to this loop, which closes it.
    func start(socket: Int32) throws(HTTPServerError) {
        let seconds = Int(configuration.idleTimeout.components.seconds)
        guard
            let daemon = Daemon(
                socket: socket, connectionLimit: counters.connectionLimit + 2 * admission.capacity,
                idleTimeoutSeconds: max(1, seconds), loop: self)
        else {
            close(socket)
            throw .cannotStart(reason: "libmicrohttpd \(Daemon.libraryVersion) does not start")
        }
        self.daemon = daemon
        if hasTLS { backlog = AcceptQueue(of: socket, counters) }
        var thread = pthread_t()
        // The thread releases this reference.
        let context = Unmanaged.passRetained(self)
        let code = pthread_create(&thread, nil, runEventLoop, context.toOpaque())
        guard code == 0 else {
            context.release()
            daemon.stop()
            self.daemon = nil
            throw .cannotStart(reason: String(cString: strerror(code)))
        }
        self.thread = thread
    }

    // MARK: From any thread

    /// Traps in a debug build unless the loop's thread calls it.
    @inline(__always) func assertOnLoop() {
        assert(owner == pthread_self(), "only the loop's thread may use its connections")
    }

    /// Tells the loop to resume a connection. If `flush` is false, the loop may resume it only
    /// after the next call of `flush()`.
    func enqueue(_ connection: Connection, flush: Bool) {
        answered.withLock { $0.append(connection) }
        // After `HTTPServer.stop` has begun, `HTTPServer.flush` does nothing. So wake the loop
        // here.
        if flush || isStopRequested.load(ordering: .acquiring) {
            wake()
        } else {
            isFlushDue.store(true, ordering: .releasing)
        }
    }

    /// Sends the answers that were queued without a flush.
    func flush() {
        if isFlushDue.exchange(false, ordering: .acquiringAndReleasing) { wake() }
    }

    /// Wakes the loop. Does nothing while an earlier wake-up is pending.
    func wake() {
        if isWakeUpPending.exchange(true, ordering: .acquiringAndReleasing) { return }
        var one: UInt64 = 1
        write(wakeDescriptor, &one, MemoryLayout<UInt64>.size)
    }

    /// Tells the thread to end.
    func stop() {
        isStopRequested.store(true, ordering: .releasing)
        wake()
    }

    /// Waits until the thread has ended. Called once, after `stop`.
    func join() {
        if let thread { pthread_join(thread, nil) }
    }

    // MARK: Called by libmicrohttpd, through `Daemon.swift`

    /// Called when a client has connected, and when libmicrohttpd has accepted a connection that
    /// was given back to it.
    func connectionOpened(_ handle: ConnectionHandle) -> Connection {
        assertOnLoop()
        idleTurns = 0
        if !handedOver.isEmpty, let known = handedOver[handle.socket],
            known.identity == socketIdentity(handle.socket)
        {
            handedOver[handle.socket] = nil
            known.connection.handle = handle
            return known.connection
        }
        counters.connections.add(1, ordering: .relaxed)
        let connection = Connection(handle, loop: self)
        if backlog?.shouldShed(handle.socket) == true {
            // A surplus connection takes no place from others.
            connection.surplus = .busy
            connection.shutDown()
            discardReceived(handle.socket)
            active.insert(connection)
            return connection
        }
        if let replaced = admission.admit(connection, evictIdleConnection: evictOrAskOtherLoop) {
            replaced.shutDown()
            // If it is suspended, a busy loop would notice its end only after up to a second.
            replaced.hungUp(isBroken: true)
        }
        if isReservedDescriptor(handle.socket) { connection.shutDown() }
        active.insert(connection)
        if let session = handle.session, let profile = configuration.tls {
            connection.setTLSSession(TLSSession(session, profile, members: configuration.memberTLS))
        }
        return connection
    }

    /// Like `evictIdleConnection`. If this loop has no idle connection, asks the other loops to
    /// close one. That is too late for this client, but frees a slot for its next attempt.
    private func evictOrAskOtherLoop() -> Bool {
        if evictIdleConnection() { return true }
        counters.evictionRequests.add(1, ordering: .relaxed)
        seenEvictionRequests += 1
        return false
    }

    /// Closes an idle connection, so that idle clients do not prevent others from connecting. This
    /// method takes a random sample of the connections, and closes the one that has been idle the
    /// longest. That connection must have been idle for more than a second, and must not be spared.
    ///
    /// - Returns: False if no connection of the sample can be closed.
    private func evictIdleConnection() -> Bool {
        let all = active.connections
        guard let start = all.indices.randomElement() else { return false }
        let few = (all[start...].prefix(64) + all[..<start].suffix(64)).filter {
            $0.isIdle && !$0.isClosing && $0.surplus == nil && $0.sparedUntil == 0
                && now > $0.progress.idleSince + 1_000_000_000
        }
        guard let longest = few.min(by: { $0.progress.idleSince < $1.progress.idleSince })
        else { return false }
        longest.shutDown()
        return true
    }

    /// Called before the socket is closed.
    func connectionClosed(_ connection: Connection) {
        assertOnLoop()
        counters.connections.subtract(1, ordering: .relaxed)
        connection.requestEnded()
        remove(connection)
        hangups.forget(connection)
        admission.release(connection)
        connection.endIdleExtension()
        guard let tls = connection.tls.take() else { return }
        closedSessions.append(tls)
        if let refusal = tls.refusal {
            handler.certificateRefused(from: connection.peerAddress, reason: refusal.description)
        }
    }

    // MARK: Called by connections, on the loop's thread

    /// Stops inspecting a connection.
    func stopInspecting(_ connection: Connection) {
        assertOnLoop()
        assert(connection.suspension == .seen, "a connection settles at its second inspection")
        active.remove(connection)
        settled.insert(connection)
    }

    func resumeInspecting(_ connection: Connection) {
        assertOnLoop()
        assert(connection.suspension == .settled, "the other connections are active")
        settled.remove(connection)
        active.insert(connection)
    }

    /// Called when a read has left bytes in the connection's `readAhead`. No event of the socket
    /// reports these bytes. So the loop stays awake until libmicrohttpd has had a run without such a
    /// read, and then resumes the connection if it still waits for them.
    func expectRead(of connection: Connection) {
        assertOnLoop()
        if connection.lastReadRun == nil { readers.append(connection) }
        connection.lastReadRun = libraryRun
    }

    private func resumeStalledReaders() {
        readers.removeAll { connection in
            let hasBytes = connection.readAheadCount > 0
            if hasBytes, connection.lastReadRun == libraryRun { return false }
            connection.lastReadRun = nil
            if hasBytes { connection.resumeStalledTLSRead() }
            return true
        }
    }

    private func remove(_ connection: Connection) {
        if connection.suspension == .settled {
            settled.remove(connection)
        } else {
            active.remove(connection)
        }
    }

    // MARK: Called by connections outside libmicrohttpd

    /// Makes `descriptor` refer to `deadSocket` instead of a client's socket.
    ///
    /// - Returns: False if the system has refused the change.
    func replaceByDeadSocket(_ descriptor: Int32) -> Bool {
        assertOnLoop()
        let isReplaced = aviary_replace_descriptor(descriptor, deadSocket) == descriptor
        guard isReplaced else { return false }
        mustRun = true
        deadDescriptors += 1
        return true
    }

    /// Whether another connection may leave libmicrohttpd before its next turn. Until this turn, the
    /// connection has two descriptors.
    var hasSpareDescriptor: Bool {
        deadDescriptors < HTTPServer.leavingDescriptors / configuration.loops
    }

    /// Closes a connection that our code serves without libmicrohttpd.
    func closeDetached(_ connection: Connection) {
        assertOnLoop()
        outside -= 1
        connectionClosed(connection)
        shutdown(connection.socket, Int32(SHUT_RDWR))
        close(connection.socket)
    }
}

// MARK: - The loop

extension EventLoop {
    fileprivate func run() {
        owner = pthread_self()
        guard let daemon else { return }
        let sockets = daemon.pollDescriptor
        repeat {
            let isIdle = wait(
                for: sockets, daemon, until: min(phase.nextCheckTime(now), sweep.next))
            now = monotonicNanoseconds()
            if isStopRequested.load(ordering: .acquiring) { advanceShutdown(daemon) }
            if isIdle || phase.endsConnections || now >= resumeDeadline { resumeAnswered() }
            reattachConnections(to: daemon)
            if backlog?.isStale == true, let next = backlog?.closeStaleConnections() {
                _ = daemon.add(next)
            }
            runLibraryOnce(daemon)
            if now >= sweep.next { inspectConnections(daemon) }
            if let busySince, now >= busySince + EventLoop.maxSpinNanoseconds { endStalledChunks() }
        } while !isFinished
        for connection in active.connections + settled.connections where connection.isOutside {
            closeDetached(connection)
        }
        daemon.stop()
        self.daemon = nil
    }

    /// Enters each phase of a stop that is due.
    private func advanceShutdown(_ daemon: Daemon) {
        if case .running = phase {
            phase = .draining(until: now + nanoseconds(configuration.drainTime))
            backlog = nil
            daemon.stopListening()
            runLibraryOnce(daemon)
        }
        if case .draining(let end) = phase,
            now >= end || !active.connections.contains(where: \.isInUse)
        {
            phase = .stopping(until: now + nanoseconds(configuration.stopGrace))
            cancelAll(isLast: false)
        }
        if case .stopping(let end) = phase, now >= end {
            phase = .overdue
            cancelAll(isLast: true)
        }
    }

    /// Whether the thread may end. libmicrohttpd cannot stop while a connection is suspended.
    private var isFinished: Bool {
        switch phase {
        case .running, .draining: false
        case .stopping:
            suspended == 0 && outside == 0 && !active.connections.contains(where: \.isBusy)
        case .overdue: suspended == 0
        }
    }

    /// Called while libmicrohttpd asks for one turn after another. Perhaps the head of a chunk does
    /// not fit into its buffer, see `wait`. Each turn searches all such buffers again, so thousands of
    /// such connections would delay all other clients. The library does not tell which ones they are.
    private func endStalledChunks() {
        busySince = now
        for connection in active.connections {
            connection.endIfStuckInChunk(silentSince: now - EventLoop.maxSpinNanoseconds)
        }
    }

    private func cancelAll(isLast: Bool) {
        for connection in active.connections + settled.connections {
            connection.cancel(isLast: isLast)
        }
    }

    /// Sleeps until a socket is ready, another thread calls `wake`, libmicrohttpd has something to
    /// do, or `time` is reached.
    ///
    /// - Returns: Whether the library has nothing to read or write.
    private func wait(for sockets: Int32, _ daemon: Daemon, until time: UInt64) -> Bool {
        let limit = now < time ? Int((time - now) / 1_000_000) + 1 : 0
        let wanted = daemon.timeoutMilliseconds ?? limit
        if wanted > 0 { idleTurns = 0 }
        busySince = wanted > 0 ? nil : busySince ?? now
        // If the head of a chunk does not fit into its buffer, libmicrohttpd 0.9.75 asks for
        // one turn after another, although it can do nothing until the connection is closed.
        if wanted == 0, idleTurns < EventLoop.maxIdleTurns { return false }
        // If the last turn of the loop has not called `resumeAnswered`, answers may still be
        // queued, and a wake-up is pending. The loop must not sleep then.
        let hasWork = isWakeUpPending.load(ordering: .acquiring) || mustRun || !readers.isEmpty
        let timeout = hasWork ? 0 : min(limit, max(1, wanted))
        var descriptors = (
            pollfd(fd: sockets, events: Int16(POLLIN), revents: 0),
            pollfd(fd: wakeDescriptor, events: Int16(POLLIN), revents: 0),
            pollfd(fd: hangups.descriptor, events: Int16(POLLIN), revents: 0)
        )
        withUnsafeMutablePointer(to: &descriptors) { all in
            _ = all.withMemoryRebound(to: pollfd.self, capacity: 3) {
                poll($0, 3, Int32(clamping: timeout))
            }
        }
        if descriptors.1.revents != 0 {
            var count: UInt64 = 0
            read(wakeDescriptor, &count, MemoryLayout<UInt64>.size)
        }
        if descriptors.2.revents != 0 { hangups.dispatchEvents() }
        hangupsSeenAt = .now
        return descriptors.0.revents == 0
    }

    private func inspectConnections(_ daemon: Daemon) {
        // While libmicrohttpd has something to do, `wait` does not call `dispatchEvents`. So call
        // it here.
        hangups.dispatchEvents()
        let range = sweep.nextBatch(of: active.connections.count, now: now)
        for connection in Array(active.connections[range]) { connection.checkTimeouts() }
        let requests = counters.evictionRequests.load(ordering: .relaxed)
        for _ in exchange(&seenEvictionRequests, with: requests)..<requests {
            guard evictIdleConnection() else { break }
        }
        reattachConnections(to: daemon)
        // libmicrohttpd must also run to report the connections that were given back to it.
        if mustRun || !handedOver.isEmpty { runLibraryOnce(daemon) }
    }

    /// Runs libmicrohttpd. If a connection is still in `handedOver` afterwards, the library has
    /// closed it without calling `connectionOpened`. Such connections are removed.
    private func runLibraryOnce(_ daemon: Daemon) {
        idleTurns += 1
        libraryRun += 1
        mustRun = false
        daemon.run()
        resumeStalledReaders()
        deadDescriptors = 0
        closedSessions.removeAll()
        if handedOver.isEmpty { return }
        let lost = handedOver.values
        handedOver = [:]
        for known in lost { connectionClosed(known.connection) }
    }

    /// Gives the connections in `returning` back to libmicrohttpd, which reads their next requests.
    private func reattachConnections(to daemon: Daemon) {
        for connection in returning {
            let socket = connection.socket
            handedOver[socket] = (connection, socketIdentity(socket))
            outside -= 1
            if daemon.add(socket) { continue }
            // libmicrohttpd has refused the socket and closed it. If the library has not called
            // `connectionOpened` for this socket, it does not call `connectionClosed` either. So
            // our code calls `connectionClosed`.
            if handedOver.removeValue(forKey: socket) != nil { connectionClosed(connection) }
        }
        returning.removeAll(keepingCapacity: true)
    }

    /// Resumes the connections that have answers.
    ///
    /// After a resume, libmicrohttpd goes through all suspended connections. If there are thousands
    /// of them, this takes longer than sending a few answers. So while there are also requests to
    /// read, connections are resumed less often. The library then spends only a small part of its
    /// time on suspended connections.
    private func resumeAnswered() {
        // `isWakeUpPending` is reset before the queue is emptied. Otherwise an answer that is
        // queued in between would not wake the loop.
        isWakeUpPending.store(false, ordering: .sequentiallyConsistent)
        answered.withLock { swap(&$0, &batch) }
        if batch.isEmpty { return }
        resumeDeadline =
            now + UInt64(suspended) * EventLoop.resumeCostNanoseconds * EventLoop.resumeShare
        for connection in batch { connection.resume() }
        batch.removeAll(keepingCapacity: true)
    }

    /// After this number of turns without a callback, the loop sleeps for a millisecond.
    private static let maxIdleTurns = 16
    /// In nanoseconds, see `endStalledChunks`.
    private static let maxSpinNanoseconds: UInt64 = 20_000_000
    /// How long libmicrohttpd takes for each suspended connection after a resume (measured).
    private static let resumeCostNanoseconds: UInt64 = 8
    /// libmicrohttpd spends at most 1/20 of its time on suspended connections.
    private static let resumeShare: UInt64 = 20
}

private func runEventLoop(_ context: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
    guard let context else { return nil }
    aviary_name_thread("aviary-http")
    Unmanaged<EventLoop>.fromOpaque(context).takeRetainedValue().run()
    return nil
}
