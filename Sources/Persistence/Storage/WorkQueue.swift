/// A serial queue for slow work, real or simulated. Each kind of such work has its own, so that none
/// waits for another.
package protocol WorkQueue: Sendable {
    func run(after delay: Duration, _ work: @escaping @Sendable () -> Void)
    /// Runs `work` after the work that is due, and blocks until it has ended.
    func runAndWait<Answer>(_ work: () -> Answer) -> Answer
    /// In a debug build, traps unless this queue runs the caller.
    func assertIsCurrent()
}

extension WorkQueue {
    package func run(_ work: @escaping @Sendable () -> Void) { run(after: .zero, work) }

    /// Blocks until the work that is due has ended.
    package func drain() { runAndWait {} }
}
