package import Zab

/// Lets something happen at most once in an interval.
package struct Throttle: Sendable {
    private var last: Milliseconds?

    package init() {}

    /// Whether the interval has passed since the last true result. If so, it begins again.
    package mutating func isDue(after interval: Milliseconds, now: Milliseconds) -> Bool {
        if let last, now - last < interval { return false }
        last = now
        return true
    }
}
