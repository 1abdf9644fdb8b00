import History
import Jute
import Logging
import Node
import Simulation
import Storage
import Testing
import ZnodeTree

/// A tree whose transactions are told to a history on a disk in memory.
final class Recorder {
    private(set) var disk: MemoryDisk
    private(set) var history: ChangeHistory
    private(set) var tree = DataTree()
    private(set) var all: [HistoricTransaction] = []
    private var zxid = Zxid(epoch: 1, counter: 0)
    let windowBytes: Int
    let segmentBytes: Int
    var keepsUp = true

    init(
        disk: MemoryDisk = MemoryDisk(), windowBytes: Int = 1 << 20, segmentBytes: Int = 1 << 16
    ) throws {
        self.disk = disk
        self.windowBytes = windowBytes
        self.segmentBytes = segmentBytes
        history = try Recorder.open(disk, from: .zero, windowBytes, segmentBytes)
    }

    static func open(
        _ disk: MemoryDisk, from snapshot: Zxid, _ windowBytes: Int, _ segmentBytes: Int,
        retention: RetentionPolicy = RetentionPolicy(), owner: UInt64 = 1,
        committed: Zxid = Zxid(rawValue: .max)
    ) throws -> ChangeHistory {
        ChangeHistory(
            try HistoryFiles(
                in: "/data/history", of: StorageIdentity(history: owner, node: 1, disk: 1),
                through: committed, on: disk, segmentBytes: segmentBytes),
            from: snapshot, retention: retention, windowBytes: windowBytes, queues: .real(),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    /// Starts anew on the same disk, with a snapshot at `snapshot` and what follows it in the log.
    func restart(
        from snapshot: Zxid, committed: Zxid = Zxid(rawValue: .max),
        retention: RetentionPolicy = RetentionPolicy()
    ) throws {
        history.close()
        history = try Recorder.open(
            disk, from: snapshot, windowBytes, segmentBytes, retention: retention,
            committed: committed)
        for result in results where result.zxid > snapshot { record(result) }
    }

    func use(_ other: ChangeHistory) {
        history = other
    }

    /// Goes on, from the next start on, with what this disk holds.
    func use(_ other: MemoryDisk) {
        disk = other
    }

    private func record(_ result: TxnResult) {
        history.applied(result)
        // A disk that keeps up: otherwise a small memory costs the oldest part.
        if keepsUp { history.sync(through: result.zxid) }
    }

    private var results: [TxnResult] = []

    var last: Zxid { zxid }

    @discardableResult
    func apply(_ txn: Txn, session: SessionID = .none, at time: Int64? = nil) -> TxnResult {
        zxid = zxid.next
        let header = TxnHeader(
            session: session, cxid: 0, zxid: zxid, time: time ?? Int64(zxid.counter) * 10,
            type: txn.type)
        let result = tree.apply(TxnRecord(header: header, txn: txn, digest: nil))
        results.append(result)
        if !result.changes.isEmpty { all.append(HistoricTransaction(result)) }
        record(result)
        return result
    }

    /// Gets to the state of another without being told how.
    func skip(_ other: Recorder) {
        tree = other.tree
        zxid = other.zxid
        all = other.all
        results = []
    }

    func create(_ path: ZnodePath, _ data: [UInt8]? = [1, 2, 3], acl: [ACL] = ACL.open) {
        apply(
            .create(
                CreateTxn(
                    path: path, data: data, acl: acl,
                    mode: .ordinary(ephemeral: false, create2: false), parentCVersion: -1)))
    }

    func write(_ count: Int) {
        if tree.find("/n") == nil { create("/n") }
        for index in 0..<count {
            apply(.setData(path: "/n", data: Array("value \(index)".utf8), version: Int32(index)))
        }
    }

    /// Everything behind a zxid, from memory and disk, as a reader of events would take it.
    func read(after start: Zxid) async -> [HistoricTransaction]? {
        var found: [HistoricTransaction] = []
        var cursor = start
        while true {
            var excerpt = history.recentTransactions(after: cursor, limit: 7)
            if case .onDisk = excerpt {
                let history = history
                let position = cursor
                excerpt = await withCheckedContinuation { continuation in
                    history.readOlderTransactions(after: position) {
                        continuation.resume(returning: $0)
                    }
                }
            }
            switch excerpt {
            case .transactions(let transactions, let through):
                found += transactions.map(withoutReplacedData)
                guard through > cursor else { return found }
                cursor = through
            case .gone, .onDisk:
                return nil
            }
        }
    }

    func expected(after start: Zxid) -> [HistoricTransaction] {
        all.filter { $0.zxid > start }.map(withoutReplacedData)
    }

    /// Who reads events does not need them, and the disk tells them only to who looks back.
    private func withoutReplacedData(_ transaction: HistoricTransaction) -> HistoricTransaction {
        var transaction = transaction
        for index in transaction.changes.indices { transaction.changes[index].replaced.data = nil }
        return transaction
    }
}

extension Recorder {
    func piece(
        after place: HistoryPosition, through limit: Zxid
    ) async -> [UInt8]? {
        let history = history
        return await withCheckedContinuation { continuation in
            history.export(after: place, through: limit) { continuation.resume(returning: $0) }
        }
    }

    var hole: ChangeHistory.Hole? {
        get async {
            let history = history
            return await withCheckedContinuation { continuation in
                history.findHole { continuation.resume(returning: $0) }
            }
        }
    }

    /// Makes one attempt to fetch what `other` has of a hole.
    ///
    /// - Returns: How many pieces were stored; nil if the two had parted before the hole.
    @discardableResult
    func fill(
        from other: Recorder, damaging damage: Bool = false, beforePiece: () throws -> Void = {}
    ) async throws -> Int? {
        let history = history
        let source = HistoryFetch.Source(id: 2, floor: other.history.floor, last: other.last)
        var fetch = HistoryFetch()
        try #require(history.hasHole)
        var input = HistoryFetch.Input.tick(await hole, [source])
        var pieces = 0
        while true {
            switch fetch.step(input, lacksSpace: history.lacksSpace, now: .zero) {
            case .rest:
                return input == .compared(isSame: false) ? nil : pieces
            case .ask(_, let place, let through):
                var bytes = try #require(await other.piece(after: place, through: through))
                if damage { bytes[bytes.count / 2] ^= 1 }
                input = .received(bytes)
            case .perform(let step):
                if case .store = step { try beforePiece() }
                input = await withCheckedContinuation { continuation in
                    history.perform(step) { continuation.resume(returning: $0) }
                }
                if case .stored(_?) = input { pieces += 1 }
            }
        }
    }
}
