import JSON
import Jute

/// The last incidents of the ensemble in words, sorted by the time at which they happened. A failure is
/// often noticed after its effects, so it gets the time at which its member was last heard.
struct IncidentLog: Sendable {
    private enum Kind: String { case election, failure, repair, alarm, members }

    private struct Incident: Equatable {
        let kind: Kind
        let member: PeerID?
        let text: String
    }

    private typealias Entry = (time: Int64, incident: Incident)

    private static let maxIncidents: (stored: Int, shown: Int) = (2_000, 200)
    /// Another member notices a return at most this much later than the node itself.
    private static let maxDelayOfReturnMs: Int64 = 10_000
    private static let maxTextLength: Int = 200

    private let own: PeerID
    private var entries: [Entry] = []
    private var last: ClusterView?
    /// Stays known while a member is down.
    private var processes: [PeerID: ProcessUsage] = [:]

    /// Grows with each change.
    private(set) var version: Int = 0

    init(of own: PeerID) { self.own = own }

    /// Begins with the record of an earlier process of this node.
    mutating func restore(from account: TimelineAccount, startedAt: Int64) {
        take(from: account, during: [0..<startedAt])
        add(Self.return(of: own), at: startedAt)
    }

    private static func `return`(of member: PeerID) -> Incident {
        Incident(kind: .repair, member: member, text: "Node \(member) is back.")
    }

    mutating func record(_ view: ClusterView, at time: Int64, awakeSince: Int64) {
        for member in view.members {
            for incident in incidents(of: member) {
                let age = incident.kind == .failure ? member.lastContactMs ?? 0 : 0
                add(incident, at: max(time - age, awakeSince))
            }
            processes[member.id] = member.process ?? processes[member.id]
        }
        for incident in last.map({ Self.changesOfMembers(from: $0, to: view) }) ?? [] {
            add(incident, at: time)
        }
        if let leader = view.leader, leader != last?.leader || view.epoch != last?.epoch {
            add(Incident(kind: .election, member: leader, text: "Node \(leader) leads."), at: time)
        } else if view.leader == nil, last?.leader != nil {
            add(Incident(kind: .failure, member: nil, text: "There is no leader."), at: time)
        }
        last = view
        entries.removeFirst(entries.prefix { $0.time < time - Timeline.lengthMs }.count)
    }

    private static func changesOfMembers(from old: ClusterView, to new: ClusterView) -> [Incident] {
        func votes(_ view: ClusterView) -> [PeerID: Bool] {
            Dictionary(view.members.filter { !$0.isRemoved }.map { ($0.id, $0.isVoter) }) { $1 }
        }
        let (before, after) = (votes(old), votes(new))
        // A node that has just joined learns of all the others at once.
        guard before != after, old.isHealthy || before.count > 1 else { return [] }
        return Set(before.keys).union(after.keys).sorted().compactMap { id in
            let text: String? =
                switch (before[id], after[id]) {
                case (nil, _): "has joined"
                case (_, nil): "was removed"
                case (false, true): "has become a voter"
                case (true, false): "has become an observer"
                default: nil
                }
            return text.map { Incident(kind: .members, member: id, text: "Node \(id) \($0).") }
        }
    }

    private mutating func add(_ incident: Incident, at time: Int64) {
        // A node may learn of a leader a moment before it learns of its epoch.
        if let newest = entries.last, newest.incident == incident, time - newest.time <= 2_000 {
            return
        }
        version += 1
        if incident.kind == .failure { dropEcho(ofLeader: incident.member, failedAt: time) }
        // Nothing that was said of a member can have happened after its failure.
        let earlier = entries.lastIndex {
            $0.time <= time || $0.incident.member == incident.member && $0.time - time < 2_000
        }
        let place = earlier.map { $0 + 1 } ?? 0
        entries.insert((max(time, earlier.map { entries[$0].time } ?? time), incident), at: place)
        entries = Self.thinned(exchange(&entries, with: []), to: Self.maxIncidents.stored)
    }

    /// The last report of a dead leader can make it look like the winner of the next election.
    private mutating func dropEcho(ofLeader member: PeerID?, failedAt time: Int64) {
        let elections = entries.indices.reversed().lazy.filter { [entries] in
            entries[$0].incident.kind == .election
        }
        let newest = Array(elections.prefix { [entries] in entries[$0].time >= time })
        let leaders = elections.prefix(newest.count + 1).map { [entries] in
            entries[$0].incident.member
        }
        let echoes = zip(newest, zip(leaders, leaders.dropFirst())).filter {
            $1 == (member, member)
        }
        for (index, _) in echoes { entries.remove(at: index) }
    }

    /// Drops the oldest incidents of the most frequent kind, so that it pushes out no other kind.
    private static func thinned(_ entries: [Entry], to count: Int) -> [Entry] {
        guard entries.count > count else { return entries }
        var kept = Dictionary(entries.map { ($0.incident.kind, 1) }, uniquingKeysWith: +)
        for _ in count..<entries.count {
            let most = kept.max { ($0.value, $0.key.rawValue) < ($1.value, $1.key.rawValue) }
            if let most { kept[most.key] = most.value - 1 }
        }
        let newestFirst = entries.reversed().filter { entry in
            kept[entry.incident.kind, default: 0] -= 1
            return kept[entry.incident.kind, default: 0] >= 0
        }
        return newestFirst.reversed()
    }

    /// Whether the last word about a member's presence is a failure. It may be from before a restart.
    private func hasFailed(_ member: PeerID) -> Bool {
        let newest = entries.last {
            $0.incident.member == member
                && ($0.incident.kind == .failure || $0.incident == Self.return(of: member))
        }
        return newest?.incident.kind == .failure
    }

    private func incidents(of member: ClusterMember) -> [Incident] {
        guard let before = last?.members.first(where: { $0.id == member.id }) else { return [] }
        let name = "Node \(member.id)"
        var found: [(kind: Kind, text: String)] = []
        if before.isUp, !member.isUp {
            found.append((.failure, text(ofFailed: member)))
        } else if member.isUp, !before.isUp, before.lastContactMs != nil || hasFailed(member.id) {
            found.append((.repair, Self.return(of: member.id).text))
        }
        if let now = member.process, let known = processes[member.id],
            now.statesReceived > (now.uptimeMs < known.uptimeMs ? 0 : known.statesReceived)
        {
            found.append((.repair, "\(name) has got the leader's whole state."))
        }
        for alarm in member.alarms where !before.alarms.contains(alarm) {
            found.append((.alarm, "\(name) raises the alarm \(alarm)."))
        }
        for alarm in before.alarms where !member.alarms.contains(alarm) && member.disk != nil {
            found.append((.repair, "\(name) no longer has the alarm \(alarm)."))
        }
        return found.map { Incident(kind: $0.kind, member: member.id, text: $0.text) }
    }

    private func text(ofFailed member: ClusterMember) -> String {
        switch member.failure {
        case .gone: "Node \(member.id) has stopped."
        case .silent, nil: "Node \(member.id) no longer answers."
        case .cut, .oneWay: "Node \(own) can no longer reach node \(member.id)."
        }
    }

    /// Takes another member's incidents of some periods, in place of its own.
    mutating func take(from account: TimelineAccount, during periods: [Period]) {
        func isTaken(_ time: Int64) -> Bool { periods.contains { $0 ~= time } }
        let ownReturn = Self.return(of: own)
        // This node's own failure is dated just before the time that it has missed, and its return just
        // after.
        func isWanted(_ entry: Entry) -> Bool {
            let (time, incident) = entry
            if incident == ownReturn {
                let near = time - Self.maxDelayOfReturnMs..<time + 1
                return periods.contains { $0.overlaps(near) }
                    && !entries.contains { $0.incident == ownReturn && near ~= $0.time }
            }
            return isTaken(time)
                || incident.member == own && incident.kind == .failure
                    && periods.contains {
                        $0.lowerBound - Availability.recentMs..<$0.lowerBound ~= time
                    }
                    && !entries.contains { $0.time == time && $0.incident.member == own }
        }
        let theirs = account.incidents.suffix(Self.maxIncidents.stored).compactMap {
            json -> Entry? in
            guard let time = account.time(json["time"]),
                let kind = json["kind"]?.text.flatMap(Kind.init), let text = json["text"]?.text,
                text.utf8.count <= Self.maxTextLength
            else { return nil }
            return (time, Incident(kind: kind, member: json["member"]?.integer, text: text))
        }
        let wanted = theirs.filter(isWanted)
        // A change of the members is certain, even if the other one has noticed it at another time.
        let kept = entries.filter { time, incident in
            !isTaken(time) || incident == ownReturn
                || incident.kind == .members && !wanted.contains { $0.incident == incident }
        }
        let all =
            kept
            + wanted.filter { time, incident in
                !kept.contains {
                    abs($0.time - time) <= Availability.recentMs && $0.incident == incident
                }
            }
        entries = Self.thinned(all.sorted { $0.time < $1.time }, to: Self.maxIncidents.stored)
        version += 1
    }

    func write(to json: inout JSONWriter, _ period: Period, detail: Timeline.Detail) {
        let shown = Self.thinned(
            entries.filter { period ~= $0.time },
            to: detail == .whole ? Self.maxIncidents.stored : Self.maxIncidents.shown)
        json.objects("incidents", elements: shown) { json, entry in
            json.member("time", entry.time)
            json.member("kind", entry.incident.kind.rawValue)
            json.member("member", entry.incident.member)
            json.member("text", entry.incident.text)
        }
    }
}
