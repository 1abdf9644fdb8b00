import Jute

// In every phase, a learner gives up an Aviary leader that keeps a quorum waiting. `LeaderWaitMonitor`
// has the rule. This file tells it what the learner's phase means.
extension Learner {
    /// Whether the leader works, and expects no delay.
    var isCalm: Bool { statusPhase == .broadcast && monitor?.limit == monitor?.usualLimit }

    /// Whether the leader must send something next, and soon.
    private var awaitsLeader: Bool {
        switch phase {
        case .connecting: refusal == nil
        case .discovery, .choosing, .behindTrunc, .broadcast: true
        case .synchronization(_, let stage): !stage.waitsForDisk
        }
    }

    func doubtsLeader(_ state: PeerState) -> Bool {
        guard let watch, let limit = state.waitLimit(for: leader, in: statusPhase) else {
            return false
        }
        // If a voter has begun a later election, a quarter of the limit is enough in discovery:
        // that voter has already waited for this leader, and this server has received no state that
        // it could lose. Only the silence since the last step counts, because across regions, the
        // steps of a healthy leader together take longer.
        if knowsOfLaterElection, statusPhase == .discovery, watch.silence >= limit / 4 {
            return true
        }
        return watch.waited >= max(limit, watch.expectedSilence) || isStalled(for: limit, state)
    }

    /// An idle server has no reason to begin an election. But it cannot know what the clients of others
    /// wait for, so it joins a voter that has doubts or has left.
    private func isStalled(for limit: Milliseconds, _ state: PeerState) -> Bool {
        guard state.stall.length >= limit / 2 else { return false }
        if watch?.dissenters(state.now).isEmpty == false { return true }
        guard state.stall.length >= limit else { return false }
        return state.stall.waitForCommit >= limit / 2
    }

    /// A stall begins only with missing heartbeats, because a transfer may rightly come in bursts.
    private func measureStall(_ state: inout PeerState) {
        guard let watch, let silenceLimit = state.timing.silenceLimit else { return }
        guard monitor?.limit == monitor?.usualLimit, synchronizedBy != .snap || monitor != nil
        else { return state.stall.end() }
        let missed = 2 * Heartbeat.interval(for: monitor?.usualLimit ?? silenceLimit)
        let isLate = watch.silence >= missed || monitor?.unheardSince != nil
        let counts = isLate && (monitor != nil || state.stall.length > 0)
        state.stall.measure(
            delay: counts ? max(missed, watch.silence) : nil,
            awaitsCommit: state.log.hasUncommitted || statusPhase != .broadcast,
            silenceLimit: silenceLimit, now: state.now)
    }

    mutating func checkLeaderWait(_ state: inout PeerState) throws(RoleEnded) {
        if awaitsLeader { watch?.updateWaitTime(state.now) } else { watch?.restart(state.now) }
        measureStall(&state)
        guard doubtsLeader(state), let watch else { return }
        var dissenters = watch.dissenters(state.now)
        if state.candidateStatus != nil { dissenters.insert(state.id) }
        guard state.ensemble.quorum.isQuorum(dissenters) else { return }
        state.stallTimeout.noteFailedAttempt(of: leader)
        var ending = silentLeaderError(
            "has not answered for \(max(watch.waited, state.stall.length)) ms", &state)
        ending.isLeftByQuorum = true
        throw ending
    }

    mutating func receiveNotification(
        _ notification: Notification, from voter: PeerID, _ state: inout PeerState
    ) throws(RoleEnded) {
        // A half-received state is worth keeping for as long as its sender answers.
        if case .synchronization(_, .receivingSnapshot) = phase, voter == leader,
            notification.state == .leading
        {
            watch?.restart(state.now)
        }
        // The leader has entered this epoch before it sent the vote, so its role is over. The end of
        // its connection may be lost.
        if voter == leader, notification.state == .looking, let epoch,
            let status = notification.candidateStatus, status.epoch >= epoch
        {
            throw RoleEnded("leader \(leader) is electing again")
        }
        let dissents =
            notification.state == .looking ? notification.canElect : notification.leader != leader
        guard dissents else { return }
        watch?.noteDissent(of: voter, now: state.now)
        try checkLeaderWait(&state)
    }

    /// The error that ends this role because the leader is silent.
    func silentLeaderError(_ complaint: String, _ state: inout PeerState) -> RoleEnded {
        state.lastLearnerLeavesAt = state.now + state.timing.syncPeriod
        var ending = RoleEnded("leader \(leader) \(complaint)")
        ending.silentLeader = leader
        return ending
    }
}

extension Learner.Stage {
    fileprivate var waitsForDisk: Bool {
        switch self {
        case .truncating, .installingSnapshot, .persisting: true
        case .receivingSnapshot, .collecting, .acknowledged: false
        }
    }
}
