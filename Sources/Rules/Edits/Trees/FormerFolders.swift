import APITypes
import Access
import JSON
import Jute
import Replica
import ZnodeTree

/// What a rollback or an import must add for the znodes that have lost children. Only their stats have
/// their counters, and tell `""` from `{}`, but no write can set a stat.
///
/// - Source: docs/internals/history.md, "Notes".
struct FormerFolders {
    /// The change, with the counters to raise, and with an entry for each `{}` that needs one.
    private(set) var change: TreeChange
    /// The present znodes that would read as `{}`, unless their empty text is written again.
    private(set) var emptyTexts: Set<ZnodeID> = []
    private let basis: PlanningContext
    private var present: KeyNotes
    private var wanted: KeyNotes
    /// Counted only if there are quotas.
    private var newZnodes: Int = 0

    init(_ change: TreeChange, _ basis: PlanningContext) {
        let (tree, target) = (basis.tree, change.target)
        (self.change, self.basis) = (change, basis)
        (present, wanted) = (KeyNotes(tree), KeyNotes(target))
        var ofTarget = change.rules
        ofTarget.prunes = false
        if tree.hasQuotas, change.moment == nil {
            ofTarget.walk(tree, target, at: change.path).run { pair, _ in
                if pair.first == nil { newZnodes += 1 }
            }
        }
        ofTarget.walk(tree, target, at: change.path).run { (pair, above: Bool?) -> Bool in
            let isInDocument = above ?? tree.isInDocument(change.path)
            guard let znode = pair.second, !target.isEphemeral(znode) else { return isInDocument }
            if change.moment == nil { keepCounter(of: znode, over: pair.first) }
            if let current = pair.first, target.stat(of: znode).dataLength == 0,
                !target.hasKeys(znode), !tree.isEphemeral(current)
            {
                planEmptyValue(of: znode, over: current, isInDocument: isInDocument)
            }
            return isInDocument || target.isTopOfDocument(znode)
        }
        for (folder, data) in wanted.values {
            guard let znode = target.find(folder) else { continue }
            self.change.target.upsert(
                folder, target.mode(of: znode), data: data, acl: target.acl(of: znode))
        }
    }

    /// A rollback finds the counters in the history instead, because they may have grown since.
    private mutating func keepCounter(of znode: ZnodeID, over current: ZnodeID?) {
        guard let counter = change.target.counterToKeep(of: znode),
            case let path = change.target.path(of: znode), !SystemPath.isHidden(path, from: .root),
            change.rules.replaces || current.map(basis.tree.stat)?.isOfEmptyText != true
        else { return }
        // Raising a counter needs room for one more znode, and must not make the import fail.
        guard basis.tree.hasRoom(forZnodes: newZnodes + 1, at: path) else { return }
        let stated = change.target.acl(of: znode)
        let acl = current == nil && !stated.isEmpty ? stated : basis.tree.aclForChild(of: path)
        let client = basis.credentials
        if client.role == .admin || SequenceCounters.canRaise(with: client.identities, under: acl) {
            change.counters.keep(counter, of: path)
        }
    }

    private mutating func planEmptyValue(
        of znode: ZnodeID, over current: ZnodeID, isInDocument: Bool
    ) {
        let (tree, target) = (basis.tree, change.target)
        let (now, then) = (tree.stat(of: current), target.stat(of: znode))
        guard now.isOfEmptiedFolder || then.isOfEmptiedFolder else { return }
        let path = target.path(of: znode)
        let isTop = path == change.path
        var entry = isTop ? change.top.replacing(present.entry(of: path)) : wanted.entry(of: path)
        guard entry.validated(for: []).type == nil else { return }
        guard then.isOfEmptiedFolder else {
            // A plain folder was empty before its first child too. Its watchers need no event for that.
            let wasWritten = then.mzxid != .zero && now.mzxid > then.mzxid
            if isInDocument || wasWritten, change.rules.prunes || now.numChildren == 0 {
                emptyTexts.insert(current)
            }
            return
        }
        let noted = present.entry(of: path).validated(for: []).type
        let staysEmptied =
            now.isOfEmptiedFolder && noted == nil
            && tree.data(of: current) == target.data(of: znode)
        guard isInDocument, !staysEmptied, change.rules.replaces || noted == .object,
            let folder = path.parent, noted == .object || present.hasRoomForNote(in: folder),
            present.refusal(toNoteIn: folder, for: basis.credentials)?.code != .forbidden,
            DocumentNote((isTop ? tree : target).value(at: folder)) != nil
        else { return }
        entry.type = .object
        if isTop { change.top = SubtreeRootEntry(entry) } else { wanted.set(entry, of: path) }
    }
}
