import Jute

// The leader sends heartbeats, and gives up its role early if it is cut off or if its disk hangs.
extension Leader {
    /// A time in which the leader's disk has synced nothing, although transactions wait for it.
    struct Stall: Sendable {
        let durable: Zxid
        let since: Milliseconds
        /// The last transaction at the moment when the stall had lasted for `silenceLimit`.
        var overdue: Zxid?
    }

    /// A leader waits this many times `silenceLimit` for its quorum. It is more patient than its
    /// learners, because a learner's process can be blocked by one slow sync. Also, the learners do
    /// not wait for this leader's decision.
    private static let patienceWithQuorum: Int64 = 4

    mutating func beat(_ state: inout PeerState) throws(RoleEnded) {
        guard let limit = state.timing.silenceLimit, pulse?.beat(state.now) == true, let pulse
        else { return }
        var silent: Set<LearnerConnection> = []
        for connection in connections {
            sendHeartbeat(connection, &state)
            guard let follower = followers[connection], follower.sendsHeartbeats else { continue }
            if pulse.awake(since: follower.heardAt, state.now) >= Self.patienceWithQuorum * limit {
                silent.insert(connection)
            }
        }
        if !silent.isEmpty { try checkQuorum(state, without: silent) }
        try checkDisk(limit, pulse, &state)
    }

    /// Does nothing for a learner that is not active, or that is a ZooKeeper server.
    func sendHeartbeat(_ connection: LearnerConnection, _ state: inout PeerState) {
        guard let limit = state.timing.silenceLimit, let pulse,
            let follower = followers[connection], follower.stage == .active, !follower.isOriginal
        else { return }
        let silence = pulse.awake(since: follower.heardAt, state.now)
        state.perform(.send(Heartbeat(limit: limit, silence: silence).packet, connection))
    }

    /// Ends the role if this server's disk hangs, and the disks of a quorum do not. Only the commit
    /// of a transaction that was proposed late in the stall shows this: if the servers share a
    /// disk, they all wait for it at the same time.
    private mutating func checkDisk(
        _ limit: Milliseconds, _ pulse: Pulse, _ state: inout PeerState
    ) throws(RoleEnded) {
        let durable = state.history.durable
        guard durable < state.history.lastLogged else { return stall = nil }
        guard let stall, stall.durable == durable else {
            return stall = Stall(durable: durable, since: state.now)
        }
        guard pulse.awake(since: stall.since, state.now) >= limit else { return }
        guard let overdue = stall.overdue else {
            self.stall?.overdue = state.history.lastLogged
            return
        }
        guard state.history.lastCommitted > overdue else { return }
        // This counts as a repeated failure, so the others prefer another candidate.
        state.lastLeadershipEnd = state.now
        throw RoleEnded(
            "the disk of this server has synced nothing for \(state.now - stall.since) ms")
    }
}
