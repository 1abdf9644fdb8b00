import History
import Jute
import Logging
import Simulation
import Storage
import Testing
import ZnodeTree

@Suite struct HistoryTests {
    @Test func `every kind of change comes back from memory and from the disk`() async throws {
        let recorder = try Recorder(windowBytes: 1)
        let locked = [ACL(.all, Identity(scheme: "digest", id: "bob:x"))]
        recorder.create("/a", nil)
        recorder.create("/a/b", [], acl: locked)
        recorder.apply(.setData(path: "/a", data: nil, version: 1))
        recorder.apply(.setData(path: "/a/b", data: Array("x".utf8), version: 1))
        recorder.apply(.setACL(path: "/a", acl: locked, version: 1))
        recorder.apply(.createSession(timeoutMs: 5), session: SessionID(rawValue: 7))
        for name in ["/e1", "/e2"] as [ZnodePath] {
            recorder.apply(
                .create(
                    CreateTxn(
                        path: name, data: [], acl: ACL.open,
                        mode: .ordinary(ephemeral: true, create2: false), parentCVersion: -1)),
                session: SessionID(rawValue: 7))
        }
        recorder.apply(
            .create(
                CreateTxn(
                    path: "/ttl", data: [], acl: ACL.open, mode: .ttl(milliseconds: 90),
                    parentCVersion: -1)))
        recorder.apply(
            .create(
                CreateTxn(
                    path: "/box", data: [], acl: ACL.open, mode: .container, parentCVersion: -1)))
        recorder.apply(.delete(path: "/a/b", container: false))
        recorder.apply(.closeSession(paths: ["/e1", "/e2"]), session: SessionID(rawValue: 7))
        #expect(recorder.all.last?.changes.map(\.path) == ["/e1", "/e2"])
        #expect(recorder.all.last?.changes.map(\.znode.stat.ephemeralOwner.rawValue) == [7, 7])
        recorder.history.sync(through: recorder.last)
        #expect(await recorder.read(after: .zero) == recorder.expected(after: .zero))
        try recorder.restart(from: recorder.last)
        #expect(await recorder.read(after: .zero) == recorder.expected(after: .zero))
    }

    @Test func `a reader gets everything from any point, over the ends of files and of memory`()
        async throws
    {
        let recorder = try Recorder(windowBytes: 4_000, segmentBytes: 3_000)
        recorder.write(200)
        recorder.history.sync(through: recorder.last)
        for counter in stride(from: UInt32(0), through: 201, by: 13) {
            let start = Zxid(epoch: 1, counter: counter)
            #expect(await recorder.read(after: start) == recorder.expected(after: start))
        }
    }

    @Test func `a transaction without changes moves the end of the history`() throws {
        let recorder = try Recorder()
        recorder.apply(.error(.noNode))
        guard
            case .transactions([], let through) = recorder.history.recentTransactions(after: .zero)
        else {
            Issue.record("nothing has changed")
            return
        }
        #expect(through == recorder.last)
    }

    @Test func `a start replays what the disk lacks and repeats nothing`() async throws {
        let recorder = try Recorder(segmentBytes: 2_000)
        recorder.write(30)
        let snapshot = recorder.last
        recorder.keepsUp = false
        recorder.write(30)
        var generator = Simulation.SeededGenerator(seed: 1)
        recorder.history.close()
        recorder.disk.crash(using: &generator)
        try recorder.restart(from: snapshot)
        #expect(recorder.history.floor == .zero)
        #expect(await recorder.read(after: .zero) == recorder.expected(after: .zero))
        recorder.write(5)
        #expect(await recorder.read(after: snapshot) == recorder.expected(after: snapshot))
    }

    @Test(arguments: 1...60)
    func `power may fail at any change of the disk`(changes: Int) async throws {
        let recorder = try Recorder(windowBytes: 1_500, segmentBytes: 1_200)
        recorder.disk.changesUntilPowerLoss = changes
        var snapshot = Zxid.zero
        for _ in 0..<6 {
            recorder.write(5)
            let point = recorder.last
            if let left = recorder.disk.changesUntilPowerLoss, left > 0 { snapshot = point }
        }
        var generator = Simulation.SeededGenerator(seed: UInt64(changes))
        recorder.history.close()
        recorder.disk.crash(using: &generator)
        try recorder.restart(from: snapshot)
        recorder.write(3)
        recorder.history.sync(through: recorder.last)
        let floor = recorder.history.floor
        #expect(floor <= snapshot, "what was synced before the snapshot is there")
        #expect(await recorder.read(after: floor) == recorder.expected(after: floor))
    }

    @Test func `a state received whole leaves a hole, and only what follows is offered`()
        async throws
    {
        let recorder = try Recorder()
        recorder.write(10)
        recorder.history.restart(at: Zxid(epoch: 9, counter: 0))
        #expect(recorder.history.floor == Zxid(epoch: 9, counter: 0))
        guard
            case .gone(let floor) = recorder.history.recentTransactions(
                after: Zxid(epoch: 1, counter: 3))
        else {
            Issue.record("there is a hole")
            return
        }
        #expect(floor == Zxid(epoch: 9, counter: 0))
    }

    @Test(arguments: [1 << 20, 1_500])
    func `a hole is closed with what another member has`(windowBytes: Int) async throws {
        let whole = try Recorder(windowBytes: windowBytes, segmentBytes: 1_500)
        let holed = try Recorder(segmentBytes: 1_500)
        whole.write(20)
        holed.write(20)
        whole.write(40)
        holed.skip(whole)
        holed.history.restart(at: holed.last)
        whole.write(10)
        holed.write(10)
        #expect(await holed.read(after: .zero) == nil)
        #expect(await holed.hole?.after == Zxid(epoch: 1, counter: 21))
        try await holed.fill(from: whole)
        #expect(await holed.hole == nil)
        #expect(holed.history.floor == .zero)
        #expect(await holed.read(after: .zero) == whole.expected(after: .zero))
        try holed.restart(from: holed.last)
        #expect(holed.history.floor == .zero)
        #expect(await holed.read(after: .zero) == whole.expected(after: .zero))
    }

    @Test(arguments: [false, true])
    func `a second hole is closed together with the first`(restarts: Bool) async throws {
        let whole = try Recorder(segmentBytes: 1_500)
        let holed = try Recorder(segmentBytes: 1_500)
        for _ in 0..<2 {
            whole.write(20)
            holed.write(20)
            whole.write(40)
            holed.skip(whole)
            holed.history.restart(at: holed.last)
            holed.history.sync(through: holed.last)
            if restarts { try holed.restart(from: holed.last) }
        }
        try await holed.fill(from: whole)
        #expect(await holed.hole == nil)
        #expect(await holed.read(after: .zero) == whole.expected(after: .zero))
    }

    @Test func `the history of a wrong state is replaced completely`()
        async throws
    {
        let right = try Recorder(segmentBytes: 1_500)
        let wrong = try Recorder(segmentBytes: 1_500)
        right.write(40)
        wrong.write(40)
        wrong.history.restart(at: wrong.last, wasWrong: true)
        #expect(await wrong.read(after: .zero) == nil)
        wrong.history.sync(through: wrong.last)
        #expect(await wrong.hole?.through == wrong.last)
        #expect(await wrong.hole?.after == nil, "nothing of it is kept for the other side")
        try await wrong.fill(from: right)
        #expect(wrong.history.floor == .zero)
        #expect(await wrong.read(after: .zero) == right.expected(after: .zero))
    }

    /// Both have written the same; then one is alone, and what it writes is lost by the others.
    private func partedMembers() throws -> (kept: Recorder, parted: Recorder) {
        let kept = try Recorder(segmentBytes: 1_500)
        let parted = try Recorder(segmentBytes: 1_500)
        kept.write(20)
        parted.write(20)
        for _ in 0..<10 {
            parted.create("/lost", nil); parted.apply(.delete(path: "/lost", container: false))
        }
        return (kept, parted)
    }

    @Test(arguments: [false, true])
    func `transactions that only this member had are removed with its state`(
        restarts: Bool
    ) async throws {
        // The others stand where they parted, or have gone on: less far than it, or further.
        for count in [0, 5, 60] {
            let (kept, parted) = try partedMembers()
            for _ in 0..<count {
                kept.apply(
                    .setData(path: "/n", data: [9], version: 9), session: SessionID(rawValue: 9))
            }
            parted.skip(kept)
            parted.history.restart(at: parted.last)
            if restarts {
                parted.history.sync(through: parted.last)
                try parted.restart(from: parted.last)
            }
            let pieces = try await parted.fill(from: kept)
            #expect((pieces == nil) == (count > 0), "the last common transaction is the same")
            if pieces == nil { try await parted.fill(from: kept) }
            #expect(parted.history.floor == .zero)
            #expect(await parted.read(after: .zero) == kept.expected(after: .zero))
            try parted.restart(from: parted.last)
            #expect(await parted.read(after: .zero) == kept.expected(after: .zero))
        }
    }

    @Test func `a member without anything gets all that another has`() async throws {
        let whole = try Recorder(segmentBytes: 1_500)
        whole.write(50)
        let empty = try Recorder()
        empty.skip(whole)
        empty.history.restart(at: empty.last)
        try await empty.fill(from: whole)
        #expect(empty.history.floor == .zero)
        #expect(await empty.read(after: .zero) == whole.expected(after: .zero))
    }

    @Test func `a damaged piece is thrown away, and the hole stays`() async throws {
        let whole = try Recorder()
        whole.write(50)
        let empty = try Recorder()
        empty.skip(whole)
        empty.history.restart(at: empty.last)
        try await empty.fill(from: whole, damaging: true)
        #expect(await empty.hole?.through == empty.last)
        #expect(await empty.read(after: .zero) == nil)
        let names = try empty.disk.names(in: "/data/history")
        #expect(!names.contains { $0.hasPrefix("fetched") })
        try await empty.fill(from: whole)
        #expect(await empty.read(after: .zero) == whole.expected(after: .zero))
    }

    @Test func `files of other data are not taken for this one's`() async throws {
        let recorder = try Recorder()
        recorder.write(20)
        recorder.history.sync(through: recorder.last)
        let other = try Recorder.open(
            recorder.disk, from: .zero, 1 << 20, 1 << 16, owner: 2)
        guard case .transactions([], _) = other.recentTransactions(after: .zero) else {
            Issue.record("there is nothing yet")
            return
        }
        #expect(!other.hasHole)
    }

    @Test func `a rotten file is a hole, told and not passed over`() async throws {
        let recorder = try Recorder(windowBytes: 1_000, segmentBytes: 2_000)
        recorder.write(60)
        recorder.history.sync(through: recorder.last)
        let names = try recorder.disk.names(in: "/data/history")
        #expect(names.count > 4)
        let path = "/data/history/\(names[1])"
        let file = try recorder.disk.open(path, .update)
        let middle = try file.size() / 2
        let byte = try file.read(1, at: middle)
        try file.write([byte[0] ^ 1], at: middle)
        let result = await recorder.read(after: .zero)
        #expect(result == nil)
        let floor = recorder.history.floor
        #expect(floor > .zero)
        #expect(await recorder.read(after: floor) == recorder.expected(after: floor))
    }

    @Test(arguments: ["oldest", "middle", "newest", "all"])
    func `lost files stop neither the history nor its purges`(lost: String) async throws {
        let recorder = try Recorder(windowBytes: 1_000, segmentBytes: 2_000)
        var retention = RetentionPolicy()
        retention.historyBytes = 20_000
        try recorder.restart(from: .zero, retention: retention)
        func paths() throws -> [String] {
            try recorder.disk.names(in: "/data/history").filter { $0.hasPrefix("events") }.sorted()
                .map { "/data/history/\($0)" }
        }
        recorder.write(60)
        let before = try paths()
        let index = ["oldest": 0, "middle": 1, "newest": before.count - 1][lost]
        for path in index.map({ [before[$0]] }) ?? before { try recorder.disk.remove(path) }
        recorder.write(600)
        recorder.history.purge(now: .seconds(0))
        #expect(try (2...12).contains(paths().count))
        let floor = recorder.history.floor
        try recorder.restart(from: recorder.last, retention: retention)
        #expect(floor < recorder.last && recorder.history.floor == floor)
        #expect(await recorder.read(after: floor) == recorder.expected(after: floor))
    }

    @Test func `what is older or larger than is kept goes, and the floor rises`() async throws {
        let recorder = try Recorder(windowBytes: 1_000, segmentBytes: 2_000)
        recorder.write(100)
        recorder.history.sync(through: recorder.last)
        var retention = RetentionPolicy()
        retention.historyBytes = 5_000
        try recorder.restart(from: recorder.last, retention: retention)
        #expect(recorder.history.floor == .zero)
        recorder.history.purge(now: .seconds(0))
        let floor = recorder.history.floor
        #expect(floor > .zero)
        #expect(await recorder.read(after: floor) == recorder.expected(after: floor))
        #expect(await recorder.read(after: .zero) == nil)
    }

    @Test func `the oldest files free space for a snapshot, but only if it then fits`() async throws
    {
        let recorder = try Recorder(windowBytes: 1_000, segmentBytes: 2_000)
        recorder.write(200)
        recorder.history.sync(through: recorder.last)
        recorder.disk.freeBytes = 1_000
        let history = recorder.history
        #expect(!history.freeSpace(for: 900, spare: 100, now: .zero))
        #expect(!history.freeSpace(for: 10_000_000, spare: 100, now: .zero))
        #expect(history.floor == .zero)
        func size() throws -> Int {
            try recorder.disk.names(in: "/data/history")
                .map { try recorder.disk.open("/data/history/\($0)", .read).size() }.reduce(0, +)
        }
        let before = try size()
        #expect(history.freeSpace(for: 5_000, spare: 1_000, now: .zero))
        #expect((5_000..<9_000).contains(before - (try size())))
        let floor = history.floor
        #expect(floor > .zero)
        try recorder.restart(from: .zero)
        #expect(recorder.history.floor == floor, "a start does not write it again from the log")
        #expect(await recorder.read(after: floor) == recorder.expected(after: floor))
    }

    @Test func `a disk that does not keep up costs the oldest part, not the memory`()
        async throws
    {
        let recorder = try Recorder(windowBytes: 1_000)
        recorder.disk.freeBytes = 0
        recorder.write(1)
        recorder.keepsUp = false
        recorder.write(100)
        let floor = recorder.history.floor
        #expect(floor > .zero)
        #expect(recorder.expected(after: floor).count < 10)
        #expect(await recorder.read(after: floor) == recorder.expected(after: floor))
    }

    @Test func `damage in the newest file loses only what is not in memory`()
        async throws
    {
        let recorder = try Recorder(windowBytes: 1_000, segmentBytes: 1 << 20)
        recorder.write(60)
        let names = try recorder.disk.names(in: "/data/history")
        let path = "/data/history/\(try #require(names.first { $0.hasPrefix("events") }))"
        recorder.disk.flip(bit: 3, at: 2_000, of: path)
        #expect(await recorder.read(after: .zero) == nil)
        let floor = recorder.history.floor
        recorder.write(20)
        #expect(await recorder.read(after: floor) == recorder.expected(after: floor))
        try recorder.restart(from: recorder.last)
        #expect(recorder.history.floor == floor)
        #expect(await recorder.read(after: floor) == recorder.expected(after: floor))
    }

    @Test func `the floor is right while memory reaches back further than files`()
        async throws
    {
        let recorder = try Recorder(windowBytes: 30_000, segmentBytes: 2_000)
        var retention = RetentionPolicy()
        retention.historyBytes = 1_000
        try recorder.restart(from: .zero, retention: retention)
        for _ in 0..<20 {
            recorder.write(20)
            recorder.history.purge(now: .seconds(0))
            let floor = recorder.history.floor
            #expect(await recorder.read(after: floor) == recorder.expected(after: floor))
        }
        #expect(recorder.history.floor > .zero)
    }

    @Test func `a disk that was full for a while costs nothing, and nobody waits for it`()
        async throws
    {
        let recorder = try Recorder(windowBytes: 20_000, segmentBytes: 2_000)
        recorder.write(20)
        recorder.disk.freeBytes = 0
        recorder.write(70)
        #expect(recorder.history.backlog == .small)
        #expect(recorder.history.isMissingPart)
        recorder.disk.freeBytes = nil
        recorder.history.sync(through: recorder.last)
        #expect(!recorder.history.isMissingPart)
        #expect(await recorder.hole == nil)
        #expect(await recorder.read(after: .zero) == recorder.expected(after: .zero))
        try recorder.restart(from: recorder.last)
        #expect(await recorder.read(after: .zero) == recorder.expected(after: .zero))
    }

    @Test func `a disk without space from the beginning costs nothing either`() async throws {
        let recorder = try Recorder()
        recorder.disk.freeBytes = 0
        recorder.write(5)
        #expect(recorder.history.isMissingPart)
        recorder.disk.freeBytes = nil
        recorder.write(1)
        #expect(!recorder.history.isMissingPart)
        #expect(await recorder.read(after: .zero) == recorder.expected(after: .zero))
    }

    @Test func `what could not be written before a stop is missed, not passed over`() async throws {
        let recorder = try Recorder(windowBytes: 20_000)
        recorder.write(20)
        recorder.disk.freeBytes = 0
        recorder.write(20)
        // Blocks that the file has already would take a few more bytes.
        recorder.disk.freeBytes = 40
        recorder.history.sync(through: recorder.last)
        recorder.disk.freeBytes = nil
        try recorder.restart(from: recorder.last)
        let floor = recorder.history.floor
        #expect(floor == recorder.last)
        #expect(await recorder.read(after: .zero) == nil)
    }

    @Test func `old history can be removed while a hole cannot be recorded`() async throws {
        let recorder = try Recorder()
        recorder.write(20)
        // The snapshot is later than the end of the history.
        try recorder.restart(from: recorder.last.next)
        // Enough for the end of the old file, but not for the record of the hole.
        recorder.disk.freeBytes = 40
        recorder.history.sync(through: recorder.last.next)
        #expect(try !recorder.disk.exists("/data/history/gap"))
        recorder.history.purge(now: .seconds(0))
        recorder.disk.freeBytes = nil
        recorder.history.sync(through: recorder.last.next)
        #expect(try recorder.disk.exists("/data/history/gap"))
        #expect(await recorder.hole?.lastBefore != nil)
    }

    @Test func `a full disk costs history, not the node`() async throws {
        let recorder = try Recorder(windowBytes: 3_000, segmentBytes: 2_000)
        recorder.write(20)
        recorder.history.sync(through: recorder.last)
        recorder.disk.freeBytes = 0
        recorder.write(20)
        recorder.history.sync(through: recorder.last)
        let floor = recorder.history.floor
        #expect(await recorder.read(after: floor) == recorder.expected(after: floor))
        recorder.disk.freeBytes = nil
        recorder.write(20)
        recorder.history.sync(through: recorder.last)
        #expect(await recorder.read(after: recorder.history.floor) != nil)
        let kept = recorder.history.floor
        try recorder.restart(from: recorder.last)
        #expect(await recorder.read(after: kept) == recorder.expected(after: kept))
    }
}
