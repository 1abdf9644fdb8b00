/// Decides which connections are inspected next. Each connection is inspected once a second. If
/// there are many, they are inspected in several parts. So requests do not have to wait until all
/// connections are inspected.
struct InspectionSchedule {
    /// When the next part is due.
    private(set) var next: UInt64 = 0
    /// The connections below this index are still to be inspected in this round. A round goes from
    /// the end of the list to its beginning, so new connections cannot make it longer.
    private var remaining = 0
    private var size = 0
    private var pause = InspectionSchedule.period

    private static let period: UInt64 = 1_000_000_000
    private static let partSize = 256
    private static let maxParts = 100

    mutating func nextBatch(of count: Int, now: UInt64) -> Range<Int> {
        remaining = min(remaining, count)
        if remaining == 0 {
            let parts = min(InspectionSchedule.maxParts, count / InspectionSchedule.partSize + 1)
            (remaining, size) = (count, (count + parts - 1) / parts)
            pause = InspectionSchedule.period / UInt64(parts)
        }
        next = now + pause
        let range = max(0, remaining - size)..<remaining
        remaining = range.lowerBound
        return range
    }
}
