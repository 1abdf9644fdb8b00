import Jute
import Zab
import ZnodeTree

/// The writes of this node that have no answer yet. It calls no completion, because completions
/// call the replica again: its methods return the writes that have ended.
struct WritesInFlight {
    /// Writes that were sent.
    private var pending: [RequestKey: PendingWrite] = [:]
    /// Writes that cannot be sent yet. No leader can propose them.
    private var parked: [PendingWrite] = []
    /// The size of the large subtrees that recursive deletes have listed since `refillListingBudget`.
    private var listedBytes = 0
    private(set) var numbers: RequestNumbers

    init(numbers: RequestNumbers) { self.numbers = numbers }

    var pendingCount: Int { pending.count }
    var parkedCount: Int { parked.count }

    mutating func nextNumber() -> Int32 { numbers.next() }

    mutating func add(_ write: PendingWrite, as key: RequestKey, sentIn epoch: Epoch) {
        precondition(write.compiled != nil, "only a request can be sent")
        write.sentIn = epoch
        pending[key] = write
    }

    mutating func park(_ write: PendingWrite) {
        assert(write.sentIn == nil, "a write that a leader may have must not be sent twice")
        parked.append(write)
    }

    mutating func takeParked(where isTaken: (PendingWrite) -> Bool = { _ in true })
        -> [PendingWrite]
    {
        defer { parked.removeAll(where: isTaken) }
        return parked.filter(isTaken)
    }

    mutating func take(_ key: RequestKey) -> PendingWrite? { pending.removeValue(forKey: key) }

    /// The write that has caused a transaction, if this node has sent it.
    mutating func take(answeredBy result: TxnResult) -> PendingWrite? {
        let key = RequestKey(session: result.header.session, cxid: result.header.cxid)
        // Even an empty dictionary would hash the key. A new session has the cxid 0.
        guard !pending.isEmpty, key.cxid == 0 || numbers.isOwn(key.cxid), let write = take(key)
        else { return nil }
        if write.compiled?.mayHaveCaused(result) == true { return write }
        pending[key] = write
        return nil
    }

    mutating func takeAll() -> [PendingWrite] {
        takeParked() + pending.keys.sorted().compactMap { take($0) }
    }

    /// The sent writes whose clients must now learn that the outcome is unknown.
    mutating func takeExpired(_ now: Milliseconds) -> [PendingWrite] {
        pending.filter { $0.value.deadline <= now }.sorted { $0.key < $1.key }.map { key, write in
            pending[key] = nil
            // An expanded write is still on its way to the leader, so `hasCapacity` must still count it.
            guard !write.mayBeLost, case .client = write.completion,
                write.caller.learnsLate != nil || write.expandedBytes > 0
            else { return write }
            let learnsLate = write.caller.learnsLate.take()
            let told = PendingWrite(
                write: write.write, caller: write.caller, completion: write.completion)
            write.completion = .client(learnsLate ?? { _ in })
            // After this answer, the write must never be sent again, so its client counts as
            // disconnected.
            write.caller.hasLeft = { true }
            write.deadline = .max
            pending[key] = write
            return told
        }
    }

    /// Called when a session is used at another node.
    mutating func markOutdated(_ session: SessionID) {
        for (key, write) in pending where write.caller.session == session {
            pending[key]?.isOutdated = true
        }
    }

    /// Called when a leader's whole state has replaced the state of this node. The transactions
    /// between the two states were not delivered, and may contain writes in `pending`.
    mutating func markOutcomesUnknown() {
        for key in pending.keys { pending[key]?.mayBeHidden = true }
    }

    /// Called after a synchronization. Decides what happens to writes that were sent to an earlier
    /// leader, or on an earlier connection.
    ///
    /// After a DIFF or TRUNC from a new leader, every committed transaction was delivered here. So
    /// a write without an answer was not applied, and is sent again. If the leader is the same as
    /// before, it may still be working on requests of the earlier connection. So this node sends an
    /// empty write. The answer to this write shows that the leader has finished the earlier
    /// requests.
    ///
    /// After a SNAP, the outcome of these writes stays unknown, because their transactions are not
    /// delivered. It stays unknown even if the leader that sent the SNAP was lost before the end of
    /// the synchronization.
    ///
    /// - Returns: The writes whose outcome stays unknown, and those that wait for the empty write.
    mutating func resolveAfterSynchronization(_ status: Status, _ now: Milliseconds) -> (
        unknown: [PendingWrite], undecided: [RequestKey]
    ) {
        var unknown: [PendingWrite] = []
        var undecided: [RequestKey] = []
        for key in pending.keys.sorted() {
            guard let write = pending[key] else { continue }
            let isSameLeader = write.sentIn == status.epoch
            if isSameLeader, case .client = write.completion {
                undecided.append(key)
                continue
            }
            pending[key] = nil
            if write.mayBeHidden || isSameLeader {
                unknown.append(write)
            } else {
                write.sentIn = nil
                parked.append(write)
            }
        }
        guard status.isLedByAviary else {
            // A ZooKeeper leader may still read the earlier connection while it reads the new one.
            // So these writes wait for their answers. They wait at most a minute, because an answer
            // may never come.
            let latest = now + 60_000
            for key in undecided {
                guard let deadline = pending[key]?.deadline else { continue }
                pending[key]?.deadline = min(deadline, latest)
                pending[key]?.mayBeLost = true
            }
            return (unknown, [])
        }
        return (unknown, undecided)
    }

    func checkInvariants() throws(InvariantViolation) {
        try invariant(pending.values.allSatisfy { $0.sentIn != nil }, "pending writes were sent")
        try invariant(parked.allSatisfy { $0.sentIn == nil }, "no leader has a parked write")
    }

    // MARK: Budgets

    mutating func refillListingBudget() { listedBytes = 0 }

    /// Limits the memory for recursive deletes and for the creation of parents. Their requests can
    /// be ten thousand times larger than what the client has sent.
    func hasCapacity(for compiled: RequestCompiler.Compiled, _ write: PendingWrite)
        -> Bool
    {
        write.expandedBytes = 0
        var mayExpand = write.write.path != nil
        if case .transaction(let steps) = write.write {
            mayExpand = steps.contains(where: \.createsParents)
        }
        guard mayExpand, case .multi(let operations) = compiled.operation else {
            return true
        }
        let bytes = operations.reduce(0) { $0 + ($1.path?.bytes.count ?? 0) + 64 }
        guard bytes > Self.uncountedBytes else { return true }
        write.expandedBytes = bytes
        return pending.values.reduce(0) { $0 + $1.expandedBytes } < Self.maxExpandedBytes
    }

    /// Limits the time for listing the subtrees of recursive deletes. One transaction can make the
    /// subtree of thousands of waiting deletes large, and all of them are then compiled again.
    ///
    /// - Returns: False if the write needs much time, and none is left.
    mutating func reserveBudget(toList write: PendingWrite, in tree: DataTree, extraBytes: Int)
        -> Bool
    {
        guard case .delete(let path, _, recursive: true) = write.write, let top = tree.find(path)
        else { return true }
        // A forbidden delete lists nothing. It must not use up the time of other clients.
        let isAllowed = [tree.parent(of: top) ?? top, top].allSatisfy {
            AccessPolicy.allows(.delete, to: write.caller.identities, by: tree.acl(of: $0))
        }
        guard isAllowed else { return true }
        let isUsedUp = listedBytes >= Self.maxListedBytes
        let bytes = tree.pathBytes(
            below: path, extra: RequestCompiler.deleteBytes,
            limit: isUsedUp ? Self.uncountedBytes : juteMaximumLength + extraBytes)
        guard bytes > Self.uncountedBytes else { return true }
        listedBytes += bytes
        return !isUsedUp
    }

    private static let maxListedBytes = 6 << 20
    private static let uncountedBytes = 4 << 10
    private static let maxExpandedBytes = 16 << 20
}
