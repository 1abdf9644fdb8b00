import Basics
package import ClientProtocol
package import Jute
package import Replica
package import Zab
package import ZnodeTree

/// A `ClientService` on a replica that leads alone. Writes are committed only by `commit`.
package final class LoneService: ReplicaEnvironment {
    package struct Reply: Equatable {
        package var xid: Int32
        package var error: ErrorCode
        package var body: [UInt8]
    }

    package private(set) var now: Milliseconds = 0
    /// Whether the sockets accept no more bytes.
    package var areSocketsFull = false
    package private(set) var chancesForHeartbeats = 0
    private let options: ClientOptions
    private var unsynced: (zxid: Zxid, generation: Int)?
    private var sent: [ClientConnection: [UInt8]] = [:]

    package private(set) lazy var replica = Replica(
        peer: Peer(
            id: 1, ensemble: EnsembleMembers(quorum: .majority(voters: [1])), timing: Timing(),
            log: RecentLog(floor: .zero, proposals: [], lastCommitted: .zero), acceptedEpoch: 0,
            currentEpoch: 0, now: 0),
        served: ServedTree(DataTree()), options: .init(), environment: self,
        random: SystemRandomNumberGenerator(), clock: 1)
    package private(set) lazy var service = ClientService(
        replica, options: options, random: SystemRandomNumberGenerator())

    package init(_ options: ClientOptions = ClientOptions()) {
        self.options = options
        replica.step(.start(heldFor: nil), now: 0)
        wait(100)
    }

    // MARK: Clients

    /// A connection without a handshake; nil if it is refused.
    package func accept() -> ClientConnection? {
        service.accept(from: HostPort(host: "127.0.0.1", port: 1), now: now)
    }

    /// A connection with a new session.
    package func connect(timeoutMs: Int32 = 10_000) -> ClientConnection {
        guard let connection = accept() else { preconditionFailure("too many connections") }
        send(Self.handshake(timeoutMs: timeoutMs), on: connection)
        commit()
        sent[connection] = nil
        return connection
    }

    package static func handshake(timeoutMs: Int32) -> [UInt8] {
        packet { fields in
            fields.write(int: 0)
            fields.write(zxid: .zero)
            fields.write(int: timeoutMs)
            fields.write(session: .none)
            fields.write(buffer: [])
        }
    }

    package static func request(
        _ code: Int32, xid: Int32 = 1, _ body: (inout JuteWriter) -> Void = { _ in }
    ) -> [UInt8] {
        packet { fields in
            fields.write(int: xid)
            fields.write(int: code)
            body(&fields)
        }
    }

    package static func request(_ operation: Operation, xid: Int32 = 1) -> [UInt8] {
        request(operation.code.rawValue, xid: xid) { $0.write(raw: operation.body) }
    }

    private static func packet(_ content: (inout JuteWriter) -> Void) -> [UInt8] {
        var (payload, packet) = (JuteWriter(), JuteWriter())
        content(&payload)
        packet.write(buffer: payload.bytes)
        return packet.bytes
    }

    package func send(_ bytes: [UInt8], on connection: ClientConnection) {
        bytes.withUnsafeBytes { service.receive($0, on: connection, now: now) }
        serve()
    }

    /// The replies and notifications since the last call.
    package func takeReplies(of connection: ClientConnection) throws(JuteError) -> [Reply] {
        var reader = JuteReader(sent.removeValue(forKey: connection) ?? [])
        var replies: [Reply] = []
        while reader.remaining > 0 {
            var packet = JuteReader(try reader.readStringBytes())
            let xid = try packet.readInt()
            try packet.skip(8)
            let error = ErrorCode(rawValue: try packet.readInt())
            replies.append(Reply(xid: xid, error: error, body: packet.remainingBytes()))
        }
        return replies
    }

    // MARK: The node

    package func serve() {
        repeat {
            service.retryWrites()
            while service.hasWork { service.serveNext(now: now) }
            service.flush(now: now) { connection, bytes in
                sent[connection, default: []] += bytes
                return areSocketsFull ? sent[connection]?.count ?? 0 : 0
            }
        } while service.hasWork
    }

    /// Commits the writes that were proposed so far, and those that follow from them.
    package func commit() {
        while let (zxid, generation) = unsynced.take() {
            replica.logged(through: zxid, generation: generation, now: now)
            serve()
        }
    }

    package func wait(_ duration: Milliseconds) {
        for _ in 0..<duration / 100 {
            now += 100
            replica.tick(now: now)
            service.tick(now: now)
            serve()
            commit()
        }
    }

    // MARK: ReplicaEnvironment

    package func perform(_ effect: NetworkEffect) {}
    package func report(_ notice: Notice) {}
    package func beginReceivingState(_ zxid: Zxid) {}
    package func discardReceivedState() {}

    package func perform(_ effect: DiskEffect) {
        if case .append(let proposal, let generation) = effect {
            unsynced = (proposal.zxid, generation)
        }
    }

    package func applied(_ result: TxnResult) { service.applied(result, now: now) }
    package func statusChanged(_ status: Status) { service.updateMode(now: now) }

    package var wallClock: Int64 { 1_000 + now }
    package var isHistoryFull: Bool { false }
    package var isSavingSnapshot: Bool { false }
    package func drainLog() -> Bool { true }
    package func truncateLog(after zxid: Zxid) -> TruncationOutcome { .needsSnapshot }
    package func replacedState(through zxid: Zxid, insteadOf former: ReplacedStateDifference) {}
    package func receiveStateChunk(_ chunk: [UInt8]) {}
    package func installReceivedState(
        _ zxid: Zxid, digest: UInt64?, _ ends: EpochEnds, losesTransactions: Bool
    ) {}
    package func saveSnapshot(of view: DataTree, _ ends: EpochEnds) {}
    package func announceNode(_ session: SessionID) {}
    package func beginLongWork() {}
    package func continueWork() { chancesForHeartbeats += 1 }
}
