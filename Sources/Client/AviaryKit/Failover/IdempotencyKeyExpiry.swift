/// For how long the nodes keep one idempotency key, and what follows from that.
///
/// - Source: docs/internals/calls.md, "The age of a key".
struct IdempotencyKeyExpiry {
    /// What the key allows at one moment.
    struct Status {
        /// The address of the key's outcome.
        let target: String
        /// For how long the key may still be sent.
        let left: Duration
        /// Whether a node must state the retention before the key is sent again.
        let needsRetention: Bool
        /// One silent node must leave time for a retry.
        let maxAttemptDuration: Duration

        /// How a user learns an unknown outcome.
        var advice: String { left > .zero ? "see \(target)" : "check the data" }
    }

    /// The retention, unless a node announces less.
    static let usualRetention: Duration = .seconds(600)

    private let target: String
    private let createdAt: ContinuousClock.Instant
    private var retention: Duration = usualRetention
    /// When a node has last said for how long keys are kept.
    private var confirmedAt: ContinuousClock.Instant?

    init(_ key: String, now: ContinuousClock.Instant) {
        target = "/v1/outcomes/" + Request.escaped(key.utf8)
        createdAt = now
    }

    /// For how long keys are kept, according to a node's answer.
    static func retention(in answer: Answer) -> Duration {
        let stated = answer.header("Aviary-Key-Retention-Ms").flatMap { UInt32($0) }
        return min(usualRetention, stated.map { .milliseconds($0) } ?? usualRetention)
    }

    /// Any answer of a node states the retention, also a refusal.
    mutating func noteRetention(in answer: Answer, now: ContinuousClock.Instant) {
        retention = min(retention, Self.retention(in: answer))
        confirmedAt = now
    }

    /// The key's age counts from the first lost copy. So a short retention does not limit that copy.
    /// `share` is the part of the retention in which the key may be sent.
    func status(after lostCopy: CallState.LostCopy, share: Double, now: ContinuousClock.Instant)
        -> Status
    {
        let maxAttemptDuration = max(retention / 4, .seconds(2))
        guard case .lost(let since, _) = lostCopy else {
            return Status(
                target: target, left: Self.usualRetention * share - (now - createdAt),
                needsRetention: false, maxAttemptDuration: maxAttemptDuration)
        }
        let isConfirmed = confirmedAt.map { now - $0 <= .seconds(1) } ?? false
        return Status(
            target: target, left: retention * share - (now - since), needsRetention: !isConfirmed,
            maxAttemptDuration: maxAttemptDuration)
    }
}
