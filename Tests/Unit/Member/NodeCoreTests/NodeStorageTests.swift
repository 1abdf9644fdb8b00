import Dispatch
import Jute
import Logging
import Node
import Simulation
import Testing
import Zab
import ZnodeTree

@testable import History
@testable import NodeCore
@testable import Storage

private final class Queues: NodeThreads {
    let snapshots = DispatchQueue(label: "snapshots")
    let now: Milliseconds = 0
    let wallClock = Duration.zero
    func makeQueue(_ name: QueueName) -> any WorkQueue {
        name == .snapshot ? snapshots : DispatchQueue(label: "other")
    }
    func post(_ job: @escaping NodeThreads.Job) {}
}

/// A writer that is so busy that it works only for a caller that waits.
private struct BusyQueue: WorkQueue {
    func run(after delay: Duration, _ work: @escaping @Sendable () -> Void) {}
    func runAndWait<Answer>(_ work: () -> Answer) -> Answer { work() }
    func assertIsCurrent() {}
}

@Suite struct NodeStorageTests {
    private let disk = MemoryDisk()
    private let threads = Queues()
    private let logger = Logger(label: "") { _ in SwiftLogNoOpLogHandler() }

    private var settings: NodeSettings {
        var directory = DataDirectory.Configuration(dataDirectory: "data")
        directory.preallocationBytes = 0
        var settings = NodeSettings(
            id: 1, ensemble: EnsembleMembers(quorum: .majority(voters: [1, 2, 3])),
            directory: directory)
        settings.fit(diskOf: 16 << 20)
        return settings
    }

    private func open(_ queues: HistoryQueues = .real()) throws(StorageError) -> OpenedNode {
        disk.restart()
        return try OpenedNode.open(settings, on: disk, now: 0, logger: logger) {
            start, committed, identity throws(StorageError) in
            ChangeHistory(
                try HistoryFiles(in: "history", of: identity, through: committed, on: disk),
                from: start, retention: RetentionPolicy(), queues: queues, logger: logger)
        }
    }

    private func openStorage(
        logBytes: Int = 0, transactions: Int = 0, queues: HistoryQueues = .real()
    ) throws -> NodeStorage {
        var opened = try open(queues)
        try opened.epochs.setAccepted(1)
        try opened.epochs.setCurrent(1)
        guard let log = opened.log.take(), let history = opened.history else {
            preconditionFailure("both were asked for")
        }
        return NodeStorage(
            directory: opened.directory, log: LogWriter(log, slowSync: .seconds(1)) { _ in },
            epochs: opened.epochs, history: history, found: (transactions, logBytes),
            settings: settings, threads: threads,
            logger: logger)
    }

    private func proposal(_ zxid: Zxid, data: [UInt8]) -> Proposal {
        let txn = Txn.setData(path: .root, data: data, version: 1)
        let header = TxnHeader(session: .none, cxid: 0, zxid: zxid, time: 0, type: txn.type)
        let record = TxnRecord(header: header, txn: txn, digest: nil)
        return Proposal(zxid: zxid, payload: record.payload)
    }

    @Test func `wrong history is gone before the right state is on the disk`() throws {
        let busy = BusyQueue()
        let storage = try openStorage(
            queues: HistoryQueues(
                writer: busy, reader: busy, longReader: busy, urgentReader: busy, feeder: busy,
                clock: { .zero }))
        defer { storage.stop() }
        let zxid = Zxid(epoch: 1, counter: 1)
        var tree = DataTree()
        storage.history.applied(
            tree.apply(try TxnRecord(payload: proposal(zxid, data: [1]).payload)))
        storage.history.sync(through: zxid)
        #expect(try HistoryFiles.hasChanges(in: "history", on: disk))

        storage.beginReceivingState(zxid)
        storage.installReceivedState(
            bytes: 0, digest: nil, EpochEnds(), losesTransactions: false, replacesWrongState: true
        ) {
            _ in
        }
        threads.snapshots.sync {}
        #expect(try !HistoryFiles.hasChanges(in: "history", on: disk))
    }

    @Test func `a node is behind if its log grows much while a snapshot is written`() throws {
        let storage = try openStorage()
        defer { storage.stop() }
        threads.snapshots.suspend()
        storage.saveSnapshot(of: DataTree(), EpochEnds(), awaited: nil)
        for counter: UInt32 in 1...3 {
            #expect(!storage.isBehind && storage.hasCaughtUp)
            let data = [UInt8](repeating: 0, count: 800_000)
            storage.append(proposal(Zxid(epoch: 1, counter: counter), data: data), generation: 0)
        }
        #expect(storage.isBehind && !storage.hasCaughtUp)

        threads.snapshots.resume()
        threads.snapshots.sync {}
        #expect(!storage.isBehind && storage.hasCaughtUp)
    }

    @Test func `after a start with a long log, a node is behind during its first snapshot`() throws
    {
        let storage = try openStorage(logBytes: 5 << 20)
        defer { storage.stop() }
        for isFirst in [true, false] {
            storage.snapshots.savedPosition = -(5 << 20)
            threads.snapshots.suspend()
            storage.saveSnapshot(of: DataTree(), EpochEnds(), awaited: nil)
            // If it waited for each snapshot that fails, a node with a full disk could not delete.
            #expect(storage.isBehind == isFirst)
            threads.snapshots.resume()
            threads.snapshots.sync {}
            #expect(storage.hasCaughtUp)
        }
    }

    @Test func `small transactions count with the space that they need on the disk`() throws {
        // A log is long at 4 MiB. These payloads have less than 2 MiB.
        let found = try openStorage(logBytes: 40_000 * 47, transactions: 40_000)
        #expect(found.isLogLong)
        found.stop()

        let storage = try openStorage()
        defer { storage.stop() }
        for counter: UInt32 in 1...40_000 {
            storage.append(proposal(Zxid(epoch: 1, counter: counter), data: [1]), generation: 0)
        }
        #expect(storage.isLogLong)
    }

    @Test func `a log file ends after a sixteenth of the disk, even within one batch`() throws {
        let storage = try openStorage()
        for counter: UInt32 in 1...5 {
            let data = [UInt8](repeating: 0, count: 600_000)
            storage.append(proposal(Zxid(epoch: 1, counter: counter), data: data), generation: 0)
        }
        storage.stop()
        #expect(try disk.logs(in: storage.directory.logPath).count == 3)
    }

    @Test func `a log stays long until a snapshot succeeds, also after a start`() throws {
        let storage = try openStorage(logBytes: 5 << 20)
        defer { storage.stop() }
        #expect(storage.isLogLong)
        for fails in [true, false] {
            threads.snapshots.suspend()
            storage.saveSnapshot(of: DataTree(), EpochEnds(), awaited: nil)
            let done = DispatchSemaphore(value: 0)
            storage.log.perform({ [disk] _ in disk.failsNextWrite = fails }) { _ in done.signal() }
            done.wait()
            threads.snapshots.resume()
            threads.snapshots.sync {}
            #expect(storage.isLogLong == fails)
        }
    }

    @Test func `a damaged snapshot frees space once a leader's state is installed`() throws {
        let storage = try openStorage()
        defer { storage.stop() }
        let directory = storage.directory
        try disk.write([1], as: "snapshot.7", in: directory.snapshotPath)
        try disk.setAside(["snapshot.7"], of: directory.snapshotPath, because: .damagedSnapshot)
        try directory.markers.recordLoss(.unknown)
        func keepsCopy() throws -> Bool {
            threads.snapshots.sync { storage.snapshots.freeSpaceToRejoin(logAfterSnapshot: 0) }
            return try directory.detachments().contains { $0.cause == .damagedSnapshot }
        }
        #expect(try keepsCopy())

        let (received, done) = (Zxid(epoch: 2, counter: 7), DispatchSemaphore(value: 0))
        storage.beginReceivingState(received)
        storage.receiveStateChunk(SnapshotFormat.end)
        storage.installReceivedState(
            bytes: 0, digest: nil, EpochEnds([EpochEnd(last: received, beginning: 0)]),
            losesTransactions: false, replacesWrongState: false
        ) { _ in done.signal() }
        done.wait()
        #expect(try directory.markers.storedLoss() != nil)
        #expect(try !keepsCopy())
    }

    @Test func `a leader's state that cannot be installed does not commit the old log`() throws {
        let storage = try openStorage()
        let zxid = Zxid(epoch: 1, counter: 1)
        storage.append(proposal(zxid, data: [1]), generation: 0)
        storage.flushAppends()

        let (received, done) = (Zxid(epoch: 2, counter: 7), DispatchSemaphore(value: 0))
        storage.beginReceivingState(received)
        storage.log.perform({ [disk] _ in disk.failsNextSync = true }, then: { _ in done.signal() })
        done.wait()
        storage.installReceivedState(
            bytes: 0, digest: nil, EpochEnds([EpochEnd(last: received, beginning: 0)]),
            losesTransactions: false, replacesWrongState: false
        ) { result in
            #expect(throws: StorageError.self) { try result.get() }
            done.signal()
        }
        done.wait()
        storage.stop()

        let again = try open()
        let (logged, applied) = (again.peer.state.log.lastLogged, again.tree.lastApplied)
        #expect(logged == zxid && applied == .zero)
    }
}
