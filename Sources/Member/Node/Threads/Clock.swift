import Basics
import NIOCore
import NodeCore

/// Milliseconds of a clock that never goes back.
func monotonicMillis() -> Int64 {
    Int64(NIODeadline.now().uptimeNanoseconds / 1_000_000)
}

extension ContinuousClock.Instant {
    /// The instant of a time in `NodeStatus`.
    package init(nodeTime: Int64) { self = .now - .milliseconds(monotonicMillis() - nodeTime) }
}

extension Throttle {
    package mutating func isDue(after interval: Duration) -> Bool {
        isDue(after: interval.milliseconds, now: monotonicMillis())
    }
}
