import Jute

// A learner gives up a leader that has fallen silent, long before `syncLimit` is over. This alone
// causes no election: if a quorum still follows the leader, this server joins it again.
extension Learner {
    /// Created when the leader's first heartbeat arrives. A ZooKeeper leader sends none.
    struct Monitor: Sendable {
        var pulse: Pulse
        /// The higher `silenceLimit` of this server and the leader.
        let limit: Milliseconds
        var heardAt: Milliseconds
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
        guard let monitor else {
            monitor = Monitor(
                pulse: Pulse(limit: heartbeat.limit, now: state.now),
                limit: max(own, heartbeat.limit), heardAt: state.now)
            return
        }
        let unheard = monitor.pulse.awake(since: state.now - heartbeat.silence, state.now)
        try check(silence: unheard, "has not heard from this server", &state)
    }

    /// Called when any bytes have arrived from the leader.
    mutating func noteRhythm(_ state: inout PeerState) {
        guard let monitor, monitor.heardAt != state.now else { return }
        state.rhythm.note(gap: monitor.pulse.awake(since: monitor.heardAt, state.now), state.now)
        self.monitor?.heardAt = state.now
    }

    mutating func checkLeader(_ state: inout PeerState) throws(RoleEnded) {
        let isDue = monitor?.pulse.beat(state.now) ?? false
        guard let monitor else { return }
        let silence = monitor.pulse.awake(since: monitor.heardAt, state.now)
        try check(silence: silence, "has been silent", &state)
        guard isDue else { return }
        state.perform(.sendToLeader(Heartbeat(limit: monitor.limit, silence: silence).packet))
    }

    /// When `checkLeader` must be called next.
    func nextCheck(_ state: PeerState) -> Milliseconds {
        guard let monitor else { return .max }
        let silence = monitor.pulse.awake(since: monitor.heardAt, state.now)
        let patience = state.rhythm.patience(atLeast: monitor.limit, state.now)
        return min(monitor.pulse.nextBeat, state.now + patience - silence)
    }

    private func check(
        silence: Milliseconds, _ complaint: String, _ state: inout PeerState
    ) throws(RoleEnded) {
        guard let monitor else { return }
        let patience = state.rhythm.patience(atLeast: monitor.limit, state.now)
        guard silence >= patience else { return }
        // Perhaps the leader is only slow, and the next one will be slow too. So the next one gets
        // one and a half times as long: twice this gap.
        state.rhythm.note(gap: patience * 3 / 4, state.now)
        var ending = RoleEnded("leader \(leader) \(complaint) for \(silence) ms")
        ending.silentLeader = leader
        throw ending
    }
}
