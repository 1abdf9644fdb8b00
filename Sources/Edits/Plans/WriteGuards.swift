import APITypes
import JSON
import Jute
import Replica
import ZnodeTree

/// What a transaction must check of its folders if it guards only the znodes that it writes. Other
/// clients can then go on writing everywhere else, also in the same folders.
///
/// - Source: docs/internals/history.md, "Rollbacks and imports".
struct WriteGuards {
    private(set) var checks: [TransactionStep] = []

    /// - Parameters:
    ///   - operations: The writes. The caller guards their own znodes.
    ///   - tree: The state from which they were planned.
    ///   - top: The top of the change. The caller also guards the note above it.
    init(of operations: [Operation], in tree: DataTree, top: ZnodePath) {
        let folders = Set(operations.compactMap { $0.path?.parent })
        // The client may not be allowed to read above its subtree, except where it creates the top.
        let outer = tree.find(top) == nil ? top.parent : nil
        for folder in folders.sorted() where folder.isAtOrBelow(top) || folder == outer {
            guard let stat = tree.stat(of: folder) else { continue }
            var condition = Condition.sameZnode(as: stat)
            // A note, even an empty one, gives the written keys their types.
            if folder.isAtOrBelow(top), DocumentNote(tree.value(at: folder)) != nil {
                condition.mzxids = [stat.mzxid]
            }
            checks.append(TransactionStep(.check(path: folder, version: -1), condition))
        }
    }

    /// The check that nothing at or below `top` has changed. A transaction can have only one.
    static func check(ofSubtree top: ZnodePath, in tree: DataTree) -> TransactionStep {
        // The creation of a missing top fails if another client has been first. So it is enough that
        // its parent was not replaced by a new znode.
        if tree.find(top) == nil, let parent = top.parent {
            let condition = tree.stat(of: parent).map(Condition.sameZnode) ?? .none
            return TransactionStep(.check(path: parent, version: -1), condition)
        }
        var unchanged = Condition.none
        unchanged.unchangedSince = tree.lastApplied
        return TransactionStep(.check(path: top, version: -1), unchanged)
    }
}

extension ZnodePath {
    /// The deepest path that is at or above all of `paths`; nil if there are none.
    static func commonAncestor(of paths: [ZnodePath]) -> ZnodePath? {
        guard var top = paths.first else { return nil }
        for path in paths {
            while !path.isAtOrBelow(top), let parent = top.parent { top = parent }
        }
        return top
    }
}
