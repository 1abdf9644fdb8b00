import Jute

// After UPTODATE, the learner logs, acknowledges and delivers each transaction.
extension Learner {
    mutating func beginBroadcast(_ epoch: Epoch, _ state: inout PeerState) {
        assert(phase == .synchronization(epoch, .acknowledged), "UPTODATE follows NEWLEADER")
        phase = .broadcast(epoch)
        state.shortenPause()
        didHearLeader(&state)
        let committed = max(commitReceived, Zxid(epoch: epoch, counter: 0))
        let delivered = state.log.lastCommitted
        state.updateMembers { [leaderMembers] members in
            members.commit(through: delivered)
            // A ZooKeeper leader also sends a change that it has only proposed.
            if let leaderMembers, leaderMembers.version <= committed {
                members.commit(leaderMembers)
            }
            members.forgetUnconfirmedChanges()
        }
        noteEstablishedLeader(&state)
        acknowledge(Zxid(epoch: epoch, counter: 0), &state)
        deliverCommitted(&state)
    }

    mutating func receiveBroadcast(
        _ packet: QuorumPacket, _ state: inout PeerState
    ) throws(RoleEnded) {
        // If a leader sends heartbeats at all, the first one directly follows UPTODATE.
        if monitor == nil, packet.kind != .heartbeat { watch = nil }
        switch packet.kind {
        case .proposal:
            try appendBroadcastProposal(decodeProposal(packet, state), &state)
        case .commit, .commitAndActivate:
            try commitBroadcastProposal(packet.zxid, &state)
            if packet.kind == .commitAndActivate { try receiveCommitAndActivate(packet, &state) }
        case .inform, .informAndActivate:
            let proposal = try decodeProposal(packet, state)
            try appendBroadcastProposal(proposal, &state)
            try commitBroadcastProposal(proposal.zxid, &state)
            if packet.kind == .informAndActivate { try receiveCommitAndActivate(packet, &state) }
        case .ping:
            state.perform(
                .answerPing(
                    QuorumPacket(.ping, zxid: packet.zxid, identities: packet.identities)))
        case .heartbeat:
            try receiveHeartbeat(packet, &state)
        case .revalidate:
            try receiveRevalidation(packet, &state)
        case .sync:
            state.perform(.synced(through: commitReceived))
        case .upToDate, .newLeader, .diff, .trunc, .snap:
            throw RoleEnded("\(packet.kind) during broadcast")
        default:
            break
        }
    }

    private mutating func appendBroadcastProposal(
        _ proposal: Proposal, _ state: inout PeerState
    ) throws(RoleEnded) {
        guard proposal.zxid.epoch == epoch,
            proposal.zxid.directlyFollows(state.log.lastLogged)
        else {
            throw RoleEnded(
                "PROPOSAL \(proposal.zxid) cannot follow \(state.log.lastLogged)")
        }
        state.append(proposal)
    }

    private mutating func commitBroadcastProposal(_ zxid: Zxid, _ state: inout PeerState)
        throws(RoleEnded)
    {
        guard zxid > commitReceived, zxid <= state.log.lastLogged else {
            throw RoleEnded("COMMIT \(zxid) after \(commitReceived)")
        }
        commitReceived = zxid
        state.stall.end()
        deliverCommitted(&state)
    }

    /// Handles a commit that changes the members or the leader.
    private func receiveCommitAndActivate(_ packet: QuorumPacket, _ state: inout PeerState)
        throws(RoleEnded)
    {
        // With static members, a ZooKeeper leader's activation is an ordinary commit
        // (ZOOKEEPER-3829).
        guard isLedByAviary || state.memberships != nil else { return }
        state.updateMembers { $0.commit(through: packet.zxid) }
        var reader = JuteReader(packet.data ?? [])
        guard let designated = try? reader.readLong(), state.mayLead(designated) else {
            // The leader has no successor. If it must go, it closes the connection.
            return
        }
        guard designated != leader else { return }
        throw RoleEnded("server \(designated) takes over the leadership", successor: designated)
    }

    private func receiveRevalidation(
        _ packet: QuorumPacket, _ state: inout PeerState
    ) throws(RoleEnded) {
        var reader = JuteReader(packet.data ?? [])
        do throws(JuteError) {
            let session = try reader.readSessionID()
            let isValid = try reader.readBool()
            // If more data follow, the leader sent this message without a request, because the
            // session has moved.
            state.perform(
                reader.remaining > 0
                    ? .sessionMoved(session) : .revalidated(session, valid: isValid))
        } catch {
            throw RoleEnded("malformed REVALIDATE")
        }
    }

    /// Delivers everything that is committed and on this server's own disk.
    func deliverCommitted(_ state: inout PeerState) {
        // Until the leader is established, transactions are applied only to a state that was
        // received with SNAP. Clients do not read this state yet.
        guard isLeaderEstablished || hasSnapshot else { return }
        let limit = min(commitReceived, state.log.durable)
        while let next = state.log.firstUncommitted, next.zxid <= limit {
            state.deliverNext(isCertain: isLeaderEstablished)
        }
    }

    mutating func logged(_ state: inout PeerState) throws(RoleEnded) {
        if statusPhase == .synchronization { deliverCommitted(&state) }
        switch phase {
        case .synchronization(_, .persisting):
            try acknowledgeNewLeaderIfDurable(&state)
        case .synchronization(_, .acknowledged):
            acknowledgeDurable(&state)
        case .broadcast:
            acknowledgeDurable(&state)
            deliverCommitted(&state)
        case .connecting, .discovery, .choosing, .behindTrunc, .synchronization:
            break
        }
    }

    /// Acknowledges every new transaction on disk. An Aviary leader needs only the last ACK, but a
    /// Java leader counts each.
    mutating func acknowledgeDurable(_ state: inout PeerState) {
        guard state.log.durable > acknowledged else { return }
        defer { acknowledged = max(acknowledged, state.log.durable) }
        guard !observes else { return }
        if isLedByAviary, statusPhase == .broadcast {
            return acknowledge(state.log.durable, &state)
        }
        for entry in state.log.entries(after: acknowledged, through: state.log.durable) {
            acknowledge(entry.zxid, &state)
        }
    }
}
