/// Decides how long `join` waits for its node, and when it prints the progress of the history.
package struct JoinWait: Sendable {
    package static let timeout: Duration = .seconds(60)
    /// The shortest time between two lines of progress.
    private static let lineInterval: Duration = .seconds(5)

    private var deadline: ContinuousClock.Instant
    private var printedAt: ContinuousClock.Instant?

    package init(now: ContinuousClock.Instant) { deadline = now + Self.timeout }

    package func isOver(now: ContinuousClock.Instant) -> Bool { now >= deadline }

    /// The minute begins again while the node fetches. The node itself ends a fetch that stalls.
    ///
    /// - Parameters:
    ///   - fetch: What the node says about its fetch; nil if there is none, or no answer.
    ///   - now: The present time.
    /// - Returns: A line to print.
    package mutating func observe(fetch: String?, now: ContinuousClock.Instant) -> String? {
        guard let fetch else { return nil }
        deadline = now + Self.timeout
        if let printedAt, now - printedAt < Self.lineInterval { return nil }
        printedAt = now
        return fetch
    }
}
