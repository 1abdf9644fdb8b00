import JWT

/// The JWTs that were verified lately, and the times at which waits must be checked for them.
package struct TokenCache {
    package struct Entry {
        package let principal: Principal
        /// The version of the access list that has judged the token.
        package let version: Int

        package init(principal: Principal, version: Int) {
            self.principal = principal
            self.version = version
        }
    }

    private let maxBytes: Int
    private var newer: [Principal.Proof: Entry] = [:]
    private var older: [Principal.Proof: Entry] = [:]
    private var newerBytes: Int = 0
    /// Whole seconds of the next day, so their number has a limit.
    private var ends: Set<Int64> = []
    private var firstEnd: Int64 = .max
    private var lastReview: Int64 = 0

    package init(maxBytes: Int = 16 << 20) { self.maxBytes = maxBytes }

    package subscript(proof: Principal.Proof) -> Entry? { newer[proof] ?? older[proof] }

    package mutating func add(_ entry: Entry) {
        guard let token = entry.principal.issued?.token else {
            preconditionFailure("only a JWT is cached")
        }
        if newerBytes >= maxBytes / 2 {
            older = exchange(&newer, with: [:])
            newerBytes = 0
        }
        if newer.updateValue(entry, forKey: entry.principal.proof) == nil {
            newerBytes += token.unsigned.count + 600
        }
        ends.insert(token.end)
        firstEnd = min(firstEnd, token.end)
    }

    /// Whether a token has expired since the last such answer. Each check of all waits is costly, and in a
    /// fleet a token expires every second. So this is true at most once in four seconds.
    package mutating func takeDueExpiryCheck(now: Int64) -> Bool {
        guard firstEnd <= now, abs(now - lastReview) >= 4_000 else { return false }
        ends = ends.filter { $0 > now }
        firstEnd = ends.min() ?? .max
        lastReview = now
        return true
    }
}
