import Basics
package import Jute

// Requests of the driver. Unlike an `Input`, each of them has an immediate result.

extension Peer {
    // MARK: Learner

    /// Sends a write to the leader.
    ///
    /// - Returns: False if this server is not synchronized with a leader. In this case, nothing is
    ///   sent.
    @export(interface)
    package mutating func forward(
        _ request: ForwardedRequest, identities: [Identity]?
    ) -> Bool {
        guard isSynchronizedLearner else { return false }
        // A read sends a SYNC, which commits nothing.
        if request.code != .sync { state.stall.hasForwarded = true }
        state.perform(
            .sendToLeader(
                QuorumPacket(
                    .request, zxid: .untrusted, data: request.data, identities: identities)))
        return true
    }

    /// Asks the leader whether a session is alive, and renews it.
    ///
    /// - Parameters:
    ///   - touch: The session and its timeout.
    ///   - takesOver: Whether this server now owns the session. A ZooKeeper leader always treats
    ///     this as true.
    /// - Returns: False if this server is not synchronized with a leader. In this case, nothing is
    ///   sent.
    @export(interface)
    package mutating func revalidate(
        _ touch: SessionTouch, takesOver: Bool
    ) -> Bool {
        guard isSynchronizedLearner else { return false }
        state.perform(
            .sendToLeader(
                QuorumPacket(
                    .revalidate, zxid: .untrusted,
                    data: SessionTouch.encodeList([touch]) + (takesOver ? [] : [0]))))
        return true
    }

    // MARK: Leader

    /// The zxid of the next proposal; nil if this server cannot propose now.
    package mutating func zxidOfNextProposal(now: Milliseconds) -> Zxid? {
        var zxid: Zxid?
        state.now = now
        withLeader { leader, _ throws(RoleEnded) in zxid = try leader.zxidOfNextProposal() }
        return zxid
    }

    /// Begins a linearizable read. Later, the effect `readConfirmed` or `readsAbandoned` ends it.
    ///
    /// - Returns: True if this server is an established leader. Otherwise, no read begins.
    @export(interface)
    package mutating func confirmRead(_ token: ReadToken, now: Milliseconds) -> Bool {
        var begun = false
        state.now = now
        withLeader { leader, state in
            guard leader.isEstablished else { return }
            begun = true
            leader.beginRead(.own(token), &state)
        }
        return begun
    }

    /// The servers that follow or observe this leader now.
    package var learners: [(id: PeerID, acknowledged: Zxid, isActive: Bool)] {
        withReadOnlyLeader { $0.learners() } ?? []
    }

    /// Whether no other server has a vote, or is about to get one.
    package var isOnlyVoter: Bool {
        state.ensemble.voters.count == 1 && state.ensemble.voters.contains(state.id)
            && state.memberships?.pending.isEmpty != false
    }

    /// The log must keep all transactions after this zxid, because a learner still needs them. Nil
    /// if every learner has everything.
    package var oldestAwaited: Zxid? { withReadOnlyLeader { $0.oldestAwaited } ?? nil }

    /// Returns the time up to which the reports of all learners are complete. In its answers to
    /// PINGs, a learner reports which sessions its clients have used.
    package func sessionsReportedThrough(now: Milliseconds) -> Milliseconds {
        withReadOnlyLeader { $0.sessionsReportedThrough(now: now) } ?? now
    }

    /// Returns the learners that have disconnected since the last call, more than a tick after
    /// their last report. The leader does not know which sessions their clients have used after
    /// that report. So the caller must renew all sessions.
    ///
    /// All learners without an id of their own count as one, with the id -1.
    package mutating func takeLateLearners() -> [PeerID] {
        exchange(&state.lateLearners, with: [])
    }

    /// Whether a learner is a ZooKeeper server.
    package func isZooKeeper(_ connection: LearnerConnection) -> Bool {
        withReadOnlyLeader { $0.followers[connection]?.isOriginal == true } ?? false
    }

    package func peer(of connection: LearnerConnection) -> PeerID? {
        withReadOnlyLeader { $0.followers[connection]?.id } ?? nil
    }
}
