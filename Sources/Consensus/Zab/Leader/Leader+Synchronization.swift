import Basics
import Jute

// The leader gives its log to the learners.
extension Leader {
    mutating func synchronizeFollowers(_ epoch: Epoch, _ state: inout PeerState) {
        for connection in connections {
            guard case .promised(let last, let told) = followers[connection]?.stage else {
                continue
            }
            switch SyncPlan.choose(
                last: last, told, log: state.log, committed: lastZxidToSync(state))
            {
            case .diff(let zxid, let after):
                state.perform(.send(QuorumPacket(.diff, zxid: zxid), connection))
                sendBatch(after: after, connection: connection, epoch: epoch, state: &state)
            case .trunc(let zxid):
                state.perform(.send(QuorumPacket(.trunc, zxid: zxid), connection))
                sendBatch(after: zxid, connection: connection, epoch: epoch, state: &state)
            case .snap:
                followers[connection]?.transferredBytes = Follower.longTransferBytes
                followers[connection]?.stage = .loading(sent: state.log.lastCommitted)
                extendTransferDeadline(connection, &state)
                state.perform(
                    .sendSnapshot(connection, data: state.log.ends.snapshotData))
            }
        }
    }

    /// Learners get this leader's log up to this zxid, and treat it as committed. Until the
    /// leader is established, this zxid is the end of its log. Afterwards, it is the zxid of the
    /// last committed transaction.
    private func lastZxidToSync(_ state: PeerState) -> Zxid {
        isEstablished ? state.log.lastCommitted : initialEnd.zxid
    }

    /// Called when a learner has received the whole state, or a batch of transactions. Sends the
    /// next batch.
    mutating func continueSynchronization(_ connection: LearnerConnection, _ state: inout PeerState)
    {
        guard case .loading(let sent) = followers[connection]?.stage, let epoch else { return }
        extendTransferDeadline(connection, &state)
        guard sent >= state.log.floor else {
            return state.perform(.readLog(after: sent, connection))
        }
        sendBatch(after: sent, connection: connection, epoch: epoch, state: &state)
    }

    /// Sends the next transactions that a learner lacks. After the last batch, the leader sends
    /// each new proposal to the learner immediately.
    private mutating func sendBatch(
        after sent: Zxid, connection: LearnerConnection, epoch: Epoch, state: inout PeerState
    ) {
        let missing = state.log.entries(after: sent, through: max(sent, lastZxidToSync(state)))
        var bytes = 0
        let batch = missing.prefix { entry in
            defer { bytes += entry.payload.count }
            return bytes < state.log.limits.batchBytes
        }
        if batch.count == missing.count {
            finishSynchronization(connection, after: sent, epoch: epoch, state: &state)
        } else {
            sendCommitted(batch, connection: connection, state: &state)
            state.perform(.awaitLearner(connection))
        }
    }

    /// See `Peer.oldestAwaited`.
    var oldestAwaited: Zxid? {
        followers.values.compactMap { follower in
            if case .loading(let sent) = follower.stage { sent } else { nil }
        }.min()
    }

    /// Called with transactions that were read from the log files, because they were no longer in
    /// memory.
    mutating func didReadLog(
        _ proposals: [Proposal], for connection: LearnerConnection, _ state: inout PeerState
    ) {
        guard case .loading(let sent) = followers[connection]?.stage else { return }
        guard let first = proposals.first, first.zxid.directlyFollows(sent) else {
            return close(
                connection, reason: "the log does not reach back to \(sent)", state: &state)
        }
        sendCommitted(proposals, connection: connection, state: &state)
        state.perform(.awaitLearner(connection))
    }

    private mutating func sendCommitted(
        _ proposals: some Sequence<Proposal>, connection: LearnerConnection,
        state: inout PeerState
    ) {
        for entry in proposals {
            sendProposal(entry, checksum: entry.checksum, connection: connection, state: &state)
            state.perform(.send(QuorumPacket(.commit, zxid: entry.zxid), connection))
            followers[connection]?.stage = .loading(sent: entry.zxid)
            followers[connection]?.transferredBytes += entry.payload.count
        }
    }

    /// Queues the last packets of a learner's synchronization. From then on, the leader sends each
    /// new proposal and each new COMMIT immediately, so the learner misses none.
    ///
    /// NEWLEADER comes before all uncommitted proposals: between NEWLEADER and UPTODATE, a Java
    /// 3.8 follower cannot handle the commit of an earlier proposal (ZOOKEEPER-4394).
    private mutating func finishSynchronization(
        _ connection: LearnerConnection, after sent: Zxid, epoch: Epoch,
        state: inout PeerState
    ) {
        let committed = lastZxidToSync(state)
        if sent < committed {
            sendCommitted(
                state.log.entries(after: sent, through: committed), connection: connection,
                state: &state)
        }
        // At UPTODATE, the learner takes these members as committed.
        let members = isEstablished ? nil : state.memberships?.newest.text
        state.perform(
            .send(
                QuorumPacket(
                    .newLeader, zxid: Zxid(epoch: epoch, counter: 0),
                    data: members ?? state.ensemble.configText),
                connection))
        followers[connection]?.synchronizedThrough = committed
        followers[connection]?.stage = .synchronizing
        // After a SNAP, the learner replaces the state on its disk. This needs many syncs of files,
        // and the disk may be slow. So the learner gets more time.
        followers[connection]?.deadline = state.now + 3 * state.timing.initPeriod
        guard followers[connection]?.observes == false, isEstablished else { return }
        for entry in state.log.uncommitted {
            sendProposal(entry, checksum: entry.checksum, connection: connection, state: &state)
        }
    }

    func sendProposal(
        _ proposal: Proposal, checksum: UInt32, connection: LearnerConnection,
        state: inout PeerState
    ) {
        state.perform(
            .send(
                QuorumPacket(
                    .proposal, zxid: proposal.zxid, data: proposal.payload, checksum: checksum),
                connection))
    }

    mutating func receiveNewLeaderAck(
        _ packet: QuorumPacket, connection: LearnerConnection, state: inout PeerState
    ) {
        guard packet.kind == .ack else {
            return close(
                connection, reason: "\(packet.kind) instead of the ACK of NEWLEADER", state: &state)
        }
        guard packet.zxid == epoch.map({ Zxid(epoch: $0, counter: 0) }) else {
            // A Java follower before 3.8.5 may acknowledge a proposal before it acknowledges
            // NEWLEADER (ZOOKEEPER-4685). This acknowledgement counts as soon as NEWLEADER is
            // acknowledged too.
            return noteAcknowledgement(packet.zxid, connection: connection, state: &state)
        }
        guard var follower = followers[connection] else { return }
        follower.acknowledged = max(follower.acknowledged, follower.synchronizedThrough)
        follower.stage = .acknowledged
        follower.deadline = state.now + state.timing.initPeriod
        followers[connection] = follower
    }
}
