/// The clock and the random numbers of a client's calls. The simulation has its own.
package struct CallEnvironment: Sendable {
    /// The clock goes on while the process is stopped or the machine sleeps.
    let now: @Sendable () -> ContinuousClock.Instant
    /// Ends early if the task is cancelled.
    let sleep: @Sendable (Duration) async -> Void
    let random: @Sendable () -> any RandomNumberGenerator

    package init(
        now: @escaping @Sendable () -> ContinuousClock.Instant = { .now },
        sleep: @escaping @Sendable (Duration) async -> Void = { _ = await pause($0) },
        random: @escaping @Sendable () -> any RandomNumberGenerator = {
            SystemRandomNumberGenerator()
        }
    ) {
        self.now = now
        self.sleep = sleep
        self.random = random
    }
}

extension RandomNumberGenerator {
    /// A number from 0 to 1.
    func fraction() -> Double {
        var generator = self
        return .random(in: 0...1, using: &generator)
    }
}
