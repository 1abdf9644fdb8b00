import Basics
import Jute

extension Leader {
    /// `committedBefore` is the last transaction that was committed before the present step.
    func checkInvariants(_ state: PeerState, committedBefore: Zxid) throws(InvariantViolation) {
        try invariant(state.integrity == .trusted, "a leader has all its data")
        try invariant(epoch == nil || epoch == state.acceptedEpoch, "a leader promises its epoch")
        for follower in followers.values { try checkInvariants(of: follower, state) }
        let log = state.log
        guard isEstablished else {
            return try invariant(
                log.lastLogged == initialEnd.zxid, "only an established leader proposes")
        }
        try invariant(epoch == state.currentEpoch, "an established leader has entered its epoch")
        try invariant(nextZxid.directlyFollows(log.lastLogged), "nextZxid follows the log")
        try invariant(log.lastCommitted >= initialEnd.zxid, "earlier epochs are committed")
        // A step that changes the members or the leader can also close connections that it has
        // counted.
        let haveMembersChanged = state.memberships?.committed.version ?? .zero > committedBefore
        guard log.lastCommitted > committedBefore, !haveMembersChanged, handover == nil else {
            return
        }
        let quorum = state.memberships?.committed.quorum ?? state.ensemble.quorum
        try invariant(
            quorum.isQuorum(servers(having: log.lastCommitted, state)),
            "a quorum has acknowledged each commit")
    }

    private func checkInvariants(of follower: Follower, _ state: PeerState)
        throws(InvariantViolation)
    {
        try invariant(
            follower.acknowledged <= state.log.lastLogged, "only proposals are acknowledged")
        try invariant(
            isEstablished || follower.stage != .active, "only an established leader sends UPTODATE")
        guard let id = follower.id else { return }
        try invariant(followers.values.count { $0.id == id } == 1, "a learner has one connection")
    }

    /// A plain count that shares no code with `commit`.
    private func servers(having zxid: Zxid, _ state: PeerState) -> Set<PeerID> {
        let others = followers.values.filter { $0.acknowledged >= zxid }.compactMap(\.id)
        return Set(state.log.durable >= zxid ? others + [state.id] : others)
    }
}
