import JSON
import Jute

/// The last incidents of the ensemble in words, sorted by the time at which they happened. A failure is
/// often noticed after its effects, so it gets the time at which its member was last heard.
struct IncidentLog: Sendable {
    private enum Kind: String { case election, failure, repair, alarm }

    private struct Incident: Equatable {
        let kind: Kind
        let member: PeerID?
        let text: String
    }

    private static let maxIncidents: Int = 200
    private static let maxTextLength: Int = 200

    private let own: PeerID
    private var entries: [(time: Int64, incident: Incident)] = []
    private var last: ClusterView?
    /// Stays known while a member is down.
    private var processes: [PeerID: ProcessUsage] = [:]

    init(of own: PeerID) { self.own = own }

    mutating func record(_ view: ClusterView, at time: Int64, awakeSince: Int64) {
        for member in view.members {
            for incident in incidents(of: member) {
                let age = incident.kind == .failure ? member.lastContactMs ?? 0 : 0
                add(incident, at: max(time - age, awakeSince))
            }
            processes[member.id] = member.process ?? processes[member.id]
        }
        if let leader = view.leader, leader != last?.leader || view.epoch != last?.epoch {
            add(Incident(kind: .election, member: leader, text: "Node \(leader) leads."), at: time)
        } else if view.leader == nil, last?.leader != nil {
            add(Incident(kind: .failure, member: nil, text: "There is no leader."), at: time)
        }
        last = view
    }

    private mutating func add(_ incident: Incident, at time: Int64) {
        // A node may learn of a leader a moment before it learns of its epoch.
        if let newest = entries.last, newest.incident == incident, time - newest.time <= 2_000 {
            return
        }
        // Nothing that was said of a member can have happened after its failure.
        let earlier = entries.lastIndex {
            $0.time <= time || $0.incident.member == incident.member && $0.time - time < 2_000
        }
        let place = earlier.map { $0 + 1 } ?? 0
        entries.insert((max(time, earlier.map { entries[$0].time } ?? time), incident), at: place)
        entries.removeFirst(max(0, entries.count - Self.maxIncidents))
    }

    private func incidents(of member: ClusterMember) -> [Incident] {
        guard let before = last?.members.first(where: { $0.id == member.id }) else { return [] }
        let name = "Node \(member.id)"
        var found: [(kind: Kind, text: String)] = []
        if before.isUp, !member.isUp {
            found.append((.failure, text(ofFailed: member)))
        } else if member.isUp, !before.isUp, before.lastContactMs != nil {
            found.append((.repair, "\(name) is back."))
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
        // This node's own failure is dated at the last contact, just before the time that it has missed.
        func isOwnFailure(_ json: JSONValue, at time: Int64) -> Bool {
            json["member"]?.integer == own && json["kind"]?.text == Kind.failure.rawValue
                && periods.contains {
                    ($0.lowerBound - Availability.recentMs..<$0.lowerBound) ~= time
                }
                && !entries.contains { $0.time == time && $0.incident.member == own }
        }
        let theirs = account.incidents.suffix(Self.maxIncidents).compactMap {
            json -> (time: Int64, incident: Incident)? in
            guard let time = account.time(json["time"]),
                isTaken(time) || isOwnFailure(json, at: time),
                let kind = json["kind"]?.text.flatMap(Kind.init), let text = json["text"]?.text,
                text.utf8.count <= Self.maxTextLength
            else { return nil }
            return (time, Incident(kind: kind, member: json["member"]?.integer, text: text))
        }
        let all = (entries.filter { !isTaken($0.time) } + theirs).sorted { $0.time < $1.time }
        entries = all.suffix(Self.maxIncidents)
    }

    func write(to json: inout JSONWriter) {
        json.objects("incidents", elements: entries) { json, entry in
            json.member("time", entry.time)
            json.member("kind", entry.incident.kind.rawValue)
            json.member("member", entry.incident.member)
            json.member("text", entry.incident.text)
        }
    }
}
