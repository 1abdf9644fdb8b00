import Basics
import Jute
import Replica
import Zab
import ZnodeTree

// The beginning of a connection: a four-letter word, or the handshake that opens a session.
extension ClientService {
    /// A real handshake has 45 bytes.
    private static let maxHandshakeBytes = 1 << 10
    /// A busy connection renews its session only once in this time, but for this much longer.
    private static let renewalPauseMs: Int32 = 50

    func readHandshake(_ connection: ClientConnection, _ now: Milliseconds) throws(JuteError) {
        if let first = connection.input.nextLength, first > PacketInput.maxPacketBytes {
            let letters = [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: first >> $0) }
            guard let text = String(ascii: letters).flatMap(answerWord) else { throw .badValue }
            connection.output.write(raw: Array(text.utf8))
            return close(connection)
        }
        guard let packet = try connection.input.takePacket(maxBytes: Self.maxHandshakeBytes) else {
            return
        }
        countReceived(on: connection)
        connection.heardAt = now
        var handshake = try Handshake(packet)
        guard mode != .unavailable, mode != .readOnly || handshake.acceptsReadOnly == true else {
            return close(connection)
        }
        // A client that has given up may use its session on another node by now.
        guard !connection.hasInputEnded || connection.input.hasPacket else {
            return close(connection)
        }
        // The client must never see an older state than before. It will try another node.
        guard handshake.lastZxid <= lastZxid else { return close(connection, because: .ahead) }
        let bounds = options.sessionTimeoutMs
        handshake.timeoutMs = min(max(handshake.timeoutMs, bounds.lowerBound), bounds.upperBound)
        openSession(connection, asked: handshake, now: now)
    }

    private func openSession(_ connection: ClientConnection, asked: Handshake, now: Milliseconds) {
        var handshake = asked
        let isNew = asked.session == .none
        if isNew {
            handshake.session = replica.newSessionID(isSigned: false)
            handshake.password = handshake.session.zookeeperPassword
        } else if !asked.session.has(password: asked.password, secrets: replica.served.secrets) {
            return refuseExpiredSession(handshake, on: connection)
        }
        let session = handshake.session
        if let earlier = bySession.updateValue(connection, forKey: session) { close(earlier) }
        (connection.session, connection.timeoutMs) = (session, handshake.timeoutMs)
        connection.openedAt = now
        if mode == .readOnly {
            // Only this node knows a read-only session. A session of the ensemble is not served,
            // because its client would not learn that it expires, or has expired.
            let id = session.rawValue
            if isNew { readOnlySessions = min(readOnlySessions?.lowerBound ?? id, id)...id }
            let isOwn = readOnlySessions?.contains(id) == true && !sessionExists(session)
            return isOwn ? confirmHandshake(handshake, on: connection, now) : close(connection)
        }
        let cxid =
            isNew
            ? replica.relay(
                .createSession(timeoutMs: handshake.timeoutMs), session: session, identities: [],
                now: now)
            : replica.takeOverSession(session, now: now)
        guard connection.lostWriteBarrier == nil else { return close(connection) }
        guard let cxid, !connection.isClosed else { return close(connection) }
        connection.stage = .opening(handshake, cxid: cxid)
    }

    /// Called when the transaction that a handshake has waited for is applied.
    func finishHandshake(
        _ handshake: Handshake, on connection: ClientConnection, with error: ErrorCode,
        _ now: Milliseconds
    ) {
        // A new leader knows only the timeout with which the session was created. A client that
        // expected more could still use a lock when its session has expired.
        var handshake = handshake
        let stored = replica.served.read { $0.timeout(of: handshake.session) }
        handshake.timeoutMs = min(handshake.timeoutMs, stored ?? .max)
        connection.timeoutMs = handshake.timeoutMs
        minTimeoutMs = min(minTimeoutMs, handshake.timeoutMs)
        contact.recordConfirmation(sentAt: connection.openedAt)
        switch error {
        case .sessionExpired: refuseExpiredSession(handshake, on: connection)
        // `noAuth` comes from the check of the root that `Replica.takeOverSession` may send.
        case .ok, .noAuth: confirmHandshake(handshake, on: connection, now)
        default: close(connection)
        }
    }

    private func sessionExists(_ session: SessionID) -> Bool {
        replica.served.read { $0.timeout(of: session) != nil }
    }

    private func confirmHandshake(
        _ handshake: Handshake, on connection: ClientConnection, _ now: Milliseconds
    ) {
        handshake.writeReply(isReadOnly: mode == .readOnly, to: &connection.output)
        countSent(on: connection)
        connection.input.maxBytes = options.maxPacketBytes
        connection.stage = .open
        touchSession(connection, now)
        markReadyToServe(connection)
        markForFlush(of: connection)
    }

    /// Tells a client that its session has expired.
    func refuseExpiredSession(_ handshake: Handshake, on connection: ClientConnection) {
        var reply = handshake
        reply.markExpired()
        reply.writeReply(isReadOnly: mode == .readOnly, to: &connection.output)
        close(connection)
    }

    /// Keeps an open connection and its session alive.
    func touchSession(_ connection: ClientConnection, _ now: Milliseconds) {
        connection.heardAt = now
        let pause = Self.renewalPauseMs
        if let last = connection.renewedAt, now - last < pause { return }
        guard mode != .readOnly else { return }
        connection.renewedAt = now
        let timeoutMs = Int32(clamping: Int64(connection.timeoutMs) + Int64(pause))
        replica.renew(connection.session, for: timeoutMs, now: now)
    }
}
