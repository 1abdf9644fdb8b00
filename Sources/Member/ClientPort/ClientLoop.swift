import Access
import Basics
import ClientProtocol
import Jute
import Logging
import NIOCore
import Node
import NodeCore
import PeerTransport
import Synchronization
import TLS
import Zab
import ZnodeTree

/// Connects the sockets of ZooKeeper's clients with the `ClientService`, on the replica's thread.
///
/// A read is answered without a change of thread, and a write reaches the leader in the same turn
/// of the event loop. The service gets the thread only for short times, so clients cannot keep the
/// node from talking to the other members.
final class ClientLoop: ReplicaThreadService {
    let service: ClientService
    let thread: ReplicaThread
    let closing = ClosingSockets()
    private let port: ClientPort
    private let authority: ClientPort.Authority
    /// The version of `authority` with which all connections agree.
    private var reviewedVersion: Int = -1
    /// The connections whose rights come from `authority`, with their certificates.
    private var judged: [Int: Certificate?] = [:]
    private var listeners: [ListeningSocket] = []
    private var sockets: [Int: ClientSocket] = [:]
    private var ticker: RepeatedTask?
    private var tickedAt: Milliseconds = 0
    /// While this is not nil, the service waits for its next time slice.
    private var pause: Scheduled<Void>?
    private var retry: Scheduled<Void>?
    /// How long the last time slice took.
    private var lastSlice = TimeAmount.zero
    /// When the history last allowed writes.
    private var wroteAt: Milliseconds = 0
    private var warnings: [ClientService.CloseReason: Throttle] = [:]

    private static let slice = TimeAmount.milliseconds(5)

    init(_ port: ClientPort, on thread: ReplicaThread, under authority: ClientPort.Authority) {
        self.authority = authority
        self.port = port
        self.thread = thread
        service = ClientService(
            thread.replica, options: port.settings.options, random: SystemRandomNumberGenerator())
        service.onTrouble = { [unowned self] trouble, address in
            // Unauthenticated clients can cause any number of these warnings.
            guard warnings[trouble, default: Throttle()].isDue(after: .seconds(10)) else { return }
            port.logger.warning("closing the connection of client \(address): \(trouble.rawValue)")
        }
        var logins = Throttle()
        service.onFailedLogin = { failure, address in
            guard logins.isDue(after: .seconds(10)) else { return }
            port.logger.warning("SASL of client \(address): \(failure)")
        }
        let startedAt = thread.now
        service.answerWord = { [unowned service] word in
            FourLetterWords(
                service: service, thread: thread, settings: port.settings, startedAt: startedAt
            ).answer(word)
        }
    }

    func start() -> EventLoopFuture<Void> {
        let (eventLoop, settings) = (thread.eventLoop, port.settings)
        let bound = NIOLoopBound(self, eventLoop: eventLoop)
        port.running.withLock { $0 = bound }
        let interval = TimeAmount.milliseconds(service.contactPeriod)
        ticker = eventLoop.scheduleRepeatedTask(initialDelay: interval, delay: interval) { _ in
            bound.value.tick()
        }
        let opened = [
            settings.plain.map { listen(on: $0, isSecure: false) },
            settings.secure.map { listen(on: $0, isSecure: true) },
        ]
        return .andAllSucceed(opened.compactMap(\.self), on: eventLoop)
    }

    private func listen(on address: HostPort, isSecure: Bool) -> EventLoopFuture<Void> {
        let tls = isSecure || port.settings.unifiesPorts ? port.settings.tls : nil
        let listener = ListeningSocket(
            eventLoop: thread.eventLoop, tls: tls, acceptsPlain: !isSecure, logger: port.logger
        ) { [weak self] channel in
            guard let self, ticker != nil else { throw ChannelError.ioOnClosedChannel }
            try accept(channel, certificate: tls == nil ? nil : try channel.peerCertificate())
        }
        listeners.append(listener)
        let promise = thread.eventLoop.makePromise(of: Void.self)
        listener.open(on: PeerAddress(address), attempts: 1, retryDelay: .zero) { [port] result in
            if case .success(let bound) = result {
                port.logger.info(
                    "serving ZooKeeper's clients on \(bound)\(isSecure ? ", with TLS" : "")")
            }
            promise.completeWith(result.map { _ in }.mapError { $0 })
        }
        return promise.futureResult
    }

    private func accept(_ channel: any Channel, certificate: Certificate?) throws {
        guard let remote = PeerAddress(channel.remoteAddress) else {
            throw ChannelError.unknownLocalAddress
        }
        let address = HostPort(host: remote.host, port: remote.port)
        // ACLs from ZooKeeper have Java's spelling, and those from HTTP clients have the other one.
        let spellings = Set([certificate?.subjectInJava, certificate?.subject].compactMap(\.self))
        let subjects = spellings.filter { !$0.isEmpty }.sorted()
        // For a client without a certificate, the operator may have opened the port.
        let isJudged = certificate != nil || !port.settings.isInsecure
        guard
            let connection = service.accept(
                from: address, subjects: subjects, rights: isJudged ? rights(of: certificate) : nil,
                now: thread.now)
        else {
            return channel.close(promise: nil)
        }
        if isJudged { judged[connection.number] = .some(certificate) }
        sockets[connection.number] = try ClientSocket(channel, connection, loop: self)
    }

    private func rights(of certificate: Certificate?) -> ClientRights? {
        authority.grants(certificate).map { grants in
            func subtrees(with role: Role) -> [ZnodePath] {
                grants.filter { $0.role >= role }.map { $0.subtree ?? .root }
            }
            return ClientRights(
                readable: subtrees(with: .read), writable: subtrees(with: .write),
                isAdministrator: subtrees(with: .admin).contains(.root),
                identities: grants.compactMap(\.identity))
        }
    }

    /// Closes the connections whose rights have changed, as after a revocation.
    private func reviewRights() {
        guard !judged.isEmpty, case let version = authority.version(),
            exchange(&reviewedVersion, with: version) != version
        else { return }
        for connection in service.allConnections {
            guard let certificate = judged[connection.number],
                rights(of: certificate) != connection.rights
            else { continue }
            service.close(connection, because: .changedRights)
        }
    }

    func isOnSecurePort(_ connection: ClientConnection) -> Bool {
        port.settings.secure.map { $0.port == sockets[connection.number]?.localPort } ?? false
    }

    private func tick() {
        let now = thread.now
        service.checkLeaderContact(now: now)
        if !sockets.isEmpty { thread.wake() }
        guard now - tickedAt >= 500 else { return }
        tickedAt = now
        service.tick(now: now)
        service.limitWatches(if: port.settings.isMemoryFragmented)
        var counts = ClientPortCounts()
        (counts.connections, counts.watches) = (service.connectionCount, service.watchCount)
        (counts.packets, counts.memoryBytes) = (service.receivedPackets, service.memoryBytes)
        port.published.withLock { [counts] in $0 = counts }
    }

    // MARK: ReplicaCompanion

    func applied(_ result: TxnResult) { service.applied(result, now: thread.now) }

    func stateReplaced() { service.closeSessions() }

    func statusChanged() { service.updateMode(now: thread.now) }

    func submitRequests() {
        reviewRights()
        guard !sockets.isEmpty, pause == nil, service.hasWork || service.hasStalledWrites else {
            return
        }
        let start = NIODeadline.now()
        let now = Milliseconds(start.uptimeNanoseconds / 1_000_000)
        service.minDelayedBytes = thread.core.minDelayedBytes(
            hasWaited: now - wroteAt >= WriteAdmission.maxSmallDelay)
        service.delaysWrites = service.minDelayedBytes == 0
        if !service.delaysWrites { wroteAt = now }
        service.retryWrites()
        var time = start
        while service.hasWork, time - start < Self.slice {
            service.serveNext(now: Milliseconds(time.uptimeNanoseconds / 1_000_000))
            time = .now()
        }
        lastSlice = time - start
    }

    func flush() {
        if sockets.isEmpty { return }
        service.flush(now: thread.now) { connection, bytes in
            let socket = sockets[connection.number]
            if connection.isClosed {
                sockets[connection.number] = nil
                judged.removeValue(forKey: connection.number)
            }
            return socket?.send(bytes) ?? 0
        }
        // The event loop looks at its sockets only when no task is due. So the next slice must not
        // be due at once.
        if service.hasWork, pause == nil {
            let length = TimeAmount.nanoseconds(max(200_000, lastSlice.nanoseconds / 16))
            pause = scheduleWakeUp(in: length) { $0.pause = nil }
        }
        if service.hasStalledWrites, retry == nil {
            retry = scheduleWakeUp(in: .milliseconds(10)) { $0.retry = nil }
        }
    }

    private func scheduleWakeUp(
        in delay: TimeAmount, after action: @escaping (ClientLoop) -> Void
    ) -> Scheduled<Void> {
        thread.eventLoop.assumeIsolated().scheduleTask(in: delay) { [self] in
            action(self)
            thread.wake()
        }
    }

    func stop() {
        port.running.withLock { $0 = nil }
        ticker.take()?.cancel()
        for listener in exchange(&listeners, with: []) { listener.close() }
        for connection in service.allConnections { service.close(connection) }
        flush()
        pause.take()?.cancel()
        retry.take()?.cancel()
    }
}
