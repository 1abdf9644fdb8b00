import DequeModule
import Jute
import Replica
package import Zab
package import ZnodeTree

// Keeps the requests of each connection in order. Writes go to the leader at once, many at a time.
// Any other request sees exactly the writes that came before it on its connection: it waits in the
// queue, and is answered when the last of them is applied.
extension ClientService {
    private static let requestsInTurn = 128
    private static let comparisonsInTurn = 4_096
    private static let maxQueueLength = 1_000
    /// Large writes wait while the large writes in progress have `maxOutstandingBytes`. Otherwise
    /// they could fill the connections between the members.
    private static let largeWriteBytes = 16 << 10
    private static let maxOutstandingBytes = 4 << 20

    /// What a write counts for `maxOutstandingBytes`. Small writes never wait for this limit. If
    /// they counted, they could keep all large writes back forever.
    ///
    /// Each operation of a multi counts as 1 KiB, because its check can take the leader long. A
    /// follower's reports about sessions wait behind these checks.
    static func weight(ofWrite bytes: Int, parts: Int) -> Int {
        let weight = bytes + 1_024 * parts
        return weight < largeWriteBytes ? 0 : weight
    }

    var hasCapacityForLargeWrite: Bool {
        outstandingBytes + abandonedWrites.sizeBytes < Self.maxOutstandingBytes
    }

    func serveRequests(of connection: ClientConnection, _ now: Milliseconds) throws(JuteError) {
        connection.comparisons = 0
        for _ in 0..<Self.requestsInTurn {
            guard case .open = connection.stage, connection.lostWriteBarrier == nil else { return }
            guard connection.hasCapacityForReplies else { return connection.waitsForSocket = true }
            guard let request = try nextRequest(of: connection, now) else { return }
            guard begin(request, on: connection, now) else {
                if !connection.isClosed { connection.held = request }
                return
            }
            if !request.isQuick || connection.comparisons > Self.comparisonsInTurn { break }
        }
        markReadyToServe(connection)
    }

    private func nextRequest(
        of connection: ClientConnection, _ now: Milliseconds
    ) throws(JuteError) -> Request? {
        if let request = connection.held.take() { return request }
        guard let packet = try connection.input.takePacket() else { return nil }
        countReceived(on: connection)
        touchSession(connection, now)
        return try Request(packet)
    }

    /// - Returns: False if the request must wait. The connection then gets another turn when the
    ///   reason is gone.
    private func begin(
        _ request: Request, on connection: ClientConnection, _ now: Milliseconds
    ) -> Bool {
        switch request.body {
        case .auth(let scheme, let credentials):
            authenticate(connection, xid: request.xid, scheme: scheme, credentials: credentials)
        case .sasl(let token):
            authenticate(connection, xid: request.xid, saslToken: token)
        case _ where lacksRequiredIdentity(connection):
            failAuthentication(connection, xid: request.xid, with: .authRequired)
        case .local(let local):
            return begin(local, request: request, on: connection, now: now)
        case .write(let operation):
            return begin(operation, request: request, on: connection, now: now)
        case .sync(let path):
            return sync(path, request: request, on: connection, now: now)
        case .unknown:
            guard connection.queue.isEmpty else { return false }
            connection.output.writeReply(
                request.xid, zxid: Zxid(rawValue: -1), error: .unimplemented)
            close(connection)
        }
        return true
    }

    private func begin(
        _ local: LocalRequest, request: Request, on connection: ClientConnection,
        now: Milliseconds
    ) -> Bool {
        if connection.queue.isEmpty {
            guard hasCapacity(forReplyTo: local) else {
                if !exchange(&connection.isStalled, with: true) { stalled.append(connection) }
                return false
            }
            let zxid = answer(local, xid: request.xid, as: connection.identities, on: connection)
            countReply(
                request.xid, code: request.code, zxid: zxid, since: now, on: connection, now: now)
            return true
        }
        // A request in the queue cannot wait for a turn or for the socket, because the next write
        // would overtake it. So only quick requests with small replies join the queue.
        guard request.isQuick, connection.queue.count < Self.maxQueueLength,
            let replyBytes = expectedReplyBytes(local, maxChildren: 256)
        else { return false }
        let bytes =
            request.sizeBytes + max(replyBytes, connection.largestWrite)
            + aclCheckCost(for: local, as: connection.identities)
        guard connection.queueBytes + bytes <= ClientConnection.windowBytes else { return false }
        enqueue(
            request, reason: .turn(local, connection.identities), bytes: bytes, on: connection,
            now: now)
        return true
    }

    private func begin(
        _ operation: Operation, request: Request, on connection: ClientConnection,
        now: Milliseconds
    ) -> Bool {
        if mode == .readOnly, request.code == .closeSession {
            connection.output.writeReply(request.xid, zxid: lastZxid, error: .ok)
            close(connection)
            return true
        }
        let refusal = refusal(
            of: operation, requestBytes: request.sizeBytes, as: connection.identities,
            with: connection.rights)
        if let refusal { return begin(refusal, request: request, on: connection, now: now) }
        // A follower sends the identities with each write.
        let bytes =
            request.sizeBytes + connection.identities.sizeBytes
            + operation.authACLExpansionBytes(for: connection.identities)
        let write = ClientConnection.Write(operation: operation, identities: connection.identities)
        let weight = Self.weight(ofWrite: bytes, parts: write.parts.count)
        guard hasCapacity(forWriteOf: weight, on: connection) else { return false }
        let identities =
            operation.isOfProgram
            ? connection.identities + [Identity(purpose: .program)] : connection.identities
        let cxid = replica.relay(
            operation, session: connection.session, identities: identities, now: now)
        // A leader that hands over its role takes no writes. This one waits for the next leader.
        guard let cxid, !connection.isClosed else { return false }
        enqueue(
            request, reason: .transaction(cxid: cxid, write), bytes: bytes, on: connection, now: now
        )
        if request.code == .closeSession { connection.stage = .closing }
        return true
    }

    private func hasCapacity(forWriteOf weight: Int, on connection: ClientConnection) -> Bool {
        let isDelayed = delaysWrites || weight >= minDelayedBytes
        if isDelayed || (weight > 0 && !hasCapacityForLargeWrite) {
            if !exchange(&connection.isStalled, with: true) { stalled.append(connection) }
            return false
        }
        return connection.queue.isEmpty
            || (outstandingWrites + abandonedWrites.count < options.maxOutstandingWrites
                && connection.queue.count < Self.maxQueueLength
                && connection.queueBytes < 4 * ClientConnection.windowBytes)
    }

    /// All watchers of a large value read it at once. They must take turns, or their replies would
    /// fill the memory, and end their connections.
    private func hasCapacity(forReplyTo request: LocalRequest) -> Bool {
        guard memoryBytes > options.memoryBytes / 2,
            options.maxPacketBytes > PacketInput.maxPacketBytes,
            expectedReplyBytes(request, maxChildren: 0) ?? 0 > PacketInput.maxPacketBytes
        else { return true }
        return !connections.values.contains {
            $0.output.bytes.count + $0.unsentBytes > ClientConnection.windowBytes
        }
    }

    /// Answers a sync when the tree has all writes that any node had acknowledged when it came.
    private func sync(
        _ path: [UInt8]?, request: Request, on connection: ClientConnection, now: Milliseconds
    ) -> Bool {
        if mode == .readOnly {
            return begin(.refused(.notReadOnly), request: request, on: connection, now: now)
        }
        guard connection.queue.isEmpty, !connection.isSyncing else { return false }
        if connection.input.position <= connection.syncedThrough {
            let zxid = lastZxid
            connection.output.writeReply(request.xid, zxid: zxid) { $0.write(buffer: path) }
            countReply(
                request.xid, code: request.code, zxid: zxid, since: connection.heardAt,
                on: connection, now: now)
            return true
        }
        connection.isSyncing = true
        // One confirmation is enough for all syncs that have arrived before it begins.
        let received = connection.input.position + connection.input.count
        replica.linearize(deadline: now + Int64(connection.timeoutMs), now: now) {
            [weak self] outcome in
            guard let self else { return }
            guard outcome == .ready else { return close(connection) }
            connection.isSyncing = false
            connection.syncedThrough = received
            markReadyToServe(connection)
        }
        return false
    }

    // MARK: The queue

    private func enqueue(
        _ request: Request, reason: ClientConnection.Waiting.Reason, bytes: Int,
        on connection: ClientConnection, now: Milliseconds
    ) {
        connection.queue.append(
            .init(
                xid: request.xid, code: request.code, reason: reason, sizeBytes: bytes, since: now)
        )
        connection.queueBytes += bytes
        connection.longestQueue = max(connection.longestQueue, connection.queue.count)
        guard case .transaction(_, let write) = reason else { return }
        connection.largestWrite = max(connection.largestWrite, bytes)
        outstandingWrites += 1
        outstandingBytes += Self.weight(ofWrite: bytes, parts: write.parts.count)
    }

    /// Removes the first request from the queue.
    private func dequeueRequest(of connection: ClientConnection) -> ClientConnection.Waiting? {
        guard let first = connection.queue.popFirst() else { return nil }
        connection.queueBytes -= first.sizeBytes
        if connection.queue.isEmpty {
            // An empty queue counts as no memory, so it must not keep much.
            if connection.longestQueue > 64 { connection.queue = [] }
            (connection.largestWrite, connection.longestQueue) = (0, 0)
        }
        if case .transaction(_, let write) = first.reason {
            outstandingWrites -= 1
            outstandingBytes -= Self.weight(ofWrite: first.sizeBytes, parts: write.parts.count)
        }
        return first
    }

    /// Empties the queue of a closed connection. Its writes are still on their way.
    func abandonQueue(of connection: ClientConnection) {
        while let waiting = dequeueRequest(of: connection) {
            guard case .transaction(let cxid, let write) = waiting.reason else { continue }
            abandonedWrites.add(
                session: connection.session, cxid: cxid,
                sizeBytes: Self.weight(ofWrite: waiting.sizeBytes, parts: write.parts.count),
                deadline: waiting.since + Int64(connection.timeoutMs))
        }
    }

    /// Must be called for each transaction, right after it is applied.
    package func applied(_ result: TxnResult, now: Milliseconds) {
        if watches.count > 0 { fireWatches(for: result) }
        abandonedWrites.remove(session: result.header.session, cxid: result.header.cxid)
        guard let connection = bySession[result.header.session] else { return }
        let hasEnded = result.header.type == .closeSession
        if case .opening(let handshake, let cxid) = connection.stage {
            guard hasEnded || cxid == result.header.cxid else { return }
            let error = hasEnded ? .sessionExpired : result.error
            return finishHandshake(handshake, on: connection, with: error, now)
        }
        // A refusal with `sessionMoved` comes from a node that the client has left.
        if !replica.hasSent(cxid: result.header.cxid), result.error != .sessionMoved {
            connection.mayHaveMoved = true
        }
        if let first = connection.queue.first,
            case .transaction(let cxid, let write) = first.reason,
            hasEnded ? first.code == .closeSession : cxid == result.header.cxid
        {
            _ = dequeueRequest(of: connection)
            // The client has given up this connection, or must connect again to own its session.
            if result.error == .sessionMoved { return close(connection) }
            connection.output.writeReply(first.xid, zxid: result.zxid) { body throws(ErrorCode) in
                let result = write.visibleResult(result, in: replica.served.view())
                try body.write(result, of: first.code, parts: write.parts.map(\.code))
            }
            countReply(
                first.xid, code: first.code, zxid: result.zxid, since: first.since, on: connection,
                now: now)
            answerWaiting(of: connection, now)
        }
        if hasEnded { close(connection) }
    }

    /// Answers the requests that have waited only for the write that was just applied.
    private func answerWaiting(of connection: ClientConnection, _ now: Milliseconds) {
        markForFlush(of: connection)
        var compared = 0
        while case .turn(let local, let identities)? = connection.queue.first?.reason,
            let first = dequeueRequest(of: connection)
        {
            // The znodes or their ACLs may have grown since these reads joined the queue. Here all
            // connections are answered at once, without turns, so no reply may be very large.
            guard let replyBytes = expectedReplyBytes(local, maxChildren: 16_384),
                connection.output.bytes.count + compared + replyBytes
                    < 12 * ClientConnection.windowBytes + replica.extraBytes
            else { return close(connection, because: .replies) }
            compared += aclCheckCost(for: local, as: identities)
            let zxid = answer(local, xid: first.xid, as: identities, on: connection)
            countReply(
                first.xid, code: first.code, zxid: zxid, since: first.since, on: connection,
                now: now)
            markForFlush(of: connection)
        }
        if connection.held != nil || connection.hasInputEnded { markReadyToServe(connection) }
    }

    // MARK: Statistics

    func countReceived(on connection: ClientConnection) {
        receivedPackets += 1
        connection.statistics.received += 1
        statistics.received += 1
    }

    func countSent(on connection: ClientConnection) {
        connection.statistics.sent += 1
        statistics.sent += 1
    }

    private func countReply(
        _ xid: Int32, code: OperationCode, zxid: Zxid, since: Milliseconds,
        on connection: ClientConnection, now: Milliseconds
    ) {
        connection.lastReply = (xid, code, zxid, now)
        connection.statistics.recordReply(after: now - since)
        statistics.recordReply(after: now - since)
    }
}
