package import Jute
package import Zab
import ZnodeTree

// Requests of ZooKeeper's clients. They need no compilation, and must take effect in the order in
// which their client has sent them. So they are sent to the leader at once. The caller finds the
// answers among the applied transactions, by session and cxid, and decides what to send again.
extension Replica {
    /// Whether requests can be relayed. While this is true and the epoch stays the same, the leader
    /// gets all of them, in order.
    package var canRelay: Bool { status.isSynchronized && !isStopping }

    /// Whether the served state may be wrong.
    package var isDistrusted: Bool { digests.isDistrusted }

    /// Whether the served state is at worst old, and not wrong.
    package var isStateTrusted: Bool { status.hold == nil && !digests.isDistrusted }

    /// Whether this node goes on, and would see in the history that a session has moved.
    package var mayKeepClients: Bool {
        let tree = served.view()
        return !isStopping && isStateTrusted
            && otherMembers.allSatisfy { kinds.isAviary($0, in: tree) }
    }

    var otherMembers: [PeerID] {
        let listed = peer.state.memberships?.committed.servers.map(\.id) ?? options.observers
        return peer.state.ensemble.voters.union(listed).filter { $0 != peer.state.id }
    }

    /// Whether this node leads, and needs no other member for a quorum.
    package var leadsAlone: Bool {
        canRelay && status.role == .leading && peer.state.ensemble.quorum.isQuorum([peer.state.id])
    }

    /// Whether a transaction with this cxid was requested through this node.
    package func hasSent(cxid: Int32) -> Bool { writes.numbers.isOwn(cxid) }

    /// Sends a request to the leader. Must not be called while the replica performs an effect.
    ///
    /// - Returns: The cxid of the transaction that will answer the request; nil if the request was
    ///   not sent, because the leader's role is ending, or because of the `RestoreWait`.
    @export(interface)
    package func relay(
        _ operation: Operation, session: SessionID, identities: [Identity], now: Milliseconds
    ) -> Int32? {
        guard canRelay else { return nil }
        let code = operation.code
        if code == .createSession, restoreWaitLeft(now) ?? 0 > 0 { return nil }
        defer { performPendingEffects(now) }
        let cxid = code == .createSession ? 0 : writes.nextNumber()
        guard let leadership else {
            let request = ForwardedRequest(
                session: session, cxid: cxid, code: code, body: operation.body)
            return consensus.forward(request, of: identities) ? cxid : nil
        }
        let hasMoved = code != .closeSession && isOwnedByOtherNode(session)
        let input = RequestPreparer.Input(
            session: session, cxid: cxid, identities: identities,
            operation: hasMoved ? .failure(.sessionMoved) : .success(operation))
        return leadership.propose(input, now) ? cxid : nil
    }

    /// Makes this node the owner of a session, and sends a write that changes nothing. Its
    /// transaction fails with `sessionExpired` if the session has ended. When it is applied, all
    /// writes of the session's earlier connections are applied too, or never will be.
    ///
    /// - Returns: The cxid of that transaction; nil if nothing was sent.
    @export(interface)
    package func takeOverSession(_ session: SessionID, now: Milliseconds) -> Int32? {
        guard canRelay else { return nil }
        // A ZooKeeper leader does not report that a session has moved, so it is asked each time.
        ownership[session] = nil
        _ = ensureOwnership(session, now)
        // A ZooKeeper leader checks the session only for each operation of a multi.
        let checks: [Operation] = isAviaryLeading ? [] : [.check(path: .root, version: -1)]
        return relay(.multi(checks), session: session, identities: [], now: now)
    }
}
