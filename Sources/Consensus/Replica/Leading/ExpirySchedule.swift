import HeapModule
import Jute
import ZnodeTree

/// A leader's TTL znodes, in the order in which they expire.
///
/// Invariant: each TTL znode without children has an entry that is not later than its expiry, or
/// its deletion is proposed. So a renewal costs nothing: the entry is moved when it is due.
struct ExpirySchedule {
    private var entries: Heap<TTLExpiry>

    init(_ tree: DataTree) { entries = Heap(tree.expiries) }

    mutating func applied(_ result: TxnResult, to served: ServedTree) {
        for index in result.changes.indices where result.changes[index].kind != .dataChanged {
            guard let path = Self.newTTLLeaf(result.changes[index]),
                let expiry = served.read({ tree in tree.find(path).flatMap { tree.expiry(of: $0) } }
                )
            else { continue }
            entries.insert(expiry)
        }
    }

    /// The TTL znode that a change creates, or leaves without children.
    private static func newTTLLeaf(_ change: Change) -> ZnodePath? {
        switch (change.kind, change.znode.mode, change.parent?.mode) {
        case (.created, .ttl, _): change.path
        case (.deleted, _, .ttl?): change.path.parent
        default: nil
        }
    }

    /// The znodes to delete, until the sum of their `sweepCost` reaches `limit`.
    mutating func dueZnodes(at now: Int64, in tree: DataTree, limit: Int) -> [ZnodePath] {
        // The entries of deleted znodes must not pile up.
        if entries.count > 2 * tree.sweepableCount + 4 * limit { self = ExpirySchedule(tree) }
        var (paths, seen, cost) = ([ZnodePath](), Set<ZnodeID>(), 0)
        for _ in 0..<16 * limit {
            guard cost < limit, let first = entries.min, first.time < now else { break }
            entries.removeMin()
            guard var expiry = tree.currentExpiry(first), seen.insert(expiry.znode).inserted else {
                continue
            }
            if expiry.time < now {
                let path = tree.path(of: expiry.znode)
                paths.append(path)
                cost += path.sweepCost
                // A write that is not committed yet may save the znode. The next call sees this.
                expiry.time = now
            }
            entries.insert(expiry)
        }
        return paths
    }
}
