import Jute
import Replica
import Zab

// Sequences of events that random disturbances would almost never cause.
extension NodeSimulation {
    /// Disconnects the leader, so that no other node gets its last proposals. When the leader comes
    /// back, a TRUNC must remove these proposals. If the other nodes have written much while the
    /// leader was away, a SNAP must replace the whole state.
    func isolateLeader() {
        guard let leader, leader.isRunning, leader.pause == 0 else { return }
        partition([leader.id])
        for _ in 0..<3 { write(WriteAttempt.Plan.putAnything, at: leader) }
        let life = leader.life
        after(2 * faults.syncDelay) { [self] in
            guard leader.life == life, leader.isRunning, isChaotic else { return }
            stop(leader, powerLoss: random.oneIn(2))
            reconnect(Set(ids))
            if random.oneIn(2) { quietUntil = now + 5_000 }
            after(500 + randomDelay(2_500)) { leader.start() }
        }
    }

    /// Stops some nodes, so that only a minimal quorum gets new transactions. Then the leader
    /// stops, and its followers lose data. Now only the leader's disk has all acknowledged
    /// transactions. The nodes that were stopped first start again. None of them may become the
    /// leader, although the nodes that have lost data could vote for them.
    func leaveWritesOnlyOnLeader() {
        guard let leader else { return }
        let others = nodes.filter { $0 !== leader && $0.isVoter }
        for node in others.prefix(ensemble.voters.count / 2) { stop(node, powerLoss: false) }
        after(100 + randomDelay(2_000)) { [self] in
            guard isChaotic, leader.isRunning else { return }
            let followers = others.filter(\.isRunning)
            stop(leader, powerLoss: false)
            for node in followers { markPossibleLoss(node) }
            for node in nodes where node !== leader { node.start() }
            after(500 + randomDelay(9_500)) { leader.start() }
        }
    }

    /// Disconnects a node for a few seconds. Its clients give up within a second, and write again
    /// through other nodes. If these newer writes have taken effect, the older writes that wait at
    /// the first node must not take effect any more.
    func isolateNodeWithPendingWrites() {
        guard let node = nodes.filter(\.isRunning).randomElement(using: &random) else { return }
        partition([node.id])
        for client in clients where client.home === node {
            client.deadline = now + randomDelay(1_000)
        }
        after(500 + randomDelay(2_000)) { [self] in if isChaotic { reconnect(Set(ids)) } }
    }

    /// Lets clients write through an observer, and a little later through the leader. The older
    /// writes must not take effect after the newer ones. Before the observer sends the older
    /// writes, it asks the leader about the sessions. At this moment, the observer cannot know of
    /// the newer writes: they are not committed, because the disks of the followers hang.
    func overtakeObserverWrites(_ observer: SimulatedNode) {
        guard let leader, leader.isRunning, observer.isRunning else { return }
        for node in nodes where node !== leader && node.isVoter { node.diskHangsUntil = now + 500 }
        for client in clients where client.home !== observer {
            retryWrite(client, from: observer, to: leader, after: 1 + randomDelay(faults.delay))
        }
    }

    /// Disconnects the leader. The other nodes elect a new leader, and the old leader does not know
    /// this. Then one of two things happens. Either a follower of the new leader loses its disk,
    /// and can reach only the old leader. Or clients ask the old leader whether their sessions
    /// exist, and then send nothing for 10 seconds.
    func replaceIsolatedLeader() {
        guard let leader, leader.isRunning, leader.pause == 0 else { return }
        partition([leader.id])
        for node in nodes where node !== leader {
            stop(node, powerLoss: true)
            node.start()
        }
        after(500 + randomDelay(2_000)) { [self] in
            guard leader.isRunning else { return }
            if random.oneIn(2) { return forgetNewLeader(after: leader) }
            for client in clients where client.session != nil && !client.isOpening {
                confirmSession(client, at: leader)
                client.rest = (leader, until: now + 10_000)
            }
        }
    }

    /// Empties the disk of one server, and connects this server only to the old leader. The old
    /// leader must not get a quorum again.
    private func forgetNewLeader(after old: SimulatedNode) {
        guard isChaotic, stranger == nil, nodes.allSatisfy(\.isWhole), memberChanges != .anySize,
            let node = nodes.first(where: { $0.replica?.status.role == .following })
        else { return }
        emptyDisk(of: node)
        partition([node.id])
        reconnect([node.id, old.id])
        node.start()
        after(randomDelay(2_000)) { [self] in
            if old.isRunning { write(.putAnything, at: old) }
        }
    }

    /// Pauses the leader. Meanwhile, some clients write through the leader, give up, and write
    /// again through the node that they used before. When the leader continues, it may read the
    /// newer write first. In this case, the older write must not take effect any more.
    func retryWritesAroundPausedLeader() {
        guard let leader, leader.isRunning, leader.pause == 0 else { return }
        leader.freeze(for: 500)
        for client in clients {
            guard let home = client.home, home !== leader else { continue }
            retryWrite(client, from: leader, to: home, after: 1 + randomDelay(200))
        }
    }

    /// Lets a client write through one node. If the answer takes too long, the client writes again
    /// through another node. If the first node is paused, it notices after the pause that the
    /// client has given up. If the first node is not paused, it never notices this, as if the
    /// network were broken.
    private func retryWrite(
        _ client: SimulatedClient, from first: SimulatedNode, to second: SimulatedNode,
        after timeout: Int64
    ) {
        guard client.session != nil, !client.isOpening, client.waitsFor == nil, second.isRunning
        else { return }
        write(.putAnything, at: first, for: client)
        guard let request = client.waitsFor?.request else { return }
        after(timeout) { [self] in
            guard isChaotic, second.isRunning, client.waitsFor?.request == request else { return }
            count(.clientGaveUp)
            if first.pause == 0 { client.givenUpUnheard.insert(request) }
            client.deadline = now + 3_000
            write(.putAnything, at: second, for: client)
        }
    }

    /// Pauses the leader. Meanwhile, clients write through another node. Then the process of that
    /// node restarts, and the clients write again through the new process. When the leader
    /// continues, it finds the requests of both processes. The older writes must not take effect
    /// after the newer ones.
    func restartFollowerWhileLeaderPaused() {
        guard let leader,
            let node = nodes.filter({ $0 !== leader && $0.isVoter }).randomElement(
                using: &random)
        else { return }
        let others = nodes.filter { $0 !== leader && $0 !== node && $0.isVoter }
        for other in others.prefix(ensemble.voters.count / 2) { stop(other, powerLoss: false) }
        stop(node, powerLoss: false)
        node.start()
        after(1_000) { [self] in
            guard isChaotic, leader.isRunning, node.isRunning else { return }
            leader.freeze(for: 300)
            for client in clients { write(.putAnything, at: node, for: client) }
            after(100) { [self] in
                guard isChaotic else { return }
                stop(node, powerLoss: false)
                node.start()
                for client in clients { write(.putAnything, at: node, for: client) }
            }
        }
    }

    /// Restarts all nodes. During the election, one of them loses data. Perhaps this node was the
    /// best candidate, and its earlier votes arrive at the other nodes only after the loss.
    func loseDataDuringElection() throws(PropertyViolation) {
        for node in nodes {
            stop(node, powerLoss: false)
            node.start()
        }
        try run(for: randomDelay(150))
        guard let node = nodes.randomElement(using: &random) else { return }
        markPossibleLoss(node)
        node.start()
    }

    /// Called when the first leader has committed the name of the ensemble, and no other node knows
    /// this yet. Restarts the other nodes, or disconnects them from the leader. Then makes the
    /// leader distrust its state.
    func makeFirstLeaderDistrustState(_ leader: SimulatedNode) {
        if random.oneIn(2) {
            for node in nodes where node !== leader {
                stop(node, powerLoss: false)
                node.start()
            }
        } else {
            // The message that the name is committed is already on its way, and still arrives.
            partition([leader.id])
            after(randomDelay(1_000)) { [self] in if isChaotic { reconnect(Set(ids)) } }
        }
        distrustState(leader)
    }
}
