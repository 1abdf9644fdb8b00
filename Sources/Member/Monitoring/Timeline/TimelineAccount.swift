import JSON
import Jute

/// The timeline of another member, or that of this node's file, with its times by this node's clock.
struct TimelineAccount {
    private(set) var service: Track<Availability.Service> = Track()
    private(set) var lanes: [PeerID: Track<Availability.MemberState>] = [:]
    private(set) var elections: [Tally<PeerID>.Entry] = []
    let samples: [JSONValue]
    let incidents: [JSONValue]
    let changes: [JSONValue]
    /// When the account was written, and when its record ends.
    let now: Int64
    let end: Int64
    /// By how much the member's clock is behind.
    private let offset: Int64

    /// A smaller difference of the clocks may be the time that the answer has taken.
    private static let minOffsetMs: Int64 = 1_000

    /// Nil for a refusal. `receivedAt` is nil for the file.
    init?(_ json: JSONValue, receivedAt: Int64?) {
        guard let theirs = json["now"]?.figure, let from = json["from"]?.figure else { return nil }
        let difference = (receivedAt ?? theirs) - theirs
        let offset = abs(difference) < Self.minOffsetMs ? 0 : difference
        self.offset = offset
        now = theirs + offset
        samples = json["samples"]?.array ?? []
        incidents = json["incidents"]?.array ?? []
        changes = json["changes"]?.array ?? []
        // The member's record ends a moment before its answer.
        let spans = (json["lanes"]?.array ?? []).compactMap { $0["spans"]?.array?.last }
        let ends = (spans + (json["unknown"]?.array ?? []).suffix(1)).compactMap {
            $0["to"]?.figure
        }
        let end = min(theirs, ends.max() ?? 0) + offset
        self.end = end
        func periods(_ list: JSONValue?) -> [(period: Period, json: JSONValue)] {
            (list?.array ?? []).suffix(Track<Availability.Service>.maxSpans).compactMap { each in
                let to = min(time(each["to"]) ?? end, end)
                guard let from = time(each["from"]), from < to else { return nil }
                return (from..<to, each)
            }
        }
        var service = Track<Availability.Service>()
        service.set(.served, during: min(end, from + offset)..<end)
        for (period, _) in periods(json["unknown"]) { service.set(nil, during: period) }
        for (period, outage) in periods(json["outages"]) {
            service.set(Availability.Service(outage: outage), during: period)
        }
        var lanes: [PeerID: Track<Availability.MemberState>] = [:]
        for lane in (json["lanes"]?.array ?? []).prefix(Availability.maxLanes) {
            guard let id = lane["member"]?.integer else { continue }
            for (period, span) in periods(lane["spans"]) {
                let state = span["state"]?.text.flatMap(Availability.MemberState.init(rawValue:))
                lanes[id, default: Track()].set(state, during: period)
            }
        }
        self.service = service
        self.lanes = lanes
        elections = (json["elections"]?.array ?? []).compactMap { election in
            election["leader"]?.integer.flatMap { Self.entry(election, detail: $0, offset: offset) }
        }
    }

    /// A time of the answer by this node's clock; nil for anything else.
    func time(_ value: JSONValue?) -> Int64? { Self.time(value, offset: offset) }

    private static func time(_ value: JSONValue?, offset: Int64) -> Int64? {
        value?.figure.map { $0 + offset }
    }

    /// Reads what `Tally.Entry.writeTimes` has written.
    static func entry<Detail>(_ json: JSONValue, detail: Detail, offset: Int64) -> Tally<Detail>
        .Entry?
    {
        guard let last = time(json["time"], offset: offset) else { return nil }
        let count = max(1, Int64(Int32(clamping: json["count"]?.figure ?? 1)))
        let first = count > 1 ? time(json["firstTime"], offset: offset) ?? last : last
        return .init(times: min(first, last)...last, count: count, detail: detail)
    }
}
