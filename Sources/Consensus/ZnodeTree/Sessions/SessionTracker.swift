package import Jute

/// The leader's table of sessions: when each session expires, and which server has used it last.
///
/// Times are milliseconds of a clock that never goes back. A session expires at the end of the tick
/// in which its timeout ends. But it does not expire before all servers have reported which
/// sessions were used up to that time.
///
/// - Source: docs/internals/zookeeper/semantics.md, "Sessions".
package struct SessionTracker: Sendable {
    private struct Tracked: Sendable {
        /// When the timeout ends.
        var deadline: Int64
        var timeoutMs: Int32
        var isClosing = false
        /// The learners for which `grantGracePeriod` has renewed the session since its client last did.
        var graces: [Int64] = []
        /// Nil if there was no pause since the last renewal.
        var pauses: PauseGrace?
        var owner: Int64?
    }

    private let tickMs: Int64
    private var tracked: [SessionID: Tracked] = [:]
    /// Sessions by the time at which they expire, a multiple of the tick.
    private var buckets: [Int64: Set<SessionID>] = [:]
    /// No session expires before this time.
    private var earliest = Int64.max
    /// The time of the last call of `takeExpired`, or else when the server began to lead.
    private var lookedAt: Int64?

    /// - Parameters:
    ///   - tickMs: The length of a tick; more than 0.
    ///   - leadingSince: When the server began to lead. A pause after this time is noticed.
    package init(tickMs: Int64, leadingSince: Int64? = nil) {
        precondition(tickMs > 0)
        self.tickMs = tickMs
        lookedAt = leadingSince
    }

    package func contains(_ session: SessionID) -> Bool { tracked[session] != nil }

    package func isClosing(_ session: SessionID) -> Bool { tracked[session]?.isClosing ?? false }

    /// Adds a session. Called when a session is created, and for every session when this server
    /// begins to lead.
    package mutating func track(_ session: SessionID, timeoutMs: Int32, now: Int64) {
        guard tracked[session] == nil else {
            touch(session, timeoutMs: timeoutMs, now: now)
            return
        }
        let deadline = now + Int64(timeoutMs)
        tracked[session] = Tracked(deadline: deadline, timeoutMs: timeoutMs)
        insert(session, at: expiry(deadline))
    }

    /// Renews a session. A renewal never makes the session expire earlier.
    ///
    /// - Parameters:
    ///   - session: The session that was used.
    ///   - timeoutMs: How long the session lives from now on, if it is not renewed again.
    ///   - now: The present time.
    /// - Returns: False if there is no such session or it is closing.
    @discardableResult
    package mutating func touch(_ session: SessionID, timeoutMs: Int32, now: Int64) -> Bool {
        guard let entry = tracked[session], !entry.isClosing else { return false }
        let deadline = now + Int64(timeoutMs)
        if deadline > entry.deadline { moveDeadline(session, from: entry.deadline, to: deadline) }
        if !entry.graces.isEmpty { tracked[session]?.graces = [] }
        if entry.pauses != nil { tracked[session]?.pauses = nil }
        return true
    }

    /// Renews all sessions, because a learner's reports about their use may have been lost. A
    /// session is renewed only once for each lost learner, until its client uses it again.
    /// Otherwise, if the connection to one learner broke repeatedly, the session of a client
    /// that is gone would never expire.
    package mutating func grantGracePeriod(for learner: Int64, now: Int64) {
        for (session, entry) in tracked where !entry.isClosing && !entry.graces.contains(learner) {
            touch(session, timeoutMs: entry.timeoutMs, now: now)
            tracked[session]?.graces = entry.graces + [learner]
        }
    }

    /// Returns the sessions that have expired, and marks them as closing. Each session is returned
    /// only once. This method must be called several times a second, because a long time between
    /// two calls counts as a pause of the process.
    ///
    /// - Parameters:
    ///   - now: The present time.
    ///   - reportedAt: All servers have reported the use of sessions up to this time. A session
    ///     whose timeout ends later does not expire yet, because a silent server may have been in
    ///     contact with its client.
    /// - Returns: The ids of the expired sessions, ascending.
    package mutating func takeExpired(now: Int64, reportedAt: Int64 = .max) -> [SessionID] {
        // If this process was paused, it has not yet read the renewals that arrived during the
        // pause. So the length of the pause is added to every session's deadline.
        if let lookedAt, now - lookedAt > max(tickMs / 2, 500) {
            extendDeadlines(from: lookedAt, to: now)
        }
        lookedAt = now
        let latest = min(now, reportedAt)
        guard earliest <= latest else { return [] }
        let due = buckets.keys.filter { $0 <= latest }
        let sessions = due.flatMap { buckets.removeValue(forKey: $0) ?? [] }.sorted()
        earliest = buckets.keys.min() ?? .max
        for session in sessions { tracked[session]?.isClosing = true }
        return sessions
    }

    /// Adds the length of a pause to the deadlines of the sessions, see `PauseGrace`.
    private mutating func extendDeadlines(from start: Int64, to end: Int64) {
        for (session, entry) in tracked where !entry.isClosing {
            var pauses = entry.pauses ?? PauseGrace(renewedUntil: entry.deadline)
            guard pauses.admitsPause(since: start) else { continue }
            tracked[session]?.pauses = pauses
            moveDeadline(session, from: entry.deadline, to: entry.deadline + end - start)
        }
    }

    private mutating func moveDeadline(_ session: SessionID, from old: Int64, to deadline: Int64) {
        tracked[session]?.deadline = deadline
        guard expiry(deadline) != expiry(old) else { return }
        remove(session, at: expiry(old))
        insert(session, at: expiry(deadline))
    }

    /// Marks a session that the leader is about to close. It does not expire any more.
    package mutating func markClosing(_ session: SessionID) {
        guard let entry = tracked[session], !entry.isClosing else { return }
        remove(session, at: expiry(entry.deadline))
        tracked[session]?.isClosing = true
    }

    package mutating func remove(_ session: SessionID) {
        guard let entry = tracked.removeValue(forKey: session) else { return }
        remove(session, at: expiry(entry.deadline))
    }

    /// The server that has used the session last; nil if the session was not used after this server
    /// began to lead.
    package func owner(of session: SessionID) -> Int64? { tracked[session]?.owner }

    package mutating func setOwner(_ owner: Int64, of session: SessionID) {
        tracked[session]?.owner = owner
    }

    /// The end of the tick in which a timeout ends.
    private func expiry(_ deadline: Int64) -> Int64 { (deadline / tickMs + 1) * tickMs }

    private mutating func insert(_ session: SessionID, at expiry: Int64) {
        buckets[expiry, default: []].insert(session)
        earliest = min(earliest, expiry)
    }

    private mutating func remove(_ session: SessionID, at expiry: Int64) {
        buckets[expiry]?.remove(session)
        if buckets[expiry]?.isEmpty == true { buckets[expiry] = nil }
    }
}
