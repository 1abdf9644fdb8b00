import Basics
import JSON

/// Events of one kind, sorted by time. If they are too many, neighbours merge, and their number stays.
struct Tally<Detail: Equatable & Sendable>: Sendable {
    struct Entry: Equatable, Sendable {
        /// The times of the first and the last event.
        var times: ClosedRange<Int64>
        var count: Int64 = 1
        /// That of the last event.
        var detail: Detail

        func writeTimes(to json: inout JSONWriter) {
            json.member("time", times.upperBound)
            guard count > 1 else { return }
            json.member("firstTime", times.lowerBound)
            json.member("count", count)
        }
    }

    static var maxEntries: Int { 2_000 }

    private(set) var entries: [Entry] = []

    /// Ignores an entry that is already here, alone or as a part of a merged one.
    mutating func add(_ entry: Entry) {
        let place = entries.partitionIndex { $0.times.upperBound > entry.times.upperBound }
        let earlier = entries[..<place].reversed().prefix {
            $0.times.upperBound >= entry.times.lowerBound
        }
        // Several events can have the same millisecond.
        let isKnown =
            earlier.contains { $0.detail == entry.detail || $0.count > 1 || entry.count > 1 }
            || entries[place...].first?.times.overlaps(entry.times) == true
        if isKnown { return }
        entries.insert(entry, at: place)
        if entries.count > Self.maxEntries { merge(to: Self.maxEntries * 3 / 4) }
    }

    /// Merges the neighbours that are closest for their age. So an event that stands alone stays alone.
    mutating func merge(to count: Int) {
        guard entries.count > count, let newest = entries.last?.times.upperBound else { return }
        let costs = zip(entries, entries.dropFirst()).map { first, second in
            Double(second.times.upperBound - first.times.lowerBound)
                / Double(newest - first.times.lowerBound + 1).squareRoot()
        }
        // Each entry merges with one neighbour in a round, so that no long chain becomes one entry.
        var isMerging = [Bool](repeating: false, count: entries.count)
        var seconds: Set<Int> = []
        for first in costs.indices.sorted(by: { (costs[$0], $0) < (costs[$1], $1) })
            .prefix(entries.count - count) where !isMerging[first] && !isMerging[first + 1]
        {
            (isMerging[first], isMerging[first + 1]) = (true, true)
            seconds.insert(first + 1)
        }
        merge { index, _, _ in seconds.contains(index) }
        merge(to: count)
    }

    /// Merges the entries that end in the same interval.
    mutating func merge(intervalMs: Int64) {
        merge { $1.times.upperBound / intervalMs == $2.times.upperBound / intervalMs }
    }

    private mutating func merge(where joinsPrevious: (_ index: Int, Entry, Entry) -> Bool) {
        entries = entries.enumerated().reduce(into: []) { merged, next in
            guard let last = merged.last, joinsPrevious(next.offset, last, next.element) else {
                return merged.append(next.element)
            }
            merged[merged.count - 1] = Entry(
                times: last.times.lowerBound...next.element.times.upperBound,
                count: last.count + next.element.count, detail: next.element.detail)
        }
    }

    mutating func removeAll(where isUnwanted: (Entry) -> Bool) {
        entries.removeAll(where: isUnwanted)
    }

    mutating func dropEntries(before time: Int64) {
        entries.removeFirst(entries.prefix { $0.times.upperBound < time }.count)
    }

    func excerpt(_ period: Period) -> Tally {
        Tally(entries: entries.filter { $0.times.overlaps(period) })
    }
}
