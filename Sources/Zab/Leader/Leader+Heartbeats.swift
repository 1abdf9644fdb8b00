import Jute

// The leader sends heartbeats, and gives up its role early if it is cut off or if its disk hangs.
extension Leader {
    /// A time in which the leader's disk has synced nothing, although transactions wait for it.
    struct Stall: Sendable {
        let durable: Zxid
        /// By `Pulse.clock`.
        let since: Milliseconds
        /// The last transaction at the previous heartbeat.
        var lastLogged: Zxid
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
            if pulse.clock(state.now) - follower.heardAt >= Self.patienceWithQuorum * limit {
                silent.insert(connection)
            }
        }
        do {
            if !silent.isEmpty { try checkQuorum(state, without: silent) }
        } catch {
            // This counts as a repeated failure, so the others prefer another candidate.
            state.lastLeadershipEnd = state.now
            throw error
        }
        try checkDisk(limit, pulse, &state)
    }

    /// Does nothing for a learner that is not active, or that is a ZooKeeper server.
    func sendHeartbeat(_ connection: LearnerConnection, _ state: inout PeerState) {
        guard let limit = state.timing.silenceLimit, let pulse,
            let follower = followers[connection], follower.stage == .active, !follower.isOriginal
        else { return }
        let silence = pulse.clock(state.now) - follower.heardAt
        state.perform(.send(Heartbeat(limit: limit, silence: silence).packet, connection))
    }

    /// Ends the role if this server's disk hangs, and the disks of a quorum are fast: they have
    /// committed a transaction that was proposed after the previous heartbeat. If they are slow too,
    /// an election would stop the writes for longer than this disk does.
    private mutating func checkDisk(
        _ limit: Milliseconds, _ pulse: Pulse, _ state: inout PeerState
    ) throws(RoleEnded) {
        let (durable, lastLogged) = (state.history.durable, state.history.lastLogged)
        let clock = pulse.clock(state.now)
        guard durable < lastLogged else { return stall = nil }
        guard let stall, stall.durable == durable else {
            return stall = Stall(durable: durable, since: clock, lastLogged: lastLogged)
        }
        self.stall?.lastLogged = lastLogged
        guard clock - stall.since >= limit, state.history.lastCommitted > stall.lastLogged else {
            return
        }
        state.lastLeadershipEnd = state.now
        throw RoleEnded("the disk of this server has synced nothing for \(clock - stall.since) ms")
    }
}
