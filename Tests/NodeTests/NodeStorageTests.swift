import Dispatch
import Jute
import Logging
import Simulation
import Storage
import Testing
import Zab
import ZnodeTree

@testable import Node

@Suite struct NodeStorageTests {
    private let disk = MemoryDisk()
    private let logger = Logger(label: "") { _ in SwiftLogNoOpLogHandler() }

    private func open() throws(StorageError) -> OpenedNode {
        disk.restart()
        var directory = DataDirectory.Configuration(dataDirectory: "data")
        directory.preallocationBytes = 0
        let settings = NodeSettings(
            id: 1, ensemble: Ensemble(quorum: .majority(voters: [1, 2, 3])), directory: directory)
        return try OpenedNode.open(settings, on: disk, now: 0, logger: logger) {
            start, committed, identity throws(StorageError) in
            ChangeHistory(
                try HistoryFiles(in: "history", of: identity, through: committed, on: disk),
                from: start, retention: RetentionPolicy(), logger: logger)
        }
    }

    @Test func `a leader's state that cannot be installed does not commit the old log`() throws {
        var opened = try open()
        try opened.epochs.setAccepted(1)
        try opened.epochs.setCurrent(1)
        guard let log = opened.log.take(), let history = opened.history else {
            preconditionFailure("both were asked for")
        }
        let storage = NodeStorage(
            directory: opened.directory, log: LogWriter(log, slowSync: .seconds(1)) { _ in },
            epochs: opened.epochs, history: history, retention: RetentionPolicy(), logger: logger)
        let zxid = Zxid(epoch: 1, counter: 1)
        let txn = Txn.setData(path: .root, data: [1], version: 1)
        let header = TxnHeader(session: .none, cxid: 0, zxid: zxid, time: 0, type: txn.type)
        let record = TxnRecord(header: header, txn: txn, digest: nil)
        storage.append(Proposal(zxid: zxid, payload: record.payload), generation: 0)
        storage.flushAppends()

        let (received, done) = (Zxid(epoch: 2, counter: 7), DispatchSemaphore(value: 0))
        storage.beginReceiving(received)
        storage.log.perform({ [disk] _ in disk.failsNextSync = true }, then: { _ in done.signal() })
        done.wait()
        storage.installReceived(
            bytes: 0, digest: nil, EpochEnds([EpochEnd(last: received, beginning: 0)]),
            losesTransactions: false
        ) { result in
            #expect(throws: StorageError.self) { try result.get() }
            done.signal()
        }
        done.wait()
        storage.stop()

        let again = try open()
        let (logged, applied) = (again.peer.state.history.lastLogged, again.tree.lastApplied)
        #expect(logged == zxid && applied == .zero)
    }
}
