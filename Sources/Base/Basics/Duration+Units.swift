extension Duration {
    package var milliseconds: Int64 { wholeUnits(1_000_000_000_000_000) }

    /// - Precondition: The duration is shorter than 292 years.
    package var nanoseconds: Int64 { wholeUnits(1_000_000_000) }

    /// Up to 9 seconds, this needs no division of 128 bits, which is slow.
    @inline(__always) private func wholeUnits(_ unit: Int64) -> Int64 {
        Int64(exactly: attoseconds).map { $0 / unit } ?? Int64(attoseconds / Int128(unit))
    }
}
