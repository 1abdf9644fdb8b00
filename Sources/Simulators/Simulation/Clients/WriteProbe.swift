import Replica

/// Writes ten times a second, and knows for how long no write has been committed.
final class WriteProbe {
    private unowned let environment: NodeSimulation
    private var outageBeganAt: Int64
    /// The number of writes that were committed.
    private(set) var commits: Int = 0

    private static let interval: Int64 = 100

    init(in environment: NodeSimulation) {
        self.environment = environment
        outageBeganAt = environment.now
    }

    /// In milliseconds.
    var outage: Int64 { environment.now - outageBeganAt }

    /// Whether the last fault is over. It also delays votes that are still on their way.
    var areAllReady: Bool {
        environment.areSynchronized(environment.nodes) && outage < 100 + environment.faults.failover
            && environment.network.lastVoteArrivals.values.allSatisfy { $0 <= environment.now }
    }

    /// Writes through a running one of these nodes, and runs the simulation until the next write is due.
    func write(through nodes: [SimulatedNode]) throws(PropertyViolation) {
        if let node = nodes.filter(\.isRunning).randomElement(using: &environment.random) {
            environment.write(.putAnything, at: node) { [self] outcome in
                guard case .committed = outcome else { return }
                commits += 1
                outageBeganAt = environment.now
            }
        }
        try environment.run(for: Self.interval)
    }

    /// Does not count the time of the last `write` as an outage.
    func excuseLastInterval() {
        outageBeganAt = min(environment.now, outageBeganAt + Self.interval)
    }
}
