import Jute
import NodeCore
import Replica
import Storage
import Zab

extension NodeSimulation {
    /// Causes one random disturbance.
    func injectFault() {
        guard let node = nodes.randomElement(using: &random) else { return }
        // Only some runs have an observer. These runs often call `overtakeObserverWrites`, because
        // it needs an observer.
        if let observer = nodes.first(where: { !$0.isVoter }), random.oneIn(6) {
            return overtakeObserverWrites(observer)
        }
        switch Int.random(in: 0..<38, using: &random) {
        case 0, 1: stop(node, powerLoss: false)
        case 2: stop(node, powerLoss: true)
        case 3:
            guard let leader else { return }
            stop(leader, powerLoss: random.oneIn(2))
            if random.oneIn(2) { isolateNodeWithPendingWrites() }
        case 4: if random.oneIn(3) { failPower() }
        case 5...11: for node in nodes where !node.isRunning { node.start() }
        case 12: partitionRandomly()
        case 13: partitionRandomly(oneWay: true)
        case 14:
            guard let leader else { return }
            count(.leaderCutOff)
            partition([leader.id])
        case 15...18: reconnect(Set(ids))
        case 19, 20: freeze(node)
        case 21: slowDownLink()
        case 22, 23: isolateLeader()
        case 24: leaveWritesOnlyOnLeader()
        case 25: failDisk(of: node)
        case 26: fillDisk(of: node)
        case 27: hangDisk(of: node)
        case 28: destroyDiskData(node)
        case 29: markPossibleLoss(node)
        case 30: distrustState(random.oneIn(2) ? leader ?? node : node)
        case 31: restartFollowerWhileLeaderPaused()
        case 32: replaceIsolatedLeader()
        case 33: isolateNodeWithPendingWrites()
        case 34 where faults.folders.count > 1: revertLogs(node)
        case 34: revertDisk(node)
        case 35: retryWritesAroundPausedLeader()
        case 36: node.deliver(node.life) { replica, _ in replica.requestSnapshot() }
        default: cutPowerInsideDiskOperation(node)
        }
    }

    // MARK: Processes and machines

    func stop(_ node: SimulatedNode, powerLoss: Bool) {
        guard node.isRunning else { return }
        count(powerLoss ? .powerLost : .processDied)
        addTrace("\(node.id) \(powerLoss ? "loses its power" : "dies")")
        // If a machine loses its power, the other ends of its connections do not notice it.
        dropConnections(of: node.id, silently: powerLoss)
        if !powerLoss { reportPeerLost(node.id) }
        node.stop(powerLoss: powerLoss)
        for other in ids { network.lastNotifications[NetworkLink(from: node.id, to: other)] = nil }
    }

    /// Restarts a process that has asked for a restart. Its disk keeps everything.
    func restart(_ node: SimulatedNode) {
        count(.processRestartedItself)
        stop(node, powerLoss: false)
        after(randomDelay(100)) { node.start() }
    }

    /// Called when a node ends its process because of its disk. An operator frees space.
    func restartAfterFailure(_ node: SimulatedNode) {
        stop(node, powerLoss: false)
        node.disk.freeBytes = nil
        after(randomDelay(1_000)) { node.start() }
    }

    /// Called when a node has closed all connections. It must answer the requests that wait.
    func handleDisconnect(_ node: SimulatedNode) {
        dropConnections(of: node.id, silently: false)
        reportPeerLost(node.id)
        after(1_600) { [self, life = node.life, waiting = node.unanswered] in
            guard node.life == life, node.pause == 0, !waiting.isDisjoint(with: node.unanswered)
            else { return }
            fail("\(node.id) leaves, and does not answer \(waiting.sorted())")
        }
    }

    /// Lets the other nodes open election connections to a new process.
    func openElectionConnections(_ node: SimulatedNode) {
        for other in nodes where other.id != node.id {
            repeatNotifications(between: node.id, and: other.id)
        }
    }

    /// Cuts the power of all machines at the same time, so that they lose everything that is not
    /// synced. Then all nodes start again, except the leader. This finds transactions that were
    /// acknowledged too early: perhaps only the leader has them on its disk.
    func failPower() {
        count(.powerLostEverywhere)
        let leader = leader
        for node in nodes { stop(node, powerLoss: true) }
        for node in nodes where node !== leader { node.start() }
    }

    private func freeze(_ node: SimulatedNode) {
        guard node.isRunning else { return }
        let duration = randomDelay(random.oneIn(4) ? 25_000 : 2_000)
        count(.processStoodStill)
        addTrace("\(node.id) stands still for \(duration) ms")
        node.freeze(for: duration)
        guard random.oneIn(2) else { return }
        // The clients run on the same machine, so they pause too. They continue a little earlier.
        for client in clients where client.home === node {
            client.rest = (node, until: now + duration - randomDelay(min(duration, 1_000)))
        }
    }

    // MARK: Network

    private func partitionRandomly(oneWay: Bool = false) {
        let side = Set(ids.filter { _ in random.oneIn(2) })
        guard !side.isEmpty, side.count < ids.count else { return }
        count(oneWay ? .oneWayPartition : .partition)
        partition(side, oneWay: oneWay)
    }

    private func slowDownLink() {
        guard let from = ids.randomElement(using: &random),
            let to = ids.randomElement(using: &random), from != to
        else { return }
        let delay = randomDelay(random.oneIn(3) ? 25_000 : 2_000)
        count(.linkSlow)
        addTrace("from \(from) to \(to) it takes \(delay) ms")
        network.slow[NetworkLink(from: from, to: to)] = delay
    }

    // MARK: Disks

    private func failDisk(of node: SimulatedNode) {
        guard node.isRunning else { return }
        count(.diskFailed)
        if random.oneIn(2) {
            node.disk.failsNextSync = true
        } else {
            node.disk.failsNextWrite = true
        }
    }

    private func hangDisk(of node: SimulatedNode) {
        count(.diskHung)
        node.diskHangsUntil = now + randomDelay(random.oneIn(4) ? 25_000 : 3_000)
    }

    private func cutPowerInsideDiskOperation(_ node: SimulatedNode) {
        guard node.isRunning else { return }
        node.disk.changesUntilPowerLoss = Int.random(in: 0...40, using: &random)
    }

    // MARK: What is lost

    /// Destroys data on a node's disk. Perhaps the node cannot find out how much is missing. Only
    /// one node at a time loses data. The reason: if a majority lost acknowledged transactions, the
    /// ensemble would have to stop working.
    private func destroyDiskData(_ node: SimulatedNode) {
        guard ensemble.voters.count > 1, stranger == nil, nodes.allSatisfy(\.isWhole),
            memberChanges != .anySize
        else {
            return
        }
        switch Int.random(in: 0..<5, using: &random) {
        case 0:
            emptyDisk(of: node)
        case 1:
            stop(node, powerLoss: false)
            count(.logLost)
            addTrace("\(node.id) loses its log")
            node.loseLog()
        case 2:
            stop(node, powerLoss: false)
            count(.epochsLost)
            addTrace("\(node.id) loses its epochs")
            node.loseEpochs()
        default:
            // First records on the disk how far the log is synced. Without this record, damage at
            // the end of the log would look like an incomplete write.
            guard !node.hasLeft, node.process?.log.flushWatermark() == true else { return }
            stop(node, powerLoss: random.oneIn(2))
            node.corruptLog()
        }
        if random.oneIn(2) { node.start() }
    }

    func emptyDisk(of node: SimulatedNode) {
        count(.diskEmptied)
        stop(node, powerLoss: true)
        addTrace("the disk of \(node.id) is empty")
        node.replaceDisk(MemoryDisk())
    }

    /// Replaces the disk of a node's logs with a copy from an earlier epoch. The node must notice this.
    private func revertLogs(_ node: SimulatedNode) {
        guard ensemble.voters.count > 1, memberChanges == nil, node.isWhole, !node.hasLeft,
            let leader,
            let epoch = node.core?.currentEpochOnDisk
        else { return }
        let copy = node.disk.copy()
        stop(leader, powerLoss: false)
        leader.start()
        after(2_000) { [self] in
            guard isChaotic, nodes.allSatisfy(\.isWhole), node.end.epoch > epoch else { return }
            count(.logDiskSetBack)
            addTrace("the log disk of \(node.id) is an earlier one")
            stop(node, powerLoss: false)
            node.revertLogs(to: copy)
            node.start()
        }
    }

    /// Replaces a node's disk with an earlier copy. The node has then forgotten everything that it
    /// acknowledged or promised after the copy was made. The disk is replaced only if no voter has
    /// lost data, and every other voter has at least the data of this node. Under these conditions,
    /// the replacement must do no harm.
    private func revertDisk(_ node: SimulatedNode) {
        guard ensemble.voters.count > 1, node.isRunning, memberChanges == nil else { return }
        let (copy, life, mark) = (node.disk.copy(), node.life, node.core?.diskMark)
        after(randomDelay(5_000)) { [self] in
            // `OperatorMistakesTrial` has the disks that the others recognize.
            guard node.life == life, node.core?.diskMark == mark else { return }
            guard isChaotic, stranger == nil, node.isWhole, let promise = node.promise,
                nodes.allSatisfy({ other in
                    other === node || !other.isVoter
                        || other.isWhole && other.end >= node.end && other.promise ?? 0 >= promise
                })
            else { return }
            count(.diskSetBack)
            addTrace("the disk of \(node.id) is an earlier one")
            stop(node, powerLoss: true)
            copy.crash(using: &random)
            node.replaceDisk(copy)
            node.healDisk()
            after(randomDelay(1_000)) { node.start() }
        }
    }

    /// Stops a node, and records on its disk that it may have lost data. Several nodes may have
    /// such a record at the same time, but only if one intact voter has everything that these nodes
    /// have ever acknowledged.
    func markPossibleLoss(_ node: SimulatedNode) {
        guard stranger == nil, mayLoseData(node) else { return }
        stop(node, powerLoss: false)
        count(.lossNoted)
        node.markPossibleLoss()
        if random.oneIn(2) { node.start() }
    }

    private func mayLoseData(_ node: SimulatedNode) -> Bool {
        guard node.isWhole else { return false }
        if let memberChanges { return memberChanges != .anySize && nodes.allSatisfy(\.isWhole) }
        var lost = [node.end]
        for other in nodes where other !== node && !other.isWhole {
            guard case .mayHaveLost(let bound?) = other.integrity else { return false }
            lost.append(bound)
        }
        return nodes.contains { other in
            other !== node && other.isVoter && other.isWhole
                && lost.allSatisfy { $0 <= other.end }
        }
    }

    /// Makes a node distrust its state, as if a quorum had a different one. The node then needs a
    /// leader's whole state. Until then, it votes for a candidate only if the candidate has
    /// everything that the node may have acknowledged.
    func distrustState(_ node: SimulatedNode) {
        guard stranger == nil, let replica = node.replica, node.pause == 0, mayLoseData(node) else {
            return
        }
        addTrace("\(node.id) is distrusted")
        count(.stateDistrusted)
        let leads = replica.status.role == .leading && replica.status.isSynchronized
        let committed = replica.peer.state.log.lastCommitted
        node.receive(node.life) { $0.distrust("by lot") }
        if leads, case .mayHaveLost(let bound?) = node.integrity, bound.zxid > committed {
            fail("\(node.id) guarantees \(bound.zxid), but has committed only \(committed)")
        }
    }

    /// Gives a node a disk that comes from another ensemble. First waits until all nodes know the
    /// name of their own ensemble.
    func swapInForeignDisk() {
        guard isChaotic, let (id, disk) = strangeDisk else { return }
        let isKnown = nodes.allSatisfy { $0.isWhole && $0.replica?.served.lineage != nil }
        guard isKnown else { return after(200) { [self] in swapInForeignDisk() } }
        strangeDisk = nil
        stop(self[id], powerLoss: false)
        self[id].replaceDisk(disk.copy())
        stranger = id
        count(.strangeDisk)
        addTrace("\(id) has a strange disk")
        // A disk with quite other voters is refused. If the operator insists, it must be held.
        if !self[id].opens(withVoters: ensemble.voters.sorted()) { self[id].createInitializeFile() }
        self[id].start()
    }
}
