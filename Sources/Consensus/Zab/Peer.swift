import Basics
package import Jute

/// The protocol ZAB on one server. The caller, called the *driver*, reports what has happened.
/// `Peer` answers with effects: the actions that the driver must perform.
///
/// `Peer` has no sockets, files, threads or clock. The driver passes each `Input` with the present
/// time to `step`, and performs the effects of `takeEffects()` in order. If an effect has a result,
/// its comment names the input that reports it. A real server and the simulation run the same code.
package struct Peer: Sendable {
    private enum Role: Sendable {
        /// Between two roles. The server waits until its whole log is on disk, because its next
        /// vote may only contain a zxid that is on disk (ZOOKEEPER-4712, -4541).
        case draining
        /// Excluded from the ensemble until an administrator decides.
        indirect case held(HoldReason)
        indirect case looking(Election)
        case following(Boxed<Learner>)
        case leading(Boxed<Leader>)
    }

    package internal(set) var state: PeerState
    private var role = Role.draining
    /// The number of the current election round. It is not saved, so it begins with 1 again after a
    /// restart.
    private(set) var logicalClock: Int64 = 0
    /// The ZooKeeper servers that have voted since this server's last election, and when this
    /// server has last answered each of them.
    var missedVoters: [PeerID: Milliseconds] = [:]
    /// The vote that won the last election; nil while this server looks for a leader.
    private(set) var settledVote: Vote?
    /// Asks the other voters whether their disks are empty too. Exists only while this server looks
    /// for a leader and its own disk is empty.
    var emptinessPoll: EmptinessPoll?
    /// The observers at the start. A server without data knows no others.
    private let observers: Set<PeerID>
    /// The number of the last question of `emptinessPoll`. After each start, the numbers begin at a
    /// random value. So answers to questions from before the start do not count.
    private var lastQuestion: UInt64

    /// The ensemble's name in this server's log. Set only if a voter has sent another name, and
    /// this server therefore no longer relies on its log. Nil after the election.
    var doubtedName: EnsembleID?

    /// The server that the last leader has named as its successor. Set only between two roles.
    private var successor: PeerID?
    /// The winner that this server has given up in discovery, and the round that elected it. Nil
    /// after the next election.
    private var abandonedWinner: (id: PeerID, round: Int64)?
    /// The leader that this server has given up together with a quorum, until the next election begins.
    private var shunned: PeerID?

    private var reported: Status?

    /// Creates a server from what its disk holds.
    ///
    /// - Parameters:
    ///   - id: This server.
    ///   - ensemble: The members, if they are static.
    ///   - observers: The observers at the start.
    ///   - memberships: The members at the last committed transaction, if they can change.
    ///   - clusterName: The setting `cluster.id`.
    ///   - timing: The time limits of the protocol.
    ///   - log: What the server has logged. All of it is on disk.
    ///   - acceptedEpoch: The value in the file `acceptedEpoch`.
    ///   - currentEpoch: The value in the file `currentEpoch`.
    ///   - integrity: Whether `log` can be relied on.
    ///   - maxLostTransactions: How many committed transactions this server may discard without an
    ///     administrator's approval; nil for the default.
    ///   - hasZooKeeperLog: Whether this server's last leader was ZooKeeper.
    ///   - startNumber: A new random number for each start.
    ///   - now: The time.
    @export(interface)
    package init(
        id: PeerID, ensemble: EnsembleMembers, observers: Set<PeerID> = [],
        memberships: MembershipState? = nil,
        clusterName: String? = nil, timing: Timing, log: RecentLog,
        acceptedEpoch: Epoch, currentEpoch: Epoch, integrity: LogIntegrity = .trusted,
        maxLostTransactions: Int? = .max, hasZooKeeperLog: Bool = false,
        startNumber: UInt64 = 1, now: Milliseconds
    ) {
        lastQuestion = startNumber
        self.observers = observers
        var memberships = memberships
        for change in log.uncommitted.compactMap(Membership.init(setBy:)) {
            memberships?.recordLogged(change)
        }
        state = PeerState(
            id: id, ensemble: memberships?.ensemble ?? ensemble, memberships: memberships,
            timing: timing, log: log,
            acceptedEpoch: acceptedEpoch, currentEpoch: currentEpoch, integrity: integrity,
            leaderlessSince: now, now: now, statedMaxLostTransactions: maxLostTransactions)
        state.hasZooKeeperLog = hasZooKeeperLog
        state.clusterName = clusterName.map { Array($0.utf8) }
        state.updateHasVote()
    }

    // MARK: Driving

    /// Returns the effects that the driver must perform now, in order. Each effect is returned
    /// once.
    package mutating func takeEffects() -> [Effect] {
        guard !state.effects.isEmpty else { return [] }
        defer { state.effects = [] }
        return state.effects
    }

    /// Gives back the array of `takeEffects`, so that its memory is used again.
    package mutating func recycle(_ effects: consuming [Effect]) {
        guard state.effects.capacity == 0, effects.capacity <= 1_024 else { return }
        effects.removeAll(keepingCapacity: true)
        state.effects = effects
    }

    /// The driver must send `Input.tick` at this time, or earlier.
    package var nextDeadline: Milliseconds {
        switch role {
        case .draining, .held: .max
        case .looking(let election):
            min(
                election.nextDeadline, emptinessPoll?.reportAt ?? .max,
                state.silenceDeadline(ofCandidate: election.proposal.leader))
        case .following(let learner): learner.value.nextDeadline(state)
        case .leading(let leader): leader.value.nextDeadline
        }
    }

    mutating func start(heldFor hold: HoldReason?) {
        if state.integrity == .empty, state.isVoter, witnesses.isEmpty { state.trustLog() }
        state.hold = hold
        // At the start, the whole log is already on disk.
        logDrained()
    }

    /// The servers that a voter with an empty disk asks whether they have data: the other voters, or
    /// the observers of the only voter.
    private var witnesses: Set<PeerID> {
        let others = state.ensemble.voters.subtracting([state.id])
        return others.isEmpty ? observers : others
    }

    mutating func tick() {
        if emptinessPoll?.isReportDue(state.now) == true, let missing = emptinessPoll?.missing {
            state.perform(.awaitsEmptyVoters(missing))
        }
        withElection { election, state in election.tick(state.now) }
        forgetSilentCandidates()
        var calmLeader: PeerID?
        var hasQuestion = false
        withLearner { learner, state throws(RoleEnded) in
            try learner.tick(&state)
            if learner.isCalm, state.stall.length == 0 { calmLeader = learner.leader }
            hasQuestion =
                learner.doubtsLeader(state) && learner.watch?.takeDueDoubt(state.now) == true
        }
        withLeader { leader, state throws(RoleEnded) in
            try leader.tick(&state)
            if leader.isEstablished, !leader.isTransferring { calmLeader = state.id }
        }
        state.stallTimeout.noteCalm(of: calmLeader, state.timing, now: state.now)
        if hasQuestion { broadcastDoubt() }
        notifyAbsentMembers()
    }

    private mutating func forgetSilentCandidates() {
        while case .looking(let election) = role,
            state.now >= state.silenceDeadline(ofCandidate: election.proposal.leader)
        {
            state.reachability.forget(election.proposal.leader)
            withElection { election, state in election.reconsiderVotes(state.now) }
        }
    }

    /// Tells the voters that this server waits for its leader, and asks for theirs. The message is
    /// a vote of round 0. No election counts it, but every version of Aviary and ZooKeeper answers.
    private mutating func broadcastDoubt() {
        for voter in state.ensemble.sortedVoters where voter != state.id {
            notify(voter, stand: .looking, vote: initialVote, round: 0)
        }
    }

    package var status: Status {
        switch role {
        case .draining, .looking:
            Status(role: .looking, phase: .election, leader: nil, epoch: state.currentEpoch)
        case .held(let hold):
            Status(
                role: .looking, phase: .election, leader: nil, epoch: state.currentEpoch,
                hold: hold)
        case .following(let learner): status(of: learner.value)
        case .leading(let leader): status(of: leader.value)
        }
    }

    private func status(of learner: Learner) -> Status {
        Status(
            role: state.hasVote ? .following : .observing, phase: learner.statusPhase,
            leader: learner.leader, epoch: learner.epoch ?? state.acceptedEpoch,
            synchronizedBy: learner.synchronizedBy, isLedByAviary: learner.isLedByAviary,
            leaderCopiesACLs: learner.leaderCopiesACLs)
    }

    private func status(of leader: Leader) -> Status {
        Status(
            role: .leading, phase: leader.statusPhase, leader: state.id,
            epoch: leader.epoch ?? state.acceptedEpoch, isLedByAviary: true,
            leaderCopiesACLs: true)
    }

    // MARK: Doubt

    mutating func distrust(_ reason: String) {
        guard state.integrity == .trusted, state.ensemble.voters != [state.id] else { return }
        // From now on, this server votes only for candidates that have everything up to `last`. For
        // a follower, `last` is the end of its log on disk, because it has acknowledged this log.
        // For an established leader, `last` is its last committed transaction. The reason: perhaps
        // no other server has the leader's uncommitted transactions. If `last` included them, this
        // server could vote for no candidate.
        let isEstablished = withReadOnlyLeader { $0.isEstablished } ?? false
        let last = isEstablished ? state.log.lastCommitted : state.log.durable
        state.distrustLog(through: last)
        state.perform(.saveLoss(through: last))
        withLearner { _, _ throws(RoleEnded) in throw RoleEnded(reason) }
        withLeader { _, _ throws(RoleEnded) in throw RoleEnded(reason) }
        if isLooking { lookForLeader() }
    }

    mutating func hold(_ hold: HoldReason) {
        state.hold = hold
        let ending = RoleEnded("an administrator has to decide")
        withLearner { _, _ throws(RoleEnded) in throw ending }
        withLeader { _, _ throws(RoleEnded) in throw ending }
        if case .draining = role { return }
        role = .held(hold)
        reportStatus()
    }

    // MARK: Roles

    /// Runs a step of the election if this server is in an election. If the step decides the
    /// election, this server takes its new role.
    mutating func withElection(_ step: (inout Election, inout PeerState) -> Void) {
        guard case .looking(var election) = role else { return }
        role = .draining
        let isQuorumLooking = state.isQuorumLooking(inRound: election.logicalClock)
        state.undecidedSince = isQuorumLooking ? state.undecidedSince ?? state.now : nil
        election.candidateStatuses = state.candidateStatuses
        election.newVoters = state.newVoters
        election.votesOfZooKeeper = state.reachability.votesOfZooKeeper
        election.restored = Set(
            election.candidateStatuses.filter {
                state.isUntriedRestoration(LogEnd(epoch: $1.epoch, zxid: $1.zxid))
            }.keys)
        step(&election, &state)
        let recipients = election.takeRecipients(state)
        role = .looking(election)
        logicalClock = election.logicalClock
        for voter in recipients { notify(voter, stand: .looking, vote: election.proposal) }
        if let decision = election.decision { leadOrFollow(decision) }
    }

    /// Runs a step of the learner if this server is a learner. An error ends the role.
    mutating func withLearner(
        _ step: (inout Learner, inout PeerState) throws(RoleEnded) -> Void
    ) {
        guard case .following(var box) = role else { return }
        // Now only `box` refers to the learner. So Swift does not copy it when a step changes it.
        role = .draining
        do throws(RoleEnded) {
            try box.update { learner throws(RoleEnded) in
                try step(&learner, &state)
                if case .broadcast(let epoch) = learner.phase { settledVote?.peerEpoch = epoch }
                reportStatus(status(of: learner))
            }
            role = .following(box)
        } catch {
            var learner = box.value
            learner.endRole(&state)
            // Perhaps the leader has crashed. So this server forgets the leader's earlier messages.
            // Otherwise it could vote for the crashed leader again.
            state.reachability.forget(learner.leader)
            // The next election does not wait for the vote of a leader that may hang.
            if learner.monitor != nil || error.silentLeader != nil, error.successor == nil {
                state.absent.insert(learner.leader)
            }
            if learner.statusPhase == .discovery,
                error.isPartOfElection || error.silentLeader != nil
            {
                abandonedWinner = (id: learner.leader, round: logicalClock)
            }
            shunned = error.isLeftByQuorum ? learner.leader : nil
            if learner.statusPhase == .broadcast {
                state.leaderlessSince = state.now
                state.lastLeadershipEnd = nil
            }
            drainLog(after: error)
        }
    }

    /// Runs a step of the leader if this server leads. An error ends the role.
    mutating func withLeader(
        _ step: (inout Leader, inout PeerState) throws(RoleEnded) -> Void
    ) {
        guard case .leading(var box) = role else { return }
        role = .draining
        do throws(RoleEnded) {
            try box.update { leader throws(RoleEnded) in
                try step(&leader, &state)
                // From now on, this server's vote contains the new epoch, like the votes of its
                // followers. If the votes differed, a server that joins would never see that a
                // quorum agrees (ZOOKEEPER-1732).
                if case .broadcast(let epoch) = leader.phase { settledVote?.peerEpoch = epoch }
                reportStatus(status(of: leader))
            }
            role = .leading(box)
        } catch {
            var leader = box.value
            leader.endRole(&state)
            if leader.isEstablished { state.leaderlessSince = state.now }
            guard leader.handover?.successor == nil else {
                return drainLog(after: leader.endOfHandover)
            }
            let haveVotesCrossed =
                error.isPartOfElection && state.now - leader.electedAt < state.timing.finalizeWait
            state.leadershipEnded(isExcusedOnce: leader.isEstablished || haveVotesCrossed)
            drainLog(after: error)
        }
    }

    private mutating func reportStatus() { reportStatus(status) }

    private mutating func reportStatus(_ status: Status) {
        checkSafety()
        if status.isSynchronized {
            (state.hasBeenInLine, state.hasZooKeeperLog) = (true, !status.isLedByAviary)
        }
        guard status != reported else { return }
        if status.isSynchronized { state.stallTimeout.noteEstablishedLeader() }
        reported = status
        state.perform(.changed(status))
    }

    private mutating func drainLog(after ending: RoleEnded) {
        assert(settledVote != nil, "only a leader or a learner ends a role")
        role = .draining
        settledVote = nil
        successor = ending.successor
        state.generation += 1
        state.perform(.roleEnded(ending))
        state.perform(.drainLog)
        reportStatus()
    }

    /// Called when the whole log is on disk. The server is then held, or it follows the
    /// successor of its leader, or it looks for a leader.
    mutating func logDrained() {
        guard case .draining = role else { return }
        state.log.markDurable(state.log.lastLogged)
        let successor = successor.take()
        if let hold = state.hold {
            role = .held(hold)
            reportStatus()
        } else if let successor, state.integrity == .trusted,
            // The members may have changed again while this server waited for its disk.
            state.ensemble.voters.contains(successor)
        {
            state.needsSnapshot = false
            leadOrFollow(
                Vote(leader: successor, zxid: state.end.zxid, peerEpoch: state.currentEpoch))
        } else {
            lookForLeader()
        }
    }

    /// Begins an election.
    mutating func lookForLeader() {
        assert(settledVote == nil, "a role ends before an election begins")
        // Another server has this server's number now. The driver ends the process.
        if state.memberships?.replacement != nil {
            role = .draining
            return reportStatus()
        }
        // In the same round, a ZooKeeper server does not repeat its vote. It does answer a vote of
        // an earlier round.
        for voter in exchange(&missedVoters, with: [:]).keys.sorted() where state.isVoter {
            notify(voter, stand: .looking, vote: initialVote)
        }
        logicalClock = min(logicalClock + 1, Notification.highestRound)
        emptinessPoll = nil
        if state.integrity == .empty, state.isVoter {
            // The question gets a new number, because answers from an earlier election may be out
            // of date.
            lastQuestion = max(1, lastQuestion &+ 1)
            emptinessPoll = EmptinessPoll(
                question: lastQuestion, of: witnesses,
                now: state.now)
        }
        state.needsSnapshot = state.integrity != .trusted
        role = .looking(
            Election(
                state, initialVote: initialVote, logicalClock: logicalClock,
                shunning: shunned.take()))
        reportStatus()
        withElection { election, state in election.checkForDecision(state.now) }
    }

    private var initialVote: Vote {
        guard state.isVoter else { return .none }
        return switch state.integrity {
        case .trusted:
            Vote(leader: state.id, zxid: state.log.lastLogged, peerEpoch: state.currentEpoch)
        case .empty:
            Vote(leader: state.id, zxid: .untrusted, peerEpoch: Vote.emptyEpoch)
        case .mayHaveLost:
            Vote(leader: state.id, zxid: .untrusted, peerEpoch: Vote.lostEpoch)
        }
    }

    /// The election is decided: this server leads, or it follows the winner.
    private mutating func leadOrFollow(_ vote: Vote) {
        precondition(vote.leader != state.id || state.integrity == .trusted)
        assert(settledVote == nil, "a role ends before the next one begins")
        assert(state.log.durable == state.log.lastLogged, "the log is drained")
        settledVote = vote
        state.undecidedSince = nil
        emptinessPoll = nil
        doubtedName = nil
        let abandoned = exchange(&abandonedWinner, with: nil)
        if vote.leader == state.id {
            role = .leading(Boxed(Leader(&state)))
        } else {
            // The winner has used up its time once, and has counted this server as lost.
            let isReturning = abandoned?.id == vote.leader && abandoned?.round == logicalClock
            var learner = Learner(leader: vote.leader, state: &state)
            learner.knowsOfLaterElection = isReturning
            role = .following(Boxed(learner))
            if isReturning { sendCurrentVote(vote.leader) }
        }
        reportStatus()
        withLeader { leader, state throws(RoleEnded) in try leader.advancePhase(&state) }
    }

    // MARK: Questions

    var isLooking: Bool {
        if case .looking = role { true } else { false }
    }

    /// Heartbeats that the driver can send at any moment, even between two effects, if it is too
    /// busy for `Input.tick`.
    ///
    /// - Parameter isBeforeLongWork: Whether the learners should wait for the next heartbeat until
    ///   `syncLimit` is over.
    /// - Returns: The effects that send the heartbeats.
    @export(interface)
    package func heartbeatsWhileBusy(isBeforeLongWork: Bool = false) -> [NetworkEffect] {
        switch role {
        case .following(let learner):
            guard let limit = learner.value.monitor?.limit else { return [] }
            return [.sendToLeader(Heartbeat(limit: limit, silence: 0).packet)]
        case .leading(let box):
            let leader = box.value
            let expectsDelay = isBeforeLongWork || leader.isTransferring
            guard let limit = state.timing.heartbeatLimit(asksForGracePeriod: expectsDelay) else {
                return []
            }
            let isForTransfer = expectsDelay && !isBeforeLongWork
            let heartbeat = Heartbeat(
                limit: limit, silence: 0,
                transferClock: isForTransfer ? Int32(truncatingIfNeeded: state.now) : nil)
            // While a new leader applies a long log, these heartbeats overtake UPTODATE.
            return leader.connections.filter { leader.followers[$0]?.getsHeartbeats == true }
                .map { .send(heartbeat.packet, $0) }
        case .draining, .held, .looking:
            return []
        }
    }

    var isSynchronizedLearner: Bool {
        guard case .following(let learner) = role else { return false }
        return learner.value.statusPhase == .broadcast
    }

    func withReadOnlyLeader<Answer>(_ question: (Leader) -> Answer) -> Answer? {
        if case .leading(let leader) = role { question(leader.value) } else { nil }
    }

    /// Sends this server's present vote to another server. An observer sends none. Otherwise an
    /// observer and a voter that both look for a leader would answer each other forever. If the
    /// members can change, an observer that has a leader answers, so that `peer` learns the members.
    mutating func sendCurrentVote(_ peer: PeerID) {
        guard state.isVoter || (state.memberships != nil && !isLooking) else { return }
        switch role {
        case .draining, .held:
            break
        case .looking(let election):
            notify(peer, stand: .looking, vote: election.proposal)
        case .following, .leading:
            guard let settledVote else { return }
            // This server may have promised a newer epoch than its leader has. A server that has
            // lost its disk relies on the answer, so wait until the leader has told its epoch.
            if case .following(let learner) = role, learner.value.epoch == nil,
                peer != learner.value.leader, settledVote.peerEpoch < state.acceptedEpoch
            {
                return
            }
            notify(
                peer, stand: settledVote.leader == state.id ? .leading : .following,
                vote: settledVote)
        }
    }

    private mutating func notify(
        _ peer: PeerID, stand: Notification.State, vote: Vote, round: Int64? = nil
    ) {
        // Another server is held if it finds the name of its own ensemble in `replaced`. But
        // perhaps this server alone was restored from a copy, by mistake or for a test. The other
        // servers must not be held in that case. So this server sends `replaced` only after a
        // leader has used the restored data.
        let tellsReplaced = state.isNameCommitted && !state.isUntriedRestoration(state.end)
        var notification = Notification(
            state: stand, leader: vote.leader, zxid: vote.zxid,
            electionEpoch: round ?? logicalClock,
            peerEpoch: vote.peerEpoch, config: state.ensemble.configText,
            ensemble: state.committedName,
            replaced: tellsReplaced ? state.replacedEnsembles : [],
            emptiness: emptiness(for: peer), candidateStatus: state.candidateStatus)
        notification.clusterName = state.clusterName
        includeMembership(in: &notification)
        state.perform(.notify(notification, peer))
    }

    /// `committedBefore` is the last transaction that was committed before the present step.
    @export(interface)
    package func checkInvariants(committedBefore: Zxid) throws(InvariantViolation) {
        try state.log.checkInvariants()
        switch role {
        case .draining, .held: break
        case .looking(let election): try election.checkInvariants()
        case .following(let learner): try learner.value.checkInvariants(state)
        case .leading(let leader):
            try leader.value.checkInvariants(state, committedBefore: committedBefore)
        }
    }

    /// The invariants that a real node checks too, after every input.
    private func checkSafety() {
        precondition(state.currentEpoch <= state.acceptedEpoch)
        precondition(state.log.lastCommitted <= state.log.lastLogged)
        precondition(state.log.durable <= state.log.lastLogged)
    }
}
