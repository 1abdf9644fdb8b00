import Jute

/// The changes of transactions that have been proposed but not applied yet.
///
/// Requests are checked against the tree with these changes, so a write sees the effects of all
/// earlier writes.
struct OutstandingChanges: Sendable {
    private struct Node: Sendable {
        var zxid: Zxid
        /// The znode after the change; nil if it is deleted.
        var znode: SpeculativeZnode?
    }

    private struct Ephemerals: Sendable {
        /// The paths, each with the zxid of its last change.
        var paths: [BytesKey: Zxid] = [:]
        /// How many bytes these paths need in the session's closeSession.
        var pathBytes = 0
    }

    private enum Subject: Sendable {
        case znode(BytesKey)
        case session(SessionID)
    }

    private struct Step: Sendable {
        var zxid: Zxid
        var subject: Subject
        /// Whether this changes an ephemeral, or only counts a child in its parent.
        var isMinor: Bool = false

        var bytes: Int {
            if case .znode(let key) = subject { key.bytes.count } else { 0 }
        }
    }

    private var znodes: [BytesKey: Node] = [:]
    /// The sessions that outstanding transactions open or close.
    private var sessions: [SessionID: (zxid: Zxid, isOpen: Bool)] = [:]
    private var ephemerals: [SessionID: Ephemerals] = [:]
    /// All recent changes in their order. The oldest ones are already in the tree; `forgotten` is
    /// their number. They are kept for a while, because `isUnchanged` needs them.
    private var history: [Step] = []
    private var forgotten = 0
    /// Every change after this zxid is in `history`; nil before the first request.
    private var historyBase: Zxid?
    private var forgottenBytes = 0
    /// The limits for applied steps in `history`: their number, and the total length of their
    /// paths.
    private static let remembered = 8192
    private static let rememberedBytes = 4 << 20

    var usage = OutstandingUsage()
    /// The digest of the tree after all outstanding changes.
    private(set) var digest: UInt64 = 0

    /// The state of the changed znodes before the current request.
    private var undo: [(key: BytesKey, before: Node?)] = []
    private var digestBefore: UInt64 = 0
    /// The zxid of the current request.
    private var zxid = Zxid.zero

    var count: Int { history.count - forgotten }

    // MARK: The current request

    /// Begins a request, and removes changes that have been applied to the tree.
    mutating func begin(_ zxid: Zxid, over tree: DataTree) {
        self.zxid = zxid
        if historyBase == nil { historyBase = tree.lastApplied }
        forget(through: tree.lastApplied)
        if count == 0 { digest = tree.digest }
        undo.removeAll(keepingCapacity: true)
        digestBefore = digest
    }

    /// Undoes all changes of znodes since `begin`.
    mutating func rollBack() {
        for (key, before) in undo.reversed() {
            if let owner = znodes[key]?.znode?.session { untrack(key, of: owner) }
            if let before, let owner = before.znode?.session {
                track(key, of: owner, zxid: before.zxid)
            }
            znodes[key] = before
        }
        usage.rollBack(zxid)
        history.removeLast(undo.count)
        undo.removeAll(keepingCapacity: true)
        digest = digestBefore
    }

    // MARK: Znodes

    /// The znode at a path after all outstanding changes; nil if there is none.
    func znode(at path: ArraySlice<UInt8>, over tree: DataTree) -> SpeculativeZnode? {
        let canonical = Self.canonical(path)
        if !znodes.isEmpty, let node = znodes[BytesKey(canonical)] { return node.znode }
        return tree.speculativeZnode(at: canonical)
    }

    /// Changes, creates or deletes the znode at a path.
    ///
    /// - Parameters:
    ///   - path: Its path.
    ///   - old: The result of `znode(at:over:)` for this path.
    ///   - new: The new state; nil to delete it.
    mutating func set(
        _ path: ArraySlice<UInt8>, from old: SpeculativeZnode?, to new: SpeculativeZnode?
    ) {
        let key = BytesKey(Self.canonical(path))
        if let old { digest &-= old.digest }
        if let new { digest &+= new.digest }
        let before = znodes.updateValue(Node(zxid: zxid, znode: new), forKey: key)
        undo.append((key, before))
        let countsChild = old != nil && new != nil && old?.numChildren != new?.numChildren
        history.append(
            Step(
                zxid: zxid, subject: .znode(key),
                isMinor: countsChild || (new ?? old)?.isEphemeral == true))
        if let owner = new?.session {
            track(key, of: owner, zxid: zxid)
        } else if let owner = old?.session {
            untrack(key, of: owner)
        }
    }

    /// The path as it is used for keys. `/` becomes the empty path, because both mean the root.
    private static func canonical(_ path: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        path.count == 1 && path.first == ZnodeStore.slash ? path.dropFirst() : path
    }

    /// Whether nothing at or below a path was created, changed or deleted after `zxid`. Outstanding
    /// changes count too. The result is also false if `zxid` is so old that the answer is unknown.
    /// If `path` is `/`, changes at or below `/aviary` and `/zookeeper` are ignored.
    ///
    /// `isLeaf` says that the znode has no children now, and has had none since its own last change.
    /// This is true of an ephemeral. The outstanding changes, which may be very many, are then not
    /// searched. With `spared`, neither ephemerals nor these subtrees count.
    func isUnchanged(
        _ path: ZnodePath, since zxid: Zxid, isLeaf: Bool, spared: [ZnodePath]? = nil
    ) -> Bool {
        guard let historyBase, historyBase <= zxid else { return false }
        let top = ZnodePath(bytes: Array(Self.canonical(path.bytes[...])))
        let own = BytesKey(top.bytes[...])
        if isLeaf, let node = znodes[own], node.zxid > zxid { return false }
        for step in history[..<(isLeaf ? forgotten : history.count)].reversed() {
            if step.zxid <= zxid { break }
            guard case .znode(let key) = step.subject, !isLeaf || key == own else { continue }
            if spared != nil, step.isMinor { continue }
            let changed = ZnodePath(bytes: Array(key.bytes))
            if changed.isAtOrBelow(top), !SystemPath.isHidden(changed, from: top),
                spared?.contains(where: changed.isAtOrBelow) != true
            {
                return false
            }
        }
        return true
    }

    // MARK: Sessions

    mutating func noteSession(_ session: SessionID, isOpen: Bool) {
        sessions[session] = (zxid, isOpen)
        history.append(Step(zxid: zxid, subject: .session(session)))
    }

    /// Whether a session is open after all outstanding changes.
    func isOpen(_ session: SessionID, over tree: DataTree) -> Bool {
        sessions[session]?.isOpen ?? (tree.timeout(of: session) != nil)
    }

    /// The ephemerals of a session after all outstanding changes. Those that are already in the
    /// tree come first.
    func ephemerals(of session: SessionID, over tree: DataTree) -> [ZnodePath] {
        var paths = tree.ephemerals(of: session)
        if !znodes.isEmpty {
            paths.removeAll { path in
                znodes[BytesKey(path.bytes[...])].map { $0.znode?.session != session } ?? false
            }
        }
        guard let pending = ephemerals[session]?.paths else { return paths }
        let applied = Set(paths.map { BytesKey($0.bytes[...]) })
        let added = pending.sorted { left, right in
            left.value == right.value
                ? left.key.bytes.lexicographicallyPrecedes(right.key.bytes)
                : left.value < right.value
        }
        for (key, _) in added
        where !applied.contains(key) && znodes[key]?.znode?.session == session {
            paths.append(ZnodePath(bytes: Array(key.bytes)))
        }
        return paths
    }

    /// An upper limit for the bytes that the paths of a session's ephemerals need in its
    /// closeSession.
    func ephemeralPathBytes(of session: SessionID, over tree: DataTree) -> Int {
        tree.ephemeralPathBytes(of: session) + (ephemerals[session]?.pathBytes ?? 0)
    }

    private mutating func track(_ key: BytesKey, of session: SessionID, zxid: Zxid) {
        if ephemerals[session, default: Ephemerals()].paths.updateValue(zxid, forKey: key) == nil {
            ephemerals[session]?.pathBytes += key.bytes.count + 4
        }
    }

    private mutating func untrack(_ key: BytesKey, of session: SessionID) {
        guard ephemerals[session]?.paths.removeValue(forKey: key) != nil else { return }
        ephemerals[session]?.pathBytes -= key.bytes.count + 4
        if ephemerals[session]?.paths.isEmpty == true { ephemerals[session] = nil }
    }

    // MARK: Removing applied changes

    /// Removes the changes of transactions up to `zxid`, which are now in the tree.
    mutating func forget(through zxid: Zxid) {
        usage.forget(through: zxid)
        while forgotten < history.count, history[forgotten].zxid <= zxid {
            forget(history[forgotten])
            forgottenBytes += history[forgotten].bytes
            forgotten += 1
        }
        if forgotten >= 2 * Self.remembered || forgottenBytes >= 2 * Self.rememberedBytes {
            var dropped = 0
            while forgotten - dropped > Self.remembered || forgottenBytes > Self.rememberedBytes {
                forgottenBytes -= history[dropped].bytes
                dropped += 1
            }
            historyBase = history[dropped - 1].zxid
            history.removeFirst(dropped)
            forgotten -= dropped
        }
    }

    private mutating func forget(_ step: Step) {
        switch step.subject {
        case .znode(let key):
            guard let index = znodes.index(forKey: key), znodes.values[index].zxid == step.zxid
            else { return }
            if let owner = znodes.remove(at: index).value.znode?.session { untrack(key, of: owner) }
        case .session(let session):
            if sessions[session]?.zxid == step.zxid { sessions[session] = nil }
        }
    }
}

extension SpeculativeZnode {
    /// The session that owns the znode, if the znode is an ephemeral.
    fileprivate var session: SessionID? {
        isEphemeral ? SessionID(rawValue: stat.ephemeralOwner) : nil
    }
}
