/// Sums up the subtrees of a znode's children during a walk, and chooses those that are listed.
///
/// Its memory does not grow with the number of children.
struct ChildRanking<Child> {
    struct Subtree {
        let top: Child
        /// The child's place among its siblings.
        let place: Int
        var znodes: Int = 0
        var bytes: Int = 0
    }

    private static var maxCandidates: Int { 4_096 }

    private let limit: Int
    private var candidates: [Subtree] = []
    private(set) var children: Int = 0
    /// The sums over all children's subtrees.
    private(set) var znodes: Int = 0
    private(set) var bytes: Int = 0

    init(limit: Int) { self.limit = limit }

    /// Begins the subtree of the next child.
    mutating func begin(_ child: Child) {
        if candidates.count > Self.maxCandidates { candidates = finalists }
        candidates.append(Subtree(top: child, place: children))
        children += 1
    }

    /// Adds a znode to the subtree that was begun last.
    mutating func countZnode(bytes valueBytes: Int) {
        candidates[candidates.count - 1].znodes += 1
        candidates[candidates.count - 1].bytes += valueBytes
        znodes += 1
        bytes += valueBytes
    }

    /// The subtrees with the greatest share of either the bytes or the znodes, the largest first.
    var main: [Subtree] {
        finalists.sorted { (share(of: $0), $1.place) > (share(of: $1), $0.place) }
            .prefix(limit).sorted(by: Self.isLarger)
    }

    /// The leaders in bytes and those in znodes. No other subtree can be listed, whatever follows.
    private var finalists: [Subtree] {
        let bySize = candidates.sorted(by: Self.isLarger)
        let byCount = bySize.dropFirst(limit).sorted {
            ($0.znodes, $1.place) > ($1.znodes, $0.place)
        }
        return Array(bySize.prefix(limit)) + byCount.prefix(limit)
    }

    private func share(of subtree: Subtree) -> Double {
        max(Double(subtree.bytes) / Double(max(bytes, 1)), Double(subtree.znodes) / Double(znodes))
    }

    private static func isLarger(_ one: Subtree, than other: Subtree) -> Bool {
        (one.bytes, one.znodes, other.place) > (other.bytes, other.znodes, one.place)
    }
}
