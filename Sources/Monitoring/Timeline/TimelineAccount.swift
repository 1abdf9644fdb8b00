import JSON
import Jute

/// The timeline of another member, with its times by this node's clock.
struct TimelineAccount {
    private(set) var service: Track<Availability.Service> = Track()
    private(set) var lanes: [PeerID: Track<Availability.MemberState>] = [:]
    let samples: [JSONValue]
    let incidents: [JSONValue]
    /// By how much the member's clock is behind.
    private let offset: Int64

    /// No clock shows a later time, and no sum of two such times overflows.
    private static let maxTime: Int64 = 1 << 50
    /// A smaller difference of the clocks may be the time that the answer has taken.
    private static let minOffsetMs: Int64 = 1_000

    /// Nil for a refusal.
    init?(_ json: JSONValue, receivedAt now: Int64) {
        guard let theirs = json["now"]?.integer, (0...Self.maxTime).contains(theirs) else {
            return nil
        }
        offset = abs(now - theirs) < Self.minOffsetMs ? 0 : now - theirs
        samples = json["samples"]?.array ?? []
        incidents = json["incidents"]?.array ?? []
        // The member's record ends a moment before its answer.
        let spans = (json["lanes"]?.array ?? []).compactMap { $0["spans"]?.array?.last }
        let ends = (spans + (json["unknown"]?.array ?? []).suffix(1)).compactMap {
            $0["to"]?.integer
        }
        let end = min(theirs, max(0, ends.max() ?? 0)) + offset
        func periods(_ list: JSONValue?) -> [(period: Period, json: JSONValue)] {
            (list?.array ?? []).suffix(Track<Bool>.maxSpans).compactMap { each in
                let to = time(each["to"]) ?? end
                guard let from = time(each["from"]), from < to else { return nil }
                return (from..<to, each)
            }
        }
        var service = Track<Availability.Service>()
        service.set(.served, during: end - Timeline.lengthMs..<end)
        for (period, outage) in periods(json["outages"]) {
            service.set(.outage(isCutOff: outage["cutOff"] == .bool(true)), during: period)
        }
        for (period, _) in periods(json["unknown"]) {
            service.set(nil, during: period)
        }
        var lanes: [PeerID: Track<Availability.MemberState>] = [:]
        for lane in (json["lanes"]?.array ?? []).prefix(255) {
            guard let id = lane["member"]?.integer else { continue }
            for (period, span) in periods(lane["spans"]) {
                let state = span["state"]?.text.flatMap(Availability.MemberState.init(rawValue:))
                lanes[id, default: Track()].set(state, during: period)
            }
        }
        self.service = service
        self.lanes = lanes
    }

    /// A time of the answer by this node's clock; nil for anything else.
    func time(_ value: JSONValue?) -> Int64? {
        value?.integer.flatMap { (0...Self.maxTime).contains($0) ? $0 + offset : nil }
    }
}
