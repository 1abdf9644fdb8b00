import Jute

// A new leader gives up early if a quorum is there, but needs a new election. Otherwise this quorum
// would wait for the whole initLimit.
extension Leader {
    mutating func noteLaterElection(at voter: PeerID, _ state: PeerState) throws(RoleEnded) {
        guard !isEstablished, state.timing.silenceLimit != nil else { return }
        inLaterElection.insert(voter)
        try checkDesertion(state)
    }

    /// Ends the role if the voters that this leader lacks have begun a later election.
    func checkDesertion(_ state: PeerState) throws(RoleEnded) {
        let connected = servers(state) { _ in true }
        let quorum = state.ensemble.quorum
        guard !quorum.isQuorum(connected), quorum.isQuorum(connected.union(inLaterElection)) else {
            return
        }
        var ending = RoleEnded("the other voters have begun a new election")
        ending.isPartOfElection = true
        throw ending
    }

    /// Ends the role if this leader needs a voter that has promised the same epoch before. Such a
    /// promise counts again only in the next epoch. Slower voters first get some time to replace it.
    mutating func checkPromises(_ state: inout PeerState) throws(RoleEnded) {
        guard case .promising = phase, let limit = state.waitLimit(in: statusPhase) else { return }
        let quorum = state.ensemble.quorum
        let repeating = servers(state, where: \.hasRepeatedPromise).subtracting([state.id])
        let promising = servers(state, where: \.hasPromised)
        let lacksPromise = !repeating.isEmpty && quorum.isQuorum(promising.union(repeating))
        lacksPromiseSince = lacksPromise ? lacksPromiseSince ?? state.now : nil
        guard let lacksPromiseSince, state.now - lacksPromiseSince >= limit / 4 else { return }
        state.patience.noteFailedAttempt()
        throw RoleEnded("a needed voter has promised this epoch before")
    }

    /// This server, and the followers that meet a condition.
    private func servers(_ state: PeerState, where counts: (Follower) -> Bool) -> Set<PeerID> {
        Set(followers.values.filter { !$0.observes && counts($0) }.compactMap(\.id) + [state.id])
    }
}

extension Leader.Follower {
    fileprivate var hasRepeatedPromise: Bool {
        guard case .promised(_, let told) = stage else { return false }
        return told.currentEpoch == -1 && told.ends != nil
    }
}
