import Synchronization

/// Limits the work for answers on a thread that other clients need. Each of these answers is short,
/// but one write can make thousands of them due at the same moment.
final class InlineWorkBudget: Sendable {
    /// Smaller answers are not counted.
    private static let freeBytes = 4 << 10
    /// A token bucket: the budget grows by 4 MB a second, and up to 1 MB.
    private static let timeForByte = Duration.nanoseconds(250)
    private static let maxDebt = Duration.milliseconds(250)

    private let paidUntil = Mutex(ContinuousClock.now)

    var isUsedUp: Bool { paidUntil.withLock { $0 } > .now + Self.maxDebt }

    /// Counts an answer with this many bytes.
    func charge(_ bytes: Int) {
        guard bytes > Self.freeBytes else { return }
        paidUntil.withLock { $0 = max($0, .now) + Self.timeForByte * bytes }
    }
}
