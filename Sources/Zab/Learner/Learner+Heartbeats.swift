import Jute

// A learner gives up a leader that has fallen silent, long before `syncLimit` is over. This alone
// causes no election: if a quorum still follows the leader, this server joins it again.
extension Learner {
    /// Begins to exist with the leader's first heartbeat. A ZooKeeper leader sends none.
    struct Watch: Sendable {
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
        guard let watch else {
            watch = Watch(
                pulse: Pulse(limit: heartbeat.limit, now: state.now),
                limit: max(own, heartbeat.limit), heardAt: state.now)
            return
        }
        let unheard = watch.pulse.awake(since: state.now - heartbeat.silence, state.now)
        try check(silence: unheard, "does not hear this server", &state)
    }

    /// Called when any bytes have arrived from the leader.
    mutating func noteRhythm(_ state: inout PeerState) {
        guard let watch, watch.heardAt != state.now else { return }
        state.rhythm.note(gap: watch.pulse.awake(since: watch.heardAt, state.now), state.now)
        self.watch?.heardAt = state.now
    }

    mutating func watchLeader(_ state: inout PeerState) throws(RoleEnded) {
        let isDue = watch?.pulse.beat(state.now) ?? false
        guard let watch else { return }
        let silence = watch.pulse.awake(since: watch.heardAt, state.now)
        try check(silence: silence, "is silent", &state)
        guard isDue else { return }
        state.perform(.sendToLeader(Heartbeat(limit: watch.limit, silence: silence).packet))
    }

    /// When `watchLeader` must be called next.
    func nextWatch(_ state: PeerState) -> Milliseconds {
        guard let watch else { return .max }
        let silence = watch.pulse.awake(since: watch.heardAt, state.now)
        let patience = state.rhythm.patience(atLeast: watch.limit, state.now)
        return min(watch.pulse.nextBeat, state.now + patience - silence)
    }

    private func check(
        silence: Milliseconds, _ complaint: String, _ state: inout PeerState
    ) throws(RoleEnded) {
        guard let watch else { return }
        let patience = state.rhythm.patience(atLeast: watch.limit, state.now)
        guard silence >= patience else { return }
        // Perhaps the leader is only slow, and the next one will be slow too. So the next one gets
        // one and a half times as long.
        state.rhythm.note(gap: patience * 3 / 4, state.now)
        var ending = RoleEnded("leader \(leader) \(complaint) for \(silence) ms")
        ending.silentLeader = leader
        throw ending
    }
}
