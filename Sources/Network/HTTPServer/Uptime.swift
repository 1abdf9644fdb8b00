private import Glibc

/// A moment of the clock that `ContinuousClock` reads. The compiler does not know the layout of that
/// clock's instants, so each copy of a request with one would go through the runtime.
package struct Uptime: Comparable, Sendable {
    private let sinceBoot: Duration

    package static var now: Uptime {
        var time = timespec()
        clock_gettime(CLOCK_BOOTTIME, &time)
        return Uptime(sinceBoot: .nanoseconds(time.tv_sec * 1_000_000_000 + time.tv_nsec))
    }

    package static func < (one: Uptime, other: Uptime) -> Bool { one.sinceBoot < other.sinceBoot }

    package static func - (end: Uptime, start: Uptime) -> Duration {
        end.sinceBoot - start.sinceBoot
    }

    package static func - (end: Uptime, time: Duration) -> Uptime {
        Uptime(sinceBoot: end.sinceBoot - time)
    }

    package static func + (start: Uptime, time: Duration) -> Uptime {
        Uptime(sinceBoot: start.sinceBoot + time)
    }
}
