import Jute

/// Fast leader election: one round after another until a quorum agrees.
///
/// - Source: docs/internals/zookeeper/quorum-protocol.md, "Elections".
struct Election: Sendable {
    /// The last vote that a server has sent, and the server's state and round.
    private struct LastVote {
        var vote: Vote
        var electionEpoch: Int64
        var state: Notification.State

        /// Whether two servers have the same vote. After an election, servers with the same leader
        /// may report different zxids and rounds (ZOOKEEPER-1805, -1818). So if neither server
        /// looks for a leader, only the leader and the epoch are compared.
        func agrees(with other: LastVote) -> Bool {
            if state != .looking, other.state != .looking {
                return vote.leader == other.vote.leader
                    && vote.peerEpoch == other.vote.peerEpoch
            }
            return vote == other.vote && electionEpoch == other.electionEpoch
        }
    }

    private let id: PeerID
    private let quorum: QuorumVerifier
    private let timing: Timing
    private let initialVote: Vote
    /// If this server has lost a part of its log: where the log ended before the loss. This
    /// server cannot lead, and votes only for candidates whose log ends here or later. Nil if
    /// nothing was lost, or if the end is unknown.
    private let minSupported: LogEnd?
    /// Whether this server is allowed to follow a leader that has no quorum without this server.
    ///
    /// False if this server does not know what it has lost. Such a server may have forgotten its
    /// promise to a newer leader. If it then followed an older leader, the older leader could get a
    /// quorum again. If the members can change, the same is true of an observer, because it can be
    /// a voter without knowing it.
    private let promisesCount: Bool
    /// The leader that this server has just given up together with a quorum.
    private let shunned: PeerID?
    /// Until this time, the word of `shunned` is not enough to follow it again.
    private let shunsUntil: Milliseconds

    /// Until this time, the first votes of the others may be on their way.
    private let firstVotesUntil: Milliseconds

    private(set) var logicalClock: Int64
    private(set) var proposal: Vote
    /// Votes of this round, including this server's own.
    private var received: [PeerID: LastVote] = [:]
    /// Votes of servers that already follow or lead, from any round.
    private var outOfElection: [PeerID: LastVote] = [:]
    /// The round in which this server has left a candidate only because it prefers others.
    private var passedOver: [PeerID: Int64] = [:]
    /// The last round in which this server has voted for each candidate.
    private var votedInRound: [PeerID: Int64] = [:]

    private var notificationInterval: Milliseconds
    private var repeatAt: Milliseconds
    /// Voters that are disconnected. The election does not wait for their votes.
    private var absent: Set<PeerID>
    /// What each reachable voter says about itself: the end of its log, and which voters it can
    /// reach. This server is included. ZooKeeper servers are not, because they do not send a
    /// candidate status.
    var candidateStatuses: [PeerID: Notification.CandidateStatus] = [:]
    /// The voters in `candidateStatuses` that have restored data which no leader has used yet.
    var restored: Set<PeerID> = []
    /// See `PeerState.newVoters`.
    var newVoters: Set<PeerID> = []
    /// See `Reachability.votesOfZooKeeper`.
    var votesOfZooKeeper: [PeerID: Notification] = [:]
    /// If the election is not decided by this time, some voters probably cannot reach each other.
    /// From then on, this server looks for a candidate that a quorum can reach.
    private let deadline: Milliseconds
    /// If a quorum agrees, the election ends at this time, unless a better vote comes earlier.
    private var finalizeAt: Milliseconds?

    /// The vote that won; nil until the election is decided.
    private(set) var decision: Vote?
    /// Whether the proposal must be sent to every voter.
    private var mustBroadcast = true
    /// Whether the proposal must be sent again, only because some time has passed.
    private var mustRepeat = false
    /// When the proposal was last sent to every voter, also to ZooKeeper servers.
    private var sentToAllAt: Milliseconds = 0
    /// When `mustBroadcast` was last the reason to send it.
    private var broadcastAt: Milliseconds = 0

    /// Begins a round.
    ///
    /// - Parameters:
    ///   - state: This server's state.
    ///   - initialVote: The vote for this server itself; `.none` if it is not a voter.
    ///   - logicalClock: The number of this round.
    ///   - shunned: The leader that this server has just given up together with a quorum.
    init(_ state: PeerState, initialVote: Vote, logicalClock: Int64, shunning shunned: PeerID?) {
        self.shunned = shunned
        shunsUntil = state.now + state.timing.electionTimeout
        firstVotesUntil = state.now + state.timing.finalizeWait / 2
        id = state.id
        quorum = state.ensemble.quorum
        timing = state.timing
        self.initialVote = initialVote
        minSupported = state.bound
        promisesCount =
            state.integrity == .trusted || minSupported != nil
            || (!state.isVoter && state.memberships == nil)
        absent = state.absent
        deadline = state.leaderlessSince + timing.electionTimeout
        self.logicalClock = logicalClock
        proposal = initialVote
        notificationInterval = timing.minNotificationInterval
        repeatAt = state.now + notificationInterval
        recordOwnVote()
    }

    var nextDeadline: Milliseconds { min(repeatAt, finalizeAt ?? .max) }

    /// Returns the voters to which the vote must be sent now. The caller must send it, because the
    /// next call returns none.
    ///
    /// A ZooKeeper server that looks for a leader repeats its own vote, and connects to other
    /// servers again, only after a silence of up to a minute. So it gets repeated votes ever more
    /// rarely, as long as nothing changes. Messages of an observer do not end this silence. So a
    /// server that can never become a voter always repeats them.
    mutating func takeRecipients(_ state: PeerState) -> [PeerID] {
        defer { (mustBroadcast, mustRepeat) = (false, false) }
        guard mustBroadcast || mustRepeat else { return [] }
        let others = state.ensemble.sortedVoters.filter { $0 != id }
        if mustBroadcast { broadcastAt = state.now }
        let quiet = sentToAllAt - max(broadcastAt, state.reachability.changedAt)
        let mayVote = state.isVoter || state.memberships != nil
        if mayVote, state.now - sentToAllAt < min(quiet, timing.maxZooKeeperPause) {
            return others.filter { votesOfZooKeeper[$0] == nil }
        }
        sentToAllAt = state.now
        return others
    }

    mutating func tick(_ now: Milliseconds) {
        if let finalizeAt, now >= finalizeAt { decision = proposal }
        guard decision == nil, now >= repeatAt else { return }
        choose(among: [], now)
        checkForDecision(now)
        mustRepeat = true
        notificationInterval = min(2 * notificationInterval, timing.maxNotificationInterval)
        repeatAt = now + notificationInterval
    }

    mutating func receive(_ notification: Notification, from sender: PeerID, now: Milliseconds) {
        absent.remove(sender)
        guard quorum.voters.contains(notification.leader) else { return }
        let statement = LastVote(
            vote: Vote(notification), electionEpoch: notification.electionEpoch,
            state: notification.state)
        switch notification.state {
        case .looking: receiveVote(statement, from: sender, now: now)
        case .following, .leading: receiveDecidedVote(statement, from: sender, now: now)
        case .observing: break
        }
    }

    /// Stops voting for this voter, because it has the data of another ensemble.
    mutating func withdrawVote(for voter: PeerID) {
        if proposal.leader == voter { startNewRound() }
    }

    /// Compares the votes of this round once more, because `candidateStatuses` has lost a candidate.
    mutating func reconsiderVotes(_ now: Milliseconds) {
        let statements = received.sorted { $0.key < $1.key }.map(\.value)
        choose(among: [initialVote] + statements.filter { $0.state == .looking }.map(\.vote), now)
        checkForDecision(now)
    }

    /// The connection to a voter has ended.
    mutating func didLoseConnection(_ voter: PeerID, now: Milliseconds) {
        absent.insert(voter)
        checkForDecision(now)
    }

    private mutating func receiveVote(
        _ statement: LastVote, from sender: PeerID, now: Milliseconds
    ) {
        // The sender looks for a leader, so it no longer follows or leads.
        outOfElection[sender] = nil
        // A server sends this zxid if it cannot rely on its log. Its vote does not count.
        guard statement.vote.zxid != .untrusted else {
            // The sender cannot lead. If this server votes for it, this server needs another
            // candidate.
            if sender == proposal.leader, sender != id { startNewRound() }
            return
        }
        // The sender only doubts its leader, and is no candidate yet.
        guard statement.electionEpoch > 0 else { return }
        if initialVote.zxid == .untrusted {
            // This server cannot rely on its own log. So it votes for a candidate only if the
            // candidate has everything that this server has acknowledged.
            guard canVoteFor(statement.vote) else {
                // If the sender votes for this server, the sender must learn that this server
                // cannot lead. So this server votes for itself. The zxid `untrusted` in this vote
                // means that it cannot lead.
                if statement.vote.leader == id, statement.electionEpoch >= logicalClock,
                    proposal != initialVote
                {
                    received = [:]
                    propose(initialVote)
                }
                return
            }
            // This server cannot lead, and has not found a candidate yet. So it joins the sender's
            // round, even if that round is older than its own. The reason: other servers do not
            // join the round of a server with unreliable log.
            if proposal == initialVote, statement.electionEpoch < logicalClock {
                logicalClock = statement.electionEpoch
                received = [:]
            }
        }
        guard statement.electionEpoch >= logicalClock else { return }
        if statement.electionEpoch > logicalClock {
            logicalClock = statement.electionEpoch
            received = [:]
            propose(initialVote)
        }
        choose(among: [initialVote, statement.vote], now)
        // When the first vote of a server arrives in this round, this server sends its own vote
        // again, for two reasons. The sender may have ignored the earlier vote, because it still
        // followed its leader. And the vote lists the voters that this server hears, and this list
        // has grown.
        if received[sender] == nil { mustBroadcast = true }
        received[sender] = statement
        checkForDecision(now)
    }

    /// Votes for one of these candidates if it is better than the present one.
    ///
    /// Perhaps most servers cannot reach the candidate with the newest log. But other servers
    /// send them votes for this candidate, so they would elect this candidate repeatedly. So
    /// if the election takes long, this server ignores `votes`, and votes for the best candidate
    /// that a quorum can follow, if there is one. It does this immediately if one of the candidates
    /// asks the voters to prefer others.
    private mutating func choose(among votes: [Vote], _ now: Milliseconds) {
        let isPaused = (votes + [proposal]).contains {
            candidateStatuses[$0.leader]?.canLead == false
        }
        if now >= deadline || isPaused, let vote = bestReachableCandidate ?? bestKnownCandidate,
            initialVote.zxid != .untrusted || canVoteFor(vote)
        {
            if proposal != vote { propose(vote) }
        } else {
            for vote in votes where isBetter(vote) {
                // A vote that is taken back a moment later would make others leave their winner.
                if now < firstVotesUntil, isLastResort(vote.leader) { continue }
                if proposal.beats(vote, in: quorum) { passedOver[proposal.leader] = logicalClock }
                propose(vote)
            }
        }
    }

    /// Whether a vote beats the present one. If both candidates have the same log, but one of
    /// them asks the voters to prefer others (`Input.pause`), this candidate loses. ZooKeeper
    /// servers do not know this rule, so it does not apply to them.
    ///
    /// These two rules can form a circle. If 7 prefers others and nothing is known about 6, then 4
    /// beats 7, 6 beats 4, and 7 beats 6. So the vote does not return to 7 in the same round.
    private func isBetter(_ vote: Vote) -> Bool {
        if (vote.peerEpoch, vote.zxid) == (proposal.peerEpoch, proposal.zxid),
            let new = candidateStatuses[vote.leader]
        {
            if !new.canLead, passedOver[vote.leader] == logicalClock { return false }
            if let old = candidateStatuses[proposal.leader], new.canLead != old.canLead {
                return new.canLead && quorum.weight(of: vote.leader) != 0
            }
        }
        return vote.beats(proposal, in: quorum)
    }

    /// The best candidate that a quorum can follow. A server can follow a candidate if the two can
    /// reach each other, and if the server is not ahead of the candidate. A server with restored
    /// data can follow only a candidate with the same data, see `Leader.receiveAckEpoch`.
    ///
    /// A server that still follows a leader is no candidate. It may stay there for long, for example
    /// while it waits for its disk.
    private var bestReachableCandidate: Vote? {
        var best: Vote?
        for (candidate, its) in candidateStatuses
        where its.canLead && outOfElection[candidate]?.state != .following {
            let followers = candidateStatuses.filter { follower, other in
                let (own, led) = ((other.epoch, other.zxid), (its.epoch, its.zxid))
                return canReachEachOther(follower, candidate)
                    && (restored.contains(follower) ? own == led : own <= led)
            }
            let vote = Vote(leader: candidate, zxid: its.zxid, peerEpoch: its.epoch)
            if quorum.isQuorum(Set(followers.keys)), vote.beats(best ?? .none, in: quorum) {
                best = vote
            }
        }
        return best
    }

    /// A ZooKeeper server ignores all votes for a new voter if it lacks the change that has added
    /// this voter. If that seems to be the case: the best other candidate, unless a voter is ahead
    /// of it. A guest may be ahead, because no quorum needs it.
    private var bestKnownCandidate: Vote? {
        guard !newVoters.isEmpty, !votesOfZooKeeper.isEmpty,
            newVoters.isDisjoint(with: votesOfZooKeeper.values.map(\.leader))
        else { return nil }
        let needed = candidateStatuses.filter { !quorum.isGuest($0.key) }
        let candidates = needed.filter { candidate, its in
            its.canLead && !newVoters.contains(candidate) && quorum.weight(of: candidate) != 0
                && needed.values.allSatisfy { ($0.epoch, $0.zxid) <= (its.epoch, its.zxid) }
        }
        guard let (candidate, its) = candidates.max(by: { $0.key < $1.key }) else { return nil }
        // A ZooKeeper server never gives up a better vote, not even one for a dead server. It begins
        // a new round only when that server has been elected, and does not answer. Votes from
        // earlier rounds are over, even if their sender hangs and sends no new one.
        return votesOfZooKeeper.values
            .filter { $0.electionEpoch >= logicalClock && quorum.voters.contains($0.leader) }
            .map { Vote($0) }
            .reduce(Vote(leader: candidate, zxid: its.zxid, peerEpoch: its.epoch)) {
                $1.beats($0, in: quorum) ? $1 : $0
            }
    }

    /// Whether two voters receive each other's messages. A link may work in one direction only.
    /// ZooKeeper servers do not say whose messages they receive, so they count as if they received
    /// the messages of every voter.
    private func canReachEachOther(_ one: PeerID, _ other: PeerID) -> Bool {
        candidateStatuses[one]?.reachable.contains(other) ?? true
            && candidateStatuses[other]?.reachable.contains(one) ?? true
    }

    /// For a server that cannot lead: whether it can vote for this candidate.
    private func canVoteFor(_ vote: Vote) -> Bool {
        guard let minSupported, vote.leader != id, quorum.weight(of: vote.leader) != 0 else {
            return false
        }
        return LogEnd(epoch: vote.peerEpoch, zxid: vote.zxid) >= minSupported
    }

    private mutating func receiveDecidedVote(
        _ statement: LastVote, from sender: PeerID, now: Milliseconds
    ) {
        if statement.electionEpoch == logicalClock {
            received[sender] = statement
            if isConfirmedByQuorum(statement, among: received, now) {
                decision = statement.vote
                return
            }
        }
        outOfElection[sender] = statement
        // Perhaps this server can reach the leader, but not the leader's followers. So after some
        // time, it is enough if the leader itself says that it leads.
        let trustsLeader =
            now >= deadline + timing.leaderTimeout && statement.state == .leading
            && statement.vote.leader == sender && countsItself(for: sender, now)
        if trustsLeader || isConfirmedByQuorum(statement, among: outOfElection, now) {
            logicalClock = statement.electionEpoch
            decision = statement.vote
        }
    }

    /// Whether a quorum agrees with this statement, and the leader itself says that it leads.
    /// Without the second condition, servers that still follow a dead leader would elect it again.
    private func isConfirmedByQuorum(
        _ statement: LastVote, among statements: [PeerID: LastVote], _ now: Milliseconds
    ) -> Bool {
        let supporters = supporters(of: statement, among: statements)
        let leader = statement.vote.leader
        if leader == id {
            // The other servers say that this server leads. Perhaps they elected it before it lost
            // its disk. So this server leads only if it can rely on its log.
            return initialVote.zxid != .untrusted && logicalClock == statement.electionEpoch
                && quorum.isQuorum(supporters)
        }
        return statements[leader]?.state == .leading
            && quorum.isQuorum(countsItself(for: leader, now) ? supporters.union([id]) : supporters)
    }

    /// Whether this server may be the one that gives a leader its quorum.
    private func countsItself(for leader: PeerID, _ now: Milliseconds) -> Bool {
        promisesCount && (leader != shunned || now >= shunsUntil)
    }

    /// Whether the candidate asks for others, and these may be able to do without it. Their votes
    /// and statuses may still be on their way.
    private func isLastResort(_ candidate: PeerID) -> Bool {
        guard candidateStatuses[candidate]?.canLead == false else { return false }
        let others = quorum.voters.subtracting(absent).subtracting([candidate])
        return quorum.isQuorum(others)
            && others.contains { candidateStatuses[$0]?.canLead ?? (votesOfZooKeeper[$0] == nil) }
    }

    private func supporters(
        of statement: LastVote, among statements: [PeerID: LastVote]
    ) -> Set<PeerID> {
        Set(statements.filter { $0.value.agrees(with: statement) }.keys)
    }

    /// Voters answer each notification of an observer, and their answers can change its vote again.
    /// So an observer that returns to a candidate of this round says so only when it repeats its vote.
    private mutating func propose(_ vote: Vote) {
        let isReturn = votedInRound.updateValue(logicalClock, forKey: vote.leader) == logicalClock
        proposal = vote
        if !isReturn || quorum.voters.contains(id) { mustBroadcast = true }
        finalizeAt = nil
        recordOwnVote()
    }

    /// Withdraws the vote for a server that cannot lead. A new round makes the other servers
    /// withdraw their votes for it too.
    private mutating func startNewRound() {
        logicalClock = min(logicalClock + 1, Notification.highestRound)
        received = [:]
        propose(initialVote)
    }

    private mutating func recordOwnVote() {
        guard quorum.voters.contains(id), proposal.zxid != .untrusted else { return }
        received[id] = LastVote(
            vote: proposal, electionEpoch: logicalClock, state: .looking)
    }

    /// Ends the election if possible. Otherwise starts, continues or cancels the wait for a better
    /// vote.
    mutating func checkForDecision(_ now: Milliseconds) {
        guard proposal.zxid != .untrusted else { return }
        let own = LastVote(vote: proposal, electionEpoch: logicalClock, state: .looking)
        var supporters = supporters(of: own, among: received)
        if now >= deadline {
            // Servers that cannot reach the candidate cannot follow it, so their votes do not
            // count.
            supporters = supporters.filter { canReachEachOther($0, proposal.leader) }
        }
        guard quorum.isQuorum(supporters) else {
            finalizeAt = nil
            return
        }
        // If all connected voters agree, no better vote can come. But if the candidate itself is
        // disconnected, wait anyway.
        if isLastResort(proposal.leader) {
            finalizeAt = finalizeAt ?? now + timing.electionTimeout
        } else if !absent.contains(proposal.leader),
            supporters.isSuperset(of: quorum.voters.subtracting(absent))
        {
            decision = proposal
        } else if finalizeAt == nil {
            finalizeAt = now + timing.finalizeWait
        }
    }
}

extension Election {
    func checkInvariants() throws(InvariantViolation) {
        try invariant(decision == nil, "an election ends when it is decided")
        try invariant(
            received.values.allSatisfy { $0.electionEpoch == logicalClock },
            "only votes of the present round count")
        try invariant(
            proposal == initialVote || initialVote.zxid != .untrusted || canVoteFor(proposal),
            "a server that has lost data votes only for a candidate that has these data")
        guard quorum.voters.contains(id), proposal.zxid != .untrusted else { return }
        try invariant(received[id]?.vote == proposal, "a voter counts its own present vote")
    }
}
