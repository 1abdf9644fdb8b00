import JSON
import Jute
import Testing
import Zab

@testable import Monitoring

/// One node of three, which gets a view four times a second.
struct Watcher {
    static let start: Int64 = 10_000_000

    let id: PeerID
    var timeline: Timeline
    var now = start

    init(_ id: PeerID, from second: Int64 = 0) {
        self.id = id
        timeline = Timeline(of: id)
        now += second * 1_000
    }

    /// Sees these roles until a second. `silent` has the second in which members were last heard.
    mutating func see(
        _ roles: String, until second: Int64, silent: [PeerID: Int64] = [:], failedWrites: Int64 = 0
    ) {
        while now < Self.start + second * 1_000 {
            now += 250
            let members = roles.split(separator: " ").enumerated().map { index, role in
                var member = ClusterMember(id: PeerID(index + 1), isVoter: true)
                member.role = role == "held" ? "looking" : String(role)
                member.alarms = role == "held" ? ["held"] : []
                member.isUp = role != "down"
                member.failure = member.isUp ? nil : .gone
                member.lastContactMs = silent[member.id].map { now - Self.start - $0 * 1_000 } ?? 0
                member.traffic = member.id == id ? RequestRates() : nil
                member.traffic?.failedWritesPerSecond = failedWrites
                return member
            }
            let view = ClusterView(
                epoch: 1, leader: members.first { $0.role == "leader" }?.id, zxid: .zero,
                members: members, quorum: .majority(voters: [1, 2, 3]), alarms: [],
                recovery: NodeHealth(state: .healthy))
            timeline.record(view, at: now)
        }
    }

    var json: JSONValue {
        get throws { try JSONParser.parse(JSONWriter.object { timeline.write(to: &$0, now: now) }) }
    }

    /// What the file and another member get.
    var whole: JSONValue {
        get throws { try JSONParser.parse(bytes(since: 0, .whole)) }
    }

    func bytes(since: Int64, _ detail: Timeline.Detail) -> [UInt8] {
        JSONWriter.object { timeline.write(to: &$0, now: now, since: since, detail: detail) }
    }

    /// Begins a new process with the file that this one would write now.
    mutating func restart(at second: Int64, lastWrite: Int64? = nil) throws {
        let file = try whole
        now = Self.start + second * 1_000
        timeline = try #require(
            Timeline(
                saved: file, of: id, lastWrite: lastWrite.map { Self.start + $0 * 1_000 },
                startedAt: now))
    }

    @discardableResult
    mutating func ask(_ other: Watcher) throws -> Timeline.MergeResult {
        #expect(timeline.isDueToAsk(at: now))
        timeline.noteAsked(at: now)
        return try timeline.merge(other.json, at: now)
    }

    private func second(_ time: JSONValue?) -> String {
        time?.integer.map { "\(max(0, $0 - Self.start) / 1_000)" } ?? ""
    }

    func periods(_ list: StaticString) throws -> [String] {
        try (json[list]?.array ?? []).map { "\(second($0["from"]))-\(second($0["to"]))" }
    }

    func lane(_ id: Int) throws -> String {
        try (json["lanes"]?.array?[id - 1]["spans"]?.array ?? []).map {
            "\(second($0["from"])) \($0["state"]?.text ?? "")"
        }.joined(separator: ", ")
    }

    var texts: [String] {
        get throws { try (json["incidents"]?.array ?? []).compactMap { $0["text"]?.text } }
    }

    var leaders: [Int64] {
        get throws { try (json["elections"]?.array ?? []).compactMap { $0["leader"]?.integer } }
    }
}
