extension Duration {
    package var milliseconds: Int64 { Int64(attoseconds / 1_000_000_000_000_000) }

    /// - Precondition: The duration is shorter than 292 years.
    @inlinable
    package var nanoseconds: Int64 { Int64(attoseconds / 1_000_000_000) }
}
