import Jute

// The learner receives the leader's log, up to UPTODATE.
extension Learner {
    /// Handles the packets after DIFF, TRUNC or SNAP, up to UPTODATE.
    mutating func receiveSyncPacket(
        _ packet: QuorumPacket, epoch: Epoch, state: inout PeerState
    ) throws(RoleEnded) {
        switch packet.kind {
        case .proposal:
            try appendSyncProposal(decodeProposal(packet, state), &state)
        case .commit, .commitAndActivate:
            try commit(packet.zxid, &state)
        case .inform, .informAndActivate:
            let proposal = try decodeProposal(packet, state)
            try appendSyncProposal(proposal, &state)
            try commit(proposal.zxid, &state)
        case .newLeader:
            guard case .synchronization(_, .collecting) = phase else {
                throw RoleEnded("a second NEWLEADER")
            }
            guard packet.zxid == Zxid(epoch: epoch, counter: 0) else {
                throw RoleEnded("NEWLEADER of \(packet.zxid) in epoch \(epoch)")
            }
            let members = Membership(ifValid: packet.data)
            leaderMembers = members
            state.updateMembers { $0.announce(members) }
            // First, everything received so far must be durable. Then currentEpoch is saved. Only
            // then is NEWLEADER acknowledged (rule 1 in quorum-protocol.md).
            phase = .synchronization(epoch, .persisting(state.log.lastLogged))
            try acknowledgeNewLeaderIfDurable(&state)
        case .upToDate:
            guard case .synchronization(_, .acknowledged) = phase else {
                throw RoleEnded("UPTODATE before NEWLEADER")
            }
            beginBroadcast(epoch, &state)
            // A ZooKeeper leader that has committed its own removal keeps its role, but commits
            // nothing more. ZooKeeper's followers leave it too.
            if !isLedByAviary, state.memberships?.committed.voters.contains(leader) == false {
                throw RoleEnded("server \(leader) has committed a change that ends its vote")
            }
        case .heartbeat:
            try receiveHeartbeat(packet, &state)
        default:
            break  // PING and unknown packets of newer versions are ignored, as in ZooKeeper.
        }
    }

    func decodeProposal(_ packet: QuorumPacket, _ state: PeerState) throws(RoleEnded) -> Proposal {
        guard var data = packet.data else { throw RoleEnded("\(packet.kind) without data") }
        if packet.kind == .informAndActivate {
            // The data begin with the id of the designated leader. Then comes the transaction.
            guard data.count > 8 else { throw RoleEnded("\(packet.kind) is too short") }
            data.removeFirst(8)
        }
        let proposal = Proposal(zxid: packet.zxid, payload: data)
        try validateProposal(proposal, packet)
        // With the old members, this server could later lead beside another leader.
        if state.memberships != nil, proposal.isReconfig, Membership(setBy: proposal) == nil {
            throw RoleEnded("transaction \(proposal.zxid) sets members that Aviary cannot use")
        }
        return proposal
    }

    /// Checks a proposal before it is logged. The reason: if a server has to apply an unreadable
    /// transaction, its process ends.
    private func validateProposal(_ proposal: Proposal, _ packet: QuorumPacket) throws(RoleEnded) {
        if packet.checksum != nil || packet.identities?.isEmpty == false {
            guard packet.checksum == proposal.checksum else {
                throw RoleEnded("transaction \(proposal.zxid) was changed on its way")
            }
            return
        }
        // ZooKeeper servers send no checksum.
        do throws(JuteError) {
            _ = try TxnRecord(payload: proposal.payload)
        } catch {
            throw RoleEnded("transaction \(proposal.zxid) cannot be read: \(error)")
        }
    }

    /// Appends a proposal of the synchronization to the log.
    private mutating func appendSyncProposal(
        _ proposal: Proposal, _ state: inout PeerState
    ) throws(RoleEnded) {
        let last = state.log.lastLogged
        // A ZooKeeper leader may send transactions that its state already contains.
        if proposal.zxid <= last, hasSnapshot { return }
        guard proposal.zxid.epoch <= epoch ?? .max else {
            throw RoleEnded("PROPOSAL \(proposal.zxid) is of a later epoch than its leader")
        }
        guard proposal.zxid.directlyFollows(last) else {
            // The leader's memory has a gap (ZOOKEEPER-4925, -2846). After a reconnect, the leader
            // would send the same transactions again, so only its whole state helps.
            return try askForSnapshot(
                "PROPOSAL \(proposal.zxid) leaves a gap after \(last)", &state)
        }
        state.append(proposal)
    }

    private mutating func commit(_ zxid: Zxid, _ state: inout PeerState) throws(RoleEnded) {
        if zxid <= commitReceived { return }
        guard zxid <= state.log.lastLogged else {
            throw RoleEnded("COMMIT \(zxid) of what was never proposed")
        }
        commitReceived = zxid
        // Only an established leader commits transactions of its own epoch. So this server need not
        // wait for UPTODATE, which may be gigabytes away on a slow line. It could neither free this
        // memory nor write a snapshot until then. But a ZooKeeper leader's state may be fuzzy.
        if isLedByAviary, zxid.epoch == epoch, !zxid.beginsEpoch { noteEstablishedLeader(&state) }
        deliverCommitted(&state)
    }

    mutating func noteEstablishedLeader(_ state: inout PeerState) {
        guard !exchange(&isLeaderEstablished, with: true) else { return }
        if hasSnapshot { state.perform(.serveSnapshot) }
    }

    // MARK: NEWLEADER

    mutating func acknowledgeNewLeaderIfDurable(
        _ state: inout PeerState
    ) throws(RoleEnded) {
        guard case .synchronization(let epoch, .persisting(let last)) = phase,
            state.log.durable >= last
        else { return }
        // The order matters if this server crashes between the next steps. A server that knows the
        // end of its former log first trusts its present one: with the new epoch and that old
        // end, it could vote for no candidate. Any other server first saves the epoch, because it
        // may have forgotten its old epoch.
        if state.bound != nil { state.trustLog() }
        state.setCurrentEpoch(epoch)
        state.needsSnapshot = false
        state.trustLog()
        phase = .synchronization(epoch, .acknowledged)
        // This ACK must be the first packet after ACKEPOCH (rule 2 in quorum-protocol.md).
        acknowledge(Zxid(epoch: epoch, counter: 0), &state)
        acknowledged = max(acknowledged, commitReceived)
        acknowledgeDurable(&state)
        try processQueuedPackets(&state)
    }

    func acknowledge(_ zxid: Zxid, _ state: inout PeerState) {
        state.perform(.sendToLeader(QuorumPacket(.ack, zxid: zxid)))
    }

    private mutating func processQueuedPackets(_ state: inout PeerState) throws(RoleEnded) {
        let packets = waiting
        waiting = []
        for packet in packets {
            try receive(packet, &state)
        }
    }

    /// Called when the log was cut, or could not be cut.
    mutating func truncated(_ succeeded: Bool, _ state: inout PeerState) throws(RoleEnded) {
        guard case .synchronization(let epoch, .truncating) = phase else { return }
        guard succeeded else {
            return try askForSnapshot("the log could not be cut", &state)
        }
        commitReceived = state.log.lastLogged
        phase = .synchronization(epoch, .collecting)
        try processQueuedPackets(&state)
    }

    /// Called when the leader's state has arrived completely. This state immediately replaces this
    /// server's log, so that newer transactions can be appended to it.
    ///
    /// The leader may fail before this server acknowledges NEWLEADER. In that case, perhaps too few
    /// servers still have the committed transactions of this server's former log. So this
    /// server saves the end of its former log: it votes only for candidates that
    /// have everything up to there.
    mutating func snapshotReceived(_ state: inout PeerState) throws(RoleEnded) {
        guard case .synchronization(let epoch, .receivingSnapshot(let zxid)) = phase else { return }
        phase = .synchronization(epoch, .installingSnapshot(zxid))
        state.generation += 1
        if state.integrity == .trusted, state.log.lastLogged > .zero {
            state.distrustLog(through: state.log.durable)
        }
        // Save this end even if it was set earlier. `distrustLogOfOtherName` sets it, but does
        // not save it.
        if case .mayHaveLost(let bound?) = state.integrity {
            state.perform(.saveLoss(through: bound.zxid))
        }
        state.perform(
            .installSnapshot(
                zxid, leaderEnds ?? EpochEnds(), losesTransactions: losesTransactions))
    }

    mutating func snapshotInstalled(_ state: inout PeerState) throws(RoleEnded) {
        guard case .synchronization(let epoch, .installingSnapshot(let zxid)) = phase else {
            return
        }
        hasSnapshot = true
        state.log.restart(at: zxid, leaderEnds ?? EpochEnds())
        state.updateMembers { $0.truncate(after: .zero) }
        commitReceived = zxid
        acknowledged = zxid
        phase = .synchronization(epoch, .collecting)
        try processQueuedPackets(&state)
    }
}
