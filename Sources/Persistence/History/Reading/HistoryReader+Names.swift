package import Jute
import Synchronization
package import ZnodeTree

// The earlier children of a znode are the present ones that existed then, and the ones that were deleted
// since. A folder can have millions, so they are read in slices of the names. A slice needs only its own
// part of each index, and only the transactions that this part lists.
extension HistoryReader {
    /// A larger slice would need much memory for its names.
    private static let maxBlocksInSlice: Int = 256

    /// Visits the first names that a znode's children had directly after a transaction.
    ///
    /// - Parameters:
    ///   - path: The path of the parent.
    ///   - range: The names of interest.
    ///   - count: How many names the caller wants.
    ///   - zxid: The last transaction of the earlier state.
    ///   - tree: The state after the transaction `now`.
    ///   - now: The last transaction of the present state. It must not be before `zxid`.
    ///   - body: Gets the first `count` names of the range, and perhaps some later ones, in any order.
    /// - Throws: An error if the history does not reach back to `zxid`.
    package func forEachChildName(
        of path: ZnodePath, in range: NameRange, count: Int, at zxid: Zxid, now tree: DataTree,
        through now: Zxid, _ body: ([UInt8]) -> Void
    ) throws(HistoryGone) {
        // No child was deleted after the pzxid of a parent.
        let lastDeletion = tree.stat(of: path).map { min(max($0.pzxid, zxid), now) } ?? now
        var subject = HistoryFilter(path, .children)
        subject.names = range
        var ends = try blockStarts(of: subject, after: zxid, through: lastDeletion)[...]
        // An index has about 64 bytes and the parent's path for a child with two changes.
        var blocks = 1 + count * (path.bytes.count + 64) / HistoryIndexFile.blockBytes
        var missing = count
        var slice = range
        while true {
            blocks = min(blocks, Self.maxBlocksInSlice)
            ends = ends.dropFirst(blocks)
            slice.upper = ends.first ?? range.upper
            let isLast = ends.isEmpty
            tree.forEachChild(of: path, in: slice, createdThrough: zxid) { name in
                body(name)
                missing -= 1
                if missing == 0 { slice.end(with: name) }
                return missing > 0
            }
            subject.names = slice
            try forEachDeletedChild(subject, at: zxid, now: tree, through: lastDeletion) { name in
                body(name)
                missing -= 1
            }
            if missing <= 0 || isLast { return }
            slice.lower = slice.upper
            blocks *= 2
        }
    }

    /// Visits the children that existed directly after the transaction `zxid`, and were deleted later.
    private func forEachDeletedChild(
        _ subject: HistoryFilter, at zxid: Zxid, now tree: DataTree, through now: Zxid,
        _ body: ([UInt8]) -> Void
    ) throws(HistoryGone) {
        // The first change of a path tells whether it had a znode at `zxid`.
        // Paths can be very long, so the set has their hashes, of 64 bits and with a secret seed.
        var seen: Set<Int> = []
        func hash(_ path: ZnodePath) -> Int {
            var hasher = Hasher()
            path.bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
            return hasher.finalize()
        }
        func hasSurvived(_ path: ZnodePath) -> Bool {
            tree.stat(of: path).map { $0.czxid <= zxid } ?? false
        }
        try forEachChange(
            subject, after: zxid, through: now,
            where: { !seen.contains(hash($0.path)) && !hasSurvived($0.path) }
        ) { change, _ in
            guard !hasSurvived(change.path), seen.insert(hash(change.path)).inserted,
                change.kind != .created
            else { return }
            body(Array(change.path.name))
        }
    }

    /// The sorted names of the children at which blocks of the indices begin. So about equally many
    /// changes are between any two neighbours.
    private func blockStarts(of subject: HistoryFilter, after zxid: Zxid, through now: Zxid)
        throws(HistoryGone) -> [[UInt8]]
    {
        let end = min(now, history.ledger.withLock { $0.window.base })
        let walk = HistoryKey.Walk(subject)
        var names: Set<[UInt8]> = []
        var position = zxid
        while position < end {
            try checkNotInterrupted()
            let file = try file(after: position)
            guard file.next != nil else { break }
            // Without an index, the slices are only larger. Reading them builds the index again.
            let keys = (try? index(of: file))?.firstKeys ?? []
            for key in keys where walk.lower < key && key < walk.upper {
                // Any bytes can end a slice, and whole names could fill the memory.
                names.insert(Array(walk.childName(in: key).prefix(256)))
            }
            position = file.end
        }
        return names.filter { subject.names?.lower.precede($0) ?? true }.sorted { $0.precede($1) }
    }
}

extension DataTree {
    /// Visits the names of children in their order, until `body` returns false.
    fileprivate func forEachChild(
        of path: ZnodePath, in range: NameRange, createdThrough zxid: Zxid,
        _ body: ([UInt8]) -> Bool
    ) {
        guard let parent = find(path) else { return }
        // No name is between this one and `lower`.
        let start = range.lower.last.map { range.lower.dropLast() + [max($0, 1) - 1, 0xFF] }
        forEachChild(of: parent, after: start.map(Array.init)) { child in
            guard withName(of: child, range.contains) else { return false }
            return stat(of: child).czxid > zxid || body(name(of: child))
        }
    }
}
