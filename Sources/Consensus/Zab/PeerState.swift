package import Jute

/// The end of a server's log. If the server has lost a part of its log, this is the end
/// before the loss. If another log ends here or later, it contains everything that the server
/// ever acknowledged.
///
/// - Source: docs/internals/zab.md, "Integrity".
package struct LogEnd: Comparable, Sendable {
    /// The server's currentEpoch.
    package var epoch: Epoch
    /// The server's last transaction.
    package var zxid: Zxid

    package init(epoch: Epoch, zxid: Zxid) {
        self.epoch = epoch
        self.zxid = zxid
    }

    package static func < (left: LogEnd, right: LogEnd) -> Bool {
        (left.epoch, left.zxid) < (right.epoch, right.zxid)
    }
}

/// Whether a server's log can be relied on.
///
/// - Source: docs/internals/zab.md, "Integrity".
package enum LogIntegrity: Equatable, Sendable {
    /// The server has everything that it ever acknowledged.
    case trusted
    /// The disk is empty. This is either the first start, or everything was lost. The server votes
    /// only after all other voters have said that their disks are empty too.
    case empty
    /// The server may have lost something that it acknowledged, and needs a leader's whole state.
    ///
    /// `bound` is the end of its former log. If it is known, the server votes for any candidate
    /// that has everything up to there, and its promises to leaders count. If it is nil, the server
    /// does not vote, and its promises do not count.
    case mayHaveLost(bound: LogEnd?)
}

/// The state that a server keeps when its role changes: its configuration, its promises, its log.
package struct PeerState: Sendable {
    package let id: PeerID
    package internal(set) var ensemble: EnsembleMembers
    /// Nil if the members are static. Otherwise `ensemble` is computed from this value.
    package internal(set) var memberships: MembershipState?
    package let timing: Timing
    package internal(set) var log: RecentLog
    /// The highest epoch promised to a leader. Never decreases.
    package internal(set) var acceptedEpoch: Epoch
    /// The epoch of the last leader whose log this server has. Invariant: `<= acceptedEpoch`.
    package internal(set) var currentEpoch: Epoch
    /// The highest acceptedEpoch that a voter has sent in FOLLOWERINFO. If this server leads, its
    /// new epoch must be higher.
    var highestPromiseHeard: Epoch = 0
    /// A number that increases when a role ends, and when the log is cut or replaced. Each
    /// transaction is appended with the present generation. If the driver reports that transactions
    /// of an older generation are on disk, the report is ignored.
    package internal(set) var generation = 0
    /// Whether this server needs a leader's whole state, because a DIFF or TRUNC is not enough.
    var needsSnapshot = false
    package internal(set) var integrity: LogIntegrity
    /// The name of the ensemble that the log belongs to; nil if it has none.
    package internal(set) var ensembleID: EnsembleID?
    /// The name that the operator has given to the ensemble (`cluster.id`), as UTF-8 text.
    var clusterName: [UInt8]?
    /// Names of the ensembles that this ensemble has replaced. A server that still has the data of
    /// a replaced ensemble is held as soon as it receives this list.
    var replacedEnsembles: [EnsembleID] = []
    /// The zxid with which the last `aviary data restore` began this log; nil if the lineage
    /// records no restore.
    var restoredAt: Zxid?
    /// Whether `ensembleID` is committed. Only a committed name is sent to other servers.
    var isNameCommitted = true
    var committedName: EnsembleID? { isNameCommitted ? ensembleID : nil }
    /// Whether this server has been synchronized with a leader since its start. If so, this server
    /// certainly belongs to the ensemble.
    var hasBeenInLine = false
    /// Voters that have the log of another ensemble, and the name of that ensemble.
    package internal(set) var strangers: [PeerID: EnsembleID] = [:]
    /// The name of the ensemble in the last vote of each voter, if this vote had one.
    var namesInVotes: [PeerID: EnsembleID] = [:]
    /// For each voter with an empty disk, the number of its last question, see `EmptinessPoll`.
    var emptinessQuestions: [PeerID: UInt64] = [:]
    /// Voters that are disconnected, or were lost as the leader, and have sent no vote since then.
    var absent: Set<PeerID> = []
    /// When this server last left a working quorum, as its leader or as a learner. If it has not
    /// been in one since its start, this is the time of the start.
    var leaderlessSince: Milliseconds
    /// Until this time, this server asks the other voters to prefer other candidates. It asks if it
    /// has failed as a leader, see `leadershipEnded`. It also asks if its disk or memory is nearly
    /// full, or if its disk is much too slow.
    var pausesUntil: Milliseconds = .min
    /// Whether this server has followed another leader since the cause of its pause.
    var hasFollowedSincePause: Bool = false
    /// See `Input.unfitVoters`.
    package internal(set) var unfitVoters: Set<PeerID> = []
    /// See `Input.diskMarks`.
    var diskMarks: [PeerID: Zxid] = [:]
    /// When this server last stopped leading; nil if it has followed another leader since then.
    var lastLeadershipEnd: Milliseconds?
    /// Since this time, a quorum takes part in the present election; nil if none does.
    var undecidedSince: Milliseconds?
    /// See `Peer.notifyAbsentMembers`.
    var nextCall = Milliseconds.min
    /// The version of the members that each connected server has told last.
    var toldVersions: [PeerID: Zxid] = [:]
    /// When a leader last closed the connection instead of sending its epoch.
    var refusedAt: Milliseconds?
    var reachability = Reachability()
    var heartbeatGaps = HeartbeatGaps()
    var stall: StallMeter = StallMeter()
    var stallTimeout: StallTimeout = StallTimeout()
    /// After this server has given up a silent leader: until this time, other servers may still
    /// follow that leader, because they get no heartbeats. Their clients do not know yet that they
    /// must move, so the timeouts of sessions begin only then.
    package internal(set) var lastLearnerLeavesAt = Milliseconds.min
    /// See `Peer.takeLateLearners`.
    var lateLearners: [PeerID] = []
    package internal(set) var now: Milliseconds
    /// The setting `recovery.maxLostTransactions`; nil if it is not set.
    let statedMaxLostTransactions: Int?
    /// Whether the present leader, or the last one that synchronized this server, is ZooKeeper.
    package internal(set) var hasZooKeeperLog: Bool = false
    /// The reason to exclude this server as soon as its present role ends; nil if there is none.
    var hold: HoldReason?
    var effects: [Effect] = []

    /// Whether this server is a voter of the committed members. Each input needs this value, so it
    /// is stored; see `updateHasVote`.
    var hasVote = false

    /// How many committed transactions this server may discard without an administrator's approval.
    /// A busy or failing ZooKeeper leader can make uncommitted ones look committed.
    package var maxLostTransactions: Int {
        statedMaxLostTransactions ?? (hasZooKeeperLog ? 100 : 0)
    }

    var isVoter: Bool { ensemble.voters.contains(id) }

    /// Must be called whenever `memberships` is set.
    mutating func updateHasVote() {
        hasVote = memberships.map { $0.committed[id]?.role == .participant } ?? isVoter
    }

    /// The end of this server's log.
    var end: LogEnd { LogEnd(epoch: currentEpoch, zxid: log.lastLogged) }

    /// The end of this server's log before a loss. Nil if nothing was lost, if the end is
    /// unknown, or if this server is not a voter.
    var bound: LogEnd? {
        guard isVoter, case .mayHaveLost(let bound) = integrity else { return nil }
        return bound
    }

    /// Whether a log with this end was restored from a copy (`aviary data restore`), and no
    /// leader has used it yet.
    ///
    /// Restored data have two properties. They end with the zxid `epoch|0`, which no transaction
    /// has. Their epoch is above `maxEpochJump`, which happens only after a restore. But after
    /// a restore, the state of a ZooKeeper leader has both properties too, if its epoch has no
    /// transaction yet. So the end is also compared with the zxid of the restore.
    func isUntriedRestoration(_ end: LogEnd) -> Bool {
        guard end.epoch > Leader.maxEpochJump, end.zxid == Zxid(epoch: end.epoch, counter: 0)
        else { return false }
        // If the restored data come from ZooKeeper, they have no lineage, and `restoredAt` is nil.
        // The end of the first epoch above `maxEpochJump` is then used instead. If this epoch
        // has transactions, the restore was earlier.
        if let restoredAt { return end.zxid <= restoredAt }
        let first = log.ends.list.first { $0.last.epoch > Leader.maxEpochJump }?.last
        return first.map { end.epoch < $0.epoch || end.zxid == $0 } ?? true
    }

    /// Whether a member whose log ends here has an earlier disk than the one of its last
    /// mark. It has then forgotten what it acknowledged since. An empty disk votes only if the
    /// operator has allowed that.
    ///
    /// - Source: docs/internals/zab.md, "Integrity".
    func hasEarlierDisk(_ member: PeerID, endingAt end: Zxid) -> Bool {
        end > .zero && end < diskMarks[member] ?? .zero
    }

    package var hasEffects: Bool { !effects.isEmpty }

    mutating func perform(_ effect: NetworkEffect) { effects.append(.network(effect)) }
    mutating func perform(_ effect: DiskEffect) { effects.append(.disk(effect)) }
    mutating func perform(_ effect: ReplicaEffect) { effects.append(.replica(effect)) }
    mutating func perform(_ effect: Notice) { effects.append(.notice(effect)) }

    /// Stops relying on this server's log, because it may be wrong, or because it is about to
    /// be replaced. From now on, this server votes only for candidates that have everything up to
    /// `zxid`.
    ///
    /// - Parameter zxid: The last transaction that this server may have acknowledged.
    mutating func distrustLog(through zxid: Zxid) {
        integrity = .mayHaveLost(
            bound: LogEnd(epoch: max(currentEpoch, zxid.epoch), zxid: zxid))
    }

    mutating func trustLog() {
        guard integrity != .trusted else { return }
        integrity = .trusted
        perform(.trustLog)
    }

    /// Asks the others to prefer other candidates if no quorum could follow this server, or if it
    /// has lost its role twice in a short time. Perhaps its network is faulty. Votes that have crossed
    /// are no sign of that. If they counted, a faulty leader with a longer log would win again.
    mutating func leadershipEnded(isExcusedOnce: Bool) {
        // A failed attempt can take two initLimits. The pause must last until every other voter of
        // a minority has had its attempt. Otherwise two faulty voters would take turns forever.
        let pause = timing.initPeriod * Int64(ensemble.voters.count)
        let isRepeated = lastLeadershipEnd.map { now - $0 < pause } ?? false
        if !isExcusedOnce || isRepeated {
            (pausesUntil, hasFollowedSincePause) = (now + pause, false)
        }
        lastLeadershipEnd = now
    }

    /// Another server leads, so the long pause has done its job. If it went on, healthy voters that
    /// once failed would rank no higher than the next leader that fails.
    mutating func shortenPause() {
        pausesUntil = min(pausesUntil, now + timing.leadershipPause)
        hasFollowedSincePause = true
    }

    /// Call this before a leader gives up because of its own fault. The next `leadershipEnded` then
    /// counts as a repeated failure, so the others prefer another candidate.
    mutating func noteOwnFault() { lastLeadershipEnd = now }

    /// What this server tells the other voters about itself. Nil if its vote does not count.
    var candidateStatus: Notification.CandidateStatus? {
        guard isVoter, integrity == .trusted || bound != nil else { return nil }
        let end = bound ?? end
        // If a quorum cannot agree for a long time, perhaps it can follow no other server.
        let isNeeded = undecidedSince.map { now - $0 >= timing.gracePeriod } ?? false
        // Voters that lack this server's uncommitted change cannot know which quorum it needs.
        let lacksQuorum =
            memberships?.pending.isEmpty == false
            && now >= leaderlessSince + timing.electionTimeout
            && !ensemble.quorum.isQuorum(
                reachability.supporters(since: now - timing.notificationValidity).union([id]))
        let prefersOthers = pausesUntil > now && !isOnlyOtherCandidate || hasWeightZero
        let canLead = integrity == .trusted && (!prefersOthers || isNeeded) && !lacksQuorum
        return Notification.CandidateStatus(
            epoch: end.epoch, zxid: end.zxid, canLead: canLead, reachable: reachable)
    }

    /// Whether this server's failure as a leader is over, and no willing candidate could replace it. If
    /// it still asked for others, the leader that has just failed would win with its longer log.
    private var isOnlyOtherCandidate: Bool {
        guard hasFollowedSincePause, undecidedSince != nil else { return false }
        let own = Vote(leader: id, zxid: end.zxid, peerEpoch: end.epoch)
        return !reachability.willingCandidates(since: now - timing.notificationValidity).contains {
            $0.beats(own, in: ensemble.quorum)
        }
    }

    /// Whether this server has the weight 0 in the committed members or in a pending change. Some
    /// voters then refuse to elect it, but voters that know other members may not.
    private var hasWeightZero: Bool {
        guard let memberships else { return false }
        return ([memberships.committed] + memberships.pending).contains {
            $0.voters.contains(id) && $0.quorum.weight(of: id) == 0
        }
    }

    /// Whether this server and the voters that look for a leader now are a quorum. Voters that try
    /// to follow another candidate do not count: they answer with FOLLOWING, or not at all.
    func isQuorumLooking(inRound round: Int64) -> Bool {
        let recently = now - 2 * timing.maxNotificationInterval
        let looking = reachability.lookingVoters(since: recently, round: round)
        return ensemble.quorum.isQuorum(looking.union([id]))
    }

    /// The voters that only an uncommitted change has added.
    var newVoters: Set<PeerID> {
        memberships.map { ensemble.voters.subtracting($0.committed.voters) } ?? []
    }

    /// This server, and the voters that it has heard recently.
    var reachable: [PeerID] {
        [id]
            + reachability.candidateStatuses(since: now - timing.notificationValidity).keys.sorted()
    }

    /// What all reachable voters say about themselves, including this server.
    var candidateStatuses: [PeerID: Notification.CandidateStatus] {
        var candidateStatuses = reachability.candidateStatuses(
            since: now - timing.notificationValidity
        )
        .compactMapValues { $0 }
        candidateStatuses[id] = candidateStatus
        return candidateStatuses
    }

    mutating func setAcceptedEpoch(_ epoch: Epoch) {
        precondition(epoch > acceptedEpoch, "epoch \(epoch) after \(acceptedEpoch)")
        acceptedEpoch = epoch
        perform(.saveAcceptedEpoch(epoch))
    }

    mutating func setCurrentEpoch(_ epoch: Epoch) {
        precondition(epoch >= currentEpoch && epoch <= acceptedEpoch)
        guard epoch != currentEpoch else { return }
        currentEpoch = epoch
        perform(.saveCurrentEpoch(epoch))
    }

    mutating func append(_ proposal: Proposal) {
        log.append(proposal)
        if memberships != nil, let new = Membership(setBy: proposal) {
            updateMembers { $0.recordLogged(new) }
        }
        perform(.append(proposal, generation: generation))
    }

    /// - Parameter isCertain: Whether the leader is established. A new leader sends COMMITs for its
    ///   whole log before a quorum has it, so a change of the members may still be lost.
    mutating func deliverNext(isCertain: Bool = true) {
        let proposal = log.commitNext()
        if proposal.isReconfig, isCertain { updateMembers { $0.commit(through: proposal.zxid) } }
        perform(.deliver(proposal))
    }
}

/// The error that ends a role.
package struct RoleEnded: Error, Equatable, Sendable {
    /// Only for people to read.
    package var reason: String
    /// The server that the leader has named as the next one; nil if an election follows.
    package var successor: PeerID?
    /// The leader, if this server has given it up because it was silent.
    package var silentLeader: PeerID?
    /// Whether the chosen leader has only met a better candidate, as in many elections.
    package var isPartOfElection: Bool = false
    /// Whether a quorum doubts the leader, or has left it.
    var isLeftByQuorum: Bool = false

    init(_ reason: String, successor: PeerID? = nil) {
        self.reason = reason
        self.successor = successor
    }
}
