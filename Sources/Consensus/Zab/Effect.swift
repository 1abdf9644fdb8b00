package import Jute

/// Identifies one accepted connection of a learner to this leader. No number is used twice.
package typealias LearnerConnection = Int

/// Identifies a waiting linearizable read of this server. The caller chooses the number.
package typealias ReadToken = Int

/// What the protocol asks its driver to do. Effects are performed in order. If the comment of an
/// effect says "durable", its data must be on disk before the next effect begins.
///
/// Large and rare cases are indirect, because every effect is copied with the size of the largest.
package enum Effect: Equatable, Sendable {
    case network(NetworkEffect)
    case disk(DiskEffect)
    case replica(ReplicaEffect)
    indirect case notice(Notice)
}

/// What the connections to other members must do.
package enum NetworkEffect: Equatable, Sendable {
    indirect case notify(Notification, PeerID)
    case connect(to: PeerID)
    case sendToLeader(QuorumPacket)
    case disconnectFromLeader
    case listen
    case stopListening
    case send(QuorumPacket, LearnerConnection)
    /// Send a SNAP packet with the zxid of the served state and with `data`, and then the served
    /// state itself. Then send `Input.learnerReady`.
    case sendSnapshot(LearnerConnection, data: [UInt8]?)
    /// Send `Input.learnerReady` as soon as the learner has received almost everything that was
    /// sent to it. This is backpressure for one learner: the leader sends it more only then, and
    /// does not wait with the others.
    case awaitLearner(LearnerConnection)
    case close(LearnerConnection, reason: String)
    /// From now on, the protocol may talk to these servers.
    case membersChanged([Server])
}

/// What the disk must do.
package enum DiskEffect: Equatable, Sendable {
    /// Durable before the next effect.
    case saveAcceptedEpoch(Epoch)
    /// Durable before the next effect.
    case saveCurrentEpoch(Epoch)
    /// Durable before the next effect. Saves that this server's log up to `through` may be
    /// incomplete. At every start, the server assumes this loss, until the effect `trustLog` is
    /// performed.
    case saveLoss(through: Zxid)
    /// Durable before the next effect. Saves that this server's log can be relied on. A server
    /// that restarts before this effect is complete must not rely on its log yet, even if an
    /// epoch or a leader's state was already saved.
    case trustLog
    /// Durable before the next effect. Saves the parts of `MembershipState` that the log does not show.
    indirect case saveMembers(committed: Membership, announced: Membership?)
    /// Append to the log. When the proposal is on disk, send `Input.logged` with the same
    /// generation.
    case append(Proposal, generation: Int)
    /// This server's log in memory may differ from its log on disk. Restart with the
    /// log on disk, and send nothing before the restart.
    case restart(reason: String)
    /// Read some committed transactions from the log files, beginning after the given zxid. Then
    /// send `Input.logRead` with these transactions.
    case readLog(after: Zxid, LearnerConnection)
}

/// What needs the tree, the sessions or the waiting requests, or has an immediate result.
package enum ReplicaEffect: Equatable, Sendable {
    /// Wait until everything appended is on disk, then send `Input.drained`.
    case drainLog
    /// Remove everything after this zxid from the log, durably. Then send `Input.truncated` with the
    /// outcome.
    case truncateLog(after: Zxid)
    /// Answer a PING. The answer lists the sessions that clients used since the previous answer.
    case answerPing(QuorumPacket)
    /// The leader begins to send its whole state (SNAP). Build a new state from the bytes that
    /// follow. Until `serveSnapshot`, clients read the old state. Send `Input.snapshotReceived` when
    /// the new state is complete.
    case beginSnapshot(Zxid, isExact: Bool, digest: UInt64?)
    /// Replace the old state on disk by the new state and the ends of its epochs. Then send
    /// `Input.snapshotInstalled`. Later transactions are delivered to the new state.
    /// `losesTransactions`: the old state has committed transactions that the new state lacks.
    indirect case installSnapshot(Zxid, EpochEnds, losesTransactions: Bool)
    /// From now on, clients read the new state.
    case serveSnapshot
    /// Discard the unfinished new state.
    case discardSnapshot
    /// The leader answered a REVALIDATE.
    case revalidated(SessionID, valid: Bool)
    /// A session of this server is now used through another server.
    case sessionMoved(SessionID)
    /// The leader answered the oldest waiting SYNC. The read that caused this SYNC can be answered
    /// when `through` has been delivered.
    case synced(through: Zxid)
    /// A learner forwards a write.
    case forwarded(ForwardedRequest, identities: [Identity], LearnerConnection)
    /// A learner asks whether a session is alive. `takesOver`: the session now belongs to this
    /// learner.
    case revalidate(SessionTouch, takesOver: Bool, LearnerConnection)
    /// Clients have used these sessions on a learner.
    case touched([SessionTouch])
    /// A quorum has confirmed that this server still leads. The read can be answered when `through`
    /// has been delivered.
    case readConfirmed(ReadToken, through: Zxid)
    /// This server no longer leads, so the waiting reads cannot be confirmed.
    case readsAbandoned
    /// Apply this transaction, which is committed. Transactions are delivered in zxid order, and
    /// each only once.
    case deliver(Proposal)
    indirect case changed(Status)
}

/// What the operator should know.
package enum Notice: Equatable, Sendable {
    /// A configured server has the log of another ensemble. Its messages are ignored.
    case metStranger(PeerID, EnsembleID)
    /// A member of another ensemble has sent a message with this id. Close its election connection,
    /// so that the real member can connect, and tell the operator.
    case metOutsider(PeerID)
    /// A voter lacks transactions that it once had. Its votes are ignored.
    case metEarlierDisk(PeerID)
    /// This server's disk is empty, and these voters have not yet said whether their disks are
    /// empty too.
    case awaitsEmptyVoters(Set<PeerID>)
    /// A role ended.
    case roleEnded(RoleEnded)
}

/// Role and phase of a server, for operators and for the layers above the protocol.
package struct Status: Equatable, Sendable {
    /// The raw values are the names in the HTTP contract.
    package enum Role: String, Sendable {
        case looking, following = "follower", leading = "leader", observing = "observer"
    }

    package enum Phase: String, Sendable {
        case election, discovery, synchronization, broadcast
    }

    package var role: Role
    package var phase: Phase
    package var leader: PeerID?
    package var epoch: Epoch
    /// How the last synchronization brought this server up to date; nil if this server leads.
    package var synchronizedBy: Synchronization?
    /// Whether the leader is an Aviary server. An Aviary leader says so in LEADERINFO.
    package var isLedByAviary = false
    /// Whether the leader knows `ACL.inherited`. It says that in LEADERINFO too.
    package var leaderCopiesACLs: Bool = false
    /// Why the server is excluded until an administrator decides; nil if it is not excluded.
    package var hold: HoldReason?

    /// Changes the status to that of a server that looks for a leader.
    package mutating func resetToLooking() {
        (role, phase) = (.looking, .election)
        (leader, synchronizedBy) = (nil, nil)
    }

    package enum Synchronization: String, Sendable {
        case diff, trunc, snap
    }

    /// Whether requests can be served: the server belongs to the quorum and is up to date.
    package var isSynchronized: Bool { phase == .broadcast }
}
