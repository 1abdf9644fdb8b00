import Basics
import Jute

// PINGs and timeouts.
extension Leader {
    /// Additional data that make LEADERINFO and the regular PINGs larger than a full packet of the
    /// network, even with jumbo frames. Learners send these data back.
    ///
    /// The reason: a faulty network may drop large packets and still deliver small ones. If all
    /// regular messages were small, the leader would keep its quorum, but no large write could ever
    /// reach this quorum.
    static let filler = [Identity(scheme: "", id: String(repeating: "x", count: 9_000))]

    mutating func tick(_ state: inout PeerState) throws(RoleEnded) {
        if !isEstablished, state.now >= phaseDeadline {
            throw RoleEnded("no quorum joined within the initLimit")
        }
        try checkNeedOfElection(&state)
        try checkHandover(&state)
        try sendDueHeartbeats(&state)
        if state.now >= nextPing {
            nextPing = state.now + state.timing.pingInterval
            pingFollowers(&state)
        }
        if state.now >= nextQuorumCheck {
            nextQuorumCheck = state.now + state.timing.tickTime
            dropSilentFollowers(&state)
            if isEstablished {
                try checkQuorum(&state)
                try checkCommitTimeout(&state)
            }
        }
    }

    mutating func extendDeadlines(by duration: Milliseconds) {
        phaseDeadline += duration
        sample.since += duration
        for connection in connections { followers[connection]?.deadline += duration }
    }

    /// Ends the leadership if a transaction is not committed in time. The reason: a quorum may
    /// connect repeatedly, but receive no transaction, for example because the leader's
    /// network is too slow for a large transaction. Another leader may have a better network.
    private mutating func checkCommitTimeout(_ state: inout PeerState) throws(RoleEnded) {
        let oldest = state.log.firstUncommitted?.zxid ?? .zero
        if oldest == .zero || oldest != pending {
            pending = oldest
            pendingSince = state.now
        }
        if sample.zxid <= state.log.lastCommitted {
            sample = (state.log.lastLogged, state.now)
        }
        // A follower with such a slow disk would be disconnected. Perhaps the other voters can form
        // a quorum with each other, although this leader does not reach enough of them.
        if state.now - sample.since >= state.timing.syncPeriod, state.log.durable < sample.zxid,
            state.ensemble.quorum.isQuorum(state.ensemble.voters.subtracting([state.id]))
        {
            state.noteOwnFault()
            throw RoleEnded("writes wait too long for the disk of this server")
        }
        guard state.now - pendingSince <= state.timing.initPeriod + state.timing.syncPeriod else {
            throw RoleEnded("\(oldest) is not committed for too long")
        }
    }

    private mutating func pingFollowers(_ state: inout PeerState) {
        for connection in connections {
            guard let follower = followers[connection], follower.isForwarding else { continue }
            if isOverdue(connection, state) {
                // If the learner still sends packets, it also still serves its clients.
                let silence =
                    (heartbeatClock?.timeExcludingPauses(state.now) ?? state.now) - follower.heardAt
                if silence <= state.timing.tickTime { recordLateLearner(of: connection, &state) }
                close(connection, reason: "it is too slow", state: &state)
            } else if follower.pingsAnswered < follower.lastLargePing {
                // More large PINGs would use up a slow network.
                ping(connection, &state)
            } else {
                ping(connection, identities: Leader.filler, &state)
                if follower.stage == .active {
                    followers[connection]?.lastLargePing = follower.pingsSent + 1
                }
            }
        }
    }

    /// Whether to close the connection to a learner, for one of two reasons. Called before every
    /// regular PING.
    ///
    /// - A follower has unacknowledged proposals, and has acknowledged nothing for too long.
    /// - The answers to PINGs are missing for too long. On a slow network, PINGs can wait behind
    ///   large proposals. While the answers are missing, no session can expire.
    private mutating func isOverdue(_ connection: LearnerConnection, _ state: PeerState) -> Bool {
        guard let follower = followers[connection], follower.stage == .active else { return false }
        if state.now - follower.reportedAt > state.timing.initPeriod { return true }
        if follower.observes { return false }
        guard
            follower.acknowledged != follower.acknowledgedBefore
                || follower.acknowledged >= state.log.lastLogged
        else { return state.now - follower.progressedAt > state.timing.syncPeriod }
        followers[connection]?.acknowledgedBefore = follower.acknowledged
        followers[connection]?.progressedAt = state.now
        return false
    }

    mutating func ping(
        _ connection: LearnerConnection, identities: [Identity]? = nil, _ state: inout PeerState
    ) {
        if var follower = followers[connection], follower.stage == .active {
            follower.pingsSent += 1
            if follower.nextReport == nil {
                follower.nextReport = (follower.pingsSent, sentAt: state.now)
            }
            followers[connection] = follower
        }
        state.perform(
            .send(
                QuorumPacket(.ping, zxid: state.log.lastLogged, identities: identities),
                connection))
    }

    private mutating func dropSilentFollowers(_ state: inout PeerState) {
        for connection in connections {
            if let follower = followers[connection], state.now >= follower.deadline {
                close(connection, reason: "silent for too long", state: &state)
            }
        }
    }

    /// Ends the role if no quorum follows. Perhaps this server's network is the cause, so the next
    /// election prefers other candidates.
    func checkQuorum(
        _ state: inout PeerState, without silent: Set<LearnerConnection> = []
    ) throws(RoleEnded) {
        var present: Set<PeerID> = [state.id]
        for (connection, follower) in followers
        where !follower.observes && !silent.contains(connection) {
            switch follower.stage {
            // These followers do not count. Perhaps they connect repeatedly, and never receive
            // LEADERINFO.
            case .connected, .introduced, .promising: break
            case .promised, .loading, .synchronizing, .acknowledged, .active:
                if let id = follower.id { present.insert(id) }
            }
        }
        guard state.ensemble.quorum.isQuorum(present) else {
            state.noteOwnFault()
            throw RoleEnded("no quorum follows any more")
        }
    }
}
