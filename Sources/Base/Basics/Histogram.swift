/// Counts durations by range, as Prometheus expects.
package struct Histogram: Sendable {
    /// The upper bound of each range of durations, in nanoseconds, and its label in seconds.
    package static let bounds: [(nanoseconds: Int64, label: String)] = [
        (50_000, "0.00005"), (100_000, "0.0001"), (250_000, "0.00025"), (500_000, "0.0005"),
        (1_000_000, "0.001"), (2_500_000, "0.0025"), (5_000_000, "0.005"), (10_000_000, "0.01"),
        (25_000_000, "0.025"), (50_000_000, "0.05"), (100_000_000, "0.1"), (250_000_000, "0.25"),
        (500_000_000, "0.5"), (1_000_000_000, "1"), (2_500_000_000, "2.5"), (10_000_000_000, "10"),
    ]

    /// One counter for each bound, and one for durations above all bounds. Each duration increases
    /// only one counter.
    package private(set) var counts: [Int] = Array(repeating: 0, count: bounds.count + 1)
    /// The sum of all durations. It is not an integer of nanoseconds: if thousands of slow requests
    /// were in progress all the time, such an integer could overflow after some days.
    package private(set) var seconds: Double = 0
    /// The shortest and the longest duration, in nanoseconds.
    package private(set) var shortest: Int64 = .max
    package private(set) var longest: Int64 = 0
    package var count: Int { counts.reduce(0, +) }

    package init() {}

    /// Estimates the duration that this share of all durations does not exceed. It assumes that the
    /// durations within a range are spread evenly. Nil if there are no durations.
    package func percentileMicroseconds(atShare share: Double) -> Int64? {
        var rest = share * Double(count)
        for (index, count) in counts.enumerated() where count > 0 {
            if rest > Double(count) {
                rest -= Double(count)
                continue
            }
            let low = max(shortest, index == 0 ? 0 : Self.bounds[index - 1].nanoseconds)
            let high = min(
                longest, index < Self.bounds.count ? Self.bounds[index].nanoseconds : .max)
            return (low + Int64(Double(high - low) * rest / Double(count))) / 1_000
        }
        return nil
    }

    package mutating func add(_ duration: Duration) { add(nanoseconds: duration.nanoseconds) }

    package mutating func add(nanoseconds: Int64) {
        let place = Histogram.bounds.firstIndex { nanoseconds <= $0.nanoseconds }
        counts[place ?? Histogram.bounds.count] += 1
        seconds += Double(nanoseconds) / 1e9
        (shortest, longest) = (min(shortest, nanoseconds), max(longest, nanoseconds))
    }
}
