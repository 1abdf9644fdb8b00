import Dispatch
import Jute
import Logging
import Node
import Replica
import Simulation
import Testing
import ZnodeTree

@testable import History
@testable import NodeCore
@testable import Storage

@Suite struct WriteQueueTests {
    private let writer = DispatchQueue(label: "writer")
    private let history: ChangeHistory
    private let queue: WriteQueue
    private let large = Write.create(
        "/a", data: [UInt8](repeating: 1, count: 100_000), CreateOptions())
    private let zxid = Zxid(epoch: 1, counter: 1)

    init() throws {
        let files = try HistoryFiles(
            in: "/history", of: StorageIdentity(history: 1, node: 1, disk: 1), through: .zero,
            on: MemoryDisk())
        history = ChangeHistory(
            files, from: .zero, retention: RetentionPolicy(), windowBytes: 1_000,
            queues: HistoryQueues(
                writer: writer, reader: writer, longReader: writer, urgentReader: writer,
                feeder: writer, clock: { .zero }),
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        queue = WriteQueue(history)
    }

    /// Adds a value to the history, which cannot write it until its writer is resumed.
    private func fallBehind(by bytes: Int) {
        writer.suspend()
        var tree = DataTree()
        let txn = Txn.setData(path: .root, data: [UInt8](repeating: 1, count: bytes), version: 1)
        let header = TxnHeader(session: .none, cxid: 0, zxid: zxid, time: 0, type: txn.type)
        history.applied(tree.apply(TxnRecord(header: header, txn: txn, digest: nil)))
    }

    @Test func `writes wait while the history is behind, and continue when it has caught up`() {
        #expect(queue.admits(large))
        fallBehind(by: 3_000)
        #expect(!queue.admits(large))
        var isSubmitted = false
        queue.wait(large, until: 10_000, now: 0) { isSubmitted = $0 }
        queue.release(now: 1)
        #expect(!isSubmitted)

        writer.resume()
        history.sync(through: zxid)
        queue.release(now: 2)
        #expect(isSubmitted)
        history.close()
    }

    @Test(arguments: [(2_500, [true, true]), (5_000, [true, false]), (9_000, [false, false])])
    func `a short deadline does not let a write overrun the history`(bytes: Int, expected: [Bool]) {
        fallBehind(by: bytes)
        var areSubmitted: [Bool] = []
        for write in [Write.create("/a", data: [], CreateOptions()), large] {
            queue.wait(write, until: 1, now: 0) { areSubmitted.append($0) }
        }
        queue.release(now: 1)
        #expect(areSubmitted == expected)
        writer.resume()
        history.close()
    }
}
