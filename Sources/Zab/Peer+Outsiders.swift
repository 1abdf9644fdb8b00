import Jute

// If a machine or its address is used again in another ensemble, the members of the first ensemble
// may still connect to it. They are *outsiders*: they have the ids of this server's members, but
// they are other machines.
extension Peer {
    /// Whether a message comes from an outsider.
    ///
    /// - Source: docs/internals/recovery.md, "An address in two ensembles".
    func isFromOutsider(_ notification: Notification, sender: PeerID) -> Bool {
        let ownName = state.isNameCommitted ? state.ensembleID : nil
        var hasOtherName = false
        if let name = notification.ensemble, let ownName {
            // After a restore, the new ensemble and the replaced one must hear each other.
            let isRelated =
                state.replacedEnsembles.contains(name) || notification.replaced.contains(ownName)
            if name == ownName || isRelated { return false }
            hasOtherName = true
        }
        if let theirs = notification.clusterName, let own = state.clusterName {
            if theirs != own { return true }
            if !hasOtherName { return false }
        }
        guard let theirs = Membership(ifValid: notification.config),
            let own = Membership(ifValid: state.ensemble.configText), theirs.contradicts(own)
        else { return false }
        // A sender at a member's address is that member, even if it has the wrong data.
        if hasOtherName { return theirs.agrees(with: own, on: sender) != true }
        // Static members may write the same addresses in different ways. So without names, the
        // addresses matter only if this server would adopt them.
        return state.memberships.map { theirs.version > $0.committed.version } ?? false
    }
}

extension Membership {
    /// Whether the two memberships disagree on the addresses of more members than they agree on.
    fileprivate func contradicts(_ other: Membership) -> Bool {
        let agreements = servers.compactMap { agrees(with: other, on: $0.id) }
        return agreements.count { !$0 } > agreements.count { $0 }
    }

    /// Whether a member has the same addresses in both memberships; nil if one of them does not
    /// tell its addresses. A server's own line may have the host `0.0.0.0`.
    fileprivate func agrees(with other: Membership, on id: PeerID) -> Bool? {
        guard let one = self[id], let another = other[id],
            ![one.host, another.host].contains(where: ["0.0.0.0", "::"].contains)
        else { return nil }
        return one.hasAddresses(of: another)
    }
}
