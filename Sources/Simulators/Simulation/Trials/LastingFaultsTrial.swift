import Jute
import Replica
import Zab

/// Gives a minority of the voters faults that last, at random steps of the protocol. The healthy
/// quorum must commit writes meanwhile.
///
/// - Source: docs/internals/zab.md, "Doubts".
final class LastingFaultsTrial {
    /// What a learner or its leader is about to do.
    enum Step: Equatable {
        case dial
        case send(QuorumPacket.Kind)
    }

    private unowned let environment: NodeSimulation
    /// When the faults end.
    private let end: Int64
    private var faulty: Set<PeerID> = []
    /// The steps at which the next voters fail, in order.
    private var planned: [Step] = []

    private static let duration: Int64 = 18_000
    /// The longest outage, without round trips and syncs.
    private static let baseLimit: Int64 = 1_000
    private static let limitPerFault: Int64 = 2_000
    private static let steps: [Step] = [
        .dial, .send(.followerInfo), .send(.leaderInfo), .send(.ackEpoch), .send(.diff),
        .send(.newLeader), .send(.upToDate), .send(.heartbeat),
    ]

    /// - Precondition: All nodes follow one leader, and have been calm for a `syncLimit`.
    init(in environment: NodeSimulation) {
        self.environment = environment
        end = environment.now + Self.duration
    }

    private var healthy: [SimulatedNode] {
        environment.nodes.filter { $0.isVoter && !faulty.contains($0.id) }
    }

    func checkWrites(ledBy leader: SimulatedNode) throws(PropertyViolation) {
        let tolerated = (environment.ensemble.voters.count - 1) / 2
        planned = (0..<tolerated).compactMap { _ in
            Self.steps.randomElement(using: &environment.random)
        }
        causeSynchronization(with: leader)
        let probe = WriteProbe(in: environment)
        while environment.now < end {
            try probe.write(through: healthy)
            if doesQuorumAwaitTransfer { probe.excuseLastInterval() }
            let count = Int64(faulty.count)
            let limit =
                Self.baseLimit + count * Self.limitPerFault + (count + 1)
                * environment.faults.failover
            guard probe.outage <= limit else {
                throw PropertyViolation(
                    "only \(faulty.sorted()) are faulty, but no write succeeds for \(limit) ms")
            }
        }
    }

    /// Lets one of the two servers fail if a fault is planned for this step.
    func didReach(_ step: Step, leader: SimulatedNode, learner: SimulatedNode) {
        let beginsTransfer = step == .send(.trunc) || step == .send(.snap)
        guard planned.first == (beginsTransfer ? .send(.diff) : step) else { return }
        let victim = environment.random.oneIn(4) ? learner : leader
        guard victim.isVoter, !faulty.contains(leader.id), faulty.insert(victim.id).inserted else {
            return
        }
        planned.removeFirst()
        let beginsLongPhase = step == .send(.snap) || step == .send(.heartbeat)
        environment.after(beginsLongPhase ? environment.randomDelay(500) : 0) { [self] in
            if victim === leader { countPhase(of: learner, at: step) }
            injectLastingFault(victim)
        }
    }

    /// Whether the healthy quorum needs a voter to which a leader's whole state is flowing now.
    private var doesQuorumAwaitTransfer: Bool {
        let ready = healthy.filter { node in
            guard node.replica?.receivedBytes != nil, let leader = node.replica?.status.leader
            else {
                return true
            }
            return environment[leader].pause > 0 || !environment.network.connects(leader, node.id)
        }
        return !environment.ensemble.quorum.isQuorum(Set(ready.map(\.id)))
    }

    /// Causes an election, or lets a follower join again.
    private func causeSynchronization(with leader: SimulatedNode) {
        guard
            let follower = healthy.filter({ $0 !== leader }).randomElement(
                using: &environment.random)
        else { return }
        switch Int.random(in: 0..<4, using: &environment.random) {
        case 0 where planned.count > 1:
            planned.removeLast()
            faulty.insert(leader.id)
            environment.stop(leader, powerLoss: environment.random.oneIn(2))
        case 0, 1:
            environment.restart(leader)
        case 2:
            environment.restart(follower)
        default:
            // With a short history in memory, the follower then needs the whole state.
            environment.stop(follower, powerLoss: false)
            let later = exchange(&planned, with: [])
            environment.after(3_000) { [self] in
                planned = [.send(.diff)] + later.dropFirst()
                follower.start()
            }
        }
    }

    private func countPhase(of learner: SimulatedNode, at step: Step) {
        if step == .dial { return environment.count(.leaderFailedBeforeDial) }
        if step == .send(.snap) { return environment.count(.leaderFailedInTransfer) }
        switch learner.replica?.status.phase {
        case .discovery: environment.count(.leaderFailedInDiscovery)
        case .synchronization: environment.count(.leaderFailedInSynchronization)
        case .broadcast: environment.count(.leaderFailedInBroadcast)
        case .election, nil: break
        }
    }

    private func injectLastingFault(_ node: SimulatedNode) {
        guard environment.now < end else { return }
        switch Int.random(in: 0..<5, using: &environment.random) {
        case 0:
            environment.addTrace("\(node.id) freezes")
            node.freeze(for: end - environment.now)
        case 1:
            environment.partition([node.id])
        case 2:
            environment.addTrace("the disk of \(node.id) hangs")
            node.diskHangsUntil = end
        case 3:
            node.extraSyncDelay = 100 + environment.randomDelay(1_900)
            environment.addTrace("each sync of \(node.id) takes \(node.extraSyncDelay) ms")
        default:
            pauseLongerAndLonger(node, beginningWith: 300)
        }
    }

    /// Imitates a machine that begins to swap.
    private func pauseLongerAndLonger(_ node: SimulatedNode, beginningWith pause: Int64) {
        guard environment.now < end else { return }
        environment.addTrace("\(node.id) stands still for \(pause) ms")
        node.freeze(for: min(pause, end - environment.now))
        environment.after(pause + 150) { [self] in
            pauseLongerAndLonger(node, beginningWith: pause * 3 / 2)
        }
    }
}
