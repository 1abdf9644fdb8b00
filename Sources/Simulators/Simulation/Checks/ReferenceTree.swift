import Jute

/// A second, simple implementation of the transactions, which keeps all earlier states. The nodes'
/// trees are compared with it.
struct ReferenceTree {
    struct Znode: Equatable {
        var data: [UInt8]?
        var czxid: Zxid
        var mzxid: Zxid
        /// `.none` if the znode is not ephemeral.
        var owner: SessionID
    }

    /// The states of each path, the oldest first.
    private var states: [ZnodePath: [(zxid: Zxid, znode: Znode?)]] = [:]
    private(set) var sessions: Set<SessionID> = []
    private var ephemerals: [SessionID: Set<ZnodePath>] = [:]

    /// What a transaction has written, and how many znodes were deleted with a session.
    struct Effect {
        var written: [(path: ZnodePath, data: [UInt8])] = []
        var goneWithSession = 0
    }

    var paths: [ZnodePath] { states.keys.sorted { $0.bytes.lexicographicallyPrecedes($1.bytes) } }

    /// A path's znode right after the transaction `zxid`.
    func znode(at path: ZnodePath, after zxid: Zxid) -> Znode? {
        guard let states = states[path] else { return nil }
        return states.last { $0.zxid <= zxid }?.znode
    }

    /// A path's znode right before the transaction `zxid`.
    func znode(at path: ZnodePath, before zxid: Zxid) -> Znode? {
        guard let states = states[path] else { return nil }
        return states.last { $0.zxid < zxid }?.znode
    }

    /// All states of a path's znode, from right after `first` until right after `last`.
    func znodes(at path: ZnodePath, from first: Zxid, through last: Zxid) -> [Znode?] {
        let changes = states[path, default: []].filter { $0.zxid > first && $0.zxid <= last }
        return [znode(at: path, after: first)] + changes.map(\.znode)
    }

    mutating func apply(_ record: TxnRecord) -> Effect {
        var effect = Effect()
        switch record.txn {
        case .multi(let txns):
            let isRefused = txns.contains { if case .error = $0 { true } else { false } }
            if isRefused { break }
            for txn in txns { apply(txn, header: record.header, effect: &effect) }
        default:
            apply(record.txn, header: record.header, effect: &effect)
        }
        return effect
    }

    private mutating func apply(_ txn: Txn, header: TxnHeader, effect: inout Effect) {
        switch txn {
        case .create(let create):
            var owner = SessionID.none
            if case .ordinary(ephemeral: true, _) = create.mode { owner = header.session }
            set(
                create.path,
                znode: Znode(
                    data: create.data, czxid: header.zxid, mzxid: header.zxid, owner: owner),
                zxid: header.zxid)
            effect.written.append((create.path, create.data ?? []))
        case .setData(let path, let data, _), .reconfig(let path, let data, _):
            guard var znode = znode(at: path, after: header.zxid) else { return }
            znode.data = data
            znode.mzxid = header.zxid
            set(path, znode: znode, zxid: header.zxid)
            effect.written.append((path, data ?? []))
        case .delete(let path, _):
            set(path, znode: nil, zxid: header.zxid)
        case .createSession:
            sessions.insert(header.session)
        case .closeSession:
            // All ephemerals of the session must be deleted, not only those that the transaction
            // lists.
            let owned = ephemerals[header.session] ?? []
            for path in owned { set(path, znode: nil, zxid: header.zxid) }
            effect.goneWithSession = owned.count
            sessions.remove(header.session)
        case .setACL, .check, .error, .multi:
            break
        }
    }

    private mutating func set(_ path: ZnodePath, znode: Znode?, zxid: Zxid) {
        if let owner = self.znode(at: path, after: zxid)?.owner, owner != .none {
            ephemerals[owner]?.remove(path)
        }
        if let owner = znode?.owner, owner != .none {
            ephemerals[owner, default: []].insert(path)
        }
        states[path, default: []].append((zxid, znode))
    }
}
