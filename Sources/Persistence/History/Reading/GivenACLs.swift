package import Jute
import Synchronization
package import ZnodeTree

/// The protecting ACLs that paths were given in a part of the history. They guard earlier values too.
package struct GivenACLs: Sendable {
    /// Each ACL of a path once, with the last transaction that gave it. The oldest comes first.
    private var byPath: [ZnodePath: [(acl: [ACL], zxid: Zxid)]] = [:]
    /// Each transaction from the disk has its own copy of an ACL. Equal ones in a row share this one.
    private var last: [ACL] = []

    package init() {}

    package var paths: some Sequence<ZnodePath> { byPath.keys }

    package var isEmpty: Bool { byPath.isEmpty }

    /// Those that concern a path, from the transaction `start` on.
    package func of(_ path: ZnodePath, from start: Zxid) -> LaterACLs {
        if isEmpty { return LaterACLs() }
        func given(to path: ZnodePath) -> [[ACL]] {
            byPath[path]?.filter { $0.zxid >= start }.map(\.acl) ?? []
        }
        let folders = path.guardingFolders.lazy.map { given(to: $0).filter(\.namesRight) }
        return LaterACLs(own: given(to: path), folder: folders.last { !$0.isEmpty } ?? [])
    }

    /// Changes must come in their order.
    package mutating func add(_ change: borrowing Change, at zxid: Zxid) {
        guard change.kind == .created || change.kind == .aclChanged, change.znode.acl.protects,
            // There are very many records of idempotency keys, and no client reads them.
            !change.path.isAtOrBelow(SystemPath.outcomes)
        else { return }
        if change.znode.acl != last { last = change.znode.acl }
        add(last, to: change.path, at: zxid)
    }

    private mutating func add(_ acl: [ACL], to path: ZnodePath, at zxid: Zxid) {
        byPath[path] = (byPath[path] ?? []).filter { $0.acl != acl } + [(acl, zxid)]
    }

    /// Called with the oldest transaction.
    mutating func remove(_ transaction: HistoricTransaction) {
        if byPath.isEmpty { return }
        for index in transaction.changes.indices
        where transaction.changes[index].kind == .created
            || transaction.changes[index].kind == .aclChanged
        {
            let path = transaction.changes[index].path
            guard let rest = byPath[path]?.filter({ $0.zxid > transaction.zxid }) else { continue }
            byPath[path] = rest.isEmpty ? nil : rest
        }
    }

    /// Adds what a later part of the history has about some paths.
    fileprivate mutating func add(_ later: GivenACLs, of paths: some Sequence<ZnodePath>) {
        if later.byPath.isEmpty { return }
        for path in paths {
            for (acl, zxid) in later.byPath[path] ?? [] { add(acl, to: path, at: zxid) }
        }
    }
}

extension ChangeHistory {
    /// See `GivenACLs.of`. It knows only the transactions that are in memory.
    package func recentACLs(of path: ZnodePath, from start: Zxid) -> LaterACLs {
        ledger.withLock { $0.window.acls.of(path, from: start) }
    }
}

extension HistoryReader {
    /// Searches the history after `zxid`, up to the present, for some znodes and their folders.
    package func givenACLs(of znodes: Set<ZnodePath>, after zxid: Zxid, present: DataTree)
        throws(HistoryGone) -> GivenACLs
    {
        var paths = znodes
        for parent in Set(znodes.compactMap(\.parent)) {
            for folder in parent.guardingFolders + [parent] {
                let stat = present.stat(of: folder)
                if stat.map({ $0.czxid > zxid || $0.aversion > 0 }) ?? true { paths.insert(folder) }
            }
        }
        var (found, recent) = (GivenACLs(), GivenACLs())
        guard let subject = HistoryFilter(only: paths) else { return found }
        let base = history.ledger.withLock { ledger in
            recent.add(ledger.window.acls, of: paths)
            return ledger.window.base
        }
        var open = paths
        try forEach(subject, after: zxid, through: base, where: { open.contains($0.path) }) {
            transaction in
            for change in transaction.changes where open.contains(change.path) {
                found.add(change, at: transaction.zxid)
                if present.hasKeptACL(of: change.znode, at: change.path) {
                    open.remove(change.path)
                }
            }
            return !open.isEmpty
        }
        found.add(recent, of: paths)
        return found
    }
}

extension DataTree {
    /// Whether an earlier state of a znode has had no other ACL since, so that no search is needed.
    package func hasKeptACL(of earlier: ZnodeAttributes, at path: ZnodePath) -> Bool {
        guard let now = stat(of: path) else { return false }
        return now.czxid == earlier.stat.czxid && now.aversion == earlier.stat.aversion
    }
}

extension ZnodePath {
    /// The ancestors whose protection counts for this path, top down. A path can have a hundred
    /// thousand levels, which no client protects.
    fileprivate var guardingFolders: [ZnodePath] { Array(ancestors.prefix(64)) }
}
