import Jute
import Simulation
import Testing
import ZnodeTree

@testable import History

/// What reads of the past cost, in bytes of the disk and of the memory.
@Suite struct PastCostTests {
    private static func child(_ number: Int) -> ZnodePath {
        ZnodePath(bytes: Array("/big/n\(100_000 + number)".utf8))
    }

    /// A history in which a folder was filled and then emptied.
    private static func emptiedFolder(children count: Int) throws -> (RandomLife, full: Zxid) {
        let life = try RandomLife(seed: 1, windowBytes: 1, segmentBytes: 1 << 18)
        life.perform(.create(CreateOperation(path: "/big")))
        let batches = stride(from: 0, to: count, by: 100).map { ($0..<$0 + 100).map(child) }
        for paths in batches {
            life.perform(.multi(paths.map { .create(CreateOperation(path: $0, data: [1])) }))
        }
        let full = life.now
        for paths in batches { life.perform(.multi(paths.map { .delete(path: $0, version: -1) })) }
        return (life, full)
    }

    @Test func `a page of a deleted folder costs the same in a larger folder`() async throws {
        var bytesForPage: [Int] = []
        for count in [2_000, 8_000] {
            let (life, full) = try Self.emptiedFolder(children: count)
            let (tree, now, before) = (life.tree, life.now, life.disk.bytesRead)
            let listed = try await life.lookBack { reader throws(HistoryGone) in
                var names: [[UInt8]] = []
                for _ in 0..<count / 500 {
                    let page = try reader.names(
                        below: "/big", in: NameRange(after: names.last), count: 500, at: full,
                        now: tree, through: now)
                    names += try reader.children(
                        page, of: "/big", at: full, now: tree, through: now, dataLimit: .max
                    ).filter { $0.znode.data == [1] }.map(\.name)
                }
                return names
            }
            #expect(listed == (0..<count).map { Array(Self.child($0).name) })
            bytesForPage.append((life.disk.bytesRead - before) / (count / 500))
        }
        #expect(bytesForPage[1] < bytesForPage[0] * 3 / 2, "\(bytesForPage)")
    }

    @Test func `a time needs one file, and the same time again needs none`() async throws {
        // All transactions are within a few seconds.
        let life = try RandomLife(seed: 1, windowBytes: 1, segmentBytes: 1 << 15)
        life.perform(.create(CreateOperation(path: "/a")))
        for _ in 0..<600 {
            life.perform(.setData(path: "/a", data: Array(repeating: 1, count: 500), version: -1))
        }
        func bytesToFind(_ time: Int64) async throws -> Int {
            let before = life.disk.bytesRead
            let zxid = try await life.lookBack { reader throws(HistoryGone) in
                try reader.states(at: time, now: 10_000).lowerBound
            }
            #expect(zxid.next == life.transactions.first { $0.time > time }?.zxid)
            return life.disk.bytesRead - before
        }
        #expect(try await bytesToFind(1_000) < 3 << 15)
        #expect(try await bytesToFind(1_000) == 0)
        #expect(try await bytesToFind(2_000) > 0)
    }

    @Test func `a search that continues notices a later contradiction`() async throws {
        let life = try RandomLife(seed: 1)
        for error: Int64 in [0, 500_000, 0] {
            life.clockError = error
            let isContradicted = life.transactions.contains { $0.time > 100_000 }
            life.live(40)
            let states = try await life.lookBack { reader throws(HistoryGone) in
                try reader.states(at: 100_000, now: 1_000_000)
            }
            #expect((states.lowerBound < states.upperBound) == isContradicted)
        }
    }

    @Test func `an earlier tree reserves what its znodes need, and stops if it cannot`()
        async throws
    {
        let (life, full) = try Self.emptiedFolder(children: 4_000)
        let (tree, now) = (life.tree, life.now)
        func read(limit: Int) async throws -> (tree: DataTree?, reserved: Int, bytesRead: Int) {
            let before = life.disk.bytesRead
            let (past, reserved) = try await life.lookBack { reader throws(HistoryGone) in
                var reserved = 0
                let past = try reader.tree("/big", at: full, now: tree, through: now) { size in
                    reserved = size.ownBytes
                    return size.ownBytes <= limit
                }
                return (past, reserved)
            }
            return (past, reserved, life.disk.bytesRead - before)
        }
        let whole = try await read(limit: .max)
        #expect(whole.tree?.stat(of: "/big")?.numChildren == 4_000)
        #expect((4_000 * 110..<4_000 * 190).contains(whole.reserved))
        let refused = try await read(limit: whole.reserved / 4)
        #expect(refused.tree == nil)
        #expect(refused.bytesRead < whole.bytesRead / 2)
    }
}
