import JSON
import Jute
import Zab

/// When the ensemble had a leader, and what each member did.
///
/// A node notices a failure up to `syncLimit` ticks late. So a failure begins when its member was last
/// heard, and an outage when the leader and a quorum were.
struct Availability: Sendable {
    enum Service: Equatable, Sendable {
        case served
        /// `isCutOff` says that the node has reached no quorum, so the others may have had a leader.
        case outage(isCutOff: Bool)
    }

    enum MemberState: String, Sendable { case leading, following, electing, down, held }

    /// A shorter election only delays writes, and may fall between two views.
    private static let minOutageMs: Int64 = 500
    /// A member that was heard this recently counts as reachable. Polls are a second apart.
    static let recentMs: Int64 = 2_000
    /// The lanes of replaced members stay for an hour, but a peer must not be able to add any number.
    private static let maxLanes: Int = 255

    private(set) var service: Track<Service> = Track()
    private(set) var lanes: [PeerID: Track<MemberState>] = [:]
    private var leader: PeerID?

    /// Records a view for the time since the last one.
    mutating func record(_ view: ClusterView, during period: Period, awakeSince: Int64) {
        recordService(view, during: period)
        for member in view.members {
            guard let state = MemberState(member) else { continue }
            var lane = lanes.removeValue(forKey: member.id) ?? Track()
            if state == .down, lane.spans.last?.value != .down, let age = member.lastContactMs,
                case let heard = max(period.upperBound - age, awakeSince), heard < period.lowerBound
            {
                for span in lane.spans(in: heard..<period.lowerBound) {
                    lane.set(.down, during: span.period)
                }
            }
            lane.set(state, during: period)
            lanes[member.id] = lane
        }
        let horizon = period.upperBound - Timeline.lengthMs
        service.dropSpans(endingBefore: horizon)
        for id in lanes.keys { lanes[id]?.dropSpans(endingBefore: horizon) }
        if lanes.count > view.members.count { lanes = lanes.filter { !$0.value.spans.isEmpty } }
    }

    private mutating func recordService(_ view: ClusterView, during period: Period) {
        defer { leader = view.leader }
        let last = service.spans.last.flatMap {
            $0.period.upperBound == period.lowerBound ? $0 : nil
        }
        let isInOutage = last.map { $0.value != .served } ?? false
        if view.leader != nil {
            let wasShort = isInOutage && last?.period.count ?? 0 < Self.minOutageMs
            let start = wasShort ? last?.period.lowerBound ?? period.lowerBound : period.lowerBound
            return service.set(.served, during: start..<period.upperBound)
        }
        var start = period.lowerBound
        if let last {
            let quorumAge = view.ageOfQuorum(with: leader)
            let leaderAge = view.members.first { $0.id == leader }?.lastContactMs ?? 0
            // Only a leader hears all members all the time. A follower polls the others.
            let isOfPolls = quorumAge <= Self.recentMs && leaderAge > 0
            let heard = period.upperBound - (isOfPolls ? leaderAge : quorumAge)
            start =
                isInOutage ? last.period.lowerBound : min(start, max(heard, last.period.lowerBound))
        }
        let isCutOff =
            last?.value == .outage(isCutOff: true) || view.ageOfQuorum(with: nil) > Self.recentMs
        service.set(.outage(isCutOff: isCutOff), during: start..<period.upperBound)
    }

    /// Forgets the time from `start` on, after the clock was set back.
    mutating func forget(from start: Int64) {
        service.set(nil, during: start..<Int64.max)
        for id in lanes.keys { lanes[id]?.set(nil, during: start..<Int64.max) }
    }

    // MARK: Other members

    /// Takes what another member knows better: the gaps, and outages that only this node has had.
    ///
    /// - Returns: The periods that were taken.
    mutating func take(from account: TimelineAccount, during window: Period) -> [Period] {
        let doubtful = service.spans(in: window).filter { $0.value != .served }
        let taken =
            service.gaps(in: window).flatMap(account.service.spans)
            + doubtful.map(\.period).flatMap(account.service.spans)
            .filter { $0.value == .served && $0.period.count > Self.recentMs }
        for span in taken {
            service.set(span.value, during: span.period)
            for (id, lane) in account.lanes where lanes[id] != nil || lanes.count < Self.maxLanes {
                for piece in lane.spans(in: span.period) {
                    lanes[id, default: Track()].set(piece.value, during: piece.period)
                }
            }
        }
        return taken.map(\.period)
    }

    // MARK: JSON

    /// Neighbouring outages are one, even if different members have seen them.
    var outages: [(period: Period, isCutOff: Bool)] {
        var found: [(period: Period, isCutOff: Bool)] = []
        for span in service.spans {
            guard case .outage(let isCutOff) = span.value else { continue }
            if let last = found.last, last.period.upperBound == span.period.lowerBound {
                found[found.count - 1] =
                    (last.period.lowerBound..<span.period.upperBound, last.isCutOff || isCutOff)
            } else {
                found.append((span.period, isCutOff))
            }
        }
        return found
    }

    /// A leader that was there when the record began has won no election in it.
    var elections: [(time: Int64, leader: PeerID)] {
        lanes.flatMap { id, lane in
            zip(lane.spans, lane.spans.dropFirst()).filter { before, span in
                span.value == .leading && before.period.upperBound == span.period.lowerBound
            }.map { (time: $1.period.lowerBound, leader: id) }
        }.sorted { ($0.time, $0.leader) < ($1.time, $1.leader) }
    }

    /// `end` is the time of the last record.
    func write(to json: inout JSONWriter, end: Int64) {
        json.objects("outages", elements: outages) { json, outage in
            json.member("from", outage.period.lowerBound)
            json.member("to", outage.period.upperBound == end ? nil : outage.period.upperBound)
            json.member("durationMs", outage.period.count)
            json.member("cutOff", outage.isCutOff)
        }
        json.objects("elections", elements: elections) { json, election in
            json.member("time", election.time)
            json.member("leader", election.leader)
        }
        json.objects("lanes", elements: lanes.sorted { $0.key < $1.key }) { json, lane in
            json.member("member", lane.key)
            json.objects("spans", elements: lane.value.spans) { json, span in
                json.member("from", span.period.lowerBound)
                json.member("to", span.period.upperBound)
                json.member("state", span.value.rawValue)
            }
        }
        json.objects("unknown", elements: service.gaps(in: end - Timeline.lengthMs..<end)) {
            json, gap in
            json.member("from", gap.lowerBound)
            json.member("to", gap.upperBound)
        }
    }
}

extension Availability.MemberState {
    /// Nil for a member of which this node has not heard yet.
    fileprivate init?(_ member: ClusterMember) {
        if !member.isUp, member.failure == nil { return nil }
        if !member.isUp || member.isForeign {
            self = .down
        } else if member.alarms.contains(Alarm.held.rawValue) {
            self = .held
        } else if member.role == "looking" || member.phase ?? "broadcast" != "broadcast" {
            self = .electing
        } else {
            self = member.role == "leader" ? .leading : .following
        }
    }
}

extension ClusterView {
    /// How many milliseconds ago this node has last heard a whole quorum, and `leader`.
    fileprivate func ageOfQuorum(with leader: PeerID?) -> Int64 {
        let ages = members.compactMap { member in member.lastContactMs.map { (member.id, $0) } }
        var heard: Set<PeerID> = []
        for (id, age) in ages.sorted(by: { $0.1 < $1.1 }) {
            heard.insert(id)
            let lacksLeader = !heard.contains { $0 == leader } && ages.contains { $0.0 == leader }
            if quorum.isQuorum(heard), !lacksLeader { return age }
        }
        return Timeline.lengthMs
    }
}
