package import Jute
package import ZnodeTree

/// A transaction that the timeline shows, because a person has probably made it.
///
/// It has no path, author or message. Viewers get those from the history, with their own rights.
package struct ChangeMark: Equatable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case message, edit, apply, deletion, undo, rollback, `import`, copy, move, members
    }

    package let kind: Kind
    /// The leader's wall clock, in milliseconds since 1970.
    package let time: Int64
    package let zxid: Zxid

    /// The deletion of a folder counts from this many znodes on.
    private static let largeFolder: Int = 10
    /// The steps of a very large deletion need not contain a folder.
    private static let largeStep: Int = 500

    package init(kind: Kind, time: Int64, zxid: Zxid) {
        self.kind = kind
        self.time = time
        self.zxid = zxid
    }

    /// Nil for the everyday work of programs. The replica's thread calls this for each transaction.
    package init?(_ result: borrowing TxnResult) {
        guard let kind = Self.kind(of: result) else { return nil }
        self.init(kind: kind, time: result.header.time, zxid: result.zxid)
    }

    private static func kind(of result: borrowing TxnResult) -> Kind? {
        if result.header.type == .reconfig { return .members }
        let hasMessage = result.author?.utf8.contains(0) == true
        let isStated = result.purpose != nil && result.purpose != .program
        guard isStated || hasMessage || result.changes.count >= largeFolder else {
            return nil
        }
        let changes = result.changes.lazy.filter { !SystemPath.isHidden($0.path, from: .root) }
        if changes.isEmpty { return nil }
        return switch result.purpose {
        case .apply: .apply
        case .undo: .undo
        case .rollback: .rollback
        case .import: .import
        case .copy: .copy
        case .move: .move
        case .edit: isLargeDeletion(changes) ? .deletion : hasMessage ? .message : .edit
        case nil, .program: isLargeDeletion(changes) ? .deletion : hasMessage ? .message : nil
        }
    }

    private static func isLargeDeletion(_ changes: some Sequence<Change>) -> Bool {
        var count = 0
        var hasFolder = false
        // A folder is deleted right after its last child.
        var lastParent: ZnodePath?
        for change in changes where change.kind == .deleted {
            if change.znode.stat.ephemeralOwner == .none { count += 1 }
            hasFolder = hasFolder || change.path == lastParent
            if hasFolder && count >= largeFolder || count >= largeStep { return true }
            lastParent = change.path.parent
        }
        return false
    }
}
