/// Runs one simulation for each seed. A seed always gives the same run. In one of 20 runs, a node
/// gets a disk that comes from another ensemble.
package struct SeedRunner: Sendable {
    package struct Outcome: Sendable {
        package let seed: UInt64
        /// The first guarantee that was broken.
        package let broken: String?
        package let tally: CoverageCounts
        package let trace: [String]
    }

    /// The seed of the ensemble that `strangeDisk` comes from.
    package static let otherEnsemble: UInt64 = 0

    private let strangeDisk: MemoryDisk
    private let trial: ShortTrial?

    /// - Parameter trial: All that each run consists of; nil for whole runs.
    /// - Throws: The first guarantee that was broken while `strangeDisk` was made.
    package init(only trial: ShortTrial? = nil) throws(PropertyViolation) {
        self.trial = trial
        let other = NodeSimulation(seed: SeedRunner.otherEnsemble)
        try other.run()
        strangeDisk = other.disk(of: 3)
    }

    /// What happens while `strangeDisk` is made.
    package static func traceOfOtherEnsemble() -> [String] {
        let other = NodeSimulation(seed: otherEnsemble, keepsTrace: true)
        // The error is ignored, because the caller already knows it from `init`.
        try? other.run()
        return other.trace
    }

    package func run(_ seed: UInt64, keepsTrace: Bool = false) -> Outcome {
        let simulation = NodeSimulation(
            seed: seed, strangeDisk: seed % 20 == 0 ? (3, strangeDisk) : nil,
            keepsTrace: keepsTrace)
        var broken: String?
        do throws(PropertyViolation) {
            if let trial { try simulation.run(only: trial) } else { try simulation.run() }
        } catch {
            broken = error.description
        }
        return Outcome(
            seed: seed, broken: broken, tally: simulation.tally, trace: simulation.trace)
    }
}
