/// Stores many deadlines. The cost of one deadline does not depend on the number of deadlines.
///
/// Time is a count of milliseconds that never decreases. A deadline takes effect at the next tick:
/// never early, and at most one tick late.
package struct Timers<Value: Sendable>: Sendable {
    /// Identifies a deadline until it has passed or was cancelled.
    package struct Timer: Sendable {
        fileprivate let tick: Int64
        fileprivate let number: Int
    }

    private let tickMs: Int64
    /// The values. The outer key is the tick of the deadline, and the inner key is the number of
    /// the timer.
    private var pending: [Int64: [Int: Value]] = [:]
    private var current: Int64
    private var nextNumber = 0

    /// - Parameters:
    ///   - tickMs: The length of a tick, which is the precision of the deadlines.
    ///   - now: The time.
    package init(tickMs: Int64 = 50, now: Int64) {
        self.tickMs = tickMs
        current = now / tickMs
    }

    package var isEmpty: Bool { pending.isEmpty }

    package var nextTick: Int64 { (current + 1) * tickMs }

    package mutating func set(_ value: Value, at deadline: Int64) -> Timer {
        let tick = max(current + 1, (deadline + tickMs - 1) / tickMs)
        let timer = Timer(tick: tick, number: nextNumber)
        nextNumber += 1
        pending[tick, default: [:]][timer.number] = value
        return timer
    }

    /// Cancels a deadline.
    ///
    /// - Precondition: The deadline has not passed yet, and was not cancelled before.
    package mutating func cancel(_ timer: Timer) {
        let value = pending[timer.tick]?.removeValue(forKey: timer.number)
        precondition(value != nil, "the timer is over")
        if pending[timer.tick]?.isEmpty == true { pending[timer.tick] = nil }
    }

    /// Sets the present time.
    ///
    /// - Returns: The values whose deadlines have passed, in the order of the deadlines.
    package mutating func advance(to now: Int64) -> [Value] {
        let target = now / tickMs
        guard target > current else { return [] }
        defer { current = target }
        if pending.isEmpty { return [] }
        return (current + 1...target).flatMap { tick in
            (pending.removeValue(forKey: tick) ?? [:]).sorted { $0.key < $1.key }.map(\.value)
        }
    }
}
