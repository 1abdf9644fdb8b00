import Basics
import Jute

// The leader sends heartbeats, and gives up its role early if it is cut off or if its disk hangs.
extension Leader {
    /// A time in which the leader's disk has synced nothing, although transactions wait for it.
    struct Stall: Sendable {
        let durable: Zxid
        /// By `HeartbeatClock.timeExcludingPauses`.
        let since: Milliseconds
        /// The last transaction at the previous heartbeat.
        var lastLogged: Zxid
    }

    /// A leader waits this many times `silenceLimit` for its quorum. It waits longer than its
    /// learners, because a learner's process can be blocked by one slow sync. Also, the learners do
    /// not wait for this leader's decision.
    private static let timeoutFactorWithQuorum: Int64 = 4

    /// Whether a new learner is getting much that it lacks. This can fill the queue of a slow network,
    /// which delays all packets.
    var isTransferring: Bool { followers.values.contains(where: \.isInLongTransfer) }

    mutating func sendDueHeartbeats(_ state: inout PeerState) throws(RoleEnded) {
        guard let limit = state.timing.silenceLimit,
            heartbeatClock?.takeDueHeartbeat(state.now) == true, let heartbeatClock
        else { return }
        // The gaps of earlier leaders grow old while this server leads.
        state.heartbeatGaps.note(gap: 0, state.now)
        var silent: Set<LearnerConnection> = []
        let isTransferring = isTransferring
        for connection in connections {
            sendHeartbeat(connection, asksForGracePeriod: isTransferring, &state)
            guard let follower = followers[connection], follower.sendsHeartbeats, !isTransferring
            else { continue }
            if heartbeatClock.timeExcludingPauses(state.now) - follower.heardAt >= Self
                .timeoutFactorWithQuorum * limit
            {
                silent.insert(connection)
            }
        }
        if !silent.isEmpty { try checkQuorum(&state, without: silent) }
        try checkDiskStall(limit, heartbeatClock: heartbeatClock, state: &state)
    }

    /// Does nothing for a learner that is not active, or that is a ZooKeeper server.
    func sendHeartbeat(
        _ connection: LearnerConnection, asksForGracePeriod: Bool = false, _ state: inout PeerState
    ) {
        guard let heartbeatClock, let follower = followers[connection], follower.getsHeartbeats,
            // A learner takes the time between its own heartbeats from the first limit that it gets.
            let limit = state.timing.heartbeatLimit(
                asksForGracePeriod: asksForGracePeriod && follower.sendsHeartbeats)
        else { return }
        // The learner's first heartbeat needs a whole round trip, which may be longer than the limit.
        let silence =
            follower.sendsHeartbeats
            ? heartbeatClock.timeExcludingPauses(state.now) - follower.heardAt : 0
        let heartbeat = Heartbeat(
            limit: limit, silence: silence,
            transferClock: asksForGracePeriod ? Int32(truncatingIfNeeded: state.now) : nil)
        state.perform(.send(heartbeat.packet, connection))
    }

    /// Ends the role if this server's disk hangs, and the disks of a quorum are fast: they have
    /// committed a transaction that was proposed after the previous heartbeat. If they are slow too,
    /// an election would stop the writes for longer than this disk does.
    private mutating func checkDiskStall(
        _ limit: Milliseconds, heartbeatClock: HeartbeatClock, state: inout PeerState
    ) throws(RoleEnded) {
        let (durable, lastLogged) = (state.log.durable, state.log.lastLogged)
        let clock = heartbeatClock.timeExcludingPauses(state.now)
        guard durable < lastLogged else { return stall = nil }
        guard let stall, stall.durable == durable else {
            return stall = Stall(durable: durable, since: clock, lastLogged: lastLogged)
        }
        self.stall?.lastLogged = lastLogged
        guard clock - stall.since >= limit, state.log.lastCommitted > stall.lastLogged else {
            return
        }
        state.noteOwnFault()
        throw RoleEnded("the disk of this server has synced nothing for \(clock - stall.since) ms")
    }
}

extension Leader.Follower {
    /// Less delays no heartbeat for long. A leader that loses packets would otherwise ask for time
    /// whenever a follower returns.
    static let longTransferBytes: Int = 32 << 10

    /// Whether the learner is getting the state, or many transactions.
    fileprivate var isInLongTransfer: Bool {
        guard transferredBytes >= Self.longTransferBytes else { return false }
        return if case .loading = stage { true } else { stage == .synchronizing }
    }
}
