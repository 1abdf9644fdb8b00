import Jute

// The learner promises to follow the leader's epoch. The leader then chooses DIFF, TRUNC or SNAP.
extension Learner {
    mutating func receiveLeaderInfo(
        _ packet: QuorumPacket, _ state: inout PeerState
    ) throws(RoleEnded) {
        assert(phase == .discovery, "a promise follows FOLLOWERINFO")
        guard packet.kind == .leaderInfo else {
            throw RoleEnded("\(packet.kind) instead of LEADERINFO")
        }
        let epoch = packet.zxid.epoch
        isLedByAviary = LeaderInfo.isFromAviary(packet.data ?? [])
        leaderCopiesACLs = LeaderInfo.copiesACLs(packet.data ?? [])
        if !isLedByAviary { state.hasZooKeeperLog = true }
        watch = isLedByAviary ? watch ?? LeaderWaitMonitor(state.timing, now: state.now) : nil
        // An observer's promise never counts. So an observer that has promised a higher epoch can
        // still follow this leader. But an interrupted catch-up may have brought transactions of an
        // epoch above `currentEpoch`, and they prove that this leader was replaced.
        let reached = max(state.currentEpoch, state.log.lastLogged.epoch)
        let oldestAllowed = observes ? reached : state.acceptedEpoch
        guard epoch >= oldestAllowed else {
            let reason = "leader's epoch \(epoch) is older than \(oldestAllowed)"
            // No leader gives up its role for an observer.
            if observes { return refuseLeader(reason, &state) }
            if isLedByAviary { throw RoleEnded(reason) }
            // If a voter has promised a higher epoch, an Aviary leader gives up its role, but a
            // ZooKeeper leader does not. The next election will find the same leader, so wait
            // before this election.
            return refuseLeader(
                "\(reason): restart ZooKeeper server \(leader) to get a new epoch", &state)
        }
        // Only the first promise to follow an epoch counts. If this server has promised this epoch
        // before, perhaps the promise was to another leader.
        var counted = Epoch(-1)
        var last = state.needsSnapshot ? Zxid.untrusted : state.log.lastLogged
        if epoch > state.acceptedEpoch {
            state.setAcceptedEpoch(epoch)
            if let bound = state.bound {
                // This server has lost transactions that it acknowledged. So it sends where its
                // log ended before the loss. Otherwise its promise could help a leader that
                // lacks these transactions too.
                counted = bound.epoch
                last = bound.zxid
            } else if !state.needsSnapshot {
                counted = state.currentEpoch
            }
        }
        asksForSnapshot = last == .untrusted
        // A ZooKeeper leader that was an observer may believe that its log begins at -1.
        if asksForSnapshot, !isLedByAviary { last = .belowUntrusted }
        phase = .choosing(epoch)
        let told = AckEpoch(
            currentEpoch: counted, ends: state.log.ends, needsSnapshot: state.needsSnapshot)
        state.perform(
            .sendToLeader(
                QuorumPacket(
                    .ackEpoch, zxid: last, data: told.data, identities: packet.identities)))
    }

    mutating func chooseSynchronization(
        _ packet: QuorumPacket, epoch: Epoch, state: inout PeerState
    ) throws(RoleEnded) {
        assert(phase == .choosing(epoch), "the synchronization follows the promise")
        watch?.restart(state.now)
        if state.integrity == .trusted, state.isUntriedRestoration(state.end),
            packet.zxid > state.log.lastLogged
        {
            // This server has restored data, and the leader has newer transactions. Perhaps this
            // server had these transactions too, lost its disk, and got the restored data again. If
            // the leader fails before this server has received all of them, this server must not
            // help to elect a leader that lacks them.
            state.distrustLog(through: packet.zxid)
            state.perform(.saveLoss(through: packet.zxid))
        }
        switch packet.kind {
        case .diff:
            guard !state.needsSnapshot else {
                // The DIFF begins after the zxid that this server sent in ACKEPOCH. But this server
                // cannot rely on its log, and perhaps lacks the transaction with this zxid.
                return try askForSnapshot("DIFF where only SNAP helps", &state)
            }
            synchronizedBy = .diff
            // The leader sends a DIFF only if this server's whole log is a part of the leader's
            // log. So all of it is committed as soon as the leader is established.
            commitReceived = state.log.lastLogged
            phase = .synchronization(epoch, .collecting)
        case .trunc
        where !isLedByAviary && !state.needsSnapshot && state.log.knownCommitted.epoch == epoch
            && packet.zxid < state.log.knownCommitted:
            phase = .behindTrunc(epoch)
        case .trunc:
            guard !state.needsSnapshot, packet.zxid >= state.log.knownCommitted,
                state.log.hasAllAfter(packet.zxid)
            else {
                // Either this server needs the whole state anyway, or the leader lacks a
                // transaction that is committed here, or this log lacks the transaction
                // `packet.zxid`. When the leader sends its whole state, `checkCommittedLoss` finds
                // out how much this server would lose.
                return try askForSnapshot(
                    "TRUNC to \(packet.zxid), where this log cannot be cut", &state)
            }
            if !isLedByAviary, !observes, state.integrity == .trusted,
                state.log.durable.epoch == epoch, packet.zxid < state.log.durable
            {
                // A ZooKeeper leader cuts its own uncommitted proposals and sends them again. But
                // it still counts the earlier ACKs, so it can commit what this server then lacks.
                // So wait until it has committed them. If that takes too long, save where the
                // log ends.
                let end = cutsOwnEpochAt ?? state.now + state.timing.syncPeriod
                cutsOwnEpochAt = end
                if state.now < end { return reconnect(after: state.timing.tickTime / 8, &state) }
                state.distrustLog(through: state.log.durable)
                state.perform(.saveLoss(through: state.log.durable))
            }
            synchronizedBy = .trunc
            phase = .synchronization(epoch, .truncating)
            state.generation += 1
            state.perform(.truncateLog(after: packet.zxid))
        case .snap:
            leaderEnds = EpochEnds(snapshotData: packet.data)
            try checkCommittedLoss(packet.zxid, &state)
            synchronizedBy = .snap
            phase = .synchronization(epoch, .receivingSnapshot(packet.zxid))
            // The state of a ZooKeeper leader may be fuzzy: it may contain effects of later
            // transactions.
            let digest = packet.identities?.first.flatMap { UInt64($0.id, radix: 16) }
            state.perform(
                .beginSnapshot(packet.zxid, isExact: leaderEnds != nil, digest: digest))
        default:
            throw RoleEnded("\(packet.kind) instead of DIFF, TRUNC or SNAP")
        }
    }

    /// Reads the packets behind a TRUNC that would cut off commits of the leader's own epoch.
    ///
    /// A busy ZooKeeper leader applies a transaction seconds after its COMMIT. Its TRUNC names the
    /// last applied one, and the other commits follow. This server then asks again later. If they do
    /// not follow, the leader has lost its data and uses the epoch again.
    mutating func receiveAfterTrunc(
        _ packet: QuorumPacket, _ state: inout PeerState
    ) throws(RoleEnded) {
        if packet.kind == .commit, packet.zxid >= state.log.knownCommitted {
            reconnect(after: state.timing.tickTime / 2, &state)
        } else if packet.kind == .newLeader {
            try askForSnapshot("the leader lacks commits of its own epoch", &state)
        }
    }

    /// Excludes this server if it would lose too many committed transactions by following the
    /// leader.
    ///
    /// Uncommitted transactions do not count. If this server is only behind the leader, it loses
    /// nothing.
    private mutating func checkCommittedLoss(_ theirs: Zxid, _ state: inout PeerState)
        throws(RoleEnded)
    {
        let ends = state.log.ends
        var last = state.log.knownCommitted
        if case .mayHaveLost(let bound?) = state.integrity {
            // Transactions after `bound` come from an interrupted SNAP. They may be uncommitted,
            // because a ZooKeeper leader's state also contains the uncommitted end of its log.
            last = min(last, bound.zxid)
        }
        let common: Zxid
        if let leaderEnds {
            // If there is no common epoch, there are two cases. If the leader has forgotten its
            // oldest epochs, this server is only far behind, and loses nothing. Otherwise this
            // server loses everything.
            let hasForgotten =
                leaderEnds.first?.epoch ?? 0 > ends.first?.epoch ?? 0
            common = ends.lastCommonZxid(with: leaderEnds) ?? (hasForgotten ? last : .zero)
        } else {
            // A ZooKeeper leader does not send the ends of its epochs. We assume that its state
            // contains every transaction up to the state's zxid.
            common = theirs
        }
        let count = ends.count(after: common, through: last)
        losesTransactions = count > 0
        guard count > state.maxLostTransactions else { return }
        state.hold = .wouldLose(
            LostTransactions(
                common: common, through: last, count: count,
                theirs: leaderEnds?.last ?? theirs))
        throw RoleEnded("following this leader would lose \(count) committed transactions")
    }

    /// Connects to the leader again and asks for its whole state, because the leader's DIFF or
    /// TRUNC does not fit this server's log.
    ///
    /// A new election would not help. This leader has already counted this server's promise. A new
    /// leader would not count the promise of a server that asks for the whole state, and might then
    /// have no quorum.
    mutating func askForSnapshot(
        _ reason: String, _ state: inout PeerState
    ) throws(RoleEnded) {
        guard !asksForSnapshot, !hasSnapshot else { throw RoleEnded(reason) }
        state.needsSnapshot = true
        reconnect(after: state.timing.leaderConnectDelay, &state)
    }

    private mutating func reconnect(after pause: Milliseconds, _ state: inout PeerState) {
        assert(!hasSnapshot, "only a restart gives up an installed state")
        state.perform(.disconnectFromLeader)
        waiting = []
        isLeaderEstablished = false
        synchronizedBy = nil
        connectUntil = state.now + state.timing.leaderConnectPeriod
        deadline = state.now + state.timing.initPeriod
        phase = .connecting(retryAt: state.now + pause)
    }
}
