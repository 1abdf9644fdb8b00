import Jute
import Replica
import Zab

/// Gives each leader in turn the same fault, until its role ends. The faults are the extremes of what lost
/// packets do only rarely, so that each needs one rule of its own.
///
/// - Source: docs/internals/zab.md, "A leader that loses packets".
struct FailingLeadersTrial {
    private let environment: NodeSimulation

    /// The promised bound, without round trips and syncs.
    private static let baseLimit: Int64 = 3_000

    /// - Precondition: All nodes follow one leader, and have been calm for a `syncLimit`.
    init(in environment: NodeSimulation) { self.environment = environment }

    func checkWrites(ledBy first: SimulatedNode) throws(PropertyViolation) {
        switch Int.random(in: 0..<5, using: &environment.random) {
        case 0:
            try resign(first)
        case 1:
            try trickle(first)
        case 2:
            guard let next = try pauseLongerAndLonger(first),
                environment.leaders.values.count(where: { $0 == next.id }) == 1
            else { return }
            try freeze(next)
        case 3:
            return try stutter(first)
        default:
            var leader: SimulatedNode? = first
            for _ in 0..<7 {
                guard let present = leader else { return }
                leader = try pauseLongerAndLonger(present)
            }
        }
        environment.count(.failingLeadersReplaced)
    }

    /// The leader has the longest log, and asks for others. Some of these hear of it late.
    private func resign(_ leader: SimulatedNode) throws(PropertyViolation) {
        let followers = environment.voters(beside: leader).shuffled(using: &environment.random)
        environment.addTrace("\(leader.id) logs a write alone, and resigns")
        environment.network.mute = Set(followers.map { NetworkLink(from: leader.id, to: $0.id) })
        defer { environment.network.mute = [] }
        environment.write(.putAnything, at: leader) { _ in }
        try environment.run(for: 50)
        for late in followers.prefix(followers.count / 2) {
            late.freeze(for: 400 + environment.randomDelay(400))
        }
        let epoch = environment.leaders.keys.max() ?? 0
        leader.deliverZabInput(leader.life, .pause)
        leader.deliverZabInput(leader.life, .resign(reason: "the trial"))
        try environment.run(for: Self.baseLimit)
        let successors = environment.leaders.filter { $0.key > epoch }.values.sorted()
        guard successors.count == 1, successors != [leader.id] else {
            throw PropertyViolation("\(leader.id) asks for others, and \(successors) lead next")
        }
    }

    /// No link is silent for long, but writes wait behind more and more heartbeats, and so do the ends of
    /// connections. Only one follower has a client.
    private func trickle(_ leader: SimulatedNode) throws(PropertyViolation) {
        environment.addTrace("the packets of \(leader.id) trickle")
        environment.network.trickling = leader.id
        defer { environment.network.trickling = nil }
        try environment.run(for: environment.randomDelay(2_000))
        let asked = Array(environment.voters(beside: leader).prefix(1))
        let epochs = environment.leaders.count
        try replace(leader, writingThrough: asked) { _ in
            if environment.leaders.count > epochs { environment.network.trickling = nil }
        }
        // In a larger ensemble, the word of the remaining followers may bring one back.
        if environment.ensemble.voters.count == 3, environment.network.hasReturnedToTrickle {
            throw PropertyViolation(
                "a voter has left \(leader.id) with a quorum, and returns at once")
        }
    }

    /// No fault: the leader is late every second, as with a quota of CPU time. Clients mostly read.
    private func stutter(_ leader: SimulatedNode) throws(PropertyViolation) {
        environment.addTrace("\(leader.id) stutters")
        let (followers, epochs) = (environment.voters(beside: leader), environment.leaders.count)
        for second in 1...12 {
            leader.freeze(for: 150 + environment.randomDelay(100))
            if second % 6 == 0 { environment.write(.putAnything, at: followers[0]) { _ in } }
            for follower in followers { environment.readLinearizably(at: follower) }
            try environment.run(for: 900)
        }
        guard environment.leader === leader, environment.leaders.count == epochs else {
            throw PropertyViolation("\(leader.id) was replaced only because it stutters")
        }
    }

    /// The leader has never led before, so its followers give it no extra time.
    private func freeze(_ leader: SimulatedNode) throws(PropertyViolation) {
        try environment.run(for: 500)
        environment.addTrace("\(leader.id) freezes")
        leader.freeze(for: 1_000)
        try environment.run(for: 700)
        for follower in environment.voters(beside: leader) {
            let status = follower.replica?.status
            guard status?.leader == leader.id, status?.phase == .broadcast else { continue }
            throw PropertyViolation("\(follower.id) gives \(leader.id) the time of its predecessor")
        }
    }

    private func pauseLongerAndLonger(_ leader: SimulatedNode) throws(PropertyViolation)
        -> SimulatedNode?
    {
        var (pause, dueAt): (Int64, Int64) = (300, environment.now)
        return try replace(
            leader, writingThrough: environment.voters(beside: leader)
        ) { isFollowed in
            guard isFollowed, environment.now >= dueAt else { return }
            environment.addTrace("\(leader.id) stands still for \(pause) ms")
            leader.freeze(for: pause)
            (pause, dueAt) = (pause * 3 / 2, environment.now + pause + 150)
        }
    }

    /// Writes until the leader's role has ended, and all nodes are ready again. Returns the next leader.
    /// Before each write, `step` learns whether a voter still follows the old one.
    @discardableResult
    private func replace(
        _ leader: SimulatedNode, writingThrough asked: [SimulatedNode],
        step: (Bool) -> Void
    ) throws(PropertyViolation) -> SimulatedNode? {
        let probe = WriteProbe(in: environment)
        let followers = environment.voters(beside: leader)
        let (limit, end) = (Self.baseLimit + environment.faults.failover, environment.now + 20_000)
        var isFollowed = true
        while isFollowed || !probe.areAllReady {
            guard environment.now < end else { return nil }
            step(isFollowed)
            let transfers = followers.contains { $0.replica?.receivedBytes != nil }
            try probe.write(through: asked)
            if transfers { probe.excuseLastInterval() }
            guard probe.outage <= limit else {
                throw PropertyViolation(
                    "only \(leader.id) is faulty, but no write succeeds for \(limit) ms")
            }
            isFollowed = isFollowed && followers.contains { $0.replica?.status.leader == leader.id }
        }
        return environment.leader
    }
}
