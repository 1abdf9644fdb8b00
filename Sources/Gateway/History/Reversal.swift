import JSON
import Jute
import Replica
import Storage
import ZnodeTree

/// The opposite of one transaction.
struct Reversal: Sendable {
    static let nothingToUndo = Problem(
        .cannotUndo, "No transaction with this zxid has changed a znode.")

    private let changes: [Change]
    private let zxid: Zxid
    /// The deepest path that contains all changes.
    let top: ZnodePath
    private let credentials: Credentials

    init(_ transaction: HistoricTransaction, for credentials: Credentials) throws(Problem) {
        changes = transaction.changes.filter { !$0.path.isAtOrBelow(SystemPath.outcomes) }
        guard let top = Self.top(of: changes.map(\.path)) else { throw Self.nothingToUndo }
        (zxid, self.top, self.credentials) = (transaction.zxid, top, credentials)
        var access = OwnerAccess(credentials)
        guard changes.allSatisfy({ credentials.role(at: $0.path) >= .owner && access.shows($0) })
        else { throw OwnerAccess.hidden }
        for change in changes {
            if SystemPath.isHidden(change.path, from: .root) {
                throw Problem(
                    .cannotUndo, "The transaction is about members, quotas or the system.")
            }
            if case .ephemeral = change.znode.mode {
                let problem = Problem(
                    .cannotUndo, "An ephemeral znode belongs to its session.", path: change.path)
                let hasOthers = changes.contains {
                    if case .ephemeral = $0.znode.mode { false } else { true }
                }
                throw hasOthers ? namingRollback(problem) : problem
            }
        }
    }

    /// Adds the rollbacks that bring back the state before the transaction.
    func namingRollback(_ refusal: Problem) -> Problem {
        let paths = subtrees
        let names = paths.prefix(8).map { "\($0)" } + (paths.count > 8 ? ["the other paths"] : [])
        var problem = refusal
        problem.detail += """
             Roll \(names.joined(separator: " and ")) back to \(zxid.previous) instead, with \
            --in-steps or "atomic":false. That also reverts the later changes there.
            """
        if paths.count == 1 { problem.members.append(("rollbackPath", paths[0])) }
        problem.members.append(("rollbackTo", zxid.previous))
        return problem
    }

    /// The fewest subtrees of the client that contain all changes, each as small as possible. It avoids
    /// the root, whose rollback would revert the work of all teams.
    private var subtrees: [ZnodePath] {
        let groups = Dictionary(grouping: changes.map(\.path)) { changed in
            var path = changed
            while path != top, let parent = path.parent, parent != .root,
                credentials.role(at: parent) >= .owner
            {
                path = parent
            }
            return path
        }
        return groups.values.compactMap(Self.top(of:)).sorted()
    }

    private static func top(of paths: [ZnodePath]) -> ZnodePath? {
        guard var top = paths.first else { return nil }
        for path in paths {
            while !path.isAtOrBelow(top), let parent = top.parent { top = parent }
        }
        return top
    }

    func plan(_ basis: PlanBasis) throws(Problem) -> Edit {
        var access = OwnerAccess(basis.credentials)
        guard changes.allSatisfy({ access.shows($0, now: basis.tree) }) else {
            throw OwnerAccess.hidden
        }
        let forgotten = ForgottenValues(in: basis.tree)
        if changes.contains(where: {
            forgotten.hasValue(replacedBy: $0, at: zxid)
                && DocumentNote($0.replaced.data ?? []) == nil
        }) {
            throw Problem(.forgotten)
        }
        var edit = Edit(basis)
        let touched = Set(changes.map(\.path))
        let counts = Dictionary(changes.map { ($0.path, 1) }, uniquingKeysWith: +)
        var checked: Set<ZnodePath> = []
        do throws(Problem) {
            for change in changes.reversed() {
                if checked.insert(change.path).inserted {
                    if counts[change.path] == 1, try undoNote(change, &edit) { continue }
                    try requireUnchanged(after: change, &edit)
                }
                try edit.add(opposite(of: change, in: basis.tree, touched))
            }
            try edit.finish(within: top)
        } catch  where error.code == .transactionTooLarge {
            var problem = error
            problem.detail = "The undo does not fit into one transaction."
            throw namingRollback(problem)
        }
        return edit
    }

    /// Undoes the change of a note key by key, so that later changes of other keys stay.
    ///
    /// - Returns: False for any other change, and if one of its keys has changed again.
    private func undoNote(_ change: Change, _ edit: inout Edit) throws(Problem) -> Bool {
        guard change.kind == .dataChanged, let old = DocumentNote(change.replaced.data ?? []),
            let new = DocumentNote(change.data ?? []), old != new,
            let stat = edit.tree.stat(of: change.path), stat.czxid == change.znode.stat.czxid,
            var note = DocumentNote((edit.tree.data(of: change.path) ?? nil) ?? [])
        else { return false }
        for name in new.differences(from: old) {
            guard note[name] == new[name] else { return false }
            note[name] = old[name]
        }
        edit.require(.mzxid([stat.mzxid]), of: change.path)
        try edit.add(.setData(path: change.path, data: note.data, version: -1))
        return true
    }

    /// Checks that a znode is still as its last change in the transaction has left it.
    private func requireUnchanged(after change: Change, _ edit: inout Edit) throws(Problem) {
        let (now, then) = (
            edit.tree.stat(of: change.path), change.kind == .deleted ? nil : change.znode.stat
        )
        guard (now?.czxid, now?.mzxid, now?.aversion) == (then?.czxid, then?.mzxid, then?.aversion)
        else {
            throw Problem(
                .cannotUndo, "The znode has changed since then. A rollback can restore it.",
                path: change.path)
        }
        if let now { edit.require(.mzxid([now.mzxid]), of: change.path) }
    }

    private func opposite(of change: Change, in tree: DataTree, _ touched: Set<ZnodePath>)
        throws(Problem) -> Operation
    {
        let path = change.path
        switch change.kind {
        case .dataChanged: return .setData(path: path, data: change.replaced.data, version: -1)
        case .aclChanged:
            return .setACL(
                path: path, acl: change.replaced.acl ?? [], version: change.znode.stat.aversion)
        case .created:
            var hasOthers = false
            if let znode = tree.find(path) {
                tree.forEachChild(of: znode) { child in
                    hasOthers = !touched.contains(tree.path(of: child))
                    return !hasOthers
                }
            }
            if hasOthers { throw Problem(.cannotUndo, "The znode has new children.", path: path) }
            return .delete(path: path, version: -1)
        case .deleted:
            guard let parent = path.parent,
                touched.contains(parent) || tree.stat(of: parent)?.ephemeralOwner == SessionID.none
            else {
                throw Problem(.cannotUndo, "The znode has lost its parent.", path: path)
            }
            return .create(
                CreateOperation(
                    path: path, data: change.replaced.data, acl: change.znode.acl,
                    mode: change.znode.mode.ofCreation))
        }
    }
}
