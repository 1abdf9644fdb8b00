package import Basics
import DequeModule
package import Jute
package import Replica
package import Zab
import ZnodeTree

/// Serves ZooKeeper's clients on one node. It takes bytes from connections, and gives bytes back.
/// It has no socket, thread or clock.
///
/// Used only on the replica's thread, so no transaction is applied during a read. This is why a
/// client always gets the notification of a change before a reply that shows the change.
///
/// The owner passes in what has happened (`accept`, `receive`, `applied`, `updateMode`), then calls
/// `serveNext` as long as it has time, and then `flush`.
///
/// - Source: docs/internals/client-protocol.md.
package final class ClientService {
    package enum Mode: Equatable, Sendable {
        case unavailable
        /// There is no leader. Clients that accept old data may read.
        case readOnly
        /// The node follows or leads in this epoch.
        case serving(Epoch)
    }

    /// Why the service has closed a connection, if the operator should know.
    package enum CloseReason: String, Sendable {
        case tooManyConnections = "there are too many connections (maxCnxns)"
        case tooManyFromAddress =
            "there are too many connections from this address (maxClientCnxns)"
        case memory = "its requests, replies and watches need the most memory (clients.memory.max)"
        case watches = "the node's memory is fragmented, and it has the most watches"
        case replies = "the znodes or ACLs of its waiting reads have become much larger"
        case malformed = "it has sent a malformed or too large packet, or an unknown word"
        case ahead = "it has seen a later transaction than this node has"
        case silentLeader =
            "this node was without a leader, or far behind it, for half the timeout of the session"
        case authentication = "its authentication has failed"
        case noRights =
            "it has no rights. It needs a certificate that `aviary access list` shows, or clients.insecure=true"
        case changedRights = "its rights have changed"
    }

    let replica: Replica
    let options: ClientOptions
    var random: any RandomNumberGenerator

    package private(set) var mode = Mode.unavailable
    /// The ids that were given out since read-only mode began; nil if there are none.
    var readOnlySessions: ClosedRange<Int64>?
    /// When the node lost its leader; nil if it has one, or has never had one.
    private var leaderLostAt: Milliseconds?
    /// The last epoch in which the node has served, and whether Aviary has led it.
    private var lastServed: (epoch: Epoch, isAviarys: Bool) = (0, false)
    let contact = LeaderContact()
    /// No connection has a shorter timeout.
    var minTimeoutMs = Int32.max

    private(set) var connections: [Int: ClientConnection] = [:]
    private var countByHost: [String: Int] = [:]
    private var lastNumber = 0
    var bySession: [SessionID: ClientConnection] = [:]
    var watches = WatchTable()
    var childLists: ChildListCache

    /// Connections that may have a request that can begin. They take turns.
    private var ready: Deque<ClientConnection> = []
    /// Connections whose next write waits for capacity on the node.
    var stalled: [ClientConnection] = []
    /// Connections that the next `flush` reports.
    private var changed: [ClientConnection] = []

    /// The writes that wait for their transactions.
    package internal(set) var outstandingWrites = 0
    var outstandingBytes = 0
    var abandonedWrites = AbandonedWrites()
    package private(set) var memoryBytes = 0
    /// The replies of the connections that were closed since the last `flush`. They no longer count
    /// for `memoryBytes`, so they have their own limit.
    private var closedOutputBytes = 0
    package internal(set) var statistics = PacketStatistics()
    /// Unlike `statistics`, this count is never reset.
    package internal(set) var receivedPackets = 0
    package internal(set) var failedAuthentications = 0

    /// Whether new writes must wait, because the node's disk is behind. The owner sets this.
    package var delaysWrites = false
    /// Like `delaysWrites`, but only for writes of at least this size.
    package var minDelayedBytes = Int.max
    /// Returns the answer to a four-letter word; nil if there is no such word.
    package var answerWord: (String) -> String? = { _ in nil }
    package var onTrouble: (CloseReason, HostPort) -> Void = { _, _ in }
    package var onFailedLogin: (SASLFailure, HostPort) -> Void = { _, _ in }

    /// How long a connection may stay without a session.
    private static let greetingMs: Milliseconds = 10_000

    package init(_ replica: Replica, options: ClientOptions, random: any RandomNumberGenerator) {
        self.replica = replica
        self.options = options
        self.random = random
        childLists = ChildListCache(maxBytes: options.memoryBytes / 8)
    }

    // MARK: What happens on sockets

    /// Adds a new connection.
    ///
    /// - Parameters:
    ///   - address: The client's IP address and port.
    ///   - subjects: Each spelling of the subject of the client's certificate, if it was checked.
    ///   - rights: Nil if only ACLs apply.
    ///   - now: The time.
    /// - Returns: Nil if there are too many connections. The socket must then be closed.
    package func accept(
        from address: HostPort, subjects: [String] = [], rights: ClientRights? = nil,
        now: Milliseconds
    ) -> ClientConnection? {
        let fromHost = countByHost[address.host, default: 0]
        let isFull = connections.count >= options.maxConnections
        guard !isFull, fromHost < options.maxConnectionsPerAddress ?? .max else {
            onTrouble(isFull ? .tooManyConnections : .tooManyFromAddress, address)
            return nil
        }
        let identities =
            [Identity(scheme: "ip", id: address.host)]
            + subjects.map { Identity(scheme: "x509", id: $0) } + (rights?.identities ?? [])
        lastNumber += 1
        let connection = ClientConnection(
            number: lastNumber, address: address, identities: identities, rights: rights, now: now)
        connections[lastNumber] = connection
        countByHost[address.host] = fromHost + 1
        return connection
    }

    package func receive(
        _ bytes: UnsafeRawBufferPointer, on connection: ClientConnection, now: Milliseconds
    ) {
        guard !connection.isClosed else { return }
        // The client lives, even if its packets must wait behind notifications or a write.
        if case .open = connection.stage { touchSession(connection, now) }
        connection.input.append(bytes)
        markReadyToServe(connection)
        markForFlush(of: connection)
    }

    /// Called when the client will send nothing more. The connection is closed when its complete
    /// requests are answered, because some clients do not wait for the end of their session.
    package func inputEnded(on connection: ClientConnection) {
        connection.hasInputEnded = true
        markReadyToServe(connection)
    }

    /// Called when the number of bytes has changed that the socket has not accepted yet.
    package func note(unsentBytes: Int, on connection: ClientConnection) {
        guard !connection.isClosed else { return }
        connection.unsentBytes = unsentBytes
        countMemory(of: connection)
        guard unsentBytes == 0 else { return }
        if exchange(&connection.waitsForSocket, with: false) { markReadyToServe(connection) }
        if !connection.output.bytes.isEmpty { markForFlush(of: connection) }
    }

    /// Calls `send` for each connection that has changed, with the bytes for its socket. If the
    /// connection is closed, the socket must be closed after these bytes. `send` returns how many
    /// bytes the socket has not accepted yet.
    package func flush(now: Milliseconds, _ send: (ClientConnection, [UInt8]) -> Int) {
        defer { closedOutputBytes = 0 }
        while !changed.isEmpty {
            // Watches fire in an order that differs in each process. A simulation needs one order.
            for connection in exchange(&changed, with: []).sorted(by: { $0.number < $1.number }) {
                closeIfOverdue(connection, at: now)
                connection.isChanged = false
                note(unsentBytes: send(connection, connection.takeOutput()), on: connection)
            }
        }
    }

    // MARK: Turns

    /// Whether `serveNext` has something to do.
    package var hasWork: Bool { !ready.isEmpty }
    /// Whether `retryWrites` has something to do.
    package var hasStalledWrites: Bool { !stalled.isEmpty }

    /// Gives one connection a turn. A turn is short, unless a single request takes long. Must not
    /// be called while the replica performs an effect.
    package func serveNext(now: Milliseconds) {
        guard let connection = ready.popFirst() else { return }
        connection.isReady = false
        guard !connection.isClosed, resendLostWrites(connection, now) else { return }
        do throws(JuteError) {
            if case .greeting = connection.stage {
                if connection.rights?.isEmpty == true {
                    return close(connection, because: .noRights)
                }
                try readHandshake(connection, now)
            }
            try serveRequests(of: connection, now)
        } catch {
            return close(connection, because: .malformed)
        }
        markForFlush(of: connection)
        guard connection.hasInputEnded, connection.outstandingRequests == 0,
            !connection.input.hasPacket
        else { return }
        connection.waitsForSocket = !connection.output.bytes.isEmpty || connection.unsentBytes > 0
        if !connection.waitsForSocket { close(connection) }
    }

    /// Lets writes that have waited for capacity try again, if there is some now.
    package func retryWrites() {
        guard !delaysWrites, hasCapacityForLargeWrite else { return }
        for connection in exchange(&stalled, with: []) {
            connection.isStalled = false
            markReadyToServe(connection)
        }
    }

    func markReadyToServe(_ connection: ClientConnection) {
        if !exchange(&connection.isReady, with: true) { ready.append(connection) }
    }

    /// Must be called after a connection has got output, or needs more or less memory.
    func markForFlush(of connection: ClientConnection) {
        guard !connection.isClosed else { return }
        if !exchange(&connection.isChanged, with: true) { changed.append(connection) }
        countMemory(of: connection)
    }

    private func countMemory(of connection: ClientConnection) {
        let bytes = connection.memoryBytes
        memoryBytes += bytes - exchange(&connection.countedBytes, with: bytes)
        if memoryBytes + childLists.sizeBytes > options.memoryBytes { childLists.removeAll() }
        while memoryBytes > options.memoryBytes,
            let largest = connections.values.max(by: {
                ($0.countedBytes, $0.number) < ($1.countedBytes, $1.number)
            })
        {
            close(largest, because: .memory)
        }
    }

    // MARK: Time, and the node's role

    /// Must be called after each change of the replica's status, and when the replica has stopped.
    package func updateMode(now: Milliseconds) {
        var new = Mode.unavailable
        if replica.canRelay {
            new = .serving(replica.status.epoch)
            leaderLostAt = nil
        } else if case .serving = mode {
            leaderLostAt = now
        } else if let leaderLostAt, now - leaderLostAt >= options.readOnlyAfterMs ?? .max,
            replica.isStateTrusted
        {
            new = .readOnly
        }
        let old = exchange(&mode, with: new)
        // While the node waits, it may learn that it cannot keep the connections.
        guard old != new || new == .unavailable && !bySession.isEmpty else { return }
        readOnlySessions = nil
        let wasAviarys = lastServed.isAviarys
        if case .serving(let epoch) = new { lastServed = (epoch, replica.status.isLedByAviary) }
        guard old != .readOnly, new != .readOnly, wasAviarys, lastServed.isAviarys,
            replica.mayKeepClients
        else { return closeSessions() }
        if case .serving(let epoch) = old { suspendSessions(after: epoch) }
        if case .serving = new { resumeSessions() }
    }

    /// Must be called when the served state was replaced. No watch fires for the differences.
    package func closeSessions() {
        for connection in Array(bySession.values) { close(connection) }
        abandonedWrites = AbandonedWrites()
        childLists.removeAll()
    }

    /// Closes silent connections. Must be called twice a second.
    package func tick(now: Milliseconds) {
        updateMode(now: now)
        abandonedWrites.expire(now)
        childLists.sweep(now: now)
        minTimeoutMs = bySession.values.lazy.map(\.timeoutMs).min() ?? .max
        // A connection that waits for its turn is not silent: this node has not read its packets.
        for connection in Array(connections.values) where !connection.isReady {
            var limit = connection.session == .none ? Self.greetingMs : Int64(connection.timeoutMs)
            // This node does not read the client's pings, so the session may expire although the
            // client lives. The client must learn of the danger in time.
            if connection.isStalled, !connection.wantsInput { limit /= 2 }
            if now - connection.heardAt > limit { close(connection) }
        }
    }

    /// Closes a connection. Its session lives on.
    package func close(_ connection: ClientConnection, because trouble: CloseReason? = nil) {
        guard !connection.isClosed else { return }
        if let trouble { onTrouble(trouble, connection.address) }
        connection.stage = .closed
        connection.discardsOutput =
            trouble == .memory || trouble == .replies || trouble == .silentLeader
            || trouble == .changedRights
            || connection.unsentBytes > ClientConnection.windowBytes
            || closedOutputBytes > options.memoryBytes / 8
        if connection.discardsOutput { connection.output = JuteWriter(reserving: 0) }
        closedOutputBytes += connection.output.bytes.count
        connections[connection.number] = nil
        let remaining = countByHost[connection.address.host, default: 1] - 1
        countByHost[connection.address.host] = remaining > 0 ? remaining : nil
        if bySession[connection.session] === connection { bySession[connection.session] = nil }
        replica.expectWork(microseconds: 2 * connection.watches.count)
        watches.removeAll(for: connection)
        abandonQueue(of: connection)
        (connection.input, connection.held) = (PacketInput(), nil)
        memoryBytes -= exchange(&connection.countedBytes, with: 0)
        if !exchange(&connection.isChanged, with: true) { changed.append(connection) }
    }

    // MARK: For operators

    /// All connections, the oldest first.
    package var allConnections: [ClientConnection] {
        connections.values.sorted { $0.number < $1.number }
    }

    package var connectionCount: Int { connections.count }
    package var watchCount: Int { watches.count }
    package var watchSummary: WatchSummary { watches.summary }
    package var dataWatchSummary: WatchSummary { watches.dataSummary }

    package func isWatched(_ path: ZnodePath) -> Bool { watches.isWatched(path) }

    /// The zxid in replies. At the beginning of an epoch it is the zxid with the counter 0, because
    /// a ZooKeeper leader tells its clients this zxid.
    package var lastZxid: Zxid {
        let applied = replica.served.read { $0.lastApplied }
        return mode == .readOnly ? applied : max(applied, Zxid(epoch: lastServed.epoch, counter: 0))
    }

    package func resetStatistics() { statistics = PacketStatistics() }

    package func resetStatisticsOfConnections() {
        for connection in connections.values { connection.statistics = PacketStatistics() }
    }
}

extension ClientService {
    package func checkInvariants() throws(InvariantViolation) {
        var weights: [Int] = []
        for connection in connections.values {
            try invariant(!connection.isClosed, "closed connections are removed")
            let bytes = connection.queue.reduce(0) { $0 + $1.sizeBytes }
            try invariant(connection.queueBytes == bytes, "queueBytes equals its sum")
            for waiting in connection.queue {
                guard case .transaction(_, let write) = waiting.reason else { continue }
                weights.append(Self.weight(ofWrite: waiting.sizeBytes, parts: write.parts.count))
            }
        }
        try invariant(outstandingWrites == weights.count, "outstandingWrites equals its count")
        try invariant(outstandingBytes == weights.reduce(0, +), "outstandingBytes equals its sum")
        let countedBytes = connections.values.reduce(0) { $0 + $1.countedBytes }
        try invariant(memoryBytes == countedBytes, "memoryBytes equals its sum")
        try invariant(
            countByHost.values.reduce(0, +) == connections.count,
            "each connection counts for its host")
        try invariant(
            bySession.values.allSatisfy { connections[$0.number] === $0 },
            "only open connections have sessions")
    }
}
