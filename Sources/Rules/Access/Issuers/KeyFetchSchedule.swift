/// When a node fetches the keys of one issuer, and which unknown keys it may refuse.
///
/// - Source: docs/internals/trust.md, "Issuers".
package struct KeyFetchSchedule {
    private static let maxKeys: Int = 256

    private var lastBegin: Duration?
    private var isSuspicious: Bool = false
    /// Hashes of unknown keys: those for the next fetch, for the running one, and those that a fetch has not brought.
    private var wanted: Set<Int> = []
    private var sought: Set<Int>?
    private var refuted: Set<Int> = []
    /// Why the last fetch has failed; nil if it has not.
    package private(set) var failure: String?

    package init() {}

    /// Notes a token with an unknown key.
    ///
    /// - Returns: Whether the key may be a new one of the issuer.
    package mutating func recordUnknown(key: Int) -> Bool {
        // A refuted key is sought again, because an issuer's cache may have been outdated.
        if wanted.count < Self.maxKeys, sought?.contains(key) != true { wanted.insert(key) }
        return !refuted.contains(key)
    }

    /// Notes a refused token that a reused `kid` could explain.
    package mutating func suspectReusedKeyID() { isSuspicious = true }

    /// - Returns: Whether the caller must fetch now, and then call `end`.
    package mutating func beginIfDue(isLeader: Bool, now: Duration) -> Bool {
        let pause: Duration? =
            if !wanted.isEmpty { .seconds(5) } else if isSuspicious || failure != nil {
                .seconds(60)
            } else if isLeader { .seconds(900) } else { nil }
        guard sought == nil, let pause, lastBegin.map({ now - $0 >= pause }) ?? true else {
            return false
        }
        lastBegin = now
        sought = exchange(&wanted, with: [])
        isSuspicious = false
        return true
    }

    package mutating func end(failure: String?) {
        guard let keys = sought.take() else { return }
        self.failure = failure
        if failure == nil { refuted = refuted.count < Self.maxKeys ? refuted.union(keys) : keys }
    }
}
