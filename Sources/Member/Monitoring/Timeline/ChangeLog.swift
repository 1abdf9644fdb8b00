import JSON
import Jute

/// The marks of people's changes. Each kind has room of its own, so a frequent one hides no other.
struct ChangeLog: Sendable {
    /// An answer has at most about this many marks of each kind.
    private static let maxShown: Int64 = 200

    private var kinds: [ChangeMark.Kind: Tally<Zxid>] = [:]

    mutating func add(_ mark: ChangeMark) {
        guard Int64.plausible ~= mark.time else { return }
        kinds[mark.kind, default: Tally()].add(
            .init(times: mark.time...mark.time, detail: mark.zxid))
    }

    mutating func dropMarks(before time: Int64) {
        for kind in kinds.keys { kinds[kind]?.dropEntries(before: time) }
    }

    /// All members have the same time for a transaction, so the clocks' difference does not apply.
    mutating func take(from account: TimelineAccount) {
        for json in account.changes {
            guard let kind = json["kind"]?.text.flatMap(ChangeMark.Kind.init),
                let zxid = json["zxid"]?.text.flatMap({ Zxid(parsing: $0) }),
                let entry = TimelineAccount.entry(json, detail: zxid, offset: 0)
            else { continue }
            kinds[kind, default: Tally()].add(entry)
        }
    }

    func write(to json: inout JSONWriter, _ period: Period, detail: Timeline.Detail) {
        let all = ChangeMark.Kind.allCases.flatMap { kind in
            var tally = kinds[kind]?.excerpt(period) ?? Tally()
            if detail == .reduced, tally.entries.count > Self.maxShown,
                let first = tally.entries.first, let last = tally.entries.last
            {
                let length = last.times.upperBound - first.times.upperBound
                tally.merge(intervalMs: length / Self.maxShown + 1)
            }
            return tally.entries.map { (kind: kind, entry: $0) }
        }
        let sorted = all.sorted {
            ($0.entry.times.upperBound, $0.entry.detail) < (
                $1.entry.times.upperBound, $1.entry.detail
            )
        }
        json.objects("changes", elements: sorted) { json, change in
            change.entry.writeTimes(to: &json)
            json.member("kind", change.kind.rawValue)
            json.member("zxid", change.entry.detail)
        }
    }
}
