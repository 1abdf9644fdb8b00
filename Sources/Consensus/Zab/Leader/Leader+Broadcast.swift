import Basics
import Jute

// Proposing and committing transactions.
extension Leader {
    mutating func receiveBroadcast(
        _ packet: QuorumPacket, connection: LearnerConnection, state: inout PeerState
    ) {
        switch packet.kind {
        case .ack:
            noteAcknowledgement(packet.zxid, connection: connection, state: &state)
            if packet.zxid > state.log.lastCommitted { commit(&state) }
        case .ping:
            if var follower = followers[connection], follower.stage == .active {
                follower.pingsAnswered += 1
                if let report = follower.nextReport, follower.pingsAnswered >= report.number {
                    follower.reportedAt = report.sentAt
                    follower.nextReport = nil
                }
                followers[connection] = follower
                confirmReads(&state)
            }
            passToReplica(packet, connection: connection, state: &state) { data throws(JuteError) in
                .touched(try SessionTouch.decodeList(data: data))
            }
        case .heartbeat:
            followers[connection]?.sendsHeartbeats = true
        case .revalidate:
            passToReplica(packet, connection: connection, state: &state) { data throws(JuteError) in
                var reader = JuteReader(data ?? [])
                let touch = try SessionTouch(from: &reader)
                return .revalidate(touch, takesOver: reader.remaining == 0, connection)
            }
        case .request:
            receiveRequest(packet, connection: connection, state: &state)
        default:
            break
        }
    }

    private mutating func passToReplica(
        _ packet: QuorumPacket, connection: LearnerConnection, state: inout PeerState,
        effect: ([UInt8]?) throws(JuteError) -> ReplicaEffect
    ) {
        do throws(JuteError) {
            state.perform(try effect(packet.data))
        } catch {
            close(connection, reason: "malformed \(packet.kind)", state: &state)
        }
    }

    private mutating func receiveRequest(
        _ packet: QuorumPacket, connection: LearnerConnection, state: inout PeerState
    ) {
        guard followers[connection]?.stage == .active else {
            return close(connection, reason: "REQUEST before UPTODATE", state: &state)
        }
        do throws(JuteError) {
            let request = try ForwardedRequest(data: packet.data)
            if request.code == .sync {
                receiveSync(connection, &state)
            } else {
                state.perform(
                    .forwarded(request, identities: packet.identities ?? [], connection))
            }
        } catch {
            close(connection, reason: "malformed REQUEST", state: &state)
        }
    }

    mutating func noteAcknowledgement(
        _ zxid: Zxid, connection: LearnerConnection, state: inout PeerState
    ) {
        // Two kinds of ACK do not count: the second ACK of NEWLEADER, which has the counter 0, and
        // the ACKs of observers.
        guard !zxid.beginsEpoch, let follower = followers[connection], !follower.observes else {
            return
        }
        guard zxid <= state.log.lastLogged else {
            return close(
                connection, reason: "ACK \(zxid) of what was never proposed", state: &state)
        }
        followers[connection]?.acknowledged = max(follower.acknowledged, zxid)
    }

    /// The zxid of the next proposal; nil if this leader is not established yet, or hands over.
    ///
    /// - Throws: When the counter of this epoch is used up (ZOOKEEPER-1277).
    func zxidOfNextProposal() throws(RoleEnded) -> Zxid? {
        guard isEstablished, handover == nil else { return nil }
        guard nextZxid.counter < UInt32.max else { throw RoleEnded("the counter is used up") }
        return nextZxid
    }

    /// Sends a transaction to all followers, and appends it to this server's own log. Earlier
    /// transactions may still be uncommitted.
    mutating func propose(_ proposal: Proposal, _ state: inout PeerState) {
        precondition(isEstablished && proposal.zxid == nextZxid)
        nextZxid = nextZxid.next
        lazy var checksum = proposal.checksum
        for connection in connections {
            guard let follower = followers[connection], follower.isForwarding, !follower.observes
            else { continue }
            sendProposal(proposal, checksum: checksum, connection: connection, state: &state)
        }
        state.append(proposal)
        guard proposal.isReconfig else { return }
        closeDisplacedLearners(&state)
        if !state.mayLead(state.id) { handOverAfterRemoval(state) }
    }

    mutating func logged(_ state: inout PeerState) throws(RoleEnded) {
        if isEstablished { commit(&state) } else { try advancePhase(&state) }
    }

    /// Commits everything that a quorum has on disk, in zxid order.
    mutating func commit(_ state: inout PeerState) {
        guard isEstablished, state.log.hasUncommitted else { return }
        guard let limit = lastAcknowledgedByQuorum(state) else { return }
        while let next = state.log.firstUncommitted, next.zxid <= limit {
            guard let designated = designatedLeader(after: next.zxid, state) else { return }
            // The next turn of this loop certainly commits a later transaction.
            let isImplied = next.zxid < limit && handover == nil && !next.isReconfig
            sendCommit(of: next, naming: designated, isImplied: isImplied, &state)
            answerOrderedSyncs(behind: next.zxid, &state)
            state.deliverNext()
            if handover != nil, !state.log.hasUncommitted {
                designate(successor: designated, state)
            }
            guard next.isReconfig else { continue }
            closeDisplacedLearners(&state)
            // The later transactions need only a quorum of the new members.
            return commit(&state)
        }
    }

    private func lastAcknowledgedByQuorum(_ state: PeerState) -> Zxid? {
        var acknowledged: [(id: PeerID, zxid: Zxid)] = []
        acknowledged.reserveCapacity(followers.count + 1)
        acknowledged.append((state.id, state.log.durable))
        for follower in followers.values where !follower.observes && follower.countsForCommit {
            if let id = follower.id { acknowledged.append((id, follower.acknowledged)) }
        }
        acknowledged.sort { $0.zxid > $1.zxid }
        for last in acknowledged.indices {
            let isQuorum = state.ensemble.quorum.isQuorum { id in
                (0...last).contains { acknowledged[$0].id == id }
            }
            if isQuorum { return acknowledged[last].zxid }
        }
        return nil
    }

    /// - Parameters:
    ///   - proposal: The transaction.
    ///   - designated: The server that leads after this transaction.
    ///   - isImplied: Whether a later COMMIT follows. For an Aviary follower, it commits this
    ///     transaction too.
    ///   - state: This server's state.
    private func sendCommit(
        of proposal: Proposal, naming designated: PeerID, isImplied: Bool, _ state: inout PeerState
    ) {
        lazy var checksum = proposal.checksum
        let (zxid, isReconfig) = (proposal.zxid, proposal.isReconfig)
        for connection in connections {
            guard let follower = followers[connection], follower.isForwarding else { continue }
            if isImplied, follower.stage == .active, !follower.isOriginal, !follower.observes {
                continue
            }
            var packet =
                follower.observes
                ? QuorumPacket(.inform, zxid: zxid, data: proposal.payload, checksum: checksum)
                : QuorumPacket(.commit, zxid: zxid)
            // A ZooKeeper server accepts an activation only for a change of the members.
            if isReconfig || (designated != state.id && !follower.isOriginal) {
                var data = JuteWriter()
                data.write(long: designated)
                packet.kind = follower.observes ? .informAndActivate : .commitAndActivate
                packet.data = data.bytes + (packet.data ?? [])
            }
            state.perform(.send(packet, connection))
        }
    }
}
