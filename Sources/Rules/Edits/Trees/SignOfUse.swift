import JSON
import Jute
import ZnodeTree

/// A hint that programs are working with znodes that a rollback or an import would change. Rewinding
/// a counter or a queue makes them repeat or lose work.
struct SignOfUse: Equatable {
    enum Kind {
        /// The znode is a folder, and this many of its sequential children differ.
        case sequentialChildren
        /// The znode's value has been written this many times since the target's state.
        case writes
    }

    let path: ZnodePath
    let kind: Kind
    let count: Int

    private static let maxSigns: Int = 100

    /// The strongest signs in a difference, sorted by path. `moment` is nil for an import, which has
    /// the time `now` in its place.
    static func all(in difference: TreeDifference, since moment: Zxid?, now: Int64? = nil)
        -> [SignOfUse]
    {
        let tree = difference.currentTree
        var queues: [ZnodePath: Int] = [:]
        var signs: [SignOfUse] = []
        for entry in [difference.create, difference.change, difference.delete].joined() {
            let path = difference.path(of: entry)
            if path.sequenceNumber != nil, let folder = path.parent, tree.find(folder) != nil {
                queues[folder, default: 0] += 1
            } else if case let count = writes(of: entry, in: difference, since: moment, time: now),
                count >= CounterSign.manyWrites, !tree.mayHaveNote(entry.current)
            {
                signs.append(SignOfUse(path: path, kind: .writes, count: count))
            }
        }
        signs += queues.map { SignOfUse(path: $0.key, kind: .sequentialChildren, count: $0.value) }
        let strongest = signs.sorted { ($1.count, $0.path) < ($0.count, $1.path) }.prefix(maxSigns)
        return strongest.sorted { $0.path < $1.path }
    }

    /// All writes of a znode count if the target has no earlier version of the same znode. For an import,
    /// that needs a `CounterSign`.
    private static func writes(
        of entry: TreeDifference.Entry, in difference: TreeDifference, since moment: Zxid?,
        time: Int64?
    ) -> Int {
        guard let now = entry.current.map(difference.currentTree.stat) else { return 0 }
        guard let then = entry.target.map(difference.targetTree.stat),
            moment.map({ now.czxid <= $0 }) ?? (now.czxid == then.czxid)
        else {
            guard let time else { return Int(now.version) }
            let path = difference.path(of: entry)
            let isCounter =
                CounterSign.isBusy(writes: Int(now.version), ageMs: time - now.ctime.madePlausible)
                && CounterSign.goesBack(
                    from: difference.currentTree.value(at: path),
                    to: entry.target.map { _ in difference.targetTree.value(at: path) })
            return isCounter ? Int(now.version) : 0
        }
        return Int(now.version) - Int(then.version)
    }
}
