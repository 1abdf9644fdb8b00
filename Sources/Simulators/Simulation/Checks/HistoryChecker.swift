import History
import Jute
import Replica
import ZnodeTree

/// A guarantee that the simulated nodes have broken, such as: no acknowledged write is lost.
package struct PropertyViolation: Error, CustomStringConvertible, Sendable {
    package var description: String

    init(_ description: String) {
        self.description = description
    }
}

/// The single history that all nodes must agree on, and what clients have learned about it.
///
/// The first node that serves a transaction adds it to the history. If another node serves a
/// different transaction in its place, the run fails immediately.
struct HistoryChecker {
    private struct Entry {
        var zxid: Zxid
        var digest: UInt64
        var changes: [Change]
    }

    /// The transactions in their order. The first entry is the state before all transactions.
    private var entries: [Entry] = []
    /// The index of each transaction in `entries`.
    private var places: [Zxid: Int] = [:]
    /// The transactions that nodes have logged, and when each was logged first.
    private var logged: [Zxid: (payload: [UInt8], time: Int64)] = [:]
    private(set) var tree = ReferenceTree()

    /// The highest transaction that any client knows of.
    private(set) var floor = Zxid.zero
    /// The transaction in which each write took effect, by the number of the write.
    private var effects: [Int: Zxid] = [:]
    /// The writes that are certainly not applied, according to a node's answer to the client.
    private var denied: Set<Int> = []
    /// The number of each write with an idempotency key, by the path of the key's record.
    private var keyed: [ZnodePath: Int] = [:]
    /// The later writes of each slot, by the number of the write that creates its record.
    private var slotWrites: [Int: [Int]] = [:]
    /// For each write of a slot, the last transaction that has created the slot's record anew.
    private var revivals: [Int: Zxid] = [:]
    /// The session and process of each write that was sent in a session.
    private var sources: [Int: WriteAttempt.Source] = [:]
    /// The last write of each source that has taken effect.
    private var lastWritten: [WriteAttempt.Source: Int] = [:]
    /// For each session, the earliest time at which it may expire. Its client was told this time.
    private var guaranteed: [SessionID: Int64] = [:]
    /// For each expired session, the time when a leader decided that it has expired.
    private var expired: [SessionID: Int64] = [:]

    static let clientPaths =
        (0..<4).map { ZnodePath("/key-\($0)") } + (0..<3).map { ZnodePath("/ephemeral-\($0)") }

    var last: Zxid { entries.last?.zxid ?? .zero }

    func contains(_ zxid: Zxid) -> Bool { places[zxid] != nil }

    // MARK: What nodes do

    mutating func recordLogged(_ zxid: Zxid, _ payload: [UInt8], at now: Int64)
        throws(PropertyViolation)
    {
        if let known = logged[zxid] {
            guard known.payload == payload else {
                throw PropertyViolation("there are two transactions \(zxid)")
            }
        } else {
            logged[zxid] = (payload, now)
        }
    }

    /// Checks that a served state belongs to the history.
    mutating func checkServed(_ zxid: Zxid, _ digest: UInt64) throws(PropertyViolation) {
        if entries.isEmpty, zxid == .zero {
            entries.append(Entry(zxid: zxid, digest: digest, changes: []))
            places[zxid] = 0
        }
        guard let place = places[zxid] else {
            throw PropertyViolation("a state at \(zxid) is served that is not in the history")
        }
        guard entries[place].digest == digest else {
            throw PropertyViolation("there are two states at \(zxid)")
        }
    }

    /// Checks what a node's real history has between two zxids.
    func compare(_ kept: [HistoricTransaction], after: Zxid, through: Zxid)
        throws(PropertyViolation)
    {
        let expected = entries.filter {
            $0.zxid > after && $0.zxid <= through && !$0.changes.isEmpty
        }
        let found = kept.filter { $0.changes.contains { $0.path != SystemPath.config } }
        guard found.map(\.zxid) == expected.map(\.zxid) else {
            throw PropertyViolation("a history has other transactions after \(after)")
        }
    }

    /// Called when a node applies a transaction. `last` is the zxid of the state that the node
    /// served before.
    ///
    /// - Returns: How many ephemerals were deleted with their session; 0 if another node has
    ///   already applied the transaction.
    mutating func recordApplied(
        _ result: TxnResult, _ digest: UInt64, after last: Zxid
    ) throws(PropertyViolation) -> Int {
        let zxid = result.zxid
        guard let place = places[last], zxid.directlyFollows(last) else {
            throw PropertyViolation("\(zxid) was applied after \(last)")
        }
        // Each node has written the first content of `/zookeeper/config` itself.
        let changes = result.changes.filter { $0.path != SystemPath.config }
        if place + 1 < entries.count {
            let known = entries[place + 1]
            guard known.zxid == zxid else {
                throw PropertyViolation("\(zxid) follows \(last), and so does \(known.zxid)")
            }
            guard known.digest == digest else {
                throw PropertyViolation("there are two states at \(zxid)")
            }
            guard known.changes == changes else {
                throw PropertyViolation("the nodes disagree about the changes of \(zxid)")
            }
            return 0
        }
        places[zxid] = entries.count
        entries.append(Entry(zxid: zxid, digest: digest, changes: changes))
        guard let proposed = logged[zxid] else {
            throw PropertyViolation("no node has logged \(zxid)")
        }
        let record = try decodeRecord(proposed.payload, zxid)
        try recordExpiry(record, at: proposed.time)
        for change in result.changes where change.kind == .deleted {
            try forgetKey(change, at: proposed.time)
        }
        let effect = tree.apply(record)
        for (path, data) in effect.written where Self.clientPaths.contains(path) {
            guard let number = Int(String(decoding: data, as: UTF8.self)) else { continue }
            try recordWrite(number, effectAt: zxid)
        }
        return effect.goneWithSession
    }

    /// Called for each deleted znode. If it is the record of a key, it must be old enough. The
    /// key's write may then take effect again.
    private mutating func forgetKey(_ deletion: Change, at time: Int64) throws(PropertyViolation) {
        guard let number = keyed[deletion.path], let created = logged[deletion.znode.stat.czxid]
        else { return }
        guard time - created.time >= NodeSimulation.keyRetention else {
            throw PropertyViolation("the key of write \(number) lasted \(time - created.time) ms")
        }
        effects[number] = nil
    }

    private mutating func recordExpiry(_ record: TxnRecord, at time: Int64)
        throws(PropertyViolation)
    {
        // The cxid is 0 only if the session has expired. If a client has closed the session, the
        // cxid is the number of the client's request.
        guard case .closeSession = record.txn, record.header.cxid == 0 else { return }
        expired[record.header.session] = time
        try checkExpiry(of: record.header.session)
    }

    private func checkExpiry(of session: SessionID) throws(PropertyViolation) {
        if let until = guaranteed[session], let time = expired[session], time < until {
            throw PropertyViolation(
                "session \(session) expired \(until - time) ms earlier than its client was told")
        }
    }

    private func decodeRecord(_ payload: [UInt8], _ zxid: Zxid) throws(PropertyViolation)
        -> TxnRecord
    {
        do throws(JuteError) {
            return try TxnRecord(payload: payload)
        } catch {
            throw PropertyViolation("\(zxid) cannot be read: \(error)")
        }
    }

    /// Compares a node's state with the state that `ReferenceTree` computes from the same transactions.
    func compare(_ served: borrowing DataTree) throws(PropertyViolation) {
        let zxid = served.lastApplied
        for path in Self.clientPaths {
            let expected = tree.znode(at: path, after: zxid)
            let found = served.find(path).map { znode in
                let stat = served.stat(of: znode)
                return ReferenceTree.Znode(
                    data: served.data(of: znode), czxid: stat.czxid, mzxid: stat.mzxid,
                    owner: stat.ephemeralOwner)
            }
            guard found == expected else {
                throw PropertyViolation(
                    "\(path.text) at \(zxid) is \(text(found)), and should be \(text(expected))")
            }
        }
        if zxid == last, Set(served.sessions.map(\.id)) != tree.sessions {
            throw PropertyViolation("the sessions at \(zxid) are wrong")
        }
    }

    private func text(_ znode: ReferenceTree.Znode?) -> String {
        guard let znode else { return "missing" }
        return "\"\(String(decoding: znode.data ?? [], as: UTF8.self))\" of \(znode.mzxid)"
            + (znode.owner == .none ? "" : " of session \(znode.owner)")
    }

    // MARK: What clients are told

    mutating func recordStart(_ attempt: WriteAttempt, key: IdempotencyKey? = nil) {
        if let key, key.slotWrite == nil { keyed[key.path] = attempt.number }
        if let key, key.slotWrite != nil, let first = keyed[key.path] {
            slotWrites[first, default: []].append(attempt.number)
        }
        sources[attempt.number] = attempt.source
    }

    /// Called when a write takes effect. A write must take effect at most once. It must not take
    /// effect if the client was told that the write is not applied. It also must not take effect
    /// after a later write that the same session has sent through another process.
    private mutating func recordWrite(_ number: Int, effectAt zxid: Zxid) throws(PropertyViolation)
    {
        if denied.contains(number) {
            throw PropertyViolation("write \(number) was denied, but is at \(zxid)")
        }
        if let earlier = effects.updateValue(zxid, forKey: number), earlier != zxid {
            throw PropertyViolation(
                "write \(number) took effect at \(earlier) and again at \(zxid)")
        }
        // A copy of write 0 that outlasts the retention begins its slot again.
        for later in slotWrites[number] ?? [] {
            effects[later] = nil
            denied.remove(later)
            revivals[later] = zxid
        }
        guard let source = sources[number] else { return }
        for (other, last) in lastWritten
        where other.session == source.session && other != source && last > number {
            throw PropertyViolation("write \(number) took effect after \(last) of the same session")
        }
        lastWritten[source] = max(lastWritten[source] ?? 0, number)
    }

    mutating func recordNotApplied(_ attempt: WriteAttempt) throws(PropertyViolation) {
        denied.insert(attempt.number)
        if let zxid = effects[attempt.number] {
            throw PropertyViolation("write \(attempt.number) is denied, but is at \(zxid)")
        }
    }

    /// Called when a node says that a slot's write was cancelled in the transaction `zxid`.
    mutating func recordCancelled(_ attempt: WriteAttempt, at zxid: Zxid) throws(PropertyViolation)
    {
        if zxid > revivals[attempt.number] ?? .zero { try recordNotApplied(attempt) }
    }

    /// Called when a node refuses a write because a condition does not hold. The node has applied
    /// everything up to `through`.
    mutating func checkRefusal(_ attempt: WriteAttempt, through: Zxid) throws(PropertyViolation) {
        try recordNotApplied(attempt)
        let couldFail = attempt.requirements.contains { path, requirement in
            tree.znodes(at: path, from: attempt.floor, through: through)
                .contains { !requirement.holds(of: $0) }
        }
        guard couldFail else {
            throw PropertyViolation("write \(attempt.number) was refused, but its conditions held")
        }
    }

    mutating func recordAcknowledged(_ attempt: WriteAttempt, _ zxid: Zxid)
        throws(PropertyViolation)
    {
        guard places[zxid] != nil, zxid > attempt.floor else {
            throw PropertyViolation(
                "write \(attempt.number) began after \(attempt.floor), but is at \(zxid)")
        }
        for (path, requirement) in attempt.requirements
        where !requirement.holds(of: tree.znode(at: path, before: zxid)) {
            throw PropertyViolation(
                "write \(attempt.number) broke its condition for \(path.text)")
        }
        let isThere =
            attempt.written.allSatisfy {
                let znode = tree.znode(at: $0, after: zxid)
                return znode?.mzxid == zxid && znode?.data == attempt.data
            } && attempt.deleted.allSatisfy { tree.znode(at: $0, after: zxid) == nil }
        guard isThere else {
            throw PropertyViolation(
                "write \(attempt.number) was acknowledged at \(zxid), but is not in the tree")
        }
        recordObserved(zxid)
    }

    /// Called when a client has seen the state after `zxid`. From now on, a linearizable read must
    /// not return an older state.
    mutating func recordObserved(_ zxid: Zxid) { floor = max(floor, zxid) }

    /// Called when a client was told that its session lives at least until `time`.
    mutating func guarantee(_ session: SessionID, until time: Int64) throws(PropertyViolation) {
        guaranteed[session] = max(guaranteed[session] ?? 0, time)
        try checkExpiry(of: session)
    }
}

extension ZnodePath {
    var text: String { String(decoding: bytes, as: UTF8.self) }
}
