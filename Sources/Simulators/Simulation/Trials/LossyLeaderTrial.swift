import Jute
import NodeCore
import Replica
import Zab

/// The leader loses packets, so that its followers leave it in turns, and its log is the longest. The
/// healthy quorum must not wait for it again, nor for the next leader that does the same.
///
/// - Source: docs/internals/zab.md, "A leader that loses packets".
struct LossyLeaderTrial {
    private let environment: NodeSimulation
    private let probe: WriteProbe

    /// The promised bound, without round trips and syncs.
    private static let baseLimit: Int64 = 3_000
    /// A little less than the time for which followers wait for a silent leader.
    private static let leaderTimeout: Int64 = 1_900

    /// - Precondition: All nodes follow one leader, and at least three of them vote. No follower asks
    ///   for other candidates.
    init(in environment: NodeSimulation) {
        self.environment = environment
        probe = WriteProbe(in: environment)
    }

    func checkWrites(ledBy leader: SimulatedNode) throws(PropertyViolation) {
        defer { (environment.network.loss, environment.network.mute) = (nil, []) }
        switch Int.random(in: 0..<3, using: &environment.random) {
        case 0:
            lose(percent: 30, at: leader, inBothDirections: false)
            try write(beside: leader, for: 15_000)
        case 1: try cutFollowersInTurns(from: leader)
        default: try loseAtOneLeaderAfterAnother()
        }
        if environment.leader !== leader { environment.count(.lossyLeaderReplaced) }
    }

    private func lose(percent: Int, at leader: SimulatedNode, inBothDirections: Bool) {
        environment.addTrace("\(leader.id) loses \(percent) % of its packets")
        environment.network.loss = PacketLoss(
            server: leader.id, percent: percent, isInBothDirections: inBothDirections)
    }

    private func cutFollowersInTurns(from leader: SimulatedNode) throws(PropertyViolation) {
        let followers = environment.voters(beside: leader).shuffled(using: &environment.random)
        for follower in followers {
            environment.addTrace("the data of \(leader.id) do not reach \(follower.id)")
            environment.network.mute.insert(NetworkLink(from: leader.id, to: follower.id))
            try write(
                beside: leader, for: 100 + environment.randomDelay(1_400 / Int64(followers.count)))
        }
        environment.addTrace("the connections of \(leader.id) are reset")
        for (number, connection) in environment.network.connections.sorted(by: { $0.key < $1.key })
        where connection.leader === leader && !connection.isBroken {
            environment.hangUp(number, from: connection.learner.id)
        }
        try write(beside: leader, for: 5_000)
    }

    /// Each leader loses packets until it is replaced. The next one begins when all are ready again.
    private func loseAtOneLeaderAfterAnother() throws(PropertyViolation) {
        for episode in 0..<5 {
            guard let leader = environment.leader, let epoch = leader.replica?.status.epoch else {
                throw PropertyViolation("all nodes are synchronized, but none of them leads")
            }
            let percent = Int.random(in: 45...50, using: &environment.random)
            lose(percent: percent, at: leader, inBothDirections: true)
            try write(beside: leader, for: 14_000) {
                environment.leaders.contains { $0.key > epoch && $0.value != leader.id }
                    && probe.outage < 100
            }
            environment.addTrace("\(leader.id) loses no more packets")
            environment.network.loss = nil
            try write(beside: leader, for: environment.healingLimit) { probe.areAllReady }
            guard probe.areAllReady else { return }
            if episode > 0 { environment.count(.furtherLeaderLostPackets) }
        }
    }

    private func write(
        beside leader: SimulatedNode, for duration: Int64, until isDone: () -> Bool = { false }
    ) throws(PropertyViolation) {
        let followers = environment.voters(beside: leader)
        let limit = Self.baseLimit + environment.faults.failover
        let end = environment.now + duration
        var withoutTransferAt = environment.now
        while environment.now < end, !isDone() {
            let transfers = followers.contains { $0.replica?.receivedBytes != nil }
            try probe.write(through: followers)
            if transfers { probe.excuseLastInterval() } else { withoutTransferAt = environment.now }
            // A transfer that stalls until the followers give up its sender is a second fault.
            guard environment.now - withoutTransferAt < Self.leaderTimeout else { return }
            guard probe.outage <= limit else {
                throw PropertyViolation(
                    "only \(leader.id) loses packets, but no write succeeds for \(limit) ms")
            }
        }
    }
}
