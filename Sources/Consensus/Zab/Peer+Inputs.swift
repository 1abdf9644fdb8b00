import Basics
import Jute

extension Peer {
    /// Handles one input. The driver must then perform the effects of `takeEffects()`.
    @export(interface)
    package mutating func step(_ input: Input, now: Milliseconds) {
        state.now = now
        switch input {
        case .start(let hold):
            start(heldFor: hold)
        case .tick:
            tick()
        case .wasBusy(let duration):
            state.stallTimeout.noteSave(lasting: duration)
            withLearner { learner, _ in learner.deadline += duration }
            withLeader { leader, _ in leader.extendDeadlines(by: duration) }
        case .pause:
            state.pausesUntil = max(state.pausesUntil, now + state.timing.leadershipPause)
            state.hasFollowedSincePause = false
        case .resign(let reason):
            withLeader { _, _ throws(RoleEnded) in throw RoleEnded(reason) }
        case .distrust(let reason):
            distrust(reason)
        case .hold(let reason):
            hold(reason)

        case .notification(let notification, let sender):
            receive(notification, from: sender)
        case .lost(let server):
            state.absent.insert(server)
            state.toldVersions[server] = nil
            state.reachability.forget(server)
            withElection { election, _ in election.didLoseConnection(server, now: now) }

        case .logged(let zxid, let generation):
            guard generation == state.generation else { return }
            state.log.markDurable(zxid)
            withLearner { learner, state throws(RoleEnded) in try learner.logged(&state) }
            withLeader { leader, state throws(RoleEnded) in try leader.logged(&state) }
        case .drained:
            logDrained()
        case .truncated(let outcome):
            truncated(outcome)

        case .connectedToLeader:
            withLearner { learner, state throws(RoleEnded) in try learner.connected(&state) }
        case .disconnectedFromLeader:
            withLearner { learner, state throws(RoleEnded) in try learner.disconnected(&state) }
        case .fromLeader(let packet):
            withLearner { learner, state throws(RoleEnded) in try learner.receive(packet, &state) }
        case .leaderHeard:
            withLearner { learner, state in learner.didHearLeader(&state) }
        case .leaderUnread:
            withLearner { learner, state in
                learner.noteHeartbeatGap(&state)
                learner.watch?.restart(now)
            }
        case .snapshotReceived:
            withLearner { learner, state throws(RoleEnded) in try learner.snapshotReceived(&state) }
        case .snapshotFailed(let reason):
            withLearner { learner, state in learner.refuseLeader(reason, &state) }
        case .snapshotInstalled:
            withLearner { learner, state throws(RoleEnded) in try learner.snapshotInstalled(&state)
            }

        case .learnerConnected(let connection):
            withLeader { leader, state in leader.connected(connection, &state) }
        case .learnerClosed(let connection):
            withLeader { leader, state throws(RoleEnded) in try leader.closed(connection, &state) }
        case .fromLearner(let packet, let connection):
            withLeader { leader, state throws(RoleEnded) in
                try leader.receive(packet, from: connection, &state)
            }
        case .learnerHeard(let connection):
            withLeader { leader, state in leader.didReceivePartialPacket(connection, state) }
        case .learnerProgressed(let connection):
            withLeader { leader, state in leader.extendTransferDeadline(connection, &state) }
        case .learnerReady(let connection):
            withLeader { leader, state in leader.continueSynchronization(connection, &state) }
        case .logRead(let proposals, let connection):
            withLeader { leader, state in leader.didReadLog(proposals, for: connection, &state) }
        case .propose(let proposal):
            withLeader { leader, state in leader.propose(proposal, &state) }
        case .handOver(let candidates):
            withLeader { leader, state in leader.handOver(to: candidates, state) }
        case .unfitVoters(let voters):
            state.unfitVoters = voters
        case .diskMarks(let marks):
            state.diskMarks = marks
        case .revalidated(let session, let valid, let connection):
            withLeader { _, state in
                state.perform(.send(.revalidation(of: session, [valid]), connection))
            }
        case .sessionMoved(let session, let learner):
            withLeader { leader, state in
                for (connection, follower) in leader.followers where follower.id == learner {
                    state.perform(.send(.revalidation(of: session, [true, true]), connection))
                }
            }
        }
    }

    private mutating func truncated(_ outcome: TruncationOutcome) {
        var isCut = false
        switch outcome {
        case .truncated(let last, reload: false):
            state.log.truncate(after: last)
            state.updateMembers { $0.truncate(after: last) }
            isCut = true
        case .truncated(_, reload: true):
            // The log is cut, but memory cannot follow. No effect after this one is performed.
            state.perform(
                .restart(reason: "the snapshot that the state comes from was cut off with the log"))
        case .needsSnapshot:
            break
        }
        withLearner { learner, state throws(RoleEnded) in try learner.truncated(isCut, &state) }
    }

    /// Whether the sender no longer expects to lead after this server's last election. It has begun
    /// a new round, or has heard of a better candidate just before it would have decided.
    private func hasGivenUpLeading(_ sender: PeerID, _ notification: Notification) -> Bool {
        guard notification.state == .looking, notification.electionEpoch >= logicalClock,
            let settledVote
        else { return false }
        let vote = Vote(notification)
        return notification.electionEpoch > logicalClock
            || (vote.leader != sender && vote.beats(settledVote, in: state.ensemble.quorum))
    }

    /// Tells a learner or a leader what a voter has said, which may end the role.
    private mutating func passToCurrentRole(_ notification: Notification, from voter: PeerID) {
        let isInLaterElection =
            notification.state == .looking && notification.electionEpoch > logicalClock
            && notification.candidateStatus != nil
        withLearner { learner, state throws(RoleEnded) in
            if isInLaterElection { learner.knowsOfLaterElection = true }
            try learner.receiveNotification(notification, from: voter, &state)
        }
        let followsThisServer = notification.state == .following && notification.leader == state.id
        guard isInLaterElection || followsThisServer else { return }
        withLeader { leader, state throws(RoleEnded) in
            if followsThisServer {
                try leader.noteReturn(of: voter, &state)
            } else {
                try leader.noteLaterElection(at: voter, &state)
            }
        }
    }

    private mutating func receive(_ notification: Notification, from sender: PeerID) {
        if isFromOutsider(notification, sender: sender) {
            return state.perform(.metOutsider(sender))
        }
        state.absent.remove(sender)
        guard sender != state.id else { return }
        receiveMembership(notification, from: sender)
        guard state.ensemble.voters.contains(sender) else {
            // The sender is an observer, or a server that is being added. It needs an answer only
            // while it looks for a leader. If servers answered every message, they would also
            // answer each other's answers, forever.
            if let emptiness = notification.emptiness,
                emptinessPoll?.missing.contains(sender) == true
            {
                _ = receiveEmptiness(emptiness, from: sender)
            }
            if notification.state == .looking { sendCurrentVote(sender) }
            // A new member may have the number of a removed voter.
            if [nil, state.ensembleID].contains(notification.ensemble) {
                forgetStranger(sender, hasName: notification.ensemble != nil)
            }
            // A restored server may not know the leader of the ensemble that it claims to replace.
            if let name = notification.ensemble, isLooking, leadsOriginalEnsemble(notification) {
                hold(.otherEnsemble(name))
            }
            return
        }
        state.namesInVotes[sender] = notification.ensemble
        let belongs = admitsVote(notification, from: sender)
        if belongs, let end = notification.candidateStatus?.zxid,
            state.hasEarlierDisk(sender, endingAt: end)
        {
            // It may join a leader, but must not help to elect one.
            state.reachability.forget(sender)
            if isLooking { return state.perform(.metEarlierDisk(sender)) }
            if notification.state == .looking { sendCurrentVote(sender) }
            return
        }
        // A member of this ensemble may vote for a stranger that it has not met. It changes its vote
        // only if it learns that this server hears it.
        if belongs || notification.ensemble.map({ $0 == state.ensembleID }) == true {
            state.reachability.receive(notification, from: sender, now: state.now)
        }
        // A former leader that returns after the election is behind too, but only once.
        if belongs, isLooking, notification.state == .looking, notification.leader == sender {
            state.stallTimeout.noteCandidate(sender, at: notification.zxid, floor: state.log.floor)
        }
        if belongs, hasGivenUpLeading(sender, notification) {
            // The connection to a leader that has given up may never be answered. Meanwhile, the
            // next leader would wait for this server.
            let isSameRound = notification.electionEpoch == logicalClock
            withLearner { learner, _ throws(RoleEnded) in
                guard learner.leader == sender, learner.epoch == nil else { return }
                var ending = RoleEnded("server \(sender) is electing again")
                ending.isPartOfElection = isSameRound
                throw ending
            }
        }
        if belongs { passToCurrentRole(notification, from: sender) }
        guard isLooking else {
            if belongs, notification.isVoteOfZooKeeper {
                // Without a pause, an observer and a ZooKeeper server would answer each other
                // forever.
                let isDue = missedVoters[sender].map { state.now - $0 >= state.timing.tickTime }
                guard state.isVoter || isDue ?? true else { return }
                missedVoters[sender] = state.now
            }
            if notification.state == .looking { sendCurrentVote(sender) }
            return
        }
        // A server of another ensemble gets no answer. Otherwise the two servers would answer each
        // other forever. The sender receives this server's vote anyway, because a server that looks
        // for a leader repeats its vote.
        guard belongs else { return }
        let asksForEmptiness =
            notification.emptiness.map { receiveEmptiness($0, from: sender) } ?? false
        withElection { election, state in
            election.receive(notification, from: sender, now: state.now)
        }
        // The sender gets an answer only if its round is older than this server's round, or if it
        // asks about empty disks. An observer does not answer, because it and the voter would then
        // answer each other forever.
        if isLooking, state.isVoter, notification.state == .looking,
            asksForEmptiness || notification.electionEpoch < logicalClock
        {
            sendCurrentVote(sender)
        }
    }
}

extension QuorumPacket {
    /// A leader's REVALIDATE. The first flag tells whether the session is alive. A second flag
    /// tells that the session has moved to another server.
    fileprivate static func revalidation(of session: SessionID, _ flags: [Bool]) -> QuorumPacket {
        var data = JuteWriter(reserving: 10)
        data.write(session: session)
        for flag in flags { data.write(bool: flag) }
        return QuorumPacket(.revalidate, zxid: .untrusted, data: data.bytes)
    }
}
