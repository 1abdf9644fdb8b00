package import JSON
package import Jute
import Zab

/// The last week of the ensemble, made from this node's views of it.
///
/// After its start or a pause, a node first sees less than the others know. So it leaves that time
/// unknown, and asks another member for it.
///
/// - Source: docs/internals/failure-detection.md, "The timeline".
package struct Timeline: Sendable {
    package enum MergeResult: Sendable {
        case done
        /// The member has refused, or has missed some of that time too. Another one may know more.
        case incomplete
    }

    package enum Detail: Sendable {
        /// For the file, and for other members.
        case whole
        /// For clients: what one picture can show.
        case reduced
    }

    package static let hourMs: Int64 = 3_600_000
    package static let lengthMs: Int64 = 7 * 24 * hourMs
    /// Views come four times a second. A longer gap is a pause of this node, or a jump of its clock.
    private static let maxGapMs: Int64 = 1_000
    /// After a start or a pause, the views count when they have shown a leader for this long.
    static let settlingMs: Int64 = 1_500
    /// If there is still no leader after this long, the ensemble has an outage.
    static let maxSettlingMs: Int64 = 5_000

    private var load: LoadSamples = LoadSamples()
    private var incidents: IncidentLog
    private var availability: Availability = Availability()
    private var changes: ChangeLog = ChangeLog()
    private var markCount: Int = 0
    private var lastRoutineMinute: Int64 = 0
    private var quorum: QuorumVerifier?
    private(set) var lastRecord: Int64?
    /// The end of this node's last pause. It has heard nobody before that, so it dates no failure earlier.
    private var awakeSince: Int64 = 0
    /// The time of the start or of the end of a pause, until the views count.
    private var settlingSince: Int64?
    private var leaderSince: Int64?
    /// Whether another member may know a time that this node does not.
    private var hasMissedTime: Bool = true
    private var hasAsked: Bool = false

    package init(of node: PeerID) { incidents = IncidentLog(of: node) }

    /// Continues what an earlier process of the node has saved. Nil if that is no timeline.
    ///
    /// - Parameters:
    ///   - saved: What `write` has written, with all details.
    ///   - node: This node.
    ///   - lastWrite: The time of the last transaction that the earlier process has applied.
    ///   - startedAt: When this process began.
    package init?(saved: JSONValue, of node: PeerID, lastWrite: Int64?, startedAt: Int64) {
        guard let account = TimelineAccount(saved, receivedAt: nil) else { return nil }
        self.init(of: node)
        // A later write shows that the file could not be saved, and then its last states prove nothing.
        let maxAge = 2 * SaveSchedule.idleMs
        let isCurrent = lastWrite ?? 0 <= account.end + maxAge
        let lastSign = min(max(account.end, lastWrite ?? 0), startedAt)
        availability.restore(from: account, of: node, stop: lastSign..<startedAt)
        if !isCurrent { availability.forget(min(account.end, lastSign)..<lastSign) }
        load.take(from: account, during: [0..<startedAt])
        incidents.restore(from: account, startedAt: startedAt)
        changes.take(from: account)
    }

    package var hasRecord: Bool { lastRecord != nil }

    /// Grows when something has happened. The load and the passing of time do not count.
    package var version: Int { incidents.version + markCount }

    package mutating func record(_ marks: [ChangeMark]) {
        for mark in marks {
            changes.add(mark)
            guard mark.kind == .apply || mark.kind == .message else {
                markCount += 1
                continue
            }
            // A program that writes documents all day must not keep the file's writer busy.
            if mark.time / SaveSchedule.idleMs - lastRoutineMinute > 1 { markCount += 1 }
            lastRoutineMinute = mark.time / SaveSchedule.idleMs
        }
    }

    package mutating func record(_ view: ClusterView, at time: Int64) {
        quorum = view.quorum
        changes.dropMarks(before: time - Self.lengthMs)
        load.record(view, at: time)
        var start = lastRecord ?? time
        if lastRecord == nil || !(0...Self.maxGapMs).contains(time - start) {
            availability.forget(time..<Int64.max)
            awakeSince = time
            settlingSince = time
            leaderSince = nil
            hasMissedTime = true
        }
        incidents.record(view, at: time, awakeSince: awakeSince)
        lastRecord = time
        leaderSince = view.leader == nil ? nil : leaderSince ?? time
        let wasSettling = settlingSince != nil
        if let since = settlingSince {
            guard
                leaderSince.map({ time - $0 >= Self.settlingMs })
                    ?? (time - since >= Self.maxSettlingMs)
            else { return }
            start = leaderSince == nil ? since : start
            settlingSince = nil
        }
        availability.record(view, during: start..<time, awakeSince: awakeSince)
        if wasSettling { availability.inferBlackouts(of: view.quorum, before: time) }
        // Only another member can tell whether an outage was more than this node's own.
        if let last = availability.service.spans.last, last.value != .served,
            last.period.count > Availability.recentMs
        {
            hasMissedTime = true
        }
    }

    /// Whether to ask another member now. After its start, a node asks at once, because a rolling
    /// restart soon reaches the others. It asks for the rest when they have noticed its return.
    package func isDueToAsk(at time: Int64) -> Bool {
        lastRecord != nil && !hasAsked || hasMissedTime && isSettled(at: time)
    }

    private func isSettled(at time: Int64) -> Bool {
        leaderSince.map { time - $0 >= Self.settlingMs + 1_000 } == true
    }

    /// A refusal leaves the time unknown, so the node does not ask again for it.
    package mutating func noteAsked(at time: Int64) {
        hasAsked = true
        if isSettled(at: time) { hasMissedTime = false }
    }

    /// Takes from another member's timeline what this node has missed.
    package mutating func merge(_ answer: JSONValue, at time: Int64) -> MergeResult {
        guard let end = lastRecord, let account = TimelineAccount(answer, receivedAt: time) else {
            return .incomplete
        }
        let window = end - Self.lengthMs..<end
        let taken = availability.take(from: account, during: window)
        load.take(from: account, during: taken)
        incidents.take(from: account, during: taken)
        changes.take(from: account)
        // Another member may have seen a part of what looks like a blackout now.
        let gaps = availability.service.gaps(in: window)
        let hasHole = gaps.contains { $0.lowerBound > window.lowerBound && $0.upperBound < end }
        if let quorum { availability.inferBlackouts(of: quorum, before: end) }
        let hasBlackout = availability.service.spans.suffix(3).contains { $0.value == .blackout }
        return hasHole || hasBlackout ? .incomplete : .done
    }

    /// Writes what is known of a period. The default is the last hour.
    package func write(
        to json: inout JSONWriter, now: Int64, since: Int64? = nil, until: Int64? = nil,
        detail: Detail = .reduced
    ) {
        let end = lastRecord ?? now
        let from = min(max(since ?? end - Self.hourMs, end - Self.lengthMs, 0), end)
        // The time of a change comes from the leader's clock, which may be ahead.
        let period = from..<max(from, until.map { min($0, Int64.max - 1) + 1 } ?? .max)
        json.member("now", now)
        json.member("from", from)
        availability.write(to: &json, period, end: end, detail: detail)
        load.write(to: &json, period, now: now, detail: detail)
        incidents.write(to: &json, period, detail: detail)
        changes.write(to: &json, period, detail: detail)
    }
}
