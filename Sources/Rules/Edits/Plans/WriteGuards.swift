import APITypes
import JSON
import Jute
import Replica
import ZnodeTree

/// What a transaction must check if it guards single znodes. Other clients can then go on writing the
/// znodes that the change has not compared, also in the same folders.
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
        // A note that replaces a folder's own value can have a leftover entry that renames such a key.
        let foldersOfEscapes = Set(
            operations.compactMap(\.path).filter { $0.name.contains(UInt8(ascii: "%")) }
                .compactMap(\.parent))
        // The client may not be allowed to read above its subtree, except where it creates the top.
        let outer = tree.find(top) == nil ? top.parent : nil
        for folder in folders.sorted() where folder.isAtOrBelow(top) || folder == outer {
            guard let stat = tree.stat(of: folder) else { continue }
            var condition = Condition.sameZnode(as: stat)
            // A note, even an empty one, gives the written keys their types.
            if folder.isAtOrBelow(top),
                DocumentNote(tree.value(at: folder)) != nil || foldersOfEscapes.contains(folder)
            {
                condition.mzxids = [stat.mzxid]
            }
            require(condition, of: folder)
        }
        let written = Set(operations.compactMap(\.path))
        for case .setData(let folder, let data, _) in operations {
            guardEntries(of: folder, becoming: data ?? [], in: tree, written: written)
        }
    }

    private mutating func require(_ condition: Condition, of path: ZnodePath) {
        checks.append(TransactionStep(.check(path: path, version: -1), condition))
    }

    /// Guards the keys whose entries a new value of their folder changes. Another client can create or
    /// change a key so that a leftover entry counts again, without a write of the note.
    private mutating func guardEntries(
        of folder: ZnodePath, becoming value: [UInt8], in tree: DataTree, written: Set<ZnodePath>
    ) {
        let old = DocumentNote(tree.value(at: folder)) ?? DocumentNote()
        let new = DocumentNote(value) ?? DocumentNote()
        var dependsOnNames = false
        for name in new.differences(from: old) where ZnodePath.isValidName(name) {
            let key = folder.appending(name)
            guard let stat = tree.stat(of: key) else {
                dependsOnNames = dependsOnNames || !written.contains(key)
                continue
            }
            var condition = Condition.mzxid([stat.mzxid])
            condition.pzxid = stat.pzxid
            require(condition, of: key)
        }
        // A leader has no check that one name is missing.
        guard dependsOnNames, let stat = tree.stat(of: folder) else { return }
        var condition = Condition.none
        condition.pzxid = stat.pzxid
        require(condition, of: folder)
    }

    /// More guards than these fit into no transaction of the default size.
    private static let maxCompared: Int = 40_000

    /// The checks of what a change has compared. A key that has the target's value already needs one
    /// too, or two changes could each apply their half. Nil if they are too many.
    static func checks(
        ofComparisonFor change: TreeChange, in tree: DataTree, besides written: Set<ZnodePath>
    ) -> [TransactionStep]? {
        var compared: [ZnodeID] = []
        change.rules.walk(tree, change.target, at: change.path).run { pair, _ in
            if let znode = pair.first, compared.count <= maxCompared, !tree.isEphemeral(znode) {
                compared.append(znode)
            }
        }
        guard compared.count <= maxCompared else { return nil }
        return compared.compactMap { znode in
            let (path, stat) = (tree.path(of: znode), tree.stat(of: znode))
            var condition = Condition.none
            // A change that skips conflicts leaves a key as it is, whatever it holds.
            if change.skipsConflicts, !change.rules.replaces, stat.numChildren == 0 {
                condition = .sameZnode(as: stat)
            } else if !written.contains(path) {
                condition = .mzxid([stat.mzxid])
            }
            if change.rules.prunes { condition.pzxid = stat.pzxid }
            return condition == .none
                ? nil : TransactionStep(.check(path: path, version: -1), condition)
        }
    }

    /// The subtrees that an import without pruning leaves alone. A leader spares only some, so those whose
    /// tops were written last come first.
    static func subtrees(notComparedFor change: TreeChange, in tree: DataTree) -> [ZnodePath] {
        var compared: Set<ZnodeID> = []
        change.rules.walk(tree, change.target, at: change.path).run { pair, _ in
            if let znode = pair.first { compared.insert(znode) }
        }
        var others: [(znode: ZnodeID, written: Zxid)] = []
        for folder in compared {
            tree.forEachChild(of: folder) { child in
                if !compared.contains(child), !tree.isEphemeral(child),
                    case let stat = tree.stat(of: child)
                {
                    others.append((child, max(stat.mzxid, stat.pzxid)))
                }
                return true
            }
        }
        return others.sorted { $0.written > $1.written }.prefix(Identity.maxSpared).map {
            tree.path(of: $0.znode)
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
