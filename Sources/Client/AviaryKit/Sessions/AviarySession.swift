import Synchronization

/// Owns ephemeral znodes. It renews itself until it is closed.
public final class AviarySession: Sendable {
    private enum Use {
        /// The session owns one known entry of a lock at most.
        case entryOnly
        /// It may own other znodes, which only its end deletes.
        case unknown
        /// The lease now belongs to another contender. For this object, the session is closed.
        case passedOn
    }

    public let id: String
    /// The timeout that the node has granted.
    public let timeout: Duration
    let lease: SessionLease
    private let use: Mutex<Use> = Mutex(.entryOnly)

    init(_ lease: SessionLease) {
        self.lease = lease
        id = lease.id
        timeout = lease.timeout
    }

    /// Opens a session.
    convenience init(_ client: EnsembleClient, timeout: Duration) async throws(AviaryError) {
        self.init(try await SessionLease(client, timeout: timeout))
    }

    /// Makes a request a part of this session.
    public func own(_ request: AviaryRequest) -> AviaryRequest {
        forbidReuse()
        guard isPassedOn else { return lease.own(request) }
        var request = request
        request.refusal = .sessionClosed
        return request
    }

    /// The time until the session could expire.
    public var remaining: Duration { isPassedOn ? .zero : lease.remaining }

    /// Why the session is no longer renewed.
    public var ending: AviaryError? { isPassedOn ? .sessionClosed : lease.ending }

    /// Ends the session, and so deletes its ephemerals and releases its locks.
    package func close() async { if !isPassedOn { await lease.close() } }

    /// For a process that is about to end. It waits if `close` has met an outage.
    package func finishClosing(within limit: Duration) async {
        await lease.finishClosing(within: limit)
    }

    /// Lets the session expire, unless it is closed first.
    func stopRenewing() {
        forbidReuse()
        if !isPassedOn { lease.stopRenewing() }
    }

    func forbidReuse() { use.withLock { if $0 == .entryOnly { $0 = .unknown } } }

    /// Gives up the lease. False if the session must be closed instead.
    func detachForReuse() -> Bool {
        use.withLock { use in
            guard use == .entryOnly else { return false }
            use = .passedOn
            return true
        }
    }

    private var isPassedOn: Bool { use.withLock { $0 == .passedOn } }
}
