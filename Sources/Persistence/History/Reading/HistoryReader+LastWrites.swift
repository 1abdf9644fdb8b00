package import Jute
import Storage
package import ZnodeTree

/// Transactions that stats name, each with one znode by which the index finds it.
package struct WantedWrites {
    fileprivate var keys: [Zxid: HistoryKey] = [:]

    package init() {}

    /// `zxid` is the `mzxid` of the znode, or with `isOfChildren` its `pzxid`.
    package mutating func add(_ zxid: Zxid, isOfChildren: Bool = false, _ path: () -> ZnodePath) {
        if keys[zxid] != nil { return }
        keys[zxid] = isOfChildren ? HistoryKey(childrenOf: path()) : HistoryKey(path())
    }
}

extension HistoryReader {
    /// The history has every transaction after this one.
    package var floor: Zxid { history.floor }

    /// The wanted transactions that the history has, with their purposes, but without their changes and
    /// authors. It opens only the files that contain one, and each file once.
    package func heads(of wanted: WantedWrites) throws(HistoryGone) -> [Zxid: HistoricTransaction] {
        var found: [Zxid: HistoricTransaction] = [:]
        var rest = wanted.keys.keys.sorted()
        while let zxid = rest.last, zxid > history.floor {
            try checkNotInterrupted()
            if let recent = history.recentTransactions(through: zxid, limit: 1) {
                if var head = recent.transactions.last, head.zxid == zxid {
                    head.changes = []
                    found[zxid] = head
                }
                rest.removeLast()
                continue
            }
            let file = try file(after: zxid.previous)
            let inFile = Set(rest.reversed().prefix { $0 > file.segment.base })
            rest.removeLast(max(1, inFile.count))
            guard let subject = HistoryFilter(keys: inFile.compactMap { wanted.keys[$0] }) else {
                continue
            }
            do throws(StorageError) {
                let open = try history.disk.open(file.segment.path, .read)
                for place in try places(of: subject, in: file).map(\.place)
                where inFile.contains(place.zxid) && found[place.zxid] == nil && !mustStop() {
                    found[place.zxid] = try file.segment.head(at: place, in: open)
                }
            } catch {
                throw handleReadError(file, error)
            }
        }
        try checkNotInterrupted()
        return found
    }

    /// Visits the changes of some znodes in one pass, the newest first. A change has the data that it has
    /// replaced only if these are the znode's value in `present`.
    ///
    /// `body` gets a change, with a transaction that is whole if it has a message. It returns whether
    /// earlier changes of this path are still wanted.
    package func lastWrites(
        of paths: Set<ZnodePath>, before present: DataTree,
        _ body: (Change, HistoricTransaction) -> Bool
    ) throws(HistoryGone) {
        guard var subject = HistoryFilter(only: paths) else { return }
        subject.showsMessages = true
        var open = paths
        try forEachBackward(
            subject, after: nil, through: min(present.lastApplied, history.last),
            where: { open.contains($0.path) },
            keepsReplaced: {
                paths.contains($0.path) && present.data(of: $0.path) == $0.replaced.data
            }
        ) { transaction in
            for index in transaction.changes.indices.reversed() {
                let path = transaction.changes[index].path
                if open.contains(path), !body(transaction.changes[index], transaction) {
                    open.remove(path)
                }
            }
            return !open.isEmpty
        }
    }
}

extension HistorySegment {
    fileprivate func head(at place: RecordPosition, in file: any DiskFile) throws(StorageError)
        -> HistoricTransaction
    {
        var records = RecordScanner(file, from: place.offset, to: try file.size())
        // A record that is too short is reported like any other damage.
        guard let payload = try records.next(), let head = try? HistoryRecord.Head(payload),
            head.zxid == place.zxid, let time = head.time
        else { throw .damagedFile(path: path, problem: "a record is not where it was written") }
        var transaction = HistoricTransaction(
            zxid: head.zxid, time: time, session: .none, operation: .multi, changes: [])
        transaction.storedOperation = head.operation
        return transaction
    }
}
