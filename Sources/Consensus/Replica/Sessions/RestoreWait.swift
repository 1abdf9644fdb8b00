import Zab

/// Keeps clients from opening sessions after a restore. A client of the old ensemble that reaches no
/// node believes in its locks until its session has timed out.
///
/// No wall clock counts, so a wrong one neither shortens nor lengthens the wait.
///
/// - Source: docs/internals/recovery.md, "A new ensemble from the state of an old one".
struct RestoreWait {
    private let timeoutMs: Milliseconds
    private var endsAt: Milliseconds?

    init(timeoutMs: Int32) { self.timeoutMs = Milliseconds(timeoutMs) }

    /// The wait begins at the first call that finds it requested.
    ///
    /// - Returns: 0 if it is over, and nil if it is not requested.
    mutating func timeLeft(isRequested: Bool, now: Milliseconds) -> Milliseconds? {
        endsAt = isRequested ? endsAt ?? now + timeoutMs : nil
        return endsAt.map { max(0, $0 - now) }
    }
}
