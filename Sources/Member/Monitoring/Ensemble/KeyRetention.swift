/// For how long the ensemble keeps an idempotency key at least. Any member may delete old keys, so the
/// shortest `idempotency.retention` counts.
///
/// A member that is gone may have deleted a key that a client still repeats. So its value counts for
/// as long as any client repeats a key.
package struct KeyRetention: Sendable {
    /// The default, which clients assume unless a node announces less.
    package static let usualMs: Int64 = 600_000

    /// The shortest retention that is safe with requests that a proxy has delayed.
    private static let minAdvisedMs: Int64 = 60_000

    /// A sentence with the remedies for `too-many-keys` that apply at a retention.
    package static func remedies(atMs retention: Int64) -> String {
        (retention > minAdvisedMs ? "Set idempotency.retention to 60s, write" : "Write")
            + " less often, put several changes into one transaction, or give the nodes more memory."
    }

    /// When each retention was last the shortest one, on a steady clock.
    private var lastSeen: [Int64: Duration] = [:]

    package init() {}

    /// Takes the retentions of the present members, and returns the one to announce.
    package mutating func retentionToAnnounce(of present: [Int64], now: Duration) -> Int64 {
        if let shortest = present.min() { lastSeen[shortest] = now }
        lastSeen = lastSeen.filter { now - $0.value < .milliseconds(Self.usualMs) }
        return lastSeen.keys.reduce(Self.usualMs, min)
    }
}
