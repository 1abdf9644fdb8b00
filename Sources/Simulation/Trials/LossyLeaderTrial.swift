import Jute
import NodeCore
import Replica
import Zab

/// The leader loses packets, so that its followers leave it in turns, and its log is the longest. The
/// healthy quorum must not wait for it again.
///
/// - Source: docs/internals/zab.md, "A leader that loses packets".
struct LossyLeaderTrial {
    private let environment: NodeSimulation
    private let leader: SimulatedNode
    /// The other voters, in random order.
    private let followers: [SimulatedNode]
    private let probe: WriteProbe

    /// The promised bound, without round trips and syncs.
    private static let baseLimit: Int64 = 3_000
    /// A little less than the time for which followers wait for a silent leader.
    private static let leaderTimeout: Int64 = 1_900

    /// - Precondition: All nodes follow `leader`, and at least three of them vote. No follower asks
    ///   for other candidates.
    init(in environment: NodeSimulation, ledBy leader: SimulatedNode) {
        self.environment = environment
        self.leader = leader
        followers = environment.nodes.filter { $0.isVoter && $0 !== leader }
            .shuffled(using: &environment.random)
        probe = WriteProbe(in: environment)
    }

    func checkWrites() throws(PropertyViolation) {
        defer { (environment.network.lossy, environment.network.mute) = (nil, []) }
        if environment.random.oneIn(2) {
            environment.addTrace("\(leader.id) loses packets")
            environment.network.lossy = leader.id
            try write(for: 15_000)
        } else {
            try cutFollowersInTurns()
        }
        if environment.leader !== leader { environment.count(.lossyLeaderReplaced) }
    }

    private func cutFollowersInTurns() throws(PropertyViolation) {
        for follower in followers {
            environment.addTrace("the data of \(leader.id) do not reach \(follower.id)")
            environment.network.mute.insert(NetworkLink(from: leader.id, to: follower.id))
            try write(for: 100 + environment.randomDelay(1_400 / Int64(followers.count)))
        }
        environment.addTrace("the connections of \(leader.id) are reset")
        for (number, connection) in environment.network.connections.sorted(by: { $0.key < $1.key })
        where connection.leader === leader && !connection.isBroken {
            environment.hangUp(number, from: connection.learner.id)
        }
        try write(for: 5_000)
    }

    private func write(for duration: Int64) throws(PropertyViolation) {
        let limit = Self.baseLimit + environment.faults.failover
        let end = environment.now + duration
        var withoutTransferAt = environment.now
        while environment.now < end {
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
