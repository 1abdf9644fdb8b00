import JSON
import Text

/// The sentences and cells of `aviary status` that are more than a copy of one field.
enum StatusText {
    /// The first line, without the name of the node that has answered.
    static func summary(of cluster: JSONValue) -> String {
        guard cluster["healthy"] == .bool(true) else {
            if cluster["electing"] == .bool(true) { return "An election has just begun." }
            let isFollowed = cluster[all: "members"].contains {
                $0["role"]?.string == "follower" && $0["phase"]?.string == "broadcast"
            }
            return isFollowed ? "This node has no leader." : "There is no leader."
        }
        let tolerance = cluster["failureTolerance"]?.integer ?? 0
        let failures =
            tolerance == 0
            ? "if a node fails, writes stop" : "\(counted(Int(tolerance), "node")) may fail"
        return "Node \(cluster[cell: "leader"]) leads; \(failures)."
    }

    /// A member's role, and what keeps it from serving.
    static func role(of member: JSONValue) -> String {
        if member[all: "alarms"].contains(where: { $0.string == "held" }) { return "held" }
        let isForeign = member["foreign"] == .bool(true)
        if member[cell: "role"] == "looking" { return isForeign ? "foreign" : "electing" }
        let role = isForeign ? "foreign" : member[cell: "role"]
        if let phase = member["phase"]?.string, phase != "broadcast" { return "\(role) (\(phase))" }
        return member["behind"] == .bool(true) ? "\(role) (behind)" : role
    }

    /// The requests that have succeeded, and beside them those that have failed.
    static func rate(_ answered: JSONValue?, failed: JSONValue?) -> String {
        guard let answered = answered?.integer else { return "-" }
        guard let failed = failed?.integer, failed > 0, answered >= 0 else { return "\(answered)" }
        return "\(max(0, answered - failed)) (\(failed) failed)"
    }

    /// What the timeline of a day has: outages and elections, and people's latest changes.
    static func past(of timeline: JSONValue, clock: (Int64) -> String) -> [String] {
        let hourAgo = (timeline["now"]?.integer ?? 0) - 3_600_000
        let hour = troubles(in: timeline, since: hourAgo, clock: clock)
        let day = troubles(in: timeline, since: .min, clock: clock)
        let names = ["message": "write with a message", "members": "change of the members"]
        // These can be frequent, so only the last of each is listed.
        let routine: Set<String> = ["apply", "message", "members"]
        var seen: Set<String> = []
        let changes = timeline[all: "changes"].reversed().filter {
            !routine.contains($0[cell: "kind"]) || seen.insert($0[cell: "kind"]).inserted
        }
        .prefix(5).map { change in
            let kind = change[cell: "kind"]
            return
                "\(names[kind] ?? kind) at \(clock(change["time"]?.integer ?? 0)) (\(change[cell: "zxid"]))"
        }
        return [
            hour.map { "In the last hour: \($0)." },
            day == hour ? nil : day.map { "In the last day: \($0)." },
            changes.isEmpty ? nil : "Latest changes: \(changes.joined(separator: ", ")).",
        ].compactMap(\.self)
    }

    /// Nil if there were no outages and no elections.
    private static func troubles(in timeline: JSONValue, since: Int64, clock: (Int64) -> String)
        -> String?
    {
        let outages = timeline[all: "outages"].filter { $0["to"]?.integer ?? .max >= since }
        let elections = timeline[all: "elections"].filter { $0["time"]?.integer ?? .max >= since }
            .reduce(0) { $0 + Int(Int32(clamping: $1["count"]?.integer ?? 1)) }
        var parts: [String] = []
        let lengths = outages.map { (outage: $0, milliseconds: $0["durationMs"]?.integer ?? 0) }
        if let (outage, milliseconds) = lengths.max(by: { $0.milliseconds < $1.milliseconds }) {
            let hasUnknownStart = timeline[all: "unknown"].contains { $0["to"] == outage["from"] }
            let bound = outage["blackout"] != nil ? "up to " : hasUnknownStart ? "at least " : ""
            let length =
                "\(bound)\(max(1, (milliseconds / 500 + 1) / 2)) s"
            let start = clock(outage["from"]?.integer ?? 0)
            let details =
                outage["to"] == .null
                ? "\(length) so far, from \(start)" : "\(length), from \(start)"
            parts.append(
                "\(counted(outages.count, "outage")) (\(outages.count > 1 ? "the longest " : "")\(details))"
            )
        }
        if elections > 0 { parts.append(counted(elections, "election")) }
        return parts.isEmpty ? nil : parts.joined(separator: ", ")
    }

    /// The advice and the notices. Problems with one remedy stand together, above that remedy.
    static func advice(of cluster: JSONValue) -> [String] {
        let all =
            cluster[all: "advice"].map { (label: $0[cell: "severity"].uppercased(), json: $0) }
            + cluster[all: "notices"].map { (label: "NOTICE", json: $0) }
        var groups: [(problems: [String], action: String)] = []
        for (label, advice) in all {
            let problem = "\(label): \(advice[cell: "problem"])"
            if let index = groups.firstIndex(where: { $0.action == advice[cell: "action"] }) {
                groups[index].problems.append(problem)
            } else {
                groups.append(([problem], advice[cell: "action"]))
            }
        }
        return groups.flatMap { [""] + $0.problems + ["  What to do: \($0.action)"] }
    }

    private static func counted(_ count: Int, _ noun: String) -> String {
        "\(count) \(noun)\(count == 1 ? "" : "s")"
    }
}
