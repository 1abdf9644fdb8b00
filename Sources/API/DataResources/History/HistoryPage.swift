import APITypes
import Access
import Edits
import History
import JSON
import Jute
import Node
import Pipeline
import ZnodeTree

/// A page of the history: one line for each change of a znode, the newest first.
struct HistoryPage: Sendable {
    /// Which changes a client wants.
    struct Choice: Sendable {
        let subject: HistoryFilter
        /// Nil for those of all clients.
        let author: String?
        /// The subtrees to leave out.
        let except: [ZnodePath]
        /// The number of lines at which the page ends. A page can be longer, because a transaction is
        /// never split.
        let limit: Int
    }

    private struct Line {
        let path: ZnodePath
        let zxid: Zxid
        /// Whether the znode has had no other ACL since.
        let hasKeptACL: Bool
        let znode: ZnodeAttributes
        let json: [UInt8]
    }

    private var lines: [Line] = []
    private var bytes: Int = 0
    /// The oldest transaction on this page. The next page has only older ones. Nil if this is the
    /// last page.
    private(set) var next: Zxid?
    /// Where the history begins, if this page reaches its removed part.
    var beginning: (after: Zxid, time: Int64?)?

    /// A page of a filtered history ends after this many transactions, even if it is empty.
    private static let maxVisited: Int = 100_000
    /// A page also ends at this size, because one path can take megabytes.
    private static let maxBytes: Int = 8 << 20

    /// The changes, as the elements of a JSON array.
    var text: [UInt8] { Array(lines.map(\.json).joined(separator: [UInt8(ascii: ",")])) }

    /// Reads the transactions after `after`, or all if that is nil, up to `through`.
    ///
    /// - Throws: `HistoryGone` if the history does not reach back to `after`.
    init(
        _ choice: Choice, after: Zxid?, through: Zxid, for credentials: Credentials,
        _ reader: HistoryReader, present: DataTree
    ) throws(HistoryGone) {
        var access = OwnerAccess(credentials)
        let forgotten = ForgottenValues(in: present)
        var last: Zxid?
        var visited = 0
        let isFiltered = choice.author != nil || !choice.except.isEmpty
        var subject = choice.subject
        subject.showsMessages = true
        try reader.forEachBackward(subject, after: after, through: through) { transaction in
            if lines.count >= choice.limit || bytes >= Self.maxBytes
                || isFiltered && visited >= Self.maxVisited
            {
                next = last
                return false
            }
            visited += 1
            if isFiltered { last = transaction.zxid }
            let author = Attribution(stored: transaction.author).author
            if let wanted = choice.author, author != wanted { return true }
            let message = transaction.message(unless: forgotten)
            for change in transaction.changes.reversed()
            where subject.matches(change) && !SystemPath.isHidden(change.path, from: subject.path)
                && !choice.except.contains(where: change.path.isAtOrBelow)
                && access.mayRead(change, now: present)
            {
                add(change, of: transaction, author: author, message: message, present: present)
                last = transaction.zxid
            }
            return true
        }
        if credentials.role == .admin { return }
        // As for events, a change needs each ACL that its path has had since.
        let changed = Set(lines.filter { !$0.hasKeptACL }.map(\.path))
        guard let oldest = lines.last?.zxid, !changed.isEmpty else { return }
        let later = try reader.givenACLs(
            of: changed, after: max(oldest.previous, reader.floor), present: present)
        lines.removeAll { line in
            let acls = PastACLs(
                of: line.path, then: line.znode, later: later.of(line.path, from: line.zxid),
                present: present)
            return !line.hasKeptACL && !access.mayReadPast(of: line.path, by: acls)
        }
    }

    private mutating func add(
        _ change: Change, of transaction: HistoricTransaction, author: String?, message: String?,
        present: DataTree
    ) {
        let writer = transaction.writer(of: change.path, mode: change.znode.mode, in: present)
        let json = JSONWriter.object { json in
            json.member("zxid", transaction.zxid)
            json.member("time", transaction.time)
            json.member("session", transaction.session)
            json.member("author", author)
            json.member("message", ifPresent: message)
            json.member("by", ifPresent: writer?.rawValue)
            json.member("operation", "\(transaction.operation)")
            json.member("type", EventKind(change.kind).rawValue)
            json.member("path", change.path)
            json.member("version", change.znode.stat.version)
        }
        var znode = change.znode
        // Each transaction from the disk has its own copy of an ACL. Only one that names a right matters later.
        if !znode.acl.namesRight { znode.acl = ACL.open }
        lines.append(
            Line(
                path: change.path, zxid: transaction.zxid,
                hasKeptACL: present.hasKeptACL(of: change.znode, at: change.path), znode: znode,
                json: json))
        bytes += json.count
    }
}
