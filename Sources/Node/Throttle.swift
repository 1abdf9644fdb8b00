/// Lets something happen at most once in an interval.
package struct Throttle: Sendable {
    private var last: ContinuousClock.Instant?

    package init() {}

    /// Whether the interval has passed since the last true result. If so, it begins again.
    package mutating func isDue(after interval: Duration) -> Bool {
        if let last, .now - last < interval { return false }
        last = .now
        return true
    }
}
