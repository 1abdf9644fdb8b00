import Basics
package import Jute

extension PeerState {
    /// Changes what this server knows about the members, and saves what the log does not show. Does
    /// nothing if the members are static.
    mutating func updateMembers(_ change: (inout MembershipState) -> Void) {
        guard let old = memberships else { return }
        var new = old
        change(&new)
        guard new != old else { return }
        memberships = new
        ensemble = new.ensemble
        updateHasVote()
        if new.committed != old.committed || new.announced != old.announced {
            perform(.saveMembers(committed: new.committed, announced: new.announced))
        }
        perform(.membersChanged(new.servers))
    }
}

extension Peer {
    /// Tells the protocol that a membership is committed. Called with the membership in a leader's
    /// state, before this state replaces the log.
    @export(interface)
    package mutating func recordMembership(committed membership: Membership) {
        state.updateMembers { $0.commit(membership) }
    }

    /// Like `recordMembership(committed:)`, for the state of a ZooKeeper leader. That state also
    /// contains the uncommitted end of the leader's log.
    @export(interface)
    package mutating func recordMembership(announced membership: Membership) {
        state.updateMembers { members in
            if membership.version > members.newest.version { members.announce(membership) }
        }
    }

    /// On a leader, once a tick: sends its vote to the members that do not follow it. If such a
    /// member has missed changes, it may know none of the present members, and cannot ask them.
    mutating func notifyAbsentMembers() {
        guard let known = state.memberships, known.hasChanged, state.now >= state.nextCall,
            status.role == .leading, status.isSynchronized
        else { return }
        state.nextCall = state.now + state.timing.tickTime
        // A ZooKeeper server repeats its vote only while it receives none. So a member that has the
        // present version is not called.
        let informed = state.toldVersions.filter { $0.value >= known.committed.version }.keys
        let present = learners.map(\.id) + [state.id] + informed
        for server in known.committed.servers where !present.contains(server.id) {
            sendCurrentVote(server.id)
        }
    }

    /// Adds what this server knows about the members to a notification.
    func includeMembership(in notification: inout Notification) {
        guard let known = state.memberships else { return }
        // A server without data may still have the members of another ensemble, and restored data
        // may be a mistake. ZooKeeper servers would believe both. They ignore the version 0.
        guard state.log.lastLogged > .zero, !state.isUntriedRestoration(state.end) else {
            var doubtful = known.committed
            doubtful.version = .zero
            return notification.config = doubtful.text
        }
        notification.proposedConfig = known.pending.last?.text
    }

    /// Learns what another server knows about the members.
    mutating func receiveMembership(_ notification: Notification, from sender: PeerID) {
        // The members would be saved on a disk that belongs to another ensemble.
        if status.hold == .otherName { return }
        guard state.memberships != nil, let theirs = Membership(ifValid: notification.config),
            isOfThisEnsemble(notification, theirs, from: sender)
        else { return }
        if Server.ids.contains(sender) { state.toldVersions[sender] = theirs.version }
        let isLooking = isLooking
        let quorum = state.ensemble.quorum
        state.updateMembers { members in
            members.commit(theirs)
            guard isLooking, let proposed = Membership(ifValid: notification.proposedConfig)
            else { return }
            members.recordUnconfirmedChange(of: proposed)
        }
        guard state.ensemble.quorum != quorum else { return }
        if isLooking { return lookForLeader() }
        withLeader { _, _ throws(RoleEnded) in
            throw RoleEnded("another leader has changed the members")
        }
    }

    /// Whether the sender can be believed. ZooKeeper servers send no name. They are
    /// believed if this server knows them, or if it has data, and they know it.
    private func isOfThisEnsemble(
        _ notification: Notification, _ theirs: Membership, from sender: PeerID
    ) -> Bool {
        if let name = notification.ensemble, let own = state.ensembleID, state.isNameCommitted {
            return name == own
        }
        let known = state.memberships?.servers ?? []
        let sharesClusterName =
            state.clusterName != nil && notification.clusterName == state.clusterName
        // An ensemble may still list the address of a machine that was emptied for another one.
        if state.log.lastLogged == .zero, !sharesClusterName {
            guard let listed = known.first(where: { $0.id == sender }) else { return false }
            return theirs[sender]?.hasSameElectionAddress(as: listed) != false
        }
        return known.contains { server in
            server.id == sender
                || (server.id == state.id && theirs[state.id]?.hasAddresses(of: server) == true)
        }
    }

    /// Checks whether this leader can change the members now.
    ///
    /// - Parameters:
    ///   - membership: The new members.
    ///   - now: The time.
    /// - Throws: `.reconfigDisabled`, `.reconfigInProgress` or `.newConfigNoQuorum`.
    @export(interface)
    package func checkChange(to membership: Membership, now: Milliseconds) throws(ErrorCode) {
        guard let known = state.memberships,
            withReadOnlyLeader({ $0.hasStaticLearner }) == false
        else { throw .reconfigDisabled }
        guard known.pending.isEmpty else { throw .reconfigInProgress }
        // A server that does not listen at its new address has to restart. A former observer must be
        // ready to vote.
        let staying =
            withReadOnlyLeader { leader in
                leader.responsiveServers(state, now: now).filter { id in
                    let told = leader.servers.first { leader.followers[$0.key]?.id == id }?.value
                    let present = (id == state.id ? known.own : told) ?? known.committed[id]
                    return present.flatMap { membership[id]?.hasAddresses(of: $0) } ?? true
                }
            } ?? []
        let promoted = membership.voters.filter { known.committed[$0]?.role == .observer }
        let connected = learners.filter(\.isActive).map(\.id)
        guard membership.quorum.isQuorum(Set(staying)), promoted.allSatisfy(connected.contains)
        else {
            throw .newConfigNoQuorum
        }
    }

    /// Whether this leader can hand its role to a server: a voter that runs Aviary, and follows.
    @export(interface)
    package func canHandOver(to successor: PeerID, now: Milliseconds) -> Bool {
        guard state.mayLead(successor) else { return false }
        return withReadOnlyLeader { leader in
            leader.responsiveServers(state, now: now).contains(successor)
                && !leader.followers.values.contains { $0.id == successor && $0.isOriginal }
        } ?? false
    }
}
