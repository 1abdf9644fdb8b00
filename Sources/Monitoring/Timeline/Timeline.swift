package import JSON
import Jute

/// The last hour of the ensemble's load, and its last incidents, as this node has seen them.
package struct Timeline: Sendable {
    /// The views of one interval. Rates are summed, and the rest is the highest value.
    private struct Sample {
        let time: Int64
        var views: Int64 = 0
        var reads: Int64 = 0
        var writes: Int64 = 0
        var waiting: Int64 = 0
        var sessions: Int = 0
        var p50Us: Int64?
        var p99Us: Int64?
        var diskPercent: Int64?

        mutating func add(_ view: ClusterView) {
            let traffic = view.members.compactMap(\.traffic)
            // Other members have sent these numbers, so they must not be able to overflow.
            func sum(_ figure: (RequestRates) -> Int64) -> Int64 {
                traffic.reduce(0) { $0 + Int64(UInt32(clamping: figure($1))) }
            }
            views += 1
            reads += sum(\.readsPerSecond)
            writes += sum(\.writesPerSecond)
            waiting = max(waiting, sum(\.waiting))
            sessions = max(sessions, view.sessions)
            p50Us = (traffic.map(\.p50Us) + [p50Us]).compactMap(\.self).max()
            p99Us = (traffic.map(\.p99Us) + [p99Us]).compactMap(\.self).max()
            for disk in view.members.compactMap(\.disk)
            where disk.freeBytes >= 0 && disk.totalBytes >= 100 {
                diskPercent = max(diskPercent ?? 0, 100 - disk.freeBytes / (disk.totalBytes / 100))
            }
        }
    }

    private enum Kind: String { case election, failure, repair, alarm }
    private typealias Incident = (kind: Kind, member: PeerID?, text: String)

    private static let intervalMs: Int64 = 5_000
    private var samples: [Sample] = []
    private var incidents: [(time: Int64, incident: Incident)] = []
    private var last: ClusterView?
    /// Stays known while a member is down.
    private var processes: [PeerID: ProcessUsage] = [:]

    package init() {}

    package mutating func record(_ view: ClusterView, at time: Int64) {
        let start = time - time % Self.intervalMs
        if samples.last?.time != start {
            // The clock may have been set back.
            samples.removeAll { $0.time >= start || $0.time <= start - 3_600_000 }
            samples.append(Sample(time: start))
        }
        samples[samples.count - 1].add(view)
        var found = view.members.flatMap { incidents(of: $0) }
        if let leader = view.leader, leader != last?.leader || view.epoch != last?.epoch {
            found.append((.election, leader, "Node \(leader) leads."))
        } else if view.leader == nil, last?.leader != nil {
            found.append((.failure, nil, "There is no leader."))
        }
        // A node may learn of a leader a moment before it learns of its epoch.
        for incident in found
        where incidents.last.map({ $0.incident != incident || time - $0.time > 2_000 }) ?? true {
            incidents = incidents.suffix(199) + [(time, incident)]
        }
        for member in view.members { processes[member.id] = member.process ?? processes[member.id] }
        last = view
    }

    private func incidents(of member: ClusterMember) -> [Incident] {
        guard let before = last?.members.first(where: { $0.id == member.id }) else { return [] }
        let (id, name) = (member.id, "Node \(member.id)")
        var found: [Incident] = []
        if before.isUp, !member.isUp {
            found.append(
                (
                    .failure, id,
                    "\(name) is not heard\(member.failure.map { " (\($0.rawValue))" } ?? "")."
                ))
        } else if member.isUp, !before.isUp, before.lastContactMs != nil {
            found.append((.repair, id, "\(name) is back."))
        }
        if let now = member.process, let known = processes[id],
            now.statesReceived > (now.uptimeMs < known.uptimeMs ? 0 : known.statesReceived)
        {
            found.append((.repair, id, "\(name) has got the leader's whole state."))
        }
        for alarm in member.alarms where !before.alarms.contains(alarm) {
            found.append((.alarm, id, "\(name) raises the alarm \(alarm)."))
        }
        for alarm in before.alarms where !member.alarms.contains(alarm) && member.disk != nil {
            found.append((.repair, id, "\(name) no longer has the alarm \(alarm)."))
        }
        return found
    }

    package func write(to json: inout JSONWriter) {
        json.objects("samples", elements: samples) { json, sample in
            json.member("time", sample.time)
            json.member("readsPerSecond", (sample.reads + sample.views - 1) / sample.views)
            json.member("writesPerSecond", (sample.writes + sample.views - 1) / sample.views)
            json.member("p50Us", sample.p50Us)
            json.member("p99Us", sample.p99Us)
            json.member("waiting", sample.waiting)
            json.member("sessions", sample.sessions)
            json.member("diskPercent", sample.diskPercent)
        }
        json.objects("incidents", elements: incidents) { json, entry in
            json.member("time", entry.time)
            json.member("kind", entry.incident.kind.rawValue)
            json.member("member", entry.incident.member)
            json.member("text", entry.incident.text)
        }
    }
}
