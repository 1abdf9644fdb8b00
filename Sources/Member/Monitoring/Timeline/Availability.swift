import JSON
import Jute
import Zab

/// When the ensemble had a leader, and what each member did.
///
/// A node notices a failure up to `syncLimit` ticks late. So a failure begins when its member was last
/// heard, and an outage when the leader and a quorum were.
struct Availability: Sendable {
    enum Service: TrackValue {
        case served
        /// `isCutOff` says that the node has reached no quorum, so the others may have had a leader.
        case outage(isCutOff: Bool)
        /// An outage that no node has seen, because too few of them were running.
        case blackout

        init(outage json: JSONValue) {
            self =
                json["blackout"] == .bool(true)
                ? .blackout : .outage(isCutOff: json["cutOff"] == .bool(true))
        }

        var isFailure: Bool { self != .served }
    }

    enum MemberState: String, TrackValue {
        case leading, following, electing, down, held

        var isFailure: Bool { self == .down || self == .held }
    }

    /// A shorter election only delays writes, and may fall between two views.
    private static let minOutageMs: Int64 = 500
    /// A member that was heard this recently counts as reachable. Polls are a second apart.
    static let recentMs: Int64 = 2_000
    /// The lanes of replaced members stay for a week, but a peer must not be able to add any number.
    static let maxLanes: Int = 255
    /// The spans of all lanes together, in the file and in an answer for clients.
    private static let maxSpans: (stored: Int, shown: Int) = (10_000, 1_200)
    private static let maxShownElections: Int = 1_000

    private(set) var service: Track<Service> = Track()
    private(set) var lanes: [PeerID: Track<MemberState>] = [:]
    /// They are counted apart from the lanes, because a full lane loses its short spans.
    private var elections: Tally<PeerID> = Tally()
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
                elections.removeAll { $0.detail == member.id && $0.times.lowerBound >= heard }
            }
            // A leader that was there when the record began has won no election in it.
            if state == .leading, let last = lane.spans.last, last.value != .leading,
                last.period.upperBound == period.lowerBound, !period.isEmpty
            {
                elections.add(
                    .init(times: period.lowerBound...period.lowerBound, detail: member.id))
            }
            lane.set(state, during: period)
            lanes[member.id] = lane
        }
        let horizon = period.upperBound - Timeline.lengthMs
        service.dropSpans(endingBefore: horizon)
        elections.dropEntries(before: horizon)
        for id in lanes.keys { lanes[id]?.dropSpans(endingBefore: horizon) }
        if lanes.count > view.members.count { lanes = lanes.filter { !$0.value.spans.isEmpty } }
    }

    private mutating func recordService(_ view: ClusterView, during period: Period) {
        defer { leader = view.leader }
        let last = service.spans.last.flatMap {
            $0.period.upperBound == period.lowerBound && $0.value != .blackout ? $0 : nil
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

    mutating func forget(_ period: Period) {
        service.set(nil, during: period)
        for id in lanes.keys { lanes[id]?.set(nil, during: period) }
        elections.removeAll { period ~= $0.times.upperBound }
    }

    // MARK: Restarts

    /// Begins with the record of an earlier process of this node, which ran until `stop.lowerBound`.
    mutating func restore(from account: TimelineAccount, of own: PeerID, stop: Period) {
        service = account.service
        lanes = account.lanes
        for election in account.elections { elections.add(election) }
        // The file is written soon after each change, so nothing has changed since.
        let rest = min(account.end, stop.lowerBound)..<stop.lowerBound
        if let last = service.spans.last, last.period.upperBound == rest.lowerBound {
            service.set(last.value, during: rest)
        }
        for (id, lane) in lanes where lane.spans.last?.period.upperBound == rest.lowerBound {
            lanes[id]?.set(lane.spans.last?.value, during: rest)
        }
        forget(stop.lowerBound..<Int64.max)
        lanes[own, default: Track()].set(.down, during: stop)
    }

    /// Turns unknown times into outages, if the members that were down then leave no quorum.
    mutating func inferBlackouts(of quorum: QuorumVerifier, before end: Int64) {
        for gap in service.gaps(in: end - Timeline.lengthMs..<end) {
            let stops = lanes.mapValues { $0.spans(in: gap).filter { $0.value == .down } }
            let edges = Set(
                stops.values.joined().flatMap { [$0.period.lowerBound, $0.period.upperBound] }
            )
            .sorted()
            for (from, to) in zip(edges, edges.dropFirst()) {
                let running = Set(quorum.voters).filter { id in
                    stops[id]?.contains { $0.period ~= from } != true
                }
                if !quorum.isQuorum(running) { service.set(.blackout, during: from..<to) }
            }
        }
        // The election that ends a blackout is over before the views of the started nodes count.
        for (before, after) in zip(service.spans, service.spans.dropFirst())
        where before.value == .blackout {
            let gap = before.period.upperBound..<after.period.lowerBound
            guard gap.count <= Timeline.maxSettlingMs + Timeline.settlingMs else { continue }
            let led = gap.upperBound - (after.value == .served ? Timeline.settlingMs : 0)
            service.set(.served, during: gap)
            service.set(.blackout, during: gap.lowerBound..<max(gap.lowerBound, led))
        }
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
        for span in taken { service.set(span.value, during: span.period) }
        let periods = taken.map(\.period)
        // A member records its own stop, so its lane also covers times in which no member ran.
        let unseen =
            service.gaps(in: window) + doubtful.filter { $0.value == .blackout }.map(\.period)
        for (id, lane) in account.lanes where lanes[id] != nil || lanes.count < Self.maxLanes {
            let missing = unseen.flatMap { lanes[id]?.gaps(in: $0) ?? [$0] }
            for piece in (periods + missing).flatMap(lane.spans) {
                lanes[id, default: Track()].set(piece.value, during: piece.period)
            }
        }
        func isTaken(_ election: Tally<PeerID>.Entry) -> Bool {
            periods.contains { $0 ~= election.times.upperBound }
        }
        // At the end of its own outage, this node has taken the others' old leader for a new one.
        let ends = Set(periods.map(\.upperBound))
        elections.removeAll { [lanes] election in
            let time = election.times.upperBound
            return isTaken(election)
                || ends.contains(time)
                    && lanes[election.detail]?.spans(in: time - 1..<time).first?.value == .leading
        }
        for election in account.elections where isTaken(election) { elections.add(election) }
        return periods
    }

    // MARK: JSON

    /// Neighbouring outages are one, even if different members have seen them.
    private var outages: [Track<Service>.Span] {
        service.spans.filter(\.value.isFailure).reduce(into: []) { found, span in
            guard let last = found.last, last.period.upperBound == span.period.lowerBound else {
                return found.append(span)
            }
            let values = [last.value, span.value]
            found[found.count - 1] = .init(
                period: last.period.lowerBound..<span.period.upperBound,
                value: values.contains(.blackout)
                    ? .blackout : .outage(isCutOff: values.contains(.outage(isCutOff: true))))
        }
    }

    /// `end` is the time of the last record.
    func write(to json: inout JSONWriter, _ period: Period, end: Int64, detail: Timeline.Detail) {
        json.objects("outages", elements: outages.filter { $0.period.overlaps(period) }) {
            json, outage in
            json.member("from", outage.period.lowerBound)
            json.member("to", outage.period.upperBound == end ? nil : outage.period.upperBound)
            json.member("durationMs", outage.period.count)
            json.member("cutOff", outage.value == .outage(isCutOff: true))
            if outage.value == .blackout { json.member("blackout", true) }
        }
        var elections = elections.excerpt(period)
        if detail == .reduced { elections.merge(to: Self.maxShownElections) }
        json.objects("elections", elements: elections.entries) { json, election in
            election.writeTimes(to: &json)
            json.member("leader", election.detail)
        }
        let shown = lanes.mapValues { $0.excerpt(period) }.filter { !$0.value.spans.isEmpty }
        let maxSpans = detail == .whole ? Self.maxSpans.stored : Self.maxSpans.shown
        json.objects("lanes", elements: shown.sorted { $0.key < $1.key }) { json, lane in
            var track = lane.value
            track.coarsen(to: maxSpans / shown.count)
            json.member("member", lane.key)
            json.objects("spans", elements: track.spans) { json, span in
                json.member("from", span.period.lowerBound)
                json.member("to", span.period.upperBound)
                json.member("state", span.value.rawValue)
            }
        }
        json.objects("unknown", elements: service.gaps(in: period.clamped(to: .min..<end))) {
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
