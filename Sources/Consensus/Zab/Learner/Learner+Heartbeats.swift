import Jute

// A learner gives up a leader that has fallen silent, long before `syncLimit` is over. This alone
// causes no election: if a quorum still follows the leader, this server joins it again.
extension Learner {
    /// Created when the leader's first heartbeat arrives. A ZooKeeper leader sends none.
    struct Monitor: Sendable {
        var heartbeatClock: HeartbeatClock
        /// This server's `silenceLimit`, or the limit in the last heartbeat if that is higher.
        var limit: Milliseconds
        /// The first `limit`. A higher one means that the leader expects a delay.
        let usualLimit: Milliseconds
        /// When bytes last arrived, by `HeartbeatClock.timeExcludingPauses`.
        var heardAt: Milliseconds
        /// Since when all heartbeats say that the leader has missed one of this server.
        var unheardSince: Milliseconds?

        func silence(_ now: Milliseconds) -> Milliseconds {
            heartbeatClock.timeExcludingPauses(now) - heardAt
        }

        /// The time since the leader first said that it does not hear this server; nil while its
        /// heartbeats still arrive. TCP stops sending if its acknowledgements are lost. So such a
        /// leader may fall silent too, and this must not restart the wait.
        func timeSinceComplaint(_ now: Milliseconds) -> Milliseconds? {
            let missed = 2 * heartbeatClock.interval
            guard let unheardSince, silence(now) >= missed else { return nil }
            return heartbeatClock.timeExcludingPauses(now) - unheardSince - missed
        }
    }

    mutating func receiveHeartbeat(
        _ packet: QuorumPacket, _ state: inout PeerState
    ) throws(RoleEnded) {
        guard let own = state.timing.silenceLimit else { return }
        let heartbeat: Heartbeat
        do throws(JuteError) {
            heartbeat = try Heartbeat(packet)
        } catch {
            throw RoleEnded("malformed HEARTBEAT")
        }
        let limit = max(own, heartbeat.limit)
        watch?.expectSilence(after: heartbeat, usualLimit: monitor?.usualLimit ?? own, state.now)
        // The heartbeats of a busy new leader can overtake UPTODATE.
        guard statusPhase == .broadcast else { return }
        guard let monitor else {
            state.heartbeatGaps.resume(
                with: leader, inherits: state.stallTimeout.expectsTransfer, state.now)
            monitor = Monitor(
                heartbeatClock: HeartbeatClock(limit: heartbeat.limit, now: state.now),
                limit: limit,
                usualLimit: limit, heardAt: state.now)
            return
        }
        self.monitor?.limit = limit
        // The leader's figure alone proves nothing: this server may have been paused, or the
        // heartbeat may have waited in a queue.
        let (clock, missed) = (
            monitor.heartbeatClock.timeExcludingPauses(state.now),
            2 * monitor.heartbeatClock.interval
        )
        let since = heartbeat.silence < missed ? nil : monitor.unheardSince ?? clock - missed
        self.monitor?.unheardSince = since
        guard let since else { return }
        let silence = min(heartbeat.silence, clock - since)
        try check(silence: silence, "has not heard from this server", &state)
    }

    /// Called when any bytes have arrived from the leader.
    mutating func noteHeartbeatGap(_ state: inout PeerState) {
        guard let gap = monitor?.silence(state.now), gap > 0 else { return }
        // A delay that the leader has announced says nothing about later ones.
        state.heartbeatGaps.note(gap: monitor?.limit == monitor?.usualLimit ? gap : 0, state.now)
        monitor?.heardAt += gap
    }

    mutating func checkLeaderHeartbeats(_ state: inout PeerState) throws(RoleEnded) {
        let isDue = monitor?.heartbeatClock.takeDueHeartbeat(state.now) ?? false
        guard let monitor else { return }
        let silence = monitor.silence(state.now)
        try check(silence: silence, "has been silent", &state)
        if let unheard = monitor.timeSinceComplaint(state.now) {
            try check(silence: unheard, "has not heard from this server", &state)
        }
        guard isDue else { return }
        state.perform(.sendToLeader(Heartbeat(limit: monitor.limit, silence: silence).packet))
    }

    /// When `checkLeaderHeartbeats` must be called next.
    func nextHeartbeatCheck(_ state: PeerState) -> Milliseconds {
        guard let monitor else { return .max }
        let silence = monitor.timeSinceComplaint(state.now) ?? monitor.silence(state.now)
        let timeout = state.heartbeatGaps.timeout(atLeast: monitor.limit, state.now)
        return min(monitor.heartbeatClock.nextHeartbeat, state.now + timeout - silence)
    }

    private func check(
        silence: Milliseconds, _ complaint: String, _ state: inout PeerState
    ) throws(RoleEnded) {
        guard let monitor else { return }
        let timeout = state.heartbeatGaps.timeout(atLeast: monitor.limit, state.now)
        guard silence >= timeout else { return }
        // Perhaps the leader is only slow, and no other one is faster. So if it leads again, it gets one
        // and a half times as long: twice this gap.
        state.heartbeatGaps.note(gap: timeout * 3 / 4, state.now)
        throw silentLeaderError("\(complaint) for \(silence) ms", &state)
    }
}
