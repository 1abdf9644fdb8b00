import HeapModule

/// The events that are still to come, in virtual time. Events with the same time happen in the
/// order in which they were added, so that a seed always gives the same run.
struct EventQueue {
    private struct Entry: Comparable {
        var time: Int64
        var order: Int
        var event: () -> Void

        static func == (left: Entry, right: Entry) -> Bool { left.order == right.order }

        static func < (left: Entry, right: Entry) -> Bool {
            (left.time, left.order) < (right.time, right.order)
        }
    }

    private var heap: Heap<Entry> = []
    private var added = 0
    /// Milliseconds since the run began.
    private(set) var now: Int64 = 0

    mutating func add(after delay: Int64, _ event: @escaping () -> Void) {
        added += 1
        heap.insert(Entry(time: now + max(0, delay), order: added, event: event))
    }

    /// Advances the time to the next event, and returns this event. If there is none up to `end`,
    /// advances the time to `end`, and returns nil.
    mutating func next(until end: Int64) -> (() -> Void)? {
        guard let first = heap.min, first.time <= end else {
            now = max(now, end)
            return nil
        }
        heap.removeMin()
        now = first.time
        return first.event
    }

    mutating func removeAll() { heap = [] }
}
