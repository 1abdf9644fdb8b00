import Basics
import Jute

// A leader gives its role to another server: on request, before it stops, or because it is no
// longer a voter. It proposes nothing more. The commit of its last transaction names
// the successor, and all servers that receive this commit follow the successor without an election.
// This is as safe as an election, because a new leader checks that no follower is ahead of it.
// Raft calls this leadership transfer, but its successor must still win an election.
extension Leader {
    struct Handover: Sendable {
        /// The first of these to have the whole log should lead; nil if any voter will do.
        var wanted: Set<PeerID>?
        /// Until this time, the leader waits for one of `wanted` to acknowledge the last
        /// transaction. After the commit, it waits until this time for the successor to disconnect.
        var deadline: Milliseconds
        /// The server that the last commit has named.
        var successor: PeerID?
    }

    /// Stops proposing. The last transaction in the log will be the last one of this leader.
    mutating func handOver(to wanted: Set<PeerID>?, _ state: PeerState) {
        guard isEstablished, handover == nil else { return }
        handover = Handover(wanted: wanted, deadline: state.now + state.timing.tickTime)
    }

    /// A leader that is no longer a voter must go. So an unfit voter takes over if no other can.
    mutating func handOverAfterRemoval(_ state: PeerState) {
        let able = responsiveServers(state, now: state.now).filter(state.mayLead)
        let fit = able.subtracting(state.unfitVoters)
        handOver(to: fit.isEmpty || fit == able ? nil : fit, state)
    }

    /// The server that the commit of a transaction names: the successor after the last transaction,
    /// and otherwise this server. If no successor was found in time, it is this server too, and an
    /// election follows. Nil if the commit must wait for the successor.
    func designatedLeader(after zxid: Zxid, _ state: PeerState) -> PeerID? {
        guard let handover, zxid == state.log.lastLogged else { return state.id }
        let complete = followers.values
            .filter { $0.stage == .active && !$0.observes && $0.acknowledged >= zxid }
            .compactMap(\.id).filter(state.mayLead)
        guard let wanted = handover.wanted else { return complete.max() ?? state.id }
        if let successor = complete.filter(wanted.contains).max() { return successor }
        return state.now < handover.deadline ? nil : state.id
    }

    /// Called when the last transaction is committed.
    mutating func designate(successor: PeerID, _ state: PeerState) {
        // Closing the connections now could lose the commit on its way.
        handover?.deadline = state.now + state.timing.finalizeWait
        if successor != state.id { handover?.successor = successor }
    }

    /// Ends the role when the time for the handover is over. If there is no successor, an election
    /// follows. The leader cannot simply continue, because it has dropped requests.
    mutating func checkHandover(_ state: inout PeerState) throws(RoleEnded) {
        guard let deadline = handover?.deadline, state.now >= deadline else { return }
        commit(&state)
        guard handover?.deadline == deadline else { return }
        throw endOfHandover
    }

    var endOfHandover: RoleEnded {
        guard let successor = handover?.successor else {
            return RoleEnded("this server gives up the leadership, and has no successor")
        }
        return RoleEnded("server \(successor) takes over the leadership", successor: successor)
    }

    /// This server, and the followers that have answered a PING a short time ago.
    func responsiveServers(_ state: PeerState, now: Milliseconds) -> Set<PeerID> {
        let since = now - max(state.timing.tickTime, 1_000)
        let answering = followers.values.filter {
            $0.stage == .active && !$0.observes && $0.reportedAt >= since
        }
        return Set(answering.compactMap(\.id) + [state.id])
    }

    /// Whether an Aviary learner would ignore a change of the members.
    var hasStaticLearner: Bool { followers.values.contains(where: \.isStatic) }
}

extension PeerState {
    /// Whether a server can lead when all pending changes of the members are committed.
    func mayLead(_ server: PeerID) -> Bool {
        // A server whose address changes has to restart.
        if let new = memberships?.newest[server], let old = memberships?.committed[server],
            !new.hasAddresses(of: old)
        {
            return false
        }
        let quorum = memberships?.newest.quorum ?? ensemble.quorum
        return quorum.voters.contains(server) && quorum.weight(of: server) != 0
    }
}
