private import Glibc

/// The system's clock, which an administrator or NTP can change.
package enum WallClock {
    /// Time since 1970.
    package static var now: Duration {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return .seconds(time.tv_sec) + .nanoseconds(time.tv_nsec)
    }
}
