import DequeModule
import Jute
import Zab
import ZnodeTree

/// Finds the records of idempotency keys that are old enough to be deleted.
///
/// The age of a record is measured on this node's monotonic clock, from the time when the node
/// first had the record. So neither a wrong wall clock nor a restart makes a key expire early.
struct KeySweep: Sendable {
    private let retention: Milliseconds
    /// Which transaction this node had applied at which time, the oldest first.
    private var marks: Deque<(time: Milliseconds, zxid: Zxid)> = []
    /// The name of the last record that was examined.
    private var cursor: [UInt8]?
    /// Whether a deletion is sent and not answered yet.
    var isUnderWay = false
    /// Whether so many of the examined records were old that the next step should not wait.
    private(set) var isBehind = false

    /// How many records are examined in one step.
    private static let stepSize = 1_000

    init(retention: Milliseconds) {
        self.retention = retention
    }

    /// Begins again to measure the ages, because the state was replaced.
    mutating func resetAges() { marks = [] }

    /// Examines the next records.
    ///
    /// - Parameters:
    ///   - tree: The served state.
    ///   - isLeader: Whether this node leads. Other nodes wait longer, so they usually find work
    ///     only under a ZooKeeper leader.
    ///   - now: The time.
    /// - Returns: The write that deletes the old ones; nil if there are none.
    mutating func step(in tree: borrowing DataTree, isLeader: Bool, now: Milliseconds) -> Write? {
        let maxAge = retention + retention / 2
        if marks.last.map({ now - $0.time >= retention / 10 }) ?? true {
            marks.append((now, tree.lastApplied))
        }
        while marks.count > 1, now - marks[1].time >= maxAge { marks.removeFirst() }
        guard !isUnderWay, let parent = tree.find(SystemPath.outcomes),
            let old = marks.last(where: { now - $0.time >= (isLeader ? retention : maxAge) })
        else { return nil }

        var deletions: [TransactionStep] = []
        var examined = 0
        var last: ZnodeID?
        tree.forEachChild(of: parent, after: cursor) { record in
            if tree.storedStat(of: record).czxid <= old.zxid.rawValue {
                deletions.append(TransactionStep(.delete(path: tree.path(of: record), version: -1)))
            }
            examined += 1
            if examined == Self.stepSize { last = record }
            return last == nil
        }
        cursor = last.map { tree.name(of: $0) }
        // The names are hashes, so the examined records are a fair sample.
        isBehind = deletions.count > examined / 10
        if deletions.isEmpty { return nil }
        // Each sweep raises the parent's version. So a sweep that is late fails. Otherwise it could
        // delete a new record of the same key.
        let turn = Operation.setData(
            path: SystemPath.outcomes, data: [], version: tree.stat(of: parent).version)
        return .transaction([TransactionStep(turn)] + deletions)
    }
}

extension Replica {
    /// Deletes some old records of idempotency keys, if there are any.
    func sweepKeys(_ now: Milliseconds) {
        guard status.isSynchronized, !isStopping,
            let write = keySweep.step(
                in: served.view(), isLeader: status.role == .leading, now: now)
        else { return }
        keySweep.isUnderWay = true
        dispatch(
            PendingWrite(
                write: write, caller: Caller(identities: [IdempotencyKey.systemIdentity]),
                deadline: now + 10_000, completion: .sweep), now)
    }
}
