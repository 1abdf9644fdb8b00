import Jute
import NodeCore
import Replica
import Zab

/// Spreads the nodes over three regions, with lasting round trips of up to 150 ms. One fault of the
/// leader may then cost one election, and its planned stop none.
struct RegionsTrial {
    private let environment: NodeSimulation
    private let leader: SimulatedNode

    private static let roundTrips: [Int64] = [30, 80, 150]

    /// - Precondition: All nodes follow `leader`, and at least three of them vote.
    init(in environment: NodeSimulation, ledBy leader: SimulatedNode) {
        self.environment = environment
        self.leader = leader
    }

    func checkFewElections() throws(PropertyViolation) {
        placeNodes()
        defer { environment.network.roundTrips = [:] }
        let earlier = environment.promisedEpochs
        try write(for: 2_000)
        guard environment.promisedEpochs == earlier else {
            throw PropertyViolation("\(leader.id) was replaced only because it is far away")
        }
        try environment.random.oneIn(4) ? stopLeader() : interruptLeader()
    }

    private func placeNodes() {
        let trips = Self.roundTrips.shuffled(using: &environment.random)
        let places = environment.ids.shuffled(using: &environment.random).enumerated()
        for (index, one) in places {
            for (otherIndex, other) in places where one != other {
                // The sum of two different regions, 1 to 3, names the route between them.
                let route = index % 3 + otherIndex % 3
                let isNear = index % 3 == otherIndex % 3
                environment.network.roundTrips[NetworkLink(from: one, to: other)] =
                    isNear ? 2 : trips[route - 1]
            }
        }
        environment.addTrace(
            "the regions of \(places.map(\.element)) alternate; round trips: \(trips)")
    }

    /// The leader returns while the others elect its successor, or shortly afterwards.
    private func interruptLeader() throws(PropertyViolation) {
        let earlier = environment.promisedEpochs
        environment.partition([leader.id])
        environment.after(700 + environment.randomDelay(300)) { [environment] in
            environment.reconnect(Set(environment.ids))
        }
        try write(for: 5_000)
        let epochs = environment.promisedEpochs.subtracting(earlier).sorted()
        guard epochs.count <= 1 else {
            throw PropertyViolation("one short cut has cost the epochs \(epochs)")
        }
        if !epochs.isEmpty { environment.count(.oneElectionInRegions) }
    }

    /// The leader hands over, and stays for as long as a real process may.
    private func stopLeader() throws(PropertyViolation) {
        let earlier = environment.promisedEpochs
        let handovers = environment.tally[.leadershipHandedOver]
        environment.addTrace("\(leader.id) is told to stop")
        leader.receive(leader.life) { _ = $0.handOver(to: nil) }
        try write(for: 1_600)
        environment.stop(leader, powerLoss: false)
        try write(for: 2_000)
        guard environment.tally[.leadershipHandedOver] == handovers + 1,
            environment.promisedEpochs.subtracting(earlier).count == 1
        else { throw PropertyViolation("the planned stop of \(leader.id) has cost an election") }
        environment.count(.leaderStoppedInRegions)
    }

    private func write(for duration: Int64) throws(PropertyViolation) {
        let probe = WriteProbe(in: environment)
        let end = environment.now + duration
        while environment.now < end {
            try probe.write(through: environment.nodes)
        }
    }
}
