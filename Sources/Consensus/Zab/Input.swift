package import Jute

/// What the driver tells the protocol, with `Peer.step`. The protocol answers with effects.
package enum Input: Sendable {
    // MARK: This server

    /// The server has started, with its whole log on disk. It looks for a leader, or it is held.
    indirect case start(heldFor: HoldReason?)
    /// Time has passed. The driver must send this at `Peer.nextDeadline`, or earlier.
    case tick
    /// Saving an epoch took this long, and this server could do nothing else during that time.
    /// Packets from other servers may have arrived meanwhile, so the time limits for these servers
    /// are extended.
    case wasBusy(for: Milliseconds)
    /// Asks the other voters to prefer other candidates for the next 10 s.
    case pause
    /// Ends the leadership of this server, if it leads.
    case resign(reason: String)
    /// This server's tree is wrong. This server gives up its role, and cannot become leader until
    /// it has received a leader's whole state.
    case distrust(reason: String)
    /// Ends the role and excludes this server from the ensemble. After a restart, this server
    /// checks again whether it is held.
    indirect case hold(HoldReason)

    // MARK: Election

    indirect case notification(Notification, from: PeerID)
    /// The election connection to another server has ended. The election no longer waits for that
    /// server's vote. This is safe even if that server still runs, because the election still needs
    /// the votes of a quorum.
    case lost(PeerID)

    // MARK: Log

    /// The transactions that were appended with this generation are on disk, up to this zxid.
    /// Reports of an older generation are ignored.
    case logged(through: Zxid, generation: Int)
    /// The answer to `drainLog`: the whole log is on disk.
    case drained
    /// The answer to `truncateLog`.
    case truncated(TruncationOutcome)

    // MARK: Learner

    case connectedToLeader
    /// The connection to the leader has ended, or it could not be made.
    case disconnectedFromLeader
    case fromLeader(QuorumPacket)
    /// A part of a packet or of the leader's state has arrived.
    case leaderHeard
    /// The driver does not read from the leader now, so heartbeats cannot arrive. The `syncLimit`
    /// still applies.
    case leaderUnread
    /// The leader's state has arrived completely.
    case snapshotReceived
    /// The leader's state cannot be read or written.
    case snapshotFailed(reason: String)
    /// The answer to `installSnapshot`.
    case snapshotInstalled

    // MARK: Leader

    case learnerConnected(LearnerConnection)
    case learnerClosed(LearnerConnection)
    case fromLearner(QuorumPacket, LearnerConnection)
    /// A part of a packet has arrived from a learner.
    case learnerHeard(LearnerConnection)
    /// A learner is receiving the data that was sent to it.
    case learnerProgressed(LearnerConnection)
    /// A learner has received almost everything that was sent to it.
    case learnerReady(LearnerConnection)
    /// The answer to `readLog`: committed transactions from the log files. Empty if the log files
    /// no longer have them.
    case logRead([Proposal], for: LearnerConnection)
    /// Proposes a transaction. Its zxid must be the last result of `Peer.zxidOfNextProposal`.
    case propose(Proposal)
    /// Gives the leadership to the first of these servers that has the transaction that was just
    /// proposed, as soon as it is committed. Nothing more can be proposed.
    case handOver(to: Set<PeerID>)
    /// These voters could not use the leadership now. Replaces the earlier set.
    case unfitVoters(Set<PeerID>)
    /// For each member, a transaction that is known to have been on its disk. Replaces the earlier ones.
    case diskMarks([PeerID: Zxid])
    /// The answer to the effect `revalidate`: whether the session is alive.
    case revalidated(SessionID, valid: Bool, for: LearnerConnection)
    /// Tells a learner that one of its sessions is now used through another server. A ZooKeeper
    /// server ignores this. It notices the change when the leader refuses a request of the session.
    case sessionMoved(SessionID, from: PeerID)
}
