import Basics
import Jute

// If a machine or its address is used again in another ensemble, the members of the first ensemble
// may still connect to it. They are *outsiders*: they have the ids of this server's members, but
// they are other machines.
extension Peer {
    /// Whether a message comes from an outsider.
    ///
    /// - Source: docs/internals/recovery.md, "An address in two ensembles".
    func isFromOutsider(_ notification: Notification, sender: PeerID) -> Bool {
        let ownName = state.committedName
        // A copy of the disks has the same name as its original, so `cluster.id` comes first.
        if let theirs = notification.clusterName, let own = state.clusterName {
            if theirs != own { return true }
            if ownName == nil || notification.ensemble == nil { return false }
        }
        if ownName != nil, notification.ensemble == ownName { return false }
        guard let theirs = Membership(ifValid: notification.config),
            let own = Membership(ifValid: state.ensemble.configText), theirs.contradicts(own)
        else { return false }
        guard let name = notification.ensemble, let ownName else {
            // Static members may write the same addresses in different ways. So without names, the
            // addresses matter only if this server would adopt them.
            return state.memberships.map { theirs.version > $0.committed.version } ?? false
        }
        // After a restore, the new ensemble and the replaced one must hear each other.
        if state.replacedEnsembles.contains(name) || notification.replaced.contains(ownName) {
            return false
        }
        // An outsider lists this server's address. Any other sender is a member with other data.
        return theirs.agrees(with: own, on: state.id) != false
            && theirs.agrees(with: own, on: sender) != true
    }
}

extension PeerState {
    /// Whether a learner may belong to this leader's ensemble.
    func isOwnEnsemble(_ learner: LearnerInfo) -> Bool {
        if let theirs = learner.clusterName, let clusterName, theirs != clusterName { return false }
        guard let theirs = learner.ensemble, let committedName else { return true }
        return theirs == committedName
    }
}

extension Membership {
    /// Whether the two memberships disagree on the address of a member, and agree on at most one.
    /// One common address proves nothing, because it may be the address that was used again.
    fileprivate func contradicts(_ other: Membership) -> Bool {
        let agreements = servers.compactMap { agrees(with: other, on: $0.id) }
        return agreements.contains(false) && agreements.count { $0 } < 2
    }

    /// Whether a member has the same election address in both memberships; nil if one of them does
    /// not tell this address.
    fileprivate func agrees(with other: Membership, on id: PeerID) -> Bool? {
        guard let one = self[id], let another = other[id] else { return nil }
        return one.hasSameElectionAddress(as: another)
    }
}

extension Server {
    /// Nil if that cannot be told, because a server's own line may have the host `0.0.0.0`.
    package func hasSameElectionAddress(as other: Server) -> Bool? {
        if [host, other.host].contains(where: ["0.0.0.0", "::"].contains) { return nil }
        return electionPort == other.electionPort
            && HostPort.canonical(host) == HostPort.canonical(other.host)
    }
}
