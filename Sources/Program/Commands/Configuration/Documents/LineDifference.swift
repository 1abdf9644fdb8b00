/// The lines in which two texts differ.
struct LineDifference {
    /// Lines of the old text, and those of the new text that take their place. One of them may be empty.
    struct Hunk: Equatable {
        let removed: Range<Int>
        let inserted: Range<Int>
    }

    private(set) var hunks: [Hunk] = []
    /// Whether a hunk may have equal lines, because there were too many to compare.
    private(set) var isCoarse: Bool = false

    /// The time of the comparison can grow with the square of this number.
    static let maxComparedLines: Int = 5_000

    init<Line: Hashable>(from old: [Line], to new: [Line]) {
        // A line that only one text has differs in any case.
        let (inOld, inNew) = (Set(old), Set(new))
        var left = old.indices.filter { inNew.contains(old[$0]) }[...]
        var right = new.indices.filter { inOld.contains(new[$0]) }[...]
        var (start, end): ([(Int, Int)], [(Int, Int)]) = ([], [])
        while let one = left.first, let other = right.first, old[one] == new[other] {
            start.append((left.removeFirst(), right.removeFirst()))
        }
        while let one = left.last, let other = right.last, old[one] == new[other] {
            end.append((left.removeLast(), right.removeLast()))
        }
        isCoarse =
            min(left.count, right.count) > 0 && max(left.count, right.count) > Self.maxComparedLines
        let middle =
            isCoarse ? [] : Self.equalLines(left.map { ($0, old[$0]) }, right.map { ($0, new[$0]) })
        var next = (0, 0)
        for (one, other) in start + middle + end.reversed() + [(old.count, new.count)] {
            if (one, other) != next {
                hunks.append(Hunk(removed: next.0..<one, inserted: next.1..<other))
            }
            next = (one + 1, other + 1)
        }
    }

    /// The numbers of the lines that stay.
    private static func equalLines<Line: Equatable>(_ old: [(Int, Line)], _ new: [(Int, Line)])
        -> [(Int, Int)]
    {
        if old.isEmpty || new.isEmpty { return [] }
        var (removed, inserted): (Set<Int>, Set<Int>) = ([], [])
        for change in new.map(\.1).difference(from: old.map(\.1)) {
            switch change {
            case .remove(let offset, _, _): removed.insert(old[offset].0)
            case .insert(let offset, _, _): inserted.insert(new[offset].0)
            }
        }
        return Array(
            zip(
                old.map(\.0).filter { !removed.contains($0) },
                new.map(\.0).filter { !inserted.contains($0) }))
    }
}
