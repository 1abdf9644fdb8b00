package import Jute
package import ZnodeTree

extension HistoryReader {
    /// Returns a copy of the tree. In this copy, one subtree has an earlier state; see `EarlierTree`.
    ///
    /// - Parameters:
    ///   - path: The root of the subtree. Changes outside of the subtree are not undone.
    ///   - zxid: The last transaction of the earlier state.
    ///   - tree: The state after the transaction `now`.
    ///   - now: The last transaction in `tree`. It must not be before `zxid`.
    ///   - maxBytes: The limit for `EarlierTree.contentBytes`.
    ///   - reserve: Gets the size of the copy so far. Returns whether to continue.
    ///   - onChange: Gets each later deletion and creation at a path of the earlier state, and each
    ///     change of its ACL.
    /// - Returns: The copy, which shares unchanged znodes with `tree`; nil if it exceeds `maxBytes`,
    ///   or if `reserve` has returned false.
    /// - Throws: An error if the history does not reach back to `zxid`.
    package func tree(
        _ path: ZnodePath, at zxid: Zxid, now tree: DataTree, through now: Zxid,
        maxBytes: Int = .max, reserve: @escaping (EarlierTree.Size) -> Bool = { _ in true },
        onChange: (Change, Zxid) -> Void = { _, _ in }
    ) throws(HistoryGone) -> DataTree? {
        let subject = HistoryFilter(path, .subtree)
        var earlier = EarlierTree(path, at: zxid, from: tree, reserve: reserve)
        var needsForgotten = false
        // The znodes that have their earlier data, but whose ACLs change later.
        var unsettled: Set<ZnodePath> = []
        try forEach(
            subject, after: zxid, through: now,
            where: { earlier.needsChanges(of: $0.path) || unsettled.contains($0.path) }
        ) { transaction in
            for change in transaction.changes where subject.matches(change) {
                if earlier.undo(change) {
                    if forgotten.hasValue(replacedBy: change, at: transaction.zxid) {
                        needsForgotten = true
                    }
                    if tree.stat(of: change.path)?.aversion ?? 0 > change.znode.stat.aversion {
                        unsettled.insert(change.path)
                    }
                }
                if change.kind == .aclChanged, tree.hasKeptACL(of: change.znode, at: change.path) {
                    unsettled.remove(change.path)
                }
                if change.kind != .dataChanged, earlier.tree.find(change.path) != nil {
                    onChange(change, transaction.zxid)
                }
                if earlier.contentBytes > maxBytes { return false }
            }
            return earlier.failure == nil && !needsForgotten
        }
        if needsForgotten { throw .forgotten }
        if earlier.contentBytes > maxBytes || earlier.failure == .noMemory { return nil }
        guard earlier.isComplete else { throw HistoryGone(floor: now) }
        return earlier.tree
    }
}
