import Jute
import NodeCore
import Replica
import Zab

/// Tells leaders to stop during the disturbances, often while a follower is full or stopping too.
/// Such a follower must not become the successor.
final class PlannedStops {
    private unowned let environment: NodeSimulation
    /// For each node that was told to stop, the `life` of that process.
    private var stoppingLives: [PeerID: Int] = [:]
    /// For each leader that hands over before its stop, the voters that it must not name.
    private var forbidden: [PeerID: (life: Int, voters: Set<PeerID>)] = [:]

    init(in environment: NodeSimulation) { self.environment = environment }

    func start() {
        shareObstaclesPeriodically()
        stopLeadersPeriodically()
    }

    /// Called when a node's role has ended.
    func checkSuccessor(_ successor: PeerID?, of node: SimulatedNode) {
        guard let (life, voters) = forbidden.removeValue(forKey: node.id), life == node.life,
            let successor
        else { return }
        if voters.contains(successor) {
            environment.fail("\(node.id) hands over to \(successor), which is full or stopping")
        } else if !voters.isEmpty {
            environment.count(.unfitSuccessorAvoided)
        }
    }

    private func stopLeadersPeriodically() {
        guard environment.isChaotic else { return }
        environment.after(1 + environment.randomDelay(3_000)) { [self] in stopLeadersPeriodically()
        }
        guard let leader = environment.leader, !isStopping(leader),
            let other = environment.members.filter({ $0 !== leader })
                .randomElement(using: &environment.random)
        else { return }
        let kind = Int.random(in: 0..<3, using: &environment.random)
        if kind == 0 { environment.fillDisk(of: other) }
        // In this time, the follower notices that its disk is full.
        environment.after(300) { [self] in
            guard environment.isChaotic else { return }
            if kind == 1 { stop(other) }
            stop(leader)
        }
    }

    /// A node that leads hands over. The process stays for at most as long as a real one.
    private func stop(_ node: SimulatedNode) {
        guard node.isRunning, !isStopping(node) else { return }
        let life = node.life
        environment.addTrace("\(node.id) is told to stop")
        stoppingLives[node.id] = life
        node.receive(life) { [self] core in handOver(at: node, core) }
        environment.after(environment.randomDelay(1_600)) { [self] in
            stoppingLives[node.id] = nil
            guard environment.isChaotic, node.life == life else { return }
            environment.stop(node, powerLoss: false)
            environment.after(environment.randomDelay(500)) { [self] in
                if environment.isChaotic { node.start() }
            }
        }
    }

    private func handOver(at node: SimulatedNode, _ core: Core) {
        let found = obstacles(seenBy: node)
        let voters = core.replica?.peer.state.ensemble.voters ?? []
        core.setLeaderObstacles(LeaderObstacles(found, voters: Set(voters)))
        guard core.handOver(to: nil) else { return }
        environment.count(.leaderStoppedDuringFaults)
        // If all voters are full, any of them may lead.
        if voters.allSatisfy({ found[$0] == .refusesWrites }) { return }
        forbidden[node.id] = (
            node.life, Set(found.keys).intersection(voters).subtracting([node.id])
        )
    }

    private func isStopping(_ node: SimulatedNode) -> Bool { stoppingLives[node.id] == node.life }

    /// Real members learn this from each other over HTTP.
    private func obstacles(seenBy asking: SimulatedNode) -> [PeerID: LeaderObstacle] {
        var found: [PeerID: LeaderObstacle] = [:]
        for node in environment.members {
            guard node === asking || environment.network.connects(node.id, asking.id) else {
                continue
            }
            if node !== asking, isStopping(node) {
                found[node.id] = .stopping
            } else if node.core?.statusPublisher.status(now: environment.now).isOutOfSpace == true {
                found[node.id] = .refusesWrites
            }
        }
        return found
    }

    /// A leader that is removed from the members uses these reports.
    private func shareObstaclesPeriodically() {
        environment.after(1_000) { [self] in shareObstaclesPeriodically() }
        for node in environment.members {
            let known = LeaderObstacles(
                obstacles(seenBy: node), voters: environment.ensemble.quorum.voters)
            node.receive(node.life) { $0.setLeaderObstacles(known) }
        }
    }
}
