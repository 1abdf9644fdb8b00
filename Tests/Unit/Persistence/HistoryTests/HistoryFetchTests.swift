import History
import Jute
import Simulation
import Storage
import Testing
import ZnodeTree

@Suite struct HistoryFetchTests {
    /// A member with about 1 MB of history in small files. Each file becomes one piece.
    private func source(alongside other: Recorder? = nil) throws -> Recorder {
        let whole = try Recorder(windowBytes: 1, segmentBytes: 4_000)
        for index in 0..<500 {
            for member in [whole] + (index < 100 ? [other].compactMap(\.self) : []) {
                member.create(
                    ZnodePath(bytes: Array("/\(index)".utf8)), [UInt8](repeating: 7, count: 2_000))
            }
        }
        return whole
    }

    private func receiveState(of whole: Recorder, at member: Recorder) {
        member.skip(whole)
        member.history.restart(at: member.last)
        member.history.sync(through: member.last)
    }

    private func files(_ prefix: String, of member: Recorder) throws -> [String] {
        try member.disk.names(in: "/data/history").filter { $0.hasPrefix(prefix) }
    }

    private func usedBytes(of member: Recorder) throws -> Int {
        try files("", of: member).reduce(0) {
            $0 + (try member.disk.open("/data/history/\($1)", .read).size())
        }
    }

    @Test func `pieces are joined into large files with indices`() async throws {
        let (whole, new) = (try source(), try Recorder(segmentBytes: 300_000))
        receiveState(of: whole, at: new)
        let pieces = try #require(try await new.fill(from: whole))
        #expect(pieces > 200)
        // Four fetched files, and the one that grows.
        #expect(try files("events.", of: new).count == 5)
        #expect(try files("index.", of: new).count == 4)
        #expect(try files("fetched.", of: new).isEmpty)
        #expect(!new.history.lacksSpace)
        try new.restart(from: new.last)
        #expect(await new.read(after: .zero) == whole.expected(after: .zero))

        let third = try Recorder()
        receiveState(of: whole, at: third)
        try await third.fill(from: new)
        #expect(await third.read(after: .zero) == whole.expected(after: .zero))
    }

    @Test(arguments: ["disk", "retention"], [false, true])
    func `a member that cannot hold all keeps the newest part`(limit: String, hasOlder: Bool)
        async throws
    {
        let new = try Recorder(segmentBytes: 50_000)
        var retention = RetentionPolicy()
        if limit == "retention" { retention.historyBytes = 400_000 }
        try new.restart(from: .zero, retention: retention)
        let whole = try source(alongside: hasOlder ? new : nil)
        receiveState(of: whole, at: new)
        // A disk in memory does not get the space of removed files back by itself.
        try await new.fill(from: whole) {
            if limit == "disk" { new.disk.freeBytes = 400_000 - (try usedBytes(of: new)) }
        }

        let floor = new.history.floor
        let kept = whole.expected(after: floor)
        #expect((100..<300).contains(kept.count))
        #expect(new.history.lacksSpace)
        #expect(await new.hole == nil, "the rest is not fetched again")
        #expect(await new.read(after: floor) == kept)
        #expect(try files("fetched.", of: new).isEmpty)
        #expect(try usedBytes(of: new) <= 400_000)
        try new.restart(from: new.last)
        #expect(new.history.floor == floor && !new.history.hasHole)
    }

    @Test func `a lack of space is forgotten with the next hole`() async throws {
        let (whole, new) = (try source(), try Recorder())
        receiveState(of: whole, at: new)
        new.disk.freeBytes = 1_000
        try await new.fill(from: whole)
        #expect(new.history.lacksSpace)
        new.disk.freeBytes = nil
        whole.write(1)
        receiveState(of: whole, at: new)
        #expect(!new.history.lacksSpace)
    }

    @Test func `a disk without room for one piece gets the history later`() async throws {
        let (whole, new) = (try source(), try Recorder())
        receiveState(of: whole, at: new)
        new.disk.freeBytes = 1_000
        try await new.fill(from: whole)
        #expect(new.history.lacksSpace && new.history.floor == new.last)
        new.disk.freeBytes = nil
        try await new.fill(from: whole)
        #expect(!new.history.lacksSpace && new.history.floor == .zero)
    }

    @Test(
        arguments: [
            (800, 200, 75), (8 << 30, 1 << 30, 1_000), (0, 0, 0),
        ] as [(Int, Int, Int)])
    func `the budget leaves space for the log`(free: Int, minFree: Int, fileBytes: Int) {
        let budget = FetchBudget(
            freeBytes: free, retentionBytes: 4_000, ownBytes: 1_500, segmentBytes: 1_000)
        #expect(
            (budget.minFreeBytes, budget.fileBytes, budget.maxBytes) == (minFree, fileBytes, 2_500))
        #expect(budget.missingBytes(forPiece: 10, freeBytes: minFree + 10) == 0)
        #expect(budget.missingBytes(forPiece: 10, freeBytes: minFree + 3) == 7)
        #expect(!budget.isUnusual(droppedBytes: 1_000) && budget.isUnusual(droppedBytes: 1_001))
    }
}
