/// Where and when a session is renewed: at two nodes in turn, so that the failure of one leaves an
/// open connection.
///
/// - Source: docs/internals/calls.md, "Renewing a session".
struct RenewalPlan: Sendable {
    struct Attempt: Equatable {
        let node: Endpoint
        /// For how long the node may be silent.
        let attemptTimeout: Duration
        /// After this time without an answer, the next attempt begins beside this one.
        let headStart: Duration
    }

    private let timeout: Duration
    /// The next node comes first.
    private var nodes: [Endpoint]
    private var known: KnownNodes?
    private var lastGood: Endpoint?
    /// The attempts since the last confirmation.
    private var attempts: Int = 0
    /// Those of them that have failed within their head start.
    private var failures: Int = 0
    private var backoff: Backoff = Backoff()

    init(
        _ nodes: [Endpoint], of known: KnownNodes? = nil, openedAt opener: Endpoint?,
        timeout: Duration
    ) {
        precondition(!nodes.isEmpty)
        self.known = known
        self.nodes = nodes
        self.timeout = timeout
        confirmed(by: opener ?? nodes[0])
    }

    /// Takes the members into account that the client knows now.
    mutating func follow(_ new: KnownNodes) {
        if known?.tag != new.tag { nodes = new.arranged(nodes) }
        known = new
    }

    /// `age` is the time since the last confirmed renewal was sent.
    mutating func next(age: Duration) -> Attempt {
        let node = nodes.removeFirst()
        nodes.append(node)
        attempts += 1
        let usual = min(timeout / 8, .seconds(5))
        if attempts <= 3 {
            return Attempt(node: node, attemptTimeout: timeout / 2, headStart: usual)
        }
        // Overloaded nodes serve only some new connections, so a lease in danger needs many tries.
        let hasty = max(usual / 10, .milliseconds(250))
        return Attempt(node: node, attemptTimeout: usual, headStart: age < timeout ? hasty : usual)
    }

    mutating func confirmed(by node: Endpoint) {
        nodes.removeAll { $0 == node }
        // A learned node takes no turns with a configured one.
        let isNextWorse = nodes.first.flatMap { known?.isWorse($0, than: node) } ?? false
        nodes.insert(node, at: isNextWorse ? 0 : min(1, nodes.count))
        lastGood = node
        attempts = 0
        failures = 0
        backoff = Backoff(maxPause: min(.seconds(2), timeout / 12))
    }

    mutating func pauseAfterFailure() -> Duration {
        failures += 1
        return failures.isMultiple(of: nodes.count) ? backoff.next() : .zero
    }

    /// Whether an error ends the session. A token may be valid at only one node.
    func isFinal(_ error: AviaryError, from node: Endpoint, age: Duration, hasTokenFile: Bool)
        -> Bool
    {
        if error.kind == .lockLost { return true }
        if error.kind == .unavailable || error.knownCode == .certificate { return false }
        if error.knownCode == .unauthenticated, hasTokenFile, age < timeout / 6 + TokenFile.maxWait
        {
            return false
        }
        return age > timeout || node == lastGood
    }
}
