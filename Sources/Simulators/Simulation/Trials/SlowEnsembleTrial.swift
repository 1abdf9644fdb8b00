import Jute
import NodeCore
import Replica
import Zab

/// Makes disks, links or all machines slow. The servers must not replace one healthy leader after
/// the other.
struct SlowEnsembleTrial {
    private let environment: NodeSimulation
    private let leader: SimulatedNode
    /// The other voters, in random order.
    private let followers: [SimulatedNode]
    /// How many leaders were established before this trial.
    private let earlierLeaders: Int

    /// - Precondition: All nodes follow `leader`, and at least three of them vote.
    init(in environment: NodeSimulation, ledBy leader: SimulatedNode) {
        self.environment = environment
        self.leader = leader
        followers = environment.nodes.filter { $0.isVoter && $0 !== leader }
            .shuffled(using: &environment.random)
        earlierLeaders = environment.leaders.count
    }

    func checkToleranceOfSlowness() throws(PropertyViolation) {
        switch Int.random(in: 0..<5, using: &environment.random) {
        case 0: try electWithSlowDisks()
        case 1: try awaitSlowPromise()
        case 2: try pauseAll()
        case 3: try transferState(stalling: Array(followers.prefix(1)))
        default: try transferState(stalling: followers)
        }
    }

    private func electWithSlowDisks() throws(PropertyViolation) {
        let delay = 200 + environment.randomDelay(800)
        environment.addTrace("each sync takes \(delay) ms")
        for node in environment.nodes { node.extraSyncDelay = delay }
        environment.stop(leader, powerLoss: false)
        try checkWriteSucceeds(within: environment.healingLimit, "all disks are slow")
        environment.count(.slowDisksGotLeader)
    }

    /// Only a minimal quorum runs, and one of its voters needs 3 s to save an epoch. A voter that
    /// left meanwhile would waste its promise.
    private func awaitSlowPromise() throws(PropertyViolation) {
        let epoch = leader.promise ?? 0
        let quorum = followers.prefix(environment.ensemble.voters.count / 2 + 1)
        for node in [leader] + followers.dropFirst(quorum.count) {
            environment.stop(node, powerLoss: false)
        }
        environment.addTrace("the disk of \(followers[0].id) is slow")
        followers[0].extraSyncDelay = 600
        try checkWriteSucceeds(
            within: 15_000 + environment.faults.transfer, "one needed disk is slow")
        guard quorum.allSatisfy({ $0.promise == epoch + 1 }) else {
            throw PropertyViolation("a promise was wasted, because one disk is slow")
        }
        environment.count(.slowPromiseAwaited)
    }

    private func pauseAll() throws(PropertyViolation) {
        environment.addTrace("all stand still")
        for node in environment.nodes { node.freeze(for: 5_000) }
        try environment.run(for: 8_000)
        try checkSameLeader("all nodes were paused")
        environment.count(.leaderOutlivedPauseOfAll)
    }

    /// One follower needs the whole state, and each transfer stalls the sender's links to some
    /// servers. If a quorum is among them, leaders may be replaced, but not forever.
    private func transferState(stalling stalled: [SimulatedNode]) throws(PropertyViolation) {
        let joiner = followers[0]
        let stallsAll = stalled.count == followers.count
        environment.addTrace("a transfer stalls the links to \(stalled.map(\.id))")
        environment.network.stalledByTransfers = Set(
            stallsAll ? environment.ids : stalled.map(\.id))
        defer { environment.network.stalledByTransfers = [] }
        joiner.receive(joiner.life) { $0.distrust("by lot") }
        // Each leader that is replaced loses a part of a transfer, while the limits grow.
        let limit = environment.now + (stallsAll ? 3 : 1) * environment.healingLimit
        while joiner.replica?.status.isSynchronized != true {
            guard environment.now < limit else {
                throw PropertyViolation("a slow transfer never ends")
            }
            try environment.run(for: 500)
        }
        if !stallsAll { try checkSameLeader("one link is slow") }
        environment.count(.stalledTransferEnded)
    }

    private func checkWriteSucceeds(within limit: Int64, _ situation: String)
        throws(PropertyViolation)
    {
        let probe = WriteProbe(in: environment)
        while probe.commits == 0 {
            guard probe.outage <= limit else {
                throw PropertyViolation("\(situation), and no write succeeds for \(limit) ms")
            }
            try probe.write(through: followers)
            // Slow disks with tiny log files cannot keep up with the probe, so that each write is
            // committed only after its timeout. The probe then backs off, as a client does.
            if probe.outage > 30_000 { try environment.run(for: 2_000) }
        }
    }

    private func checkSameLeader(_ situation: String) throws(PropertyViolation) {
        guard environment.leader === leader, environment.leaders.count == earlierLeaders else {
            throw PropertyViolation("\(leader.id) was replaced only because \(situation)")
        }
    }
}
