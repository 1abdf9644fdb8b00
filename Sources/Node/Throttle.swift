/// Lets something happen at most once in an interval.
struct Throttle {
    private var last: ContinuousClock.Instant?

    /// Whether the interval has passed since the last true result. If so, it begins again.
    mutating func isDue(after interval: Duration) -> Bool {
        if let last, .now - last < interval { return false }
        last = .now
        return true
    }
}
