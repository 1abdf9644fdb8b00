extension SeededGenerator {
    /// The last moment that a clock of Linux can show, in milliseconds since 1970.
    private static let endOfClocks: Int64 = .max / 1_000_000

    /// A number that a damaged file or a faulty member could state in the place of `usual`.
    package mutating func extreme(near usual: Int64) -> Int64 {
        let anchors: [Int64] = [.min, .max, 0, usual, usual, 1 << 31, 1 << 50, -1 << 50, 1 << 62]
        return (anchors.randomElement(using: &self) ?? 0) &+ step()
    }

    /// What a wall clock may show after a jump in either direction.
    package mutating func wrongClock(near right: Int64) -> Int64 {
        let anchor = oneIn(5) ? oneIn(2) ? 0 : Self.endOfClocks : right
        return min(max(0, anchor + step()), Self.endOfClocks)
    }

    /// From nothing to about two years, in milliseconds. Each magnitude is equally likely.
    private mutating func step() -> Int64 {
        let limit = oneIn(4) ? 0 : Int64(1) << Int.random(in: 0...36, using: &self)
        return .random(in: -limit...limit, using: &self)
    }
}
