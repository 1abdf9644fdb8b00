/// Bounds for the times of all transactions in one file of the history, in milliseconds since 1970.
struct FileTimes: Equatable, Sendable {
    /// Nil for an index of version 0.5 or earlier.
    let earliest: Int64?
    let latest: Int64
}

// The header of an index stores the distance between the two in three bytes, as minutes. 0 means that it
// is unknown. Versions up to 0.7 know the earliest time only from these bytes.
extension FileTimes {
    private static let endlessSpan: Int64 = 0xFF_FFFF

    init(_ times: ClosedRange<Int64>) {
        self.init(earliest: times.lowerBound, latest: times.upperBound)
    }

    init(latest: Int64, storedSpan: some Sequence<UInt8>) {
        let minutes = storedSpan.reduce(Int64(0)) { $0 << 8 | Int64($1) }
        let earliest = minutes == Self.endlessSpan || latest < 0 ? .min : latest - 60_000 * minutes
        self.init(earliest: minutes == 0 ? nil : earliest, latest: latest)
    }

    static func storedSpan(of times: ClosedRange<Int64>) -> [UInt8] {
        let minutes = min(times.upperBound / 60_000 - times.lowerBound / 60_000 + 2, endlessSpan)
        return [16, 8, 0].map { UInt8(truncatingIfNeeded: minutes >> $0) }
    }
}
