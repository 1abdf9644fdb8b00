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
        case reading
        /// With `restoresACL`, a deleted znode returns with its earlier ACL, even if a later one has
        /// protected it.
        case rollback(restoresACL: Bool)

        /// A rollback is compared with the present tree, and tried on another copy of that tree.
        fileprivate func bytes(for size: EarlierTree.Size) -> Int {
            switch self {
            case .reading: size.ownBytes
            case .rollback: 2 * size.ownBytes + 64 * size.changedCount
            }
        }
    }

    /// Counts the tree's memory. The user of the tree must keep this object as long as the tree.
    let share: TreeBudget.Share
    fileprivate let tree: DataTree?
    /// The top, if the last ACL of a deleted znode hides a part of the earlier state from the client.
    fileprivate let hidden: ZnodePath?
    /// The numbers that deleted folders have used. Empty unless the tree is for a rollback.
    let counters: SequenceCounters

    /// - Throws: The budget's refusal, `tooLarge` if the znodes exceed the request's own limit, and
    ///   `forbidden` for a hidden part.
    func get(else tooLarge: Problem) throws(Problem) -> DataTree {
        guard let tree else { throw share.refusal ?? tooLarge }
        if let hidden { throw .hiddenPart(of: hidden) }
        return tree
    }
}

extension PastReads {
    /// Makes an earlier state of a subtree. `maxBytes` limits the size of the znodes that have changed.
    func tree(
        _ path: ZnodePath, at moment: PastMoment, for purpose: PastTree.Purpose = .reading,
        maxBytes: Int, call: Call, reader: HistoryReader
    ) throws(HistoryGone) -> PastTree {
        let share = budget.share(
            isAdministrator: call.credentials.role == .admin, servedBytes: moment.present.liveBytes)
        // An administrator's exports and rollbacks are not bound by ACLs.
        let isBound = call.credentials.role < .admin || !call.match.traits.contains(.administrative)
        var access = ReadAccess(call.credentials)
        var isHidden = false
        var counters = SequenceCounters()
        var protections: [ZnodePath: [ACL]] = [:]
        var tree = try reader.tree(
            path, at: moment.zxid, now: moment.present, through: moment.now, maxBytes: maxBytes
        ) {
            share.grow(to: purpose.bytes(for: $0))
        } onDeletion: { deletion in
            if isBound, deletion.znode.stat.czxid <= moment.zxid,
                !SystemPath.isHidden(deletion.path, from: path), !access.allows(deletion.znode.acl)
            {
                isHidden = true
            }
            if purpose == .rollback(restoresACL: false), deletion.znode.stat.czxid <= moment.zxid,
                deletion.znode.stat.aversion > 0, deletion.znode.acl.protects
            {
                protections[deletion.path] = deletion.znode.acl
            }
            if purpose != .reading { counters.add(deletion, for: isBound ? call.identities : nil) }
        }
        for (path, acl) in protections {
            guard let data = tree?.data(of: path) else { continue }
            tree?.upsert(path, .persistent, data: data, acl: acl)
        }
        try findQueues(among: &counters, reader: reader, through: moment.now)
        return PastTree(share: share, tree: tree, hidden: isHidden ? path : nil, counters: counters)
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
