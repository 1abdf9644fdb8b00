import Jute
import Zab
import ZnodeTree

/// The sessions that clients use on this learner, and when each of them would expire. The leader
/// gets them with the answer to its next PING.
struct UsedSessions: Sendable {
    private var unreported: [SessionID: Milliseconds] = [:]
    private var reported: [SessionID: Milliseconds] = [:]
    /// If `reported` has more sessions than this, the expired ones are removed.
    private var maxReported = 1_024
    private var lookedAt: Milliseconds?
    /// When the last PING of a leader was answered.
    private(set) var reportedAt: Milliseconds?
    /// Only for sessions that were not used since the last pause.
    private var pauses: [SessionID: PauseGrace] = [:]
    /// The largest number of sessions in a report. With 175,000 sessions, the report would be
    /// larger than ZooKeeper's limit for a packet.
    private static let maxReportedSessions = 100_000

    mutating func recordUse(_ session: SessionID, until expiry: Milliseconds) {
        unreported[session] = max(unreported[session] ?? 0, expiry)
        if !pauses.isEmpty { pauses[session] = nil }
    }

    mutating func remove(_ session: SessionID) {
        unreported[session] = nil
        reported[session] = nil
        pauses[session] = nil
    }

    /// If the last call was more than `maxInterval` ago, this process was paused, and clients could not
    /// renew their sessions. So the sessions are extended by the length of the pause, see
    /// `PauseGrace`.
    mutating func extendIfPaused(now: Milliseconds, maxInterval: Milliseconds) {
        defer { lookedAt = now }
        guard let lookedAt, now - lookedAt > maxInterval else { return }
        for (session, expiry) in reported.merging(unreported, uniquingKeysWith: max)
        where expiry > lookedAt {
            var allowance = pauses[session] ?? PauseGrace(renewedUntil: expiry)
            guard allowance.admitsPause(since: lookedAt) else { continue }
            pauses[session] = allowance
            unreported[session] = expiry + now - lookedAt
        }
    }

    /// Makes the next report contain all sessions again, because a new leader has no earlier
    /// reports.
    mutating func reportAllAgain() {
        unreported.merge(reported, uniquingKeysWith: max)
    }

    /// The data of the answer to a PING.
    mutating func report(toAviary: Bool, _ served: ServedTree, now: Milliseconds) -> [UInt8] {
        reportedAt = now
        var touches = takeUnreported(now: now)
        // A ZooKeeper leader replaces the time that is left, even by a shorter one. That would undo a
        // later renewal on another node.
        for (index, touch) in touches.enumerated() where !toAviary {
            let whole = served.read { $0.timeout(of: touch.session) }
            touches[index].timeoutMs = max(touch.timeoutMs, whole ?? 0)
        }
        return SessionTouch.encodeList(touches)
    }

    /// Returns the sessions that were not reported to the leader yet. If there are too many for one
    /// report, those that would expire first are returned first.
    ///
    /// This method must be fast: it is called for each PING, and each linearizable read causes a
    /// PING. So expired sessions are removed only when there are many sessions.
    mutating func takeUnreported(now: Milliseconds) -> [SessionTouch] {
        var later: [SessionID: Milliseconds] = [:]
        if unreported.count > Self.maxReportedSessions {
            let sorted = unreported.filter { $0.value > now }.sorted { $0.value < $1.value }
            let parts = (
                sorted.prefix(Self.maxReportedSessions), sorted.dropFirst(Self.maxReportedSessions)
            )
            unreported = Dictionary(uniqueKeysWithValues: parts.0.map { ($0.key, $0.value) })
            later = Dictionary(uniqueKeysWithValues: parts.1.map { ($0.key, $0.value) })
        }
        defer { unreported = later }
        reported.merge(unreported, uniquingKeysWith: max)
        if reported.count > maxReported {
            reported = reported.filter { $0.value > now }
            pauses = pauses.filter { reported[$0.key] != nil }
            maxReported = max(1_024, 2 * reported.count)
        }
        return unreported.filter { $0.value > now }.sorted { $0.key < $1.key }
            .map { SessionTouch(session: $0.key, timeoutMs: Int32(clamping: $0.value - now)) }
    }
}
