import Basics
import Jute

// Linearizable reads: a quorum confirms that this server still leads.
extension Leader {
    /// Answers a SYNC. After the answer, the learner has everything that was committed when the
    /// SYNC arrived.
    ///
    /// An Aviary learner gets the answer after a quorum has confirmed the leader. A ZooKeeper
    /// server must get the answers to its SYNCs and the commits of its writes in the order of its
    /// requests. Otherwise it stops (`CommitProcessor`). So for such a server, this leader behaves
    /// like a ZooKeeper leader: it does not ask a quorum. It answers as soon as all transactions
    /// that were proposed before the SYNC are committed.
    mutating func receiveSync(_ connection: LearnerConnection, _ state: inout PeerState) {
        guard let sender = followers[connection] else { return }
        if !sender.isOriginal {
            if isConfirmed(bySyncOf: sender, state) { return answerSync(connection, &state) }
            beginRead(.learner(connection), &state)
        } else if state.log.hasUncommitted {
            orderedSyncs.append((state.log.lastLogged, connection))
        } else {
            answerSync(connection, &state)
        }
    }

    /// Whether a SYNC confirms this leader for the sender's reads, so that no PING is needed.
    ///
    /// The SYNC left after these reads had begun, and this server still leads. If the two servers
    /// are a quorum, a newer leader needs a promise from one of them, and neither had given it then.
    /// The SYNC proves nothing for other reads, which may have begun after it left.
    private func isConfirmed(bySyncOf sender: Follower, _ state: PeerState) -> Bool {
        !sender.observes && state.ensemble.quorum.isQuorum { $0 == state.id || $0 == sender.id }
    }

    mutating func answerOrderedSyncs(behind zxid: Zxid, _ state: inout PeerState) {
        while let first = orderedSyncs.first, first.zxid <= zxid {
            orderedSyncs.removeFirst()
            answerSync(first.connection, &state)
        }
    }

    private func answerSync(_ connection: LearnerConnection, _ state: inout PeerState) {
        guard followers[connection] != nil else { return }
        state.perform(.send(QuorumPacket(.sync, zxid: .zero), connection))
    }

    mutating func beginRead(_ reader: ReadRound.Reader, _ state: inout PeerState) {
        var expected: [LearnerConnection: Int] = [:]
        for connection in connections where followers[connection]?.stage == .active {
            ping(connection, &state)
            expected[connection] = followers[connection]?.pingsSent
        }
        reads.append(
            ReadRound(reader: reader, through: state.log.lastCommitted, expected: expected))
        confirmReads(&state)
    }

    /// Answers the reads that a quorum has confirmed.
    ///
    /// A follower confirms a read when it replies to a PING that was sent after the read arrived.
    /// The replies of a quorum prove that no other leader was established before the read arrived.
    /// If a connection became active after the read arrived, a reply to any PING on this connection
    /// counts.
    ///
    /// The answer to a SYNC contains no zxid. The learner receives this answer after all commits
    /// that its read must see.
    mutating func confirmReads(_ state: inout PeerState) {
        while let round = reads.first {
            var voices: Set<PeerID> = [state.id]
            for (connection, follower) in followers where !follower.observes {
                if let id = follower.id,
                    follower.pingsAnswered >= round.expected[connection] ?? 1
                {
                    voices.insert(id)
                }
            }
            // Reads are confirmed in order, so the later reads must wait too.
            guard state.ensemble.quorum.isQuorum(voices) else { return }
            reads.removeFirst()
            switch round.reader {
            case .own(let token):
                state.perform(.readConfirmed(token, through: round.through))
            case .learner(let connection):
                answerSync(connection, &state)
            }
        }
    }
}
