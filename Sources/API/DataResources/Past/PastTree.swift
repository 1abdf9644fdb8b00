import APITypes
import Access
import Edits
import History
import Jute
import Node
import NodeCore
import Pipeline
import Routes
import Zab
import ZnodeTree

/// The tree with an earlier state of a subtree, or the reason why it was not made.
struct PastTree: Sendable {
    enum Purpose: Equatable {
        /// A znode that a later ACL has protected counts as protected.
        case document
        /// It has the exact earlier ACLs.
        case export
        /// With `restoresACL`, a deleted znode returns with its earlier ACL, even if a later one has
        /// protected it.
        case rollback(restoresACL: Bool)

        /// A rollback is compared with the present tree, and tried on another copy of that tree.
        fileprivate func bytes(for size: EarlierTree.Size) -> Int {
            switch self {
            case .document, .export: size.ownBytes
            case .rollback: 2 * size.ownBytes + 64 * size.changedCount
            }
        }
    }

    /// Counts the tree's memory. The user of the tree must keep this object as long as the tree.
    let share: TreeBudget.Share
    /// A znode that a later ACL hides from the client has that ACL, so a check of this tree is enough.
    fileprivate let tree: DataTree?
    /// For a rollback: the paths that other ACLs than their earlier ones guard.
    let acls: [ZnodePath: PastACLs]
    /// The numbers that deleted folders have used. Empty unless the tree is for a rollback.
    let counters: SequenceCounters

    /// - Throws: The budget's refusal, and `tooLarge` if the znodes exceed the request's own limit.
    func get(else tooLarge: Problem) throws(Problem) -> DataTree {
        guard let tree else { throw share.refusal ?? tooLarge }
        return tree
    }
}

extension PastReads {
    /// Makes an earlier state of a subtree. `maxBytes` limits the size of the znodes that have changed.
    func tree(
        _ path: ZnodePath, at moment: PastMoment, for purpose: PastTree.Purpose,
        maxBytes: Int, call: Call, reader: HistoryReader
    ) throws(HistoryGone) -> PastTree {
        let share = budget.share(
            isAdministrator: call.credentials.role == .admin, servedBytes: moment.present.liveBytes)
        // An administrator's exports and rollbacks are not bound by ACLs.
        let isBound = call.credentials.role < .admin || !call.match.traits.contains(.administrative)
        let isRollback = if case .rollback = purpose { true } else { false }
        var counters = SequenceCounters()
        var later = GivenACLs()
        var deleted: [ZnodePath] = []
        var tree = try reader.tree(
            path, at: moment.zxid, now: moment.present, through: moment.now, maxBytes: maxBytes
        ) {
            share.grow(to: purpose.bytes(for: $0))
        } onChange: { change, zxid in
            later.add(change, at: zxid)
            guard change.kind == .deleted else { return }
            deleted.append(change.path)
            if isRollback { counters.add(change, for: isBound ? call.identities : nil) }
        }
        var access = ReadAccess(call.credentials)
        var guarded: [ZnodePath: PastACLs] = [:]
        let above = try reader.givenACLs(
            of: deleted.isEmpty ? [] : Set([path.parent].compactMap(\.self)), after: moment.zxid,
            present: moment.present)
        if later.isEmpty, above.isEmpty {
            deleted.removeAll { !moment.present.aclForChild(of: $0).namesRight }
        }
        for path in Set(deleted).union(later.paths) {
            guard let then = tree?.find(path).flatMap({ tree?.attributes(of: $0) }) else {
                continue
            }
            var given = later.of(path, from: .zero)
            if given.folder.isEmpty { given.folder = above.of(path, from: moment.zxid.next).folder }
            let acls = PastACLs(of: path, then: then, later: given, present: moment.present)
            guard acls.protect else { continue }
            if isRollback { guarded[path] = acls }
            let returns =
                purpose == .rollback(restoresACL: false) && then.stat.czxid == .zero
            let refusing = isBound ? acls.all.first { !access.allows($0) } : nil
            if let acl = refusing ?? (purpose == .document || returns ? acls.newest : nil) {
                tree?.replaceACL(of: path, with: acl)
            }
        }
        try findQueues(among: &counters, reader: reader, through: moment.now)
        return PastTree(share: share, tree: tree, acls: guarded, counters: counters)
    }

    /// If a counter cannot be raised, the history must tell whether its folder is a queue.
    func findQueues(
        among counters: inout SequenceCounters, reader: HistoryReader, through now: Zxid
    )
        throws(HistoryGone)
    {
        let folders = counters.stuckFolders(isLedByAviary: node.status.protocolStatus.isLedByAviary)
        guard let top = ZnodePath.commonAncestor(of: Array(folders)) else { return }
        var queues: Set<ZnodePath> = []
        try reader.forEachBackward(HistoryFilter(top, .subtree), after: nil, through: now) {
            transaction in
            for change in transaction.changes where change.path.endsWithTenDigits {
                if let folder = change.path.parent, folders.contains(folder) {
                    queues.insert(folder)
                }
            }
            return queues.count < folders.count
        }
        counters.giveUp(folders, ofWhich: queues)
    }
}
