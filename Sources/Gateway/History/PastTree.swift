import APITypes
import Access
import Jute
import Storage
import ZnodeTree

/// The tree with an earlier state of a subtree, or the reason why it was not made.
struct PastTree: Sendable {
    enum Purpose {
        case reading
        case rollback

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

    /// - Throws: The budget's refusal, or `tooLarge` if the znodes exceed the request's own limit.
    func get(else tooLarge: Problem) throws(Problem) -> DataTree {
        guard let tree else { throw share.refusal ?? tooLarge }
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
        let tree = try reader.tree(
            path, at: moment.zxid, now: moment.present, through: moment.now, maxBytes: maxBytes
        ) { share.grow(to: purpose.bytes(for: $0)) }
        return PastTree(share: share, tree: tree)
    }
}
