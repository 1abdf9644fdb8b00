/// Compares the wall clock with a steady clock, and with the wall clocks of the other members.
///
/// No guarantee depends on the wall clock. But a node uses it to give each transaction a time, to
/// search the history by time, and to delete znodes with a TTL.
package struct ClockMonitor: Sendable {
    /// Only differences that are larger than this are reported.
    static let tolerance = Duration.seconds(1)

    private var last: (wall: Duration, steady: ContinuousClock.Instant)?
    private var jumpedAt: ContinuousClock.Instant?
    package private(set) var jumps = 0
    /// Whether this clock differs from at least half of all clocks.
    package private(set) var isSkewed = false

    package init() {}

    /// Compares how far both clocks have moved since the last call.
    ///
    /// - Parameters:
    ///   - wall: Time since 1970.
    ///   - steady: The steady clock at the same moment.
    /// - Returns: By how much the wall clock has jumped; nil if it has not jumped.
    package mutating func detectJump(wall: Duration, steady: ContinuousClock.Instant) -> Duration? {
        defer { last = (wall, steady) }
        guard let last else { return nil }
        let jump = (wall - last.wall) - (steady - last.steady)
        guard jump > ClockMonitor.tolerance || jump < .zero - ClockMonitor.tolerance else {
            return nil
        }
        jumps += 1
        jumpedAt = steady
        return jump
    }

    package func hasJumped(within period: Duration, now: ContinuousClock.Instant) -> Bool {
        jumpedAt.map { now - $0 < period } ?? false
    }

    /// Compares this clock with the other members' clocks. If this clock differs from at least half
    /// of all clocks, it counts as wrong. If there are only two members, perhaps the other clock is
    /// the wrong one.
    ///
    /// - Parameter offsets: For each other member, the least time by which its clock is ahead of
    ///   this clock; negative if its clock is behind. See `DatedReport.clockOffset`.
    /// - Returns: Whether this clock has just become skewed.
    package mutating func checkSkew(_ offsets: [Duration]) -> Bool {
        let far = offsets.count {
            $0 > ClockMonitor.tolerance || $0 < .zero - ClockMonitor.tolerance
        }
        let wasSkewed = isSkewed
        isSkewed = far > 0 && 2 * far >= offsets.count + 1
        return isSkewed && !wasSkewed
    }
}
