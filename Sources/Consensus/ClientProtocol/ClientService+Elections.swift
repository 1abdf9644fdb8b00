import DequeModule
import Jute
import Replica
package import Zab

// Carries connections from one leader to the next.
//
// Source: docs/internals/client-protocol.md, "Elections".
extension ClientService {
    /// The connections with sessions, in one order for all processes.
    private var sessions: [ClientConnection] { bySession.values.sorted { $0.number < $1.number } }

    /// Called when the node has lost the leader of this epoch.
    func suspendSessions(after epoch: Epoch) {
        let lostWriteBarrier = LostWriteBarrier(after: epoch) { [weak self] in
            guard let self else { return }
            for connection in sessions where connection.lostWriteBarrier != nil {
                markReadyToServe(connection)
            }
        }
        for connection in sessions {
            if case .opening = connection.stage { close(connection) }
            connection.lostWriteBarrier = lostWriteBarrier
        }
        abandonedWrites = AbandonedWrites()
    }

    /// Called when the node has a leader again.
    func resumeSessions() {
        for connection in sessions { markReadyToServe(connection) }
    }

    /// Sends the writes again that the last leader has lost.
    ///
    /// - Returns: Whether new requests may begin.
    func resendLostWrites(_ connection: ClientConnection, _ now: Milliseconds) -> Bool {
        guard let lostWriteBarrier = connection.lostWriteBarrier else { return true }
        // The client has left, and may have written newer values through another node by now.
        if connection.hasInputEnded {
            close(connection)
            return false
        }
        guard replica.canRelay else { return false }
        guard connection.queue.isEmpty || lostWriteBarrier.isSettled(at: replica, now) else {
            return false
        }
        guard !connection.mayHaveMoved else {
            close(connection)
            return false
        }
        connection.lostWriteBarrier = nil
        for (index, waiting) in connection.queue.enumerated() {
            guard case .transaction(_, let write) = waiting.reason else { continue }
            let cxid = replica.relay(
                write.operation, session: connection.session, identities: write.identities, now: now
            )
            // If this leader goes too, the rest waits for the next one.
            guard let cxid, !connection.isClosed else { return false }
            connection.queue[index].reason = .transaction(cxid: cxid, write)
            replica.continueWork()
        }
        return connection.lostWriteBarrier == nil
    }

    // MARK: Contact with a leader

    /// How often `checkLeaderContact` must be called.
    package var contactPeriod: Milliseconds {
        max(5, min(100, Int64(options.sessionTimeoutMs.lowerBound) / 32))
    }

    /// Closes the connections whose sessions may soon expire, so that their clients learn of the
    /// danger in time. Must not be called while the replica performs an effect.
    package func checkLeaderContact(now: Milliseconds) {
        guard mode != .readOnly, !bySession.isEmpty else { return }
        if replica.leadsAlone { return contact.recordConfirmation(sentAt: now) }
        let next = now + contactPeriod
        if 2 * (next - contact.last) >= minTimeoutMs {
            for connection in Array(bySession.values) { closeIfOverdue(connection, at: next) }
        }
        contact.renew(with: replica, timeoutMs: Int64(minTimeoutMs), now)
    }

    /// Its unsent replies are dropped, because they would tell the client that all is well.
    func closeIfOverdue(_ connection: ClientConnection, at time: Milliseconds) {
        guard 2 * (time - max(contact.last, connection.openedAt)) >= connection.timeoutMs,
            connection.session != .none, mode != .readOnly, !replica.leadsAlone
        else { return }
        close(connection, because: .silentLeader)
    }
}
