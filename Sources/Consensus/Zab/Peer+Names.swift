package import Jute

// Each ensemble has a name. With this name, a server recognizes voters that have the data of
// another ensemble.
extension Peer {
    /// Sets the name of the ensemble that this server's log belongs to.
    ///
    /// - Parameters:
    ///   - ensemble: The ensemble's name.
    ///   - replaced: Names of earlier ensembles that an administrator has replaced by this
    ///     ensemble.
    ///   - restoredAt: The zxid with which the last restore began this log.
    ///   - isCommitted: False if the name is only in an uncommitted transaction. Such a name is not
    ///     sent to other servers.
    @export(interface)
    package mutating func setEnsembleName(
        _ ensemble: EnsembleID, replacing replaced: [EnsembleID] = [], restoredAt: Zxid? = nil,
        isCommitted: Bool = true
    ) {
        state.ensembleID = ensemble
        state.replacedEnsembles = replaced
        state.restoredAt = restoredAt
        state.isNameCommitted = isCommitted
    }

    /// Whether a message of a voter counts in the election.
    ///
    /// A vote from another ensemble could win because of a higher zxid. So votes contain the name
    /// of the ensemble. Votes without a name count, because ZooKeeper servers send no name.
    mutating func admitsVote(_ notification: Notification, from sender: PeerID) -> Bool {
        if let name = notification.ensemble { confirmEnsembleName(name) }
        guard let name = notification.ensemble, name != state.ensembleID else {
            forgetStranger(sender, hasName: notification.ensemble != nil)
            // Perhaps the sender has no name yet, and votes for a server of another ensemble. Such
            // a vote does not count.
            return state.strangers[notification.leader] == nil
        }
        guard let own = state.ensembleID, state.isNameCommitted else {
            if state.hasBeenInLine { return true }
            // The sender has a committed name, and this server has none. If this server's log has a
            // different, uncommitted name, there are two possible reasons. Perhaps a newer leader
            // of the same ensemble never received this name, and chose another one. The candidate's
            // log is then ahead of this log. Otherwise, the sender belongs to another ensemble.
            let theirs = LogEnd(epoch: notification.peerEpoch, zxid: notification.zxid)
            guard state.ensembleID == nil || theirs > state.end else { return false }
            // If this server's log has a different name, this server gives up its log only if
            // the sender's own log is ahead. A vote shows the sender's log only if the
            // sender votes for itself.
            if state.ensembleID == nil || sender == notification.leader {
                distrustLogOfOtherName()
            }
            return true
        }
        if state.strangers.updateValue(name, forKey: sender) != name {
            state.perform(.metStranger(sender, name))
            state.reachability.forget(sender)
            withElection { election, _ in election.withdrawVote(for: sender) }
        }
        // Any host can send a message with another name. Such a message must not end a working
        // quorum. So it can exclude this server from the ensemble only while this server looks for
        // a leader.
        guard isLooking else { return false }
        let others = Set(state.strangers.filter { $0.value == name }.keys)
        // Votes of a replaced ensemble do not count, even from a quorum. But the restore was a
        // mistake if that ensemble still has a leader, and no leader has used this server's
        // restored data. This server is then held. Otherwise ZooKeeper servers would elect it,
        // because they ignore names.
        let isOutnumbered =
            state.replacedEnsembles.contains(name)
            ? leadsOriginalEnsemble(notification)
            : state.ensemble.quorum.isQuorum(others)
        if isOutnumbered || notification.replaced.contains(own) { hold(.otherEnsemble(name)) }
        return false
    }

    /// Called when a server shows that it has no data of another ensemble.
    ///
    /// If the server has this ensemble's name, the hold ends as soon as the strangers are no quorum.
    /// An outsider may have used the id of a failed member, which cannot correct this.
    mutating func forgetStranger(_ server: PeerID, hasName: Bool) {
        guard state.strangers.removeValue(forKey: server) != nil, case .otherEnsemble? = status.hold
        else { return }
        let isMinority = !state.ensemble.quorum.isQuorum(Set(state.strangers.keys))
        if state.strangers.isEmpty || (hasName && isMinority) {
            state.perform(.restart(reason: "no quorum has the data of another ensemble now"))
        }
    }

    /// Whether the sender leads an ensemble that this server's unused, restored data replace.
    func leadsOriginalEnsemble(_ notification: Notification) -> Bool {
        notification.ensemble.map(state.replacedEnsembles.contains) == true
            && notification.state == .leading && state.isUntriedRestoration(state.end)
    }

    /// Stops relying on this server's log, because it may come from another ensemble.
    ///
    /// Another voter has a committed name. So a quorum has the transaction with this name, and all
    /// earlier transactions. This server has no committed name. It cannot become leader until it
    /// has received a leader's whole state. This decision is not saved. After a restart, this
    /// server compares the names again.
    private mutating func distrustLogOfOtherName() {
        guard isLooking else { return }
        let logged = state.ensembleID
        state.ensembleID = nil
        guard state.integrity == .trusted, state.log.lastLogged > .zero else { return }
        doubtedName = logged
        state.distrustLog(through: state.log.lastLogged)
        lookForLeader()
    }

    /// Marks the name in this server's log as committed if another voter has sent the same name.
    ///
    /// Voters send only committed names. Perhaps this server stopped trusting its log earlier,
    /// because a voter sent another name of the ensemble. Now it trusts its log again.
    private mutating func confirmEnsembleName(_ name: EnsembleID) {
        let isDoubted = isLooking && name == doubtedName
        guard isDoubted || name == state.ensembleID else { return }
        state.ensembleID = name
        state.isNameCommitted = true
        guard isDoubted else { return }
        doubtedName = nil
        state.integrity = .trusted
        lookForLeader()
    }
}
