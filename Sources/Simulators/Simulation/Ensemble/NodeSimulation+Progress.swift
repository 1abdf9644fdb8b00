import Jute
import NodeCore
import Replica
import Storage
import Zab

// After the disturbances, the ensemble has to make progress again.
extension NodeSimulation {
    /// How long an ensemble may take to recover after the disturbances, in milliseconds. In the
    /// worst case, a server waits one `initLimit` for a leader that does not lead. Then it tries to
    /// lead, and waits another `initLimit`, while the quorum follows a different leader. In both
    /// cases, the server may need an additional `syncLimit` to notice the failure. The transfer of
    /// a large state takes additional time.
    var healingLimit: Int64 { 60_000 + 2 * faults.transfer }

    /// Chooses a minimal quorum that has enough data to make progress.
    ///
    /// - Returns: Nil if none was found. If nodes have lost data, there may be none.
    func drawQuorum() -> Set<PeerID>? {
        guard stranger == nil else { return nil }
        let size = ensemble.voters.count / 2 + 1
        for _ in 0..<4 {
            let chosen = nodes.filter(\.isVoter).shuffled(using: &random).prefix(size)
            let reach = chosen.filter(\.isWhole).map(\.end).max()
            let canGoOn = chosen.allSatisfy { node in
                switch node.integrity {
                case .trusted: true
                case .mayHaveLost(let bound?):
                    bound <= reach ?? LogEnd(epoch: -1, zxid: .untrusted)
                case .mayHaveLost, .empty: false
                }
            }
            if canGoOn { return Set(chosen.map(\.id)) }
        }
        return nil
    }

    /// Ends the faults of a minimal quorum, and disconnects it from the other nodes. The quorum
    /// must then make progress alone.
    func healAndIsolate(_ quorum: Set<PeerID>) throws(PropertyViolation) {
        addTrace("only \(quorum.sorted()) go on")
        let others = nodes.filter { !quorum.contains($0.id) }
        for node in others where random.oneIn(2) { stop(node, powerLoss: random.oneIn(2)) }
        partition(quorum)
        guard memberChanges == nil else { return try checkProgress(of: quorum) }
        if random.oneIn(3) {
            blockQuorumPort(in: quorum)
        } else if random.oneIn(2) {
            connectOutsiders(with: quorum)
        }
        try checkProgress(of: quorum)
        network.filtered = nil
    }

    /// Connects each outsider to one server of the quorum. An outsider is a voter that is not in
    /// the quorum. An outsider might have the newest history, but it cannot lead, because it cannot
    /// reach a quorum. Outsiders must not prevent the quorum from electing a leader.
    private func connectOutsiders(with quorum: Set<PeerID>) {
        guard ensemble.voters.count > 3,
            // The servers of the quorum must be intact. A server that has lost data might need an
            // outsider's history. Also, such a server joins a leader only after it has heard from
            // enough of the leader's followers, and an outsider might be one of them.
            nodes.allSatisfy({ $0.isWhole || !quorum.contains($0.id) })
        else { return }
        let outsiders = nodes.filter { $0.isVoter && !quorum.contains($0.id) }
        let insiders = quorum.sorted().shuffled(using: &random)
        for outsider in outsiders { partition([outsider.id]) }
        for (outsider, insider) in zip(outsiders, insiders) {
            reconnect([outsider.id, insider])
            heal(outsider)
            count(.outsiderMeddled)
            addTrace("\(outsider.id) can reach \(insider)")
            // The other servers of the quorum may hear the outsider, although it cannot hear them.
            guard random.oneIn(2) else { continue }
            for other in quorum {
                network.blocked.remove(NetworkLink(from: outsider.id, to: other))
            }
            addTrace("all in the quorum hear \(outsider.id)")
        }
    }

    /// Restarts all servers of the quorum. Then blocks the port on which one of them accepts
    /// learners. The port is blocked only if another server can lead instead, because its history
    /// is at least as new.
    private func blockQuorumPort(in quorum: Set<PeerID>) {
        let servers = quorum.sorted().map { self[$0] }
        for server in servers {
            stop(server, powerLoss: false)
            heal(server)
        }
        func history(_ server: SimulatedNode) -> LogEnd? {
            guard server.isWhole, let state = server.replica?.peer.state else { return nil }
            return LogEnd(epoch: state.currentEpoch, zxid: state.log.lastLogged)
        }
        guard let filtered = servers.randomElement(using: &random),
            let own = history(filtered),
            servers.contains(where: { $0 !== filtered && history($0) ?? own >= own && $0.isWhole })
        else { return }
        network.filtered = filtered.id
        count(.portFiltered)
        addTrace("the port of \(filtered.id) is filtered")
    }

    func checkFullRecovery() throws(PropertyViolation) {
        addTrace("all come back")
        let hadWrongDigests = nodes.contains(where: \.hasWrongDigests)
        if let end = nodes.map(\.lastHangEnds).max(), end > now {
            // The leader may drop such a node at any time until then.
            try checkProgress(of: Set(ids))
            try run(for: max(0, end - now))
        }
        try checkProgress(of: Set(ids))
        try checkRepair()
        // The repair may have begun at the end of `checkProgress`, and must finish too.
        if hadWrongDigests { try checkProgress(of: Set(ids)) }
        // With a short history in memory, a SNAP can follow a handover, and hide an outcome.
        if memberChanges != nil, faults.recentTransactions > 1_000, random.oneIn(2) {
            try checkReconfigWithoutFailures()
        }
        if random.oneIn(4) { try checkSessionOutlivesPause() }
        if faults.hasHeartbeats, random.oneIn(4) { try checkQuickFailover() }
        if faults.reserveBytes > 0, random.oneIn(6) {
            try checkFullDiskIsHandled()
            try checkProgress(of: Set(ids))
        }
        if faults.hasHeartbeats { try checkProgressWhileFaultsLast() }
        for node in nodes where node.id != stranger { try checkFinalState(of: node) }
        if faults.hasHeartbeats, random.oneIn(3) {
            try checkFewElectionsInRegions(afterCalm: 30_000)
        }
        if let version = committedMembers.keys.sorted().first(where: {
            !historyChecker.contains($0)
        }) {
            throw PropertyViolation("the members of \(version) were used, but never committed")
        }
        guard let held = stranger.map({ self[$0] }) else { return }
        try checkHold(of: held)
        try checkFlagIsObeyed(by: held)
    }

    /// Requires that a held node gives up its data only for the digest of its report, and then joins.
    private func checkFlagIsObeyed(by held: SimulatedNode) throws(PropertyViolation) {
        func raise(_ digest: String) throws(PropertyViolation) {
            do throws(StorageError) {
                try held.disk.makeDirectory("/data/flags")
                try held.disk.replaceContent(
                    of: "/data/flags/force_recovery", with: Array(digest.utf8))
            } catch {
                throw PropertyViolation("the flag cannot be written: \(error)")
            }
        }
        let life = held.life
        try raise("0")
        try run(for: 2_000 + held.pause)
        guard held.life == life, let report = held.core?.recoveryCoordinator.report else {
            throw PropertyViolation("\(held.id) obeys a wrong flag")
        }
        try raise(report.digest)
        let limit = now + 2_000
        while held.life == life, held.isRunning {
            guard now < limit else { throw PropertyViolation("\(held.id) ignores the flag") }
            try run(for: 1)
        }
        formerStranger = stranger.take()
        held.set(.mayHaveLost(bound: LogEnd(epoch: 0, zxid: .zero)))
        count(.flagObeyed)
        try checkProgress(of: Set(ids))
        try checkFinalState(of: held)
    }

    /// Requires that a node with wrong digests gets a leader's state.
    private func checkRepair() throws(PropertyViolation) {
        guard let wrong = members.first(where: \.hasWrongDigests) else { return }
        let others = Set(members.map(\.id)).subtracting([wrong.id])
        guard ensemble.quorum.isQuorum(others) else { return }
        let limit = now + healingLimit
        while wrong.hasWrongDigests {
            guard now < limit else { throw PropertyViolation("\(wrong.id) keeps its wrong state") }
            try run(for: 500)
        }
    }

    /// Requires that the node with the disk of another ensemble is held. It learns from the votes
    /// of a quorum that its data belong to another ensemble.
    private func checkHold(of stranger: SimulatedNode) throws(PropertyViolation) {
        let limit = now + healingLimit
        while true {
            if case .otherEnsemble? = stranger.replica?.status.hold { return }
            guard now < limit else {
                throw PropertyViolation("\(stranger.id) has a strange disk, but is not held")
            }
            try run(for: 500)
        }
    }

    func checkProgress(of group: Set<PeerID>) throws(PropertyViolation) {
        reconnect(group)
        for node in nodes where group.contains(node.id) { heal(node) }
        let asked = members.filter { group.contains($0.id) }
        let limit = now + healingLimit
        while !areSynchronized(asked) {
            guard now < limit else {
                let states = asked.map { "\($0.id) \($0.replica?.status.phase.rawValue ?? "down")" }
                throw PropertyViolation(
                    "\(group.sorted()) do not follow one leader: \(states.joined(separator: ", "))")
            }
            try run(for: 500)
        }
        for node in asked { try checkAnswers(of: node, before: limit) }
    }

    func heal(_ node: SimulatedNode) {
        // 0 means that the power was cut during a disk operation. The node has not noticed it yet.
        if node.disk.changesUntilPowerLoss == 0 { stop(node, powerLoss: true) }
        node.healDisk()
        if node.hasLeft { stop(node, powerLoss: false) }
        node.start()
    }

    /// Whether these nodes are all synchronized with the same leader. A learner does not notice
    /// immediately that its connection is broken, so connections are checked too.
    func areSynchronized(_ nodes: [SimulatedNode]) -> Bool {
        let replicas = nodes.compactMap(\.replica)
        let isConnected = nodes.allSatisfy { node in
            node.links.uplink.map { network.connections[$0]?.isBroken == false } ?? true
        }
        return isConnected && replicas.count == nodes.count
            && nodes.allSatisfy { !$0.hasLeft && $0.pause == 0 }
            && replicas.allSatisfy(\.status.isSynchronized)
            && Set(replicas.map(\.status.leader)).count == 1
            && Set(replicas.map(\.status.epoch)).count == 1
    }

    /// Requires that a write and a linearizable read through this node succeed.
    private func checkAnswers(
        of node: SimulatedNode, before limit: Int64
    ) throws(PropertyViolation) {
        var hasWritten = false
        var hasRead = false
        while !hasWritten || !hasRead {
            guard now < limit else {
                throw PropertyViolation(
                    "\(node.id) answers no \(hasWritten ? "read" : "write"), but is synchronized")
            }
            if !hasWritten {
                write(.putAnything, at: node) { outcome in
                    if case .committed = outcome { hasWritten = true }
                }
            }
            if !hasRead { readLinearizably(at: node) { if $0 == .ready { hasRead = true } } }
            try run(for: 500)
        }
    }

    /// Pauses the leader, or the node that a client uses, for longer than the timeout of the
    /// client's session. The session must not end, because its client keeps confirming it.
    private func checkSessionOutlivesPause() throws(PropertyViolation) {
        guard let leader, let node = members.randomElement(using: &random) else { return }
        let client = SimulatedClient(number: clients.count, hasSession: true)
        openSession(client, at: node, timeout: 4_000)
        try run(for: 1_000)
        guard let session = client.session, !client.isOpening else { return }
        let paused = random.oneIn(2) ? leader : node
        paused.freeze(for: 5_000)
        for _ in 0..<14 {
            if client.waitsFor == nil { confirmSession(client, at: node) }
            try run(for: 500)
        }
        guard historyChecker.tree.sessions.contains(session) else {
            throw PropertyViolation("session \(session) has ended, but its client was still there")
        }
        count(.sessionOutlivedPause)
        try checkProgress(of: Set(ids))
    }

    /// Requires that a healthy leader stays, and that a silent one is replaced quickly.
    private func checkQuickFailover() throws(PropertyViolation) {
        guard let old = leader, let epoch = old.replica?.status.epoch else { return }
        let others = members.filter { $0 !== old }
        guard old.replica?.peer.state.ensemble.quorum.isQuorum(Set(others.map(\.id))) == true
        else { return }
        // In this time, the nodes forget the delays that they have seen.
        try run(for: 50_000)
        guard old.replica?.status.epoch == epoch, areSynchronized(members) else {
            throw PropertyViolation("\(old.id) was healthy, but has lost its followers")
        }
        let began = now
        let earlierTransfers = tally[.snap]
        addTrace("\(old.id) falls silent")
        // A leader with a disk that hangs stays if the others are slow.
        let areOthersFast = 2 * faults.delay + 2 * faults.syncDelay < 70
        switch Int.random(in: 0..<(areOthersFast ? 7 : 4), using: &random) {
        case 0: old.freeze(for: 5_000)
        case 1: partition([old.id])
        case 2: partition([old.id], oneWay: true)
        case 3:
            for other in others { network.blocked.insert(NetworkLink(from: other.id, to: old.id)) }
        default: old.diskHangsUntil = now + 5_000
        }
        // An election and a synchronization take some round trips, and a few syncs. A learner needs
        // up to 800 ms to leave, and the election waits 200 ms for a stranger's vote.
        let roundTrips = 16 * faults.delay + 4 * faults.syncDelay
        let limit = began + (stranger == nil ? 900 : 1_000) + roundTrips
        while !others.contains(where: { $0.replica?.status.epoch ?? epoch > epoch }) {
            guard now < limit else {
                throw PropertyViolation("\(old.id) is silent, but not replaced")
            }
            write(.putAnything, at: others[0]) { _ in }
            try run(for: 50)
        }
        let probe = WriteProbe(in: self)
        while probe.commits == 0 {
            // The new leader may need a follower that gets its whole state.
            let transfer = tally[.snap] > earlierTransfers ? faults.transfer + faults.failover : 0
            guard now < began + 1_000 + faults.failover + transfer else {
                throw PropertyViolation("\(old.id) is replaced, but no write succeeds")
            }
            try probe.write(through: others)
        }
        count(.silentLeaderReplaced)
        try checkProgress(of: Set(ids))
    }

    /// Requires that a healthy quorum does not wait long for faulty voters, or that a slow ensemble
    /// extends its timeouts enough.
    private func checkProgressWhileFaultsLast() throws(PropertyViolation) {
        // In this time, the nodes forget the leaders that they have given up.
        guard let leader = try leader(afterCalm: 11_000) else { return }
        if random.oneIn(4) {
            try SlowEnsembleTrial(in: self, ledBy: leader).checkToleranceOfSlowness()
        } else if random.oneIn(2) {
            try LossyLeaderTrial(in: self).checkWrites(ledBy: leader)
        } else {
            lastingFaults = LastingFaultsTrial(in: self)
            defer { lastingFaults = nil }
            try lastingFaults?.checkWrites(ledBy: leader)
        }
        try checkProgress(of: Set(ids))
    }

    func voters(beside leader: SimulatedNode) -> [SimulatedNode] {
        nodes.filter { $0.isVoter && $0 !== leader }
    }

    func checkFailingLeaders() throws(PropertyViolation) {
        guard faults.hasHeartbeats, let leader = try leader(afterCalm: 11_000) else { return }
        try FailingLeadersTrial(in: self).checkWrites(ledBy: leader)
        try checkProgress(of: Set(ids))
    }

    /// Lets the ensemble run without writes. Nil if no other quorum could replace the leader.
    func leader(afterCalm calm: Int64) throws(PropertyViolation) -> SimulatedNode? {
        guard stranger == nil, ensemble.voters.count >= 3 else { return nil }
        quietUntil = now + calm
        try run(for: calm)
        guard let leader, areSynchronized(nodes) else {
            throw PropertyViolation("all nodes are healthy, but do not keep their leader")
        }
        return leader
    }

    /// During `calm`, the nodes forget the delays that they have seen.
    func checkFewElectionsInRegions(afterCalm calm: Int64) throws(PropertyViolation) {
        guard let leader = try leader(afterCalm: calm) else { return }
        quietUntil = now + 10_000
        try RegionsTrial(in: self, ledBy: leader).checkFewElections()
        try checkProgress(of: Set(ids))
        for node in nodes { try checkFinalState(of: node) }
    }

    private func checkFinalState(of node: SimulatedNode) throws(PropertyViolation) {
        guard let replica = node.replica, replica.status.isSynchronized else {
            throw PropertyViolation("\(node.id) is not synchronized at the end")
        }
        try historyChecker.compare(replica.served.view())
        if let threads = node.process?.threads, let kept = node.realHistory?.read(threads) {
            try historyChecker.compare(kept.transactions, after: kept.floor, through: node.served)
            count(.realHistoryRead)
        }
        guard replica.receivedBytes == nil else {
            throw PropertyViolation("\(node.id) still waits for a state")
        }
        guard replica.counters.digestMismatches == 0 else {
            throw PropertyViolation("the digest in a transaction was wrong on \(node.id)")
        }
    }
}
