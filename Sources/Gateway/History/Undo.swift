import HTTPServer
import JSON
import Jute
import Node
import Replica
import Storage
import ZnodeTree

/// `POST /v1/undo`.
struct Undo: Sendable {
    let node: any NodeInterface
    let past: PastReads
    let editor: Editor

    func undo(_ call: Call) throws(Problem) -> Reply {
        let body = try JSONObject(
            call.request.body, ["zxid", "dryRun"], else: #"The body must be {"zxid":"…"}."#)
        guard let zxid = body["zxid"]?.text.flatMap({ Zxid(parsing: $0) }), zxid > .zero else {
            throw Problem(.badZxid)
        }
        let isDryRun = try body.flag("dryRun")
        let mostBytes = juteMaximumLength + call.site.options.extraBytes
        return .current { () throws(Problem) in
            guard zxid <= node.servedZxid else { throw Reversal.nothingToUndo }
            return past.lookBack(to: .zxid(zxid), call) { reader, _ throws(HistoryGone) in
                try reader.transaction(zxid, mostReplacedBytes: mostBytes)
            } answer: { found throws(Problem) in
                guard let (transaction, isWhole) = found else { throw Reversal.nothingToUndo }
                let reversal = try Reversal(transaction, for: call.credentials)
                guard isWhole else {
                    throw Problem(
                        .cannotUndo,
                        "The replaced values do not fit into one transaction. Use a rollback.")
                }
                if transaction.operation == .setACL, call.fence != nil {
                    throw Problem(.badRequest, "A change of an ACL does not support Aviary-Fence.")
                }
                return editor.run(call, isDryRun: isDryRun) { tree throws(Problem) in
                    (try reversal.edit(of: tree, call), nil)
                }
            }
        }
    }
}

/// The opposite of one transaction.
private struct Reversal: Sendable {
    static let nothingToUndo = Problem(
        .cannotUndo, "No transaction with this zxid has changed a znode.")

    private let changes: [Change]

    init(_ transaction: HistoricTransaction, for credentials: Credentials) throws(Problem) {
        changes = transaction.changes.filter { !$0.path.isAtOrBelow(SystemPath.outcomes) }
        if changes.isEmpty { throw Self.nothingToUndo }
        var access = OwnerAccess(credentials)
        guard changes.allSatisfy({ credentials.role(at: $0.path) >= .owner && access.shows($0) })
        else { throw OwnerAccess.hidden }
        for change in changes {
            if SystemPath.isHidden(change.path, from: .root) {
                throw Problem(
                    .cannotUndo, "The transaction is about members, quotas or the system.")
            }
            if case .ephemeral = change.znode.mode {
                throw Problem(
                    .cannotUndo, "An ephemeral znode belongs to its session.", path: change.path)
            }
        }
    }

    func edit(of tree: DataTree, _ call: Call) throws(Problem) -> Edit {
        var access = OwnerAccess(call.credentials)
        guard changes.allSatisfy({ access.shows($0, now: tree) }) else { throw OwnerAccess.hidden }
        var edit = Edit(of: tree, extraBytes: call.site.options.extraBytes)
        let touched = Set(changes.map(\.path))
        var checked: Set<ZnodePath> = []
        for change in changes.reversed() {
            if checked.insert(change.path).inserted {
                edit.guards += try guards(after: change, in: tree)
            }
            try edit.add(opposite(of: change, in: tree, touched))
        }
        return edit
    }

    /// Checks that a znode is still as its last change in the transaction has left it.
    private func guards(after change: Change, in tree: DataTree) throws(Problem)
        -> [TransactionStep]
    {
        let (now, then) = (
            tree.stat(of: change.path), change.kind == .deleted ? nil : change.znode.stat
        )
        guard (now?.czxid, now?.mzxid, now?.aversion) == (then?.czxid, then?.mzxid, then?.aversion)
        else {
            throw Problem(
                .cannotUndo, "The znode has changed since then. A rollback can restore it.",
                path: change.path)
        }
        return now.map {
            [TransactionStep(.check(path: change.path, version: -1), .mzxid([$0.mzxid]))]
        } ?? []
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
