import Synchronization

/// Decides whether an idempotency key may still be sent. All requests of one call share it.
///
/// - Source: docs/reference/clients.md, "The outcome of a write".
final class IdempotencyKeyExpiry: Sendable {
    /// The retention, unless a node announces less.
    static let usualRetention: Duration = .seconds(600)

    private struct State {
        /// No copy that may have been applied was sent before this time.
        var start: ContinuousClock.Instant
        /// When a node has last said for how long keys are kept.
        var confirmed: ContinuousClock.Instant?
        var retention: Duration = usualRetention
        /// The part of the retention in which the key is sent.
        var share: Double = 0.5
        var mayBeUsed: Bool = false
        var token: String?
    }

    /// The address of the key's outcome.
    let target: String
    /// Whether the key is a later write of a slot.
    let isOfSlot: Bool
    private let now: @Sendable () -> ContinuousClock.Instant
    private let state: Mutex<State>

    init(_ key: String, isOfSlot: Bool, now: @escaping @Sendable () -> ContinuousClock.Instant) {
        self.isOfSlot = isOfSlot
        target = "/v1/outcomes/" + Request.escaped(key.utf8)
        self.now = now
        state = Mutex(State(start: now()))
    }

    /// For how long the key may still be sent. A short retention does not limit the first copy.
    var left: Duration {
        state.withLock {
            ($0.mayBeUsed ? $0.retention : Self.usualRetention) * $0.share - (now() - $0.start)
        }
    }

    /// How a user learns an unknown outcome.
    var advice: String { left > .zero ? "see \(target)" : "check the data" }

    /// One silent node must leave time for a retry.
    var maxAttemptDuration: Duration { state.withLock { max($0.retention / 4, .seconds(2)) } }

    /// Whether a node must state the retention before the key is sent again.
    var needsRetention: Bool {
        state.withLock { $0.mayBeUsed && $0.confirmed.map { now() - $0 > .seconds(1) } != false }
    }

    /// For how long keys are kept, according to a node's answer.
    static func retention(in answer: Answer) -> Duration {
        let stated = answer.header("Aviary-Key-Retention-Ms").flatMap { UInt32($0) }
        return min(usualRetention, stated.map { .milliseconds($0) } ?? usualRetention)
    }

    /// Notes a node's answer.
    func noteRetention(in answer: Answer) {
        state.withLock {
            $0.retention = min($0.retention, Self.retention(in: answer))
            $0.confirmed = now()
        }
    }

    /// Notes an attempt whose outcome is unknown. The age counts from the first one.
    func noteUnknownOutcome(sentAt time: ContinuousClock.Instant) {
        state.withLock {
            if exchange(&$0.mayBeUsed, with: true) { return }
            $0.start = time
        }
    }

    /// Keeps the token of a lost copy, because a token with another name has other keys.
    func token(newest: String) -> String {
        state.withLock {
            if !$0.mayBeUsed { $0.token = newest }
            return $0.token ?? newest
        }
    }

    /// Adds the time in which the call may learn the outcome of its write.
    func extendForOutcomeLookup() { state.withLock { $0.share = 0.75 } }
}
