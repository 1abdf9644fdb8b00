package import APITypes
package import Access
package import History
package import JSON
package import Jute
import Replica
import ZnodeTree

/// The opposite of one transaction.
package struct UndoPlanner: Sendable {
    package static let nothingToUndo = Problem(
        .cannotUndo, "No transaction with this zxid has changed a znode.")

    private let changes: [Change]
    /// The ephemerals that the transaction has deleted. They belonged to sessions, so none returns.
    private let skipped: [ZnodePath]
    private let zxid: Zxid
    /// The stats before the transaction, of the znodes that were empty and had no children.
    private var emptyBefore: [ZnodePath: Stat] = [:]
    /// The deepest path that contains all changes.
    package let top: ZnodePath
    private let credentials: Credentials
    /// See `HistoryReader.notes(around:)`.
    package var earlierNotes: [ZnodePath: DocumentNote] = [:]
    package var laterACLs: GivenACLs = GivenACLs()
    package var counters: SequenceCounters = SequenceCounters()

    package init(_ transaction: HistoricTransaction, for credentials: Credentials) throws(Problem) {
        let all = SequenceCounters.withoutPairs(transaction.changes).filter {
            !$0.path.isAtOrBelow(SystemPath.outcomes)
        }
        guard let top = ZnodePath.commonAncestor(of: all.map(\.path)) else {
            throw Self.nothingToUndo
        }
        let ephemerals = all.filter(\.isOfEphemeral)
        changes = all.filter { !$0.isOfEphemeral || $0.kind != .deleted }
        skipped = ephemerals.map(\.path).sorted()
        zxid = transaction.zxid
        self.top = top
        self.credentials = credentials
        emptyBefore = Self.emptyLeaves(before: transaction.changes)
        var access = OwnerAccess(credentials)
        guard all.allSatisfy({ credentials.role(at: $0.path) >= .owner && access.mayRead($0) })
        else { throw OwnerAccess.hidden }
        if all.contains(where: { SystemPath.isHidden($0.path, from: .root) }) {
            throw Problem(.cannotUndo, "The transaction is about members, quotas or the system.")
        }
        let hasOthers = ephemerals.count < all.count
        let maySkip = hasOthers && transaction.operation != .closeSession
        if let change = ephemerals.first(where: { !maySkip || $0.kind != .deleted }) {
            let problem = Problem(
                .cannotUndo, "An ephemeral znode belongs to its session.", path: change.path)
            throw hasOthers ? suggestingRollback(problem, inSteps: false) : problem
        }
    }

    private static func emptyLeaves(before changes: [Change]) -> [ZnodePath: Stat] {
        var first: [ZnodePath: Stat?] = [:]
        for change in changes {
            if first[change.path] == nil { first[change.path] = .some(change.znodeBefore?.stat) }
            if let folder = change.path.parent, first[folder] == nil,
                let before = change.parentBefore
            {
                first[folder] = before.stat
            }
        }
        return first.compactMapValues(\.self).filter { $1.dataLength == 0 && $1.numChildren == 0 }
    }

    /// Adds the rollbacks that bring back the state before the transaction.
    package func suggestingRollback(_ refusal: Problem, inSteps: Bool = true) -> Problem {
        let paths = subtrees
        let names = paths.prefix(8).map { "\($0)" } + (paths.count > 8 ? ["the other paths"] : [])
        let inStepsHint = inSteps ? #", with --in-steps or "atomic":false"# : ""
        var problem = refusal
        problem.detail += """
             Roll \(names.joined(separator: " and ")) back to \(zxid.previous) instead\(inStepsHint). That also reverts the later changes there.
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
        return groups.values.compactMap(ZnodePath.commonAncestor(of:)).sorted()
    }

    package func plan(_ basis: PlanningContext) throws(Problem) -> Edit {
        var access = OwnerAccess(basis.credentials)
        guard changes.allSatisfy({ access.mayReadPast(of: $0.path, by: acls(of: $0, basis.tree)) })
        else { throw OwnerAccess.hidden }
        let forgotten = ForgottenValues(in: basis.tree)
        if changes.contains(where: {
            forgotten.hasValue(replacedBy: $0, at: zxid)
                && DocumentNote($0.replaced.data ?? []) == nil
        }) {
            throw Problem(.forgotten)
        }
        var edit = Edit(basis)
        edit.skipped = skipped
        let returned = returnedFolders(in: basis.tree)
        let touched = Set(changes.map(\.path))
        let counts = Dictionary(changes.map { ($0.path, 1) }, uniquingKeysWith: +)
        var checked: Set<ZnodePath> = []
        var present = KeyNotes(basis.tree)
        var restored = present
        do throws(Problem) {
            for change in changes.reversed() {
                if returned[change.path] != nil, let stat = basis.tree.stat(of: change.path) {
                    edit.require(.mzxid([stat.mzxid]), of: change.path)
                    continue
                }
                if checked.insert(change.path).inserted {
                    if counts[change.path] == 1,
                        try undoNote(change, touched: touched, notes: &restored)
                    {
                        requireFolderStays(change.path, &edit)
                        continue
                    }
                    try requireUnchanged(
                        after: change, forgotten: forgotten, notes: &present, edit: &edit)
                }
                if change.kind == .deleted, !touched.contains(change.path.parent ?? .root) {
                    try basis.requireNoValue(above: change.path)
                    restored.dependOnPlace(of: change.path)
                }
                if counts[change.path] == 1, isAdoptionOfFolder(change, in: basis.tree) { continue }
                try add(
                    inverseOperation(of: change, in: basis.tree, touched), undoing: change, &edit)
            }
            try restoreEntries(besides: edit, in: returned, &restored)
            try edit.restoreEmptyValues(emptyBefore, notes: &restored)
            try edit.add(restored)
            edit.counterPairs = try counters.pairs(for: edit.operations, in: basis.tree) {
                emptyBefore[$0]?.isOfEmptyText == true
            }
            try edit.finish(within: top)
        } catch  where error.code == .transactionTooLarge {
            var problem = error
            problem.detail = "The undo does not fit into one transaction."
            throw suggestingRollback(problem)
        }
        return edit
    }

    /// Such a write has changed nothing. Repeating it would turn a `{}` at or below it into `""`.
    private func isAdoptionOfFolder(_ change: Change, in tree: DataTree) -> Bool {
        change.kind == .dataChanged && tree.stat(of: change.path)?.numChildren ?? 0 > 0
            && change.replaced.data ?? [] == tree.value(at: change.path)
            && emptyBefore[change.path]?.isOfEmptyText != true
    }

    private func acls(of change: Change, _ tree: DataTree) -> PastACLs {
        PastACLs(
            of: change.path, then: change.znode,
            later: laterACLs.of(change.path, from: zxid.next), present: tree)
    }

    /// A deleted znode returns with the newest ACL that has protected its path.
    private func add(_ inverse: Operation, undoing change: Change, _ edit: inout Edit)
        throws(Problem)
    {
        let (path, acls) = (change.path, acls(of: change, edit.tree))
        if acls.protect {
            edit.origins[path] = Origin(acls: acls.all, explanation: Self.exposureDetail)
        }
        guard case .create(var create) = inverse else { return try edit.add(inverse) }
        create.acl = acls.newest ?? create.acl
        let folder = path.parent ?? .root
        if !create.acl.isOpen || edit.withOwnACLs.contains(folder)
            || !edit.tree.aclForChild(of: folder).isOpen
        {
            edit.withOwnACLs.insert(path)
        }
        try edit.add(.create(create))
    }

    private static let exposureDetail: String = """
        An ACL has hidden the earlier value from clients that can read this znode. To get the value \
        back with its ACL, roll back with --restore-acl, or "restoreAcl":true.
        """

    /// The deleted folders that are back as they were, each with its earlier note. A client that
    /// registers again creates its folders within a moment, which must not prevent the undo.
    private func returnedFolders(in tree: DataTree) -> [ZnodePath: DocumentNote] {
        let deleted = changes.filter { $0.kind == .deleted }
        let folders = Set((deleted.map(\.path) + skipped).compactMap(\.parent))
        let others = Set(changes.filter { $0.kind != .deleted }.map(\.path))
        var notes: [ZnodePath: DocumentNote] = [:]
        for change in deleted where folders.contains(change.path) && !others.contains(change.path) {
            guard let znode = tree.find(change.path), tree.mode(of: znode) == change.znode.mode,
                tree.acl(of: znode) == change.znode.acl,
                DocumentNote(tree.value(at: change.path)) != nil
            else { continue }
            notes[change.path] = DocumentNote(change.replaced.data ?? [])
        }
        return notes
    }

    /// Undoes the change of a note key by key, so that later changes of other keys stay.
    ///
    /// - Returns: False for any other change, and if one of its keys has changed again.
    private func undoNote(_ change: Change, touched: Set<ZnodePath>, notes: inout KeyNotes)
        throws(Problem) -> Bool
    {
        guard change.kind == .dataChanged, let old = DocumentNote(change.replaced.data ?? []),
            let new = DocumentNote(change.data ?? []), old != new,
            notes.tree.stat(of: change.path)?.czxid == change.znode.stat.czxid,
            let note = DocumentNote(notes.tree.value(at: change.path)),
            case let names = new.differences(from: old),
            names.allSatisfy({ note[$0] == new[$0] && ZnodePath.isValidName($0) }),
            // Without children, a note decides the type of its own znode.
            notes.tree.leafText(at: change.path) == nil
        else { return false }
        for name in names {
            let key = change.path.appending(name)
            // Version 0.4, and a raw write of the folder, change an entry without its key.
            if !touched.contains(key), let stat = notes.tree.stat(of: key), stat.mzxid > zxid,
                case let text = notes.tree.leafText(at: key),
                old[name].validated(for: text).type != new[name].validated(for: text).type
            {
                throw changedSinceProblem(key)
            }
            notes.set(old[name], of: key)
        }
        if old.isMarked != new.isMarked {
            notes.set(old[Document.ownName], of: change.path.appending(Document.ownName))
        }
        return true
    }

    /// Gives the restored keys the entries that the transaction did not change, but later ones did.
    private func restoreEntries(
        besides edit: Edit, in returned: [ZnodePath: DocumentNote], _ notes: inout KeyNotes
    ) throws(Problem) {
        let written = Set(edit.operations.map(\.path))
        var before = earlierNotes.merging(returned) { $1 }
        for change in changes where change.kind == .dataChanged && before[change.path] != nil {
            before[change.path] = DocumentNote(change.replaced.data ?? [])
        }
        for change in changes
        where [.dataChanged, .deleted].contains(change.kind) && written.contains(change.path) {
            guard let folder = change.path.parent, !written.contains(folder),
                let note = before[folder]
            else { continue }
            try notes.planEntry(
                note[Array(change.path.name)], to: change.path, text: change.replaced.data ?? [],
                for: credentials)
        }
        // A folder has no type, but its name may be escaped.
        for path in returned.keys.sorted() {
            guard let folder = path.parent, !written.contains(folder), let note = before[folder]
            else { continue }
            try notes.planEntry(note[Array(path.name)], to: path, text: nil, for: credentials)
        }
    }

    /// Checks that a znode is as its last change in the transaction has left it: still, or again.
    private func requireUnchanged(
        after change: Change, forgotten: ForgottenValues, notes: inout KeyNotes,
        edit: inout Edit
    )
        throws(Problem)
    {
        let now = edit.tree.stat(of: change.path)
        let then = change.kind == .deleted ? nil : change.znode.stat
        let isUntouched =
            (now?.czxid, now?.mzxid, now?.aversion) == (then?.czxid, then?.mzxid, then?.aversion)
        guard isUntouched || hasContent(of: change, forgotten, &notes) else {
            throw changedSinceProblem(change.path)
        }
        if let now { edit.require(.mzxid([now.mzxid]), of: change.path) }
        if !isUntouched { requireFolderStays(change.path, &edit) }
    }

    /// A noted type begins to count when a folder loses its last child, which leaves its `mzxid` as it
    /// is. A leader checks only a child that the client may read.
    private func requireFolderStays(_ path: ZnodePath, _ edit: inout Edit) {
        let tree = edit.tree
        guard let child = tree.find(path).flatMap({ tree.firstChild(of: $0) }),
            credentials.mayRead(tree.acl(of: child))
        else { return }
        edit.require(.none, of: tree.path(of: child))
    }

    private func hasContent(
        of change: Change, _ forgotten: ForgottenValues, _ notes: inout KeyNotes
    ) -> Bool {
        let tree = notes.tree
        // After a `forget`, the comparison could confirm a guess of the forgotten value.
        guard change.kind != .deleted, !forgotten.covers(change.path, at: zxid),
            let znode = tree.find(change.path), tree.mode(of: znode) == change.znode.mode,
            tree.acl(of: znode) == change.znode.acl
        else { return false }
        // An earlier ACL could reveal a later value.
        if change.kind == .aclChanged {
            return tree.stat(of: znode).mzxid == change.znode.stat.mzxid
        }
        guard tree.value(at: change.path) == change.data ?? [], let folder = change.path.parent
        else { return false }
        if let stat = tree.stat(of: folder), stat.mzxid <= zxid { return true }
        return earlierNotes[folder]?[Array(change.path.name)].validated(
            for: tree.leafText(at: change.path))
            == notes.effectiveEntry(of: change.path)
    }

    private func changedSinceProblem(_ path: ZnodePath) -> Problem {
        suggestingRollback(
            Problem(.cannotUndo, "The znode has changed since then.", path: path), inSteps: false)
    }

    private func inverseOperation(of change: Change, in tree: DataTree, _ touched: Set<ZnodePath>)
        throws(Problem) -> Operation
    {
        let path = change.path
        switch change.kind {
        case .dataChanged: return .setData(path: path, data: change.replaced.data, version: -1)
        case .aclChanged:
            return .setACL(
                path: path, acl: change.replaced.acl ?? [],
                version: tree.stat(of: path)?.aversion ?? 0)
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

extension Change {
    fileprivate var isOfEphemeral: Bool { if case .ephemeral = znode.mode { true } else { false } }
}
