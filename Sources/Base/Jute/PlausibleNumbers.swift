extension Int64 {
    /// The times, durations, sizes and counts that a node accepts from a file or another member, beside
    /// consensus. No clock or disk shows more, and a sum or a difference of a few cannot overflow.
    package static let plausible: ClosedRange<Int64> = 0...1 << 53

    /// For a number that cannot be ignored: the nearest plausible one.
    package var madePlausible: Int64 {
        Swift.min(Swift.max(self, Self.plausible.lowerBound), Self.plausible.upperBound)
    }
}
