import Basics
import Jute

// A new leader gives up early if a quorum is there, but needs a new election. Otherwise this quorum
// would wait for the whole initLimit. An established one gives up if its followers keep leaving it.
extension Leader {
    mutating func noteLaterElection(at voter: PeerID, _ state: inout PeerState) throws(RoleEnded) {
        guard !isEstablished else { return try noteDeparture(of: voter, &state) }
        inLaterElection.insert(voter)
        try checkNeedOfElection(&state)
    }

    /// Followers that leave in turns return at once, so this leader would keep its quorum while few
    /// writes get through. A follower that restarts begins with the first round, and does not count.
    private mutating func noteDeparture(of voter: PeerID, _ state: inout PeerState)
        throws(RoleEnded)
    {
        guard handover == nil, hasBeenFollowedBy.contains(voter) else { return }
        departures[voter] = state.now
        let recent = departures.filter { state.now - $0.value < state.timing.syncPeriod }
        guard state.ensemble.quorum.isQuorum(Set(recent.keys)) else { return }
        state.noteOwnFault()
        throw RoleEnded("the followers \(Set(recent.keys).listed) have left in turns")
    }

    /// Called when a voter says that it follows this server.
    mutating func noteReturn(of voter: PeerID, _ state: inout PeerState) throws(RoleEnded) {
        guard inLaterElection.remove(voter) != nil else { return }
        try checkNeedOfElection(&state)
    }

    /// Ends the role if only a new election can give this server a quorum. Voters that are still on
    /// their way get some time first.
    mutating func checkNeedOfElection(_ state: inout PeerState) throws(RoleEnded) {
        guard !isEstablished, let limit = state.waitLimit(for: state.id, in: statusPhase) else {
            return
        }
        guard missingVotersAreInLaterElection(state) || needsAlreadyPromisedVoter(state) else {
            return needsElectionSince = nil
        }
        let since = needsElectionSince ?? state.now
        needsElectionSince = since
        if state.ensemble.quorum.isQuorum(state.ensemble.voters.subtracting(inLaterElection)) {
            guard state.now - since >= limit / 4 else { return }
            state.stallTimeout.noteFailedAttempt(of: state.id)
        }
        var ending = RoleEnded("the voters that this server needs wait for a new election")
        ending.isPartOfElection = true
        throw ending
    }

    /// Whether the voters that this leader lacks have begun a later election.
    private func missingVotersAreInLaterElection(_ state: PeerState) -> Bool {
        let connected = servers(state) { _ in true }
        let quorum = state.ensemble.quorum
        return !quorum.isQuorum(connected) && quorum.isQuorum(connected.union(inLaterElection))
    }

    /// Whether this leader needs a voter that has promised the same epoch before. That voter's
    /// promise counts again only in the next epoch.
    private func needsAlreadyPromisedVoter(_ state: PeerState) -> Bool {
        guard case .promising = phase, followers.values.contains(where: \.hasRepeatedPromise) else {
            return false
        }
        return state.ensemble.quorum.isQuorum(
            servers(state) { $0.hasPromised || $0.hasRepeatedPromise })
    }

    /// This server, and the followers that meet a condition.
    private func servers(_ state: PeerState, where counts: (Follower) -> Bool) -> Set<PeerID> {
        Set(followers.values.filter { !$0.observes && counts($0) }.compactMap(\.id) + [state.id])
    }
}

extension Leader.Follower {
    fileprivate var hasRepeatedPromise: Bool {
        guard case .promised(_, let told) = stage else { return false }
        return !observes && told.currentEpoch == -1 && told.ends != nil
    }
}
