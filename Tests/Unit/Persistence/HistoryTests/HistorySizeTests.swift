import Jute
import Simulation
import Storage
import Synchronization
import Testing
import ZnodeTree

@testable import History

/// Transactions of any size that is legal, and more of them than a disk takes at once.
@Suite struct HistorySizeTests {
    private func creations(_ count: Int, below parent: String, _ data: [UInt8] = []) -> Txn {
        .multi(
            (0..<count).map { index in
                .create(
                    CreateTxn(
                        path: ZnodePath(bytes: Array("\(parent)/\(index)".utf8)), data: data,
                        acl: ACL.open, mode: .ordinary(ephemeral: false, create2: false),
                        parentCVersion: Int32(index + 1)))
            })
    }

    private func deletions(_ count: Int, below parent: String) -> Txn {
        .multi(
            (0..<count).map { index in
                .delete(
                    path: ZnodePath(bytes: Array("\(parent)/\(index)".utf8)), container: false)
            })
    }

    @Test func `a long ACL is stored once, however many children its znode gets`() async throws {
        let recorder = try Recorder(windowBytes: 1)
        let long = String(repeating: "x", count: 1_000_000)
        let acl = [ACL(.all, Identity(scheme: "digest", id: long))]
        recorder.create("/a", nil, acl: acl)
        recorder.apply(creations(2_200, below: "/a"))
        recorder.create("/b")
        recorder.history.sync(through: recorder.last)
        let size = try recorder.disk.names(in: "/data/history").reduce(0) { size, name in
            size + (try recorder.disk.open("/data/history/\(name)", .read).size())
        }
        #expect(size < 6_000_000)
        #expect(await recorder.read(after: .zero) == recorder.expected(after: .zero))
        try recorder.restart(from: recorder.last)
        #expect(await recorder.read(after: .zero) == recorder.expected(after: .zero))
    }

    @Test func `a transaction larger than any record is read back, and given to other members`()
        async throws
    {
        let whole = try Recorder(windowBytes: 1, segmentBytes: 1 << 20)
        whole.create("/a")
        for index in 0..<40 {
            whole.create(
                ZnodePath(bytes: Array("/a/\(index)".utf8)), [UInt8](repeating: 7, count: 500_000))
        }
        whole.apply(deletions(40, below: "/a"))
        whole.write(3)
        let expected = whole.expected(after: .zero)
        #expect(await whole.read(after: .zero) == expected)
        try whole.restart(from: whole.last)
        #expect(await whole.read(after: .zero) == expected)

        let empty = try Recorder()
        empty.skip(whole)
        empty.history.restart(at: empty.last)
        let pieces = try #require(try await empty.fill(from: whole))
        #expect(pieces > 8, "no piece is as long as the last transaction")
        #expect(await empty.read(after: .zero) == expected)
    }

    @Test func `reading across the deletion of a large subtree takes little memory`()
        async throws
    {
        let recorder = try Recorder(windowBytes: 1)
        recorder.create("/a")
        for index in 0..<20 {
            recorder.create(
                ZnodePath(bytes: Array("/a/\(index)".utf8)), [UInt8](repeating: 7, count: 700_000))
        }
        let before = recorder.last
        recorder.apply(deletions(20, below: "/a"))
        recorder.write(3)
        recorder.history.sync(through: recorder.last)

        @Sendable func bytes(_ transaction: HistoricTransaction) -> Int {
            transaction.changes.reduce(0) { $0 + ($1.replaced.data?.count ?? 0) }
        }
        let history = recorder.history
        let now = recorder.last
        let subject = HistoryFilter("/a", .subtree)
        let (all, maximum) = await withCheckedContinuation { continuation in
            history.readInBackground { reader throws(HistoryGone) in
                var (all, maximum) = (0, 0)
                try reader.forEach(subject, after: before, through: now) { piece in
                    all += bytes(piece)
                    maximum = max(maximum, bytes(piece))
                    return true
                }
                try reader.forEachBackward(subject, after: before, through: now) { transaction in
                    #expect(transaction.changes.count == 20)
                    maximum = max(maximum, bytes(transaction))
                    return true
                }
                return (all, maximum)
            } complete: {
                continuation.resume(returning: (try? $0.get()) ?? (0, 0))
            }
        }
        #expect(all == 20 * 700_000)
        #expect(maximum == 2 * 700_000)

        let abandoned = await withCheckedContinuation { continuation in
            history.readOlderTransactions(after: before, hasLeft: { true }) {
                continuation.resume(returning: $0)
            }
        }
        if case .transactions = abandoned { Issue.record("read for a client that has left") }

        // What events are made of.
        let events = await withCheckedContinuation { continuation in
            history.readOlderTransactions(after: before) { continuation.resume(returning: $0) }
        }
        guard case .transactions(let found, _) = events else {
            Issue.record("not on the disk")
            return
        }
        #expect(found.first?.changes.count == 20)
        #expect(found.first.map(bytes) == 12 * 700_000, "the first 8 MiB, for `include=previous`")
    }

    @Test func `every member that asks gets every transaction, wherever a piece ends`()
        async throws
    {
        let whole = try Recorder(windowBytes: 1, segmentBytes: 1 << 20)
        whole.create("/a")
        for count in 1...12 {
            whole.apply(
                creations(count, below: "/a", [UInt8](repeating: 1, count: 700_000 + count)))
            whole.apply(deletions(count, below: "/a"))
        }
        whole.write(2)
        for _ in 0..<3 {
            let empty = try Recorder()
            empty.skip(whole)
            empty.history.restart(at: empty.last)
            try await empty.fill(from: whole)
            #expect(await empty.read(after: .zero) == whole.expected(after: .zero))
        }
        // From the middle too, as a member does that lacks only the end.
        for transaction in whole.all {
            let place = HistoryPosition(zxid: transaction.zxid.previous)
            let piece = try #require(await whole.piece(after: place, through: transaction.zxid))
            #expect(piece.count > 100, "\(transaction.zxid)")
        }
    }

    @Test func `a moment of many writes costs nothing, and asks writers to wait`() async throws {
        let recorder = try Recorder(windowBytes: 10_000)
        recorder.keepsUp = false
        #expect(recorder.history.backlog == .small)
        recorder.write(120)
        #expect(recorder.history.backlog != .small)
        recorder.history.sync(through: recorder.last)
        #expect(recorder.history.backlog == .small)
        #expect(!recorder.history.isMissingPart)
        #expect(recorder.history.floor == .zero)
        #expect(await recorder.read(after: .zero) == recorder.expected(after: .zero))
    }

    @Test func `one large transaction beside another write costs nothing`() async throws {
        let recorder = try Recorder(windowBytes: 1_000)
        recorder.create("/a")
        recorder.apply(creations(100, below: "/a", [UInt8](repeating: 1, count: 2_000)))
        recorder.keepsUp = false
        recorder.apply(deletions(100, below: "/a"))
        recorder.create("/b")
        recorder.history.sync(through: recorder.last)
        #expect(recorder.history.floor == .zero)
        #expect(await recorder.read(after: .zero) == recorder.expected(after: .zero))
    }

    /// A small request can change many znodes with large ACLs, and each change needs the ACL.
    @Test func `changes of znodes with large ACLs delay writers, and lose nothing`() async throws {
        let recorder = try Recorder(windowBytes: 20_000)
        recorder.create("/a")
        for number in 0..<20 {
            let id = "\(number):" + String(repeating: "x", count: 10_000)
            let acl = [ACL(.all, Identity(scheme: "digest", id: id))]
            recorder.create(ZnodePath("/a/\(number)"), nil, acl: acl)
        }
        recorder.keepsUp = false
        for version in Int32(1)...10 {
            let changes = (0..<20).map { number in
                Txn.setData(path: ZnodePath("/a/\(number)"), data: [], version: version)
            }
            recorder.apply(.multi(changes))
        }
        #expect(recorder.history.backlog != .small)
        // Each transaction writes the ACLs to the disk again, so writers must wait.
        #expect(recorder.history.backlog == .nearlyLost)
        recorder.history.sync(through: recorder.last)
        #expect(recorder.history.floor == .zero)
        #expect(await recorder.read(after: .zero) == recorder.expected(after: .zero))
    }

    @Test func `large deletes at once cost nothing, since memory had their data before`()
        async throws
    {
        let recorder = try Recorder(windowBytes: 2_000)
        let paths = (0..<8).map { "/\($0)" }
        for path in paths {
            recorder.create(ZnodePath(path))
            recorder.apply(creations(5, below: path, [UInt8](repeating: 1, count: 20_000)))
        }
        recorder.keepsUp = false
        for path in paths { recorder.apply(deletions(5, below: path)) }
        recorder.history.sync(through: recorder.last)
        #expect(recorder.history.floor == .zero)
        #expect(await recorder.read(after: .zero) == recorder.expected(after: .zero))
    }

    /// A snapshot waits for this sync, and the log grows until the snapshot is written.
    @Test func `a sync does not wait for transactions that arrive meanwhile`() throws {
        let (recorder, source) = (try Recorder(), try Recorder())
        source.create("/n")
        let results = (Int32(1)...100).map {
            source.apply(.setData(path: "/n", data: [], version: $0))
        }
        let history = recorder.history
        let waiting = Mutex(results.dropFirst())
        recorder.disk.beforeWrite.withLock {
            $0 = { waiting.withLock { $0.popFirst() }.map(history.applied) }
        }
        history.applied(results[0])
        history.sync(through: results[0].zxid)
        recorder.disk.beforeWrite.withLock { $0 = nil }
        #expect(!waiting.withLock { $0.isEmpty })
    }

    @Test func `a loss is told`() throws {
        let recorder = try Recorder(windowBytes: 1_000)
        #expect(!recorder.history.isMissingPart)
        recorder.keepsUp = false
        recorder.write(200)
        #expect(recorder.history.floor > .zero)
        #expect(recorder.history.isMissingPart)
    }

    @Test func `a loss leaves space, so that the next transactions cause none`() throws {
        let recorder = try Recorder(windowBytes: 1_000)
        recorder.keepsUp = false
        recorder.history.close()
        while recorder.history.floor == .zero { recorder.write(1) }
        let floor = recorder.history.floor
        recorder.write(3)
        #expect(recorder.history.floor == floor)
    }
}
