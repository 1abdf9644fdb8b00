import JSON

/// Decides with which variables the program of `exec` runs, and which states have earned the cache.
struct Rollout {
    struct Values: Sendable {
        let state: DocumentState
        let variables: [String: String]

        /// The end of a message, such as " (changed: db/host, pool)". It has no values, which may be
        /// secret.
        func changes(since old: Values) -> String {
            let keys = EnvironmentVariables.changedKeys(
                from: old.state.document, to: state.document)
            guard !keys.isEmpty else { return "" }
            let named = keys.prefix(5)
            let rest = keys.count > named.count ? " and \(keys.count - named.count) more" : ""
            return " (changed: \(named.joined(separator: ", "))\(rest))"
        }
    }

    private(set) var running: Values
    private var newest: Values
    /// The last values with which the program has worked, here or before this start.
    private var good: Values?
    /// When the program has failed with the newest values; nil if they may be tried.
    private var refusedAt: Duration?
    /// How often the newest values were tried again.
    private var retries: Int = 0
    /// The newest document with which another instance has lasted.
    var lastedElsewhere: Document?

    private static let retryPauses: [Duration] = [.seconds(30), .seconds(120), .seconds(480)]

    init(first: Values, cached: Values?) {
        running = first
        newest = first
        good = cached
    }

    var needsRestart: Bool { refusedAt == nil && newest.variables != running.variables }

    /// Names the keys that a restart would change.
    var pendingChanges: String { newest.changes(since: running) }

    var canFallBack: Bool { good.map { $0.variables != running.variables } ?? false }

    var runsGoodValues: Bool { running.variables == good?.variables }

    /// Whether the running values were changed back to the good ones.
    var isUndone: Bool { needsRestart && newest.variables == good?.variables }

    /// Whether the next instance need not wait for the end of this one's probation. Values that have
    /// failed here before get no such credit.
    var isProvenElsewhere: Bool {
        canFallBack && retries == 0 && running.state.document == lastedElsewhere
    }

    /// The zxid of the newest values, while they are not used because they have failed.
    var refusedZxid: String? { refusedAt.map { _ in newest.state.zxid } }

    /// When the refused values are tried again; nil for never.
    var retryAt: Duration? {
        guard let refusedAt, retries < Self.retryPauses.count,
            newest.state.document == lastedElsewhere
        else { return nil }
        return refusedAt + Self.retryPauses[retries]
    }

    /// Whether a program that is not healthy should get the newest values before its deadline.
    var hasBetterValues: Bool {
        isUndone || needsRestart && !canFallBack
    }

    /// Returns the state for the cache, if its variables are known to work.
    mutating func changed(to values: Values) -> DocumentState? {
        if values.variables != newest.variables {
            refusedAt = nil
            retries = 0
        }
        newest = values
        if values.variables == running.variables { running = values }
        guard values.variables == good?.variables else { return nil }
        good = values
        return values.state
    }

    mutating func retry() {
        assert(retryAt != nil, "only values that have lasted elsewhere are tried again")
        refusedAt = nil
        retries += 1
    }

    mutating func switchToNewest() { if needsRestart { running = newest } }

    /// Returns the state for the cache.
    mutating func markRunningAsGood() -> DocumentState {
        good = running
        return running.state
    }

    mutating func fallBack(now: Duration) {
        guard let good, canFallBack else { preconditionFailure("there are no other good values") }
        refusedAt = newest.variables == running.variables ? now : nil
        running = good
    }
}
