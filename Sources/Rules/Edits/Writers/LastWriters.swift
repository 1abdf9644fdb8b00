import Access
package import History
import JSON
import Jute
import Replica
package import ZnodeTree

/// Asks the history who has last written the keys of a plan.
///
/// - Source: docs/internals/history.md, "Last writers".
package struct LastWriters: Sendable {
    package struct Findings: Sendable {
        package var inUse: [KeyInUse] = []
        /// The znodes that a deployment agrees with, and that a hand has written last.
        var adoptable: [ZnodeID] = []
        /// Whether an earlier part of the history could put another key in use.
        package var lacksHistory: Bool = false

        package init() {}
    }

    private struct Key {
        let action: Overwrite.Action
        var becomesPersistent: Bool = false
    }

    /// The work of one look-up on one key.
    private struct Search {
        let key: Key
        var history: KeyHistory
        var isFinished: Bool = false
        /// The newest write by hand, and the newest other one.
        var byHand: KeyInUse?
        var byProgram: KeyInUse?
        var isVisible: Bool = true
    }

    package let tree: DataTree
    private let credentials: Credentials
    private let overwrite: Overwrite
    private let top: ZnodePath
    /// Their paths could take much more memory than the tree.
    private var existing: [ZnodeID: Overwrite.Action] = [:]
    private var missing: [ZnodePath: Key] = [:]
    private let agreed: [ZnodeID]
    /// Set it if the leader stores no purposes, because each write then looks like a hand's.
    package var ignoresHands: Bool = false

    package var isEmpty: Bool { existing.isEmpty && missing.isEmpty && agreed.isEmpty }
    package var protectsHands: Bool { overwrite == .deployment && !ignoresHands }

    /// Folders and notes do not count, but the values in them.
    init(
        of operations: some Sequence<Operation>, at top: ZnodePath, as overwrite: Overwrite,
        agreeingWith agreed: [ZnodeID] = [], _ basis: PlanningContext
    ) {
        (tree, credentials) = (basis.tree, basis.credentials)
        (self.top, self.overwrite, self.agreed) = (top, overwrite, agreed)
        let hasTop = tree.find(top) != nil
        var bare: Set<ZnodePath> = []
        for operation in operations {
            guard let path = operation.path, let folder = path.parent else { continue }
            if let znode = tree.find(path) {
                guard overwrite != .replacement, replacesValue(of: znode, operation) else {
                    continue
                }
                existing[znode] =
                    operation.code == .delete && existing[znode] == nil ? .delete : .change
            } else if case .create(let create) = operation {
                if bare.remove(folder) != nil { missing[folder] = nil }
                let hasFolder = tree.find(folder) != nil
                // The znodes of a restoration have their modes, so none becomes persistent.
                guard hasFolder || overwrite != .restoration else { continue }
                if DocumentNote(create.data ?? []) != nil { bare.insert(path) }
                missing[path] = Key(
                    action: hasTop ? (hasFolder ? .create : .createWithFolder) : .createWithTop,
                    becomesPersistent: create.mode == .persistent(sequential: false))
            }
        }
    }

    private func replacesValue(of znode: ZnodeID, _ operation: Operation) -> Bool {
        let stat = tree.stat(of: znode)
        if stat.dataLength > 0 { return tree.note(of: znode) == nil }
        // An empty text looks like an emptied folder once it has had a child, such as a lock's entry.
        let getsValue = stat.numChildren == 0 && operation.newValue?.isEmpty == false
        return (stat.isOfEmptyText || getsValue)
            && operation.newValue?.withUnsafeBytes(DocumentNote.isNote) != true
    }

    package func find(in reader: HistoryReader) throws(HistoryGone) -> Findings {
        let heads = try reader.heads(of: wantedWrites)
        func writer(of znode: ZnodeID, at zxid: Zxid) -> Writer? {
            // Only a write without a purpose needs the path, which takes time to make.
            let path = heads[zxid]?.purpose == nil ? tree.path(of: znode) : .root
            let mode = tree.mode(of: znode)
            return heads[zxid]?.writer(of: path, mode: mode, in: tree)
                ?? Writer(guessedFrom: path, mode: mode, in: tree)
        }
        var findings = Findings()
        findings.adoptable = agreed.filter { znode in
            let stat = tree.stat(of: znode)
            let own = writer(of: znode, at: stat.mzxid)
            let last = stat.pzxid > stat.mzxid ? writer(of: znode, at: stat.pzxid) : own
            if ignoresHands || own == .program && hasValue(znode) { return false }
            // In a folder, a program's later write can hide a deletion by hand.
            return last == .hand || last == .program || own == .hand && hasValue(znode)
        }
        var searches: [ZnodePath: Search] = [:]
        for (path, key) in missing {
            searches[path] = Search(
                key: key, history: KeyHistory(value: nil, guess: guess(missing: path)))
        }
        for (znode, action) in existing {
            let mzxid = tree.stat(of: znode).mzxid
            if mzxid <= reader.floor { findings.lacksHistory = true }
            let last = writer(of: znode, at: mzxid)
            guard last == .program || last == .hand && overwrite == .deployment else { continue }
            let guess = last == .program ? last : nil
            searches[tree.path(of: znode)] = Search(
                key: Key(action: action),
                history: KeyHistory(value: tree.data(of: znode) ?? [], guess: guess))
        }
        try search(&searches, in: reader)
        if searches.values.contains(where: { !$0.isFinished }) { findings.lacksHistory = true }
        findings.inUse = judge(searches)
        return findings
    }

    private func hasValue(_ znode: ZnodeID) -> Bool {
        let stat = tree.stat(of: znode)
        return stat.isOfEmptyText || stat.dataLength > 0 && tree.note(of: znode) == nil
    }

    private var wantedWrites: WantedWrites {
        var wanted = WantedWrites()
        for znode in agreed + existing.keys {
            let stat = tree.stat(of: znode)
            wanted.add(stat.mzxid) { tree.path(of: znode) }
            if stat.pzxid > stat.mzxid {
                wanted.add(stat.pzxid, isOfChildren: true) { tree.path(of: znode) }
            }
        }
        return wanted
    }

    /// An old export can have a job that has left the history. Its folder has used its number.
    private func guess(missing path: ZnodePath) -> Writer? {
        overwrite == .restoration && tree.looksLikeJob(path) ? .program : nil
    }

    private func search(_ searches: inout [ZnodePath: Search], in reader: HistoryReader)
        throws(HistoryGone)
    {
        var deletions = DeletionWatch(
            keys: overwrite == .deployment ? Array(searches.keys) : [], below: top, in: tree)
        var access = OwnerAccess(credentials)
        let forgotten = ForgottenValues(in: tree)
        var lastMessage: (zxid: Zxid, text: String?)?
        try reader.lastWrites(of: Set(deletions.folders).union(searches.keys), before: tree) {
            change, transaction in
            let (path, zxid) = (change.path, transaction.zxid)
            let writer = transaction.writer(of: path, mode: change.znode.mode, in: tree)
            for key in deletions.add(change, by: writer)
            where searches[key]?.history.isMissing == true {
                searches[key]?.history.agreeWithDeletion()
                deletions.stopWatching(key)
            }
            let isWatched = deletions.wantsChanges(of: path)
            guard var search = searches[path], !search.isFinished else { return isWatched }
            defer { searches[path] = search }
            search.isFinished = !search.history.add(change, by: writer)
            if search.isFinished { deletions.stopWatching(path) }
            let acls = PastACLs(of: path, then: change.znode, later: LaterACLs(), present: tree)
            if !access.mayReadPast(of: path, by: acls) { search.isVisible = false }
            guard let writer, change.kind != .aclChanged else {
                return !search.isFinished || isWatched
            }
            var write = KeyInUse(path: path, writer: writer, zxid: zxid, time: transaction.time)
            if search.isVisible, credentials.maySeeAuthors(at: path) {
                if lastMessage?.zxid != zxid {
                    lastMessage = (zxid, transaction.message(unless: forgotten))
                }
                write.author = Attribution(stored: transaction.author).author
                write.message = lastMessage?.text
            }
            if writer == .hand, search.byHand == nil { search.byHand = write }
            if writer == .program { search.byProgram = write }
            return !search.isFinished || isWatched
        }
    }

    private func judge(_ searches: [ZnodePath: Search]) -> [KeyInUse] {
        var found: [ZnodePath: KeyInUse] = [:]
        for (path, search) in searches {
            guard case let key = search.key,
                let victim = overwrite.victim(
                    of: key.action,
                    after: search.history.ending(becomesPersistent: key.becomesPersistent))
            else { continue }
            let write = victim == .hand ? search.byHand : search.byProgram
            if victim == .hand, ignoresHands { continue }
            let isJob = victim == .program && tree.looksLikeJob(path)
            let place = isJob ? path.parent ?? path : path
            if let known = found[place], known.zxid ?? .zero >= write?.zxid ?? .zero { continue }
            let shown = search.isVisible ? write : nil
            found[place] = KeyInUse(
                path: place, writer: victim, zxid: shown?.zxid, time: shown?.time,
                author: shown?.author, message: shown?.message)
        }
        return Array(found.values.sorted { $0.path < $1.path }.prefix(KeyInUse.maxCount))
    }
}
