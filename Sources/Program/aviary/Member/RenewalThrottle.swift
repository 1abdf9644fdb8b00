/// When a member may try to renew its certificate. It pauses only if the last attempt has left the same
/// certificate in use. So one that a wrong clock has made is replaced as soon as the clock is right.
struct RenewalThrottle {
    private var last: (certificateStart: Int, time: Duration)?

    /// A certificate is known by the start of its validity. `now` comes from a steady clock.
    mutating func allowsAttempt(toReplace certificateStart: Int, now: Duration) -> Bool {
        if let last, last.certificateStart == certificateStart, now - last.time < .seconds(60) {
            return false
        }
        last = (certificateStart, now)
        return true
    }
}
