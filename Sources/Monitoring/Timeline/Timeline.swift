package import JSON
package import Jute

/// The last hour of the ensemble, made from this node's views of it. It lives only in memory.
///
/// After its start or a pause, a node first sees less than the others know. So it leaves that time
/// unknown, and asks another member for it.
///
/// - Source: docs/internals/failure-detection.md, "The last hour".
package struct Timeline: Sendable {
    package enum MergeResult: Sendable {
        case done
        /// The member has refused, or has missed some of that time too. Another one may know more.
        case incomplete
    }

    static let lengthMs: Int64 = 3_600_000
    /// Views come four times a second. A longer gap is a pause of this node, or a jump of its clock.
    private static let maxGapMs: Int64 = 1_000
    /// After a start or a pause, the views count when they have shown a leader for this long.
    private static let settlingMs: Int64 = 1_500
    /// If there is still no leader after this long, the ensemble has an outage.
    private static let maxSettlingMs: Int64 = 5_000

    private var load: LoadSamples = LoadSamples()
    private var incidents: IncidentLog
    private var availability: Availability = Availability()
    private var lastRecord: Int64?
    /// The end of this node's last pause. It has heard nobody before that, so it dates no failure earlier.
    private var awakeSince: Int64 = 0
    /// The time of the start or of the end of a pause, until the views count.
    private var settlingSince: Int64?
    private var leaderSince: Int64?
    /// Whether another member may know a time that this node does not.
    private var hasMissedTime: Bool = true
    private var hasAsked: Bool = false

    package init(of node: PeerID) { incidents = IncidentLog(of: node) }

    package mutating func record(_ view: ClusterView, at time: Int64) {
        load.record(view, at: time)
        var start = lastRecord ?? time
        if lastRecord == nil || !(0...Self.maxGapMs).contains(time - start) {
            availability.forget(from: time)
            awakeSince = time
            settlingSince = time
            leaderSince = nil
            hasMissedTime = true
        }
        incidents.record(view, at: time, awakeSince: awakeSince)
        lastRecord = time
        leaderSince = view.leader == nil ? nil : leaderSince ?? time
        if let since = settlingSince {
            guard
                leaderSince.map({ time - $0 >= Self.settlingMs })
                    ?? (time - since >= Self.maxSettlingMs)
            else { return }
            start = leaderSince == nil ? since : start
            settlingSince = nil
        }
        availability.record(view, during: start..<time, awakeSince: awakeSince)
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
        let gaps = availability.service.gaps(in: window)
        let hasHole = gaps.contains { $0.lowerBound > window.lowerBound && $0.upperBound < end }
        return hasHole ? .incomplete : .done
    }

    package func write(to json: inout JSONWriter, now: Int64) {
        json.member("now", now)
        availability.write(to: &json, end: lastRecord ?? now)
        load.write(to: &json)
        incidents.write(to: &json)
    }
}
