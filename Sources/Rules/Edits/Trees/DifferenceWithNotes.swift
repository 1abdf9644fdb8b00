import APITypes
import Access
import JSON
package import Jute
import Replica
import ZnodeTree

/// The difference of two trees under the rule of `KeyNotes`. `TreeDifference` alone would take a note for
/// an ordinary value.
package struct DifferenceWithNotes: Sendable {
    let znodes: TreeDifference
    /// The writes that `znodes` lacks: of notes, and of keys of which only the entry changes.
    private(set) var rewrites: [(path: ZnodePath, data: [UInt8]?)] = []
    /// The keys that stay as they are, and differ only in their entries.
    package let conflicts: [ZnodePath]
    /// The notes after the change.
    let notes: KeyNotes
    /// The entry of the top is outside the subtree, so its folder needs a guard of its own.
    let outerGuards: [TransactionStep]

    init(_ folders: FormerFolders, _ basis: PlanningContext) throws(Problem) {
        let change = folders.change
        var merger = NoteMerger(change, basis.tree)
        try merger.mergeTop(for: basis.credentials)
        rewrites = merger.notes.values.map { ($0.folder, $0.data) }
        outerGuards = merger.notes.guards(written: rewrites.map(\.path), for: basis.credentials)
        var target = change.target
        for folder in change.foldersWithNotes(comparedWith: basis.tree) {
            guard let merged = try merger.merge(folder), let znode = target.find(folder) else {
                continue
            }
            let present = basis.tree.data(of: folder) ?? nil
            // Without the right to replace, another value in the target would be a conflict.
            let value = change.rules.replaces ? merged : present
            if merged != value ?? [] { rewrites.append((folder, merged)) }
            if value ?? [] != target.value(at: folder) {
                target.upsert(
                    folder, target.mode(of: znode), data: value, acl: target.acl(of: znode))
            }
        }
        let znodes = TreeDifference(
            from: basis.tree, to: target, at: change.path, change.rules,
            rewriting: folders.emptyTexts)
        let written = Set(
            (znodes.change + znodes.delete).map(\.current)
                + rewrites.map { basis.tree.find($0.path) })
        for key in merger.notes.affectedKeys() where !written.contains(basis.tree.find(key)) {
            rewrites.append((key, basis.tree.data(of: key) ?? nil))
        }
        let kept = Set(znodes.kept.map(\.current))
        conflicts = merger.conflicts.filter { !kept.contains(basis.tree.find($0)) }
        notes = merger.notes
        self.znodes = znodes
    }
}

/// Gives each key that is written the target's entry, and lets each other key keep its own.
private struct NoteMerger {
    private enum Resolution { case written, stays, absent, excepted }

    var notes: KeyNotes
    private(set) var conflicts: [ZnodePath] = []
    private let change: TreeChange
    private let tree: DataTree

    init(_ change: TreeChange, _ tree: DataTree) {
        self.change = change
        self.tree = tree
        notes = KeyNotes(tree)
    }

    mutating func mergeTop(for client: Credentials) throws(Problem) {
        let key = change.path
        if key.isRoot { return }
        let wanted = change.top.replacing(notes.entry(of: key))
        switch resolution(of: key) {
        case .written:
            try notes.planEntry(wanted, to: key, text: change.target.leafText(at: key), for: client)
            notes.planNames(ofNew: key, for: client)
        case .stays: checkConflict(of: key, with: wanted)
        case .excepted: preconditionFailure("the top is never left out")
        case .absent: if tree.find(key) != nil { notes.removeEntry(of: key, for: client) }
        }
    }

    /// The folder's new note; nil if its value is compared like any other.
    mutating func merge(_ folder: ZnodePath) throws(Problem) -> [UInt8]? {
        let target = change.target
        guard target.hasNonEphemeral(folder) else { return nil }
        guard tree.hasNonEphemeral(folder),
            tree.leafText(at: folder) == nil || target.leafText(at: folder) == nil
        else {
            notes.recordPlannedValue(target.value(at: folder), at: folder)
            return nil
        }
        let ours = DocumentNote(tree.value(at: folder))
        let theirs = DocumentNote(target.value(at: folder))
        let old = ours ?? DocumentNote()
        let new = theirs ?? DocumentNote()
        var merged = change.rules.replaces ? new : old
        var needsNote = false
        for name in new.differences(from: old) where ZnodePath.isValidName(name) {
            let key = folder.appending(name)
            switch resolution(of: key) {
            case .written:
                merged[name] = new[name]
                needsNote =
                    needsNote || new[name].validated(for: target.leafText(at: key)) != .init()
            case .stays:
                merged[name] = old[name]
                needsNote = needsNote || notes.effectiveEntry(of: key) != .init()
                checkConflict(of: key, with: new[name])
            case .excepted:
                merged[name] = old[name]
                needsNote = needsNote || notes.effectiveEntry(of: key) != .init()
            case .absent: if tree.find(key) != nil { merged[name] = new[name] }
            }
        }
        // The import fails with this conflict.
        if !change.rules.replaces, !change.skipsConflicts, ours == nil || theirs == nil {
            return nil
        }
        guard (change.rules.replaces ? theirs : ours) != nil else {
            if needsNote { throw Problem(.hasOwnValue, path: folder) }
            notes.recordPlannedValue([], at: folder)
            return nil
        }
        if theirs == nil { conflicts.append(folder) }
        let data = merged.data
        notes.recordPlannedValue(data, at: folder)
        return data
    }

    private func resolution(of key: ZnodePath) -> Resolution {
        if change.rules.except.contains(key) { return .excepted }
        let isWanted = change.target.hasNonEphemeral(key)
        guard let znode = tree.find(key) else { return isWanted ? .written : .absent }
        if isWanted {
            return change.rules.replaces && tree.hasNonEphemeral(key) ? .written : .stays
        }
        var stays = !change.rules.prunes || change.rules.except.contains { $0.isAtOrBelow(key) }
        tree.forEachFromLeaves(to: znode) { below in
            stays = stays || tree.isEphemeral(below)
            return !stays
        }
        return stays ? .stays : .absent
    }

    private mutating func checkConflict(of key: ZnodePath, with wanted: KeyNotes.Entry) {
        guard change.target.hasNonEphemeral(key) else { return }
        let text = change.target.leafText(at: key) == nil ? nil : tree.leafText(at: key)
        if notes.entry(of: key).validated(for: text) != wanted.validated(for: text) {
            conflicts.append(key)
        }
    }
}

extension TreeChange {
    /// The znodes of the target that may have a note, there or in `tree`. Parents come first.
    fileprivate func foldersWithNotes(comparedWith tree: DataTree) -> [ZnodePath] {
        var ofTarget = rules
        ofTarget.prunes = false
        var found: [ZnodePath] = []
        ofTarget.walk(tree, target, at: path).run { pair, _ in
            if let znode = pair.second, target.mayHaveNote(znode) || tree.mayHaveNote(pair.first) {
                found.append(target.path(of: znode))
            }
        }
        return found.sorted()
    }
}

extension DataTree {
    func mayHaveNote(_ znode: ZnodeID?) -> Bool {
        znode.map { withData(of: $0) { $0.map(DocumentNote.mayBeNote) ?? false } } ?? false
    }
}
