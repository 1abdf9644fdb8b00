import Dispatch
import Jute
import Logging
import Replica
import Simulation
import Testing
import ZnodeTree

@testable import Node
@testable import Storage

@Suite struct WriteQueueTests {
    @Test func `writes wait while the history is behind, and continue when it has caught up`()
        throws
    {
        let files = try HistoryFiles(
            in: "/history", of: StorageIdentity(history: 1, node: 1, disk: 1), through: .zero,
            on: MemoryDisk())
        let history = ChangeHistory(
            files, from: .zero, retention: RetentionPolicy(), windowBytes: 1_000,
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let queue = WriteQueue(history)
        let write = Write.create("/a", data: [UInt8](repeating: 1, count: 100_000), Creation())
        #expect(queue.admits(write))

        history.writer.suspend()
        var tree = DataTree()
        let txn = Txn.setData(path: .root, data: [UInt8](repeating: 1, count: 3_000), version: 1)
        let header = TxnHeader(
            session: .none, cxid: 0, zxid: Zxid(epoch: 1, counter: 1), time: 0, type: txn.type)
        history.applied(tree.apply(TxnRecord(header: header, txn: txn, digest: nil)))
        #expect(!queue.admits(write))
        var isSubmitted = false
        queue.wait(write, until: 10_000) { isSubmitted = $0 }
        queue.release(now: 1)
        #expect(!isSubmitted)

        history.writer.resume()
        history.sync(through: header.zxid)
        queue.release(now: 2)
        #expect(isSubmitted)
        history.close()
    }
}
