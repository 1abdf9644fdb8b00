import Jute
import Testing
import ZnodeTree

/// docs/internals/zookeeper/semantics.md, "Containers and TTLs".
@Suite struct SweepTests {
    @Test func `a container goes once it has had children and has none`() {
        var leader = Leader()
        leader.create("/c", mode: .container)
        #expect(leader.tree.sweepCandidates(now: leader.time) == [])
        leader.create("/c/x")
        #expect(leader.tree.sweepCandidates(now: leader.time) == [])
        leader.perform(.delete(path: "/c/x", version: -1))
        #expect(leader.tree.sweepCandidates(now: leader.time) == ["/c"])
        let result = leader.perform(.deleteContainer(path: "/c"), isLeaderInternal: true)
        #expect(result.header.type == .deleteContainer)
        #expect(result.changes.map(\.kind) == [.deleted])
        #expect(leader.tree.find("/c") == nil)
        #expect(leader.tree.sweepCandidates(now: .max / 2) == [])
    }

    @Test func `a container that was never used goes after its time`() {
        var leader = Leader()
        leader.create("/c", mode: .container)
        let created = leader.time
        #expect(leader.tree.sweepCandidates(now: created + 300_000) == [])
        #expect(leader.tree.sweepCandidates(now: created + 300_001) == ["/c"])
    }

    @Test func `one sweep takes only a few znodes with long paths`() {
        var leader = Leader()
        let parent = ZnodePath(bytes: Array(("/" + String(repeating: "n", count: 500_000)).utf8))
        leader.create(parent)
        for number in 0..<20 {
            leader.create(parent.appending(Array("\(number)".utf8)), mode: .container)
        }
        #expect(leader.tree.sweepCandidates(now: .max / 2, limit: 1_000).count == 5)
    }

    @Test func `a TTL counts from the last setData and waits for the children`() {
        var leader = Leader()
        leader.create("/t", mode: .ttl(1000))
        leader.time += 1000
        leader.perform(.set("/t", "again"))
        let touched = leader.time
        #expect(leader.tree.sweepCandidates(now: touched + 1000) == [])
        #expect(leader.tree.sweepCandidates(now: touched + 1001) == ["/t"])
        leader.create("/t/x")
        #expect(leader.tree.sweepCandidates(now: touched + 1001) == [])
    }

    @Test func `the sweep is checked again when its request is prepared`() {
        var leader = Leader()
        leader.create("/t", mode: .ttl(1000))
        leader.create("/plain")
        leader.create("/e", mode: .ephemeral)
        leader.time += 5000
        #expect(leader.tree.sweepCandidates(now: leader.time) == ["/t"])
        // A write that is proposed and not applied wins over the sweep.
        leader.prepare(.success(.set("/t", "again")))
        let late = leader.prepare(
            .success(.deleteContainer(path: "/t")), isLeaderInternal: true)
        #expect(late.txn == .error(.badVersion))
        leader.applyQueued()
        #expect(leader.code(.deleteContainer(path: "/e"), isLeaderInternal: true) == .badVersion)
        #expect(
            leader.code(.deleteContainer(path: "/plain"), isLeaderInternal: true) == .badVersion)
        #expect(leader.code(.deleteContainer(path: "/x"), isLeaderInternal: true) == .noNode)
        #expect(
            leader.code(.deleteContainer(path: "/zookeeper"), isLeaderInternal: true)
                == .badArguments)
        leader.create("/t/x")
        #expect(leader.code(.deleteContainer(path: "/t"), isLeaderInternal: true) == .notEmpty)
    }
}

/// docs/internals/zookeeper/semantics.md, "Quotas".
@Suite struct QuotaTests {
    static func leader(limits: String) -> Leader {
        var leader = Leader()
        leader.create("/a", "12345")
        leader.create("/a/b", "123")
        leader.create("/zookeeper/quota/a")
        leader.create("/zookeeper/quota/a/zookeeper_limits", limits)
        leader.create("/zookeeper/quota/a/zookeeper_stats", "count=0,bytes=0")
        return leader
    }

    static func stats(_ tree: DataTree) -> String? {
        tree.data(of: "/zookeeper/quota/a/zookeeper_stats").flatMap { $0 }.map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    @Test func `stats are counted when they are created and follow every change`() throws {
        var leader = Self.leader(limits: "count=10,bytes=100")
        #expect(Self.stats(leader.tree) == "count=2,bytes=8")
        let before = try #require(leader.tree.stat(of: "/zookeeper/quota/a/zookeeper_stats"))
        leader.create("/a/c", "1")
        #expect(Self.stats(leader.tree) == "count=3,bytes=9")
        leader.perform(.set("/a/c", "1234"))
        #expect(Self.stats(leader.tree) == "count=3,bytes=12")
        leader.perform(.delete(path: "/a/c", version: -1))
        #expect(Self.stats(leader.tree) == "count=2,bytes=8")
        leader.create("/ab", "is not below /a")
        #expect(Self.stats(leader.tree) == "count=2,bytes=8")
        let after = try #require(leader.tree.stat(of: "/zookeeper/quota/a/zookeeper_stats"))
        #expect(after.version == before.version && after.mzxid == before.mzxid)
        #expect(leader.tree.digest == leader.tree.recomputedDigest())
    }

    @Test func `counting takes a small part of the time`() throws {
        var leader = Leader()
        for number in 0..<3_000 {
            leader.create(ZnodePath(bytes: Array("/\(number)".utf8)))
        }
        leader.create("/zookeeper/quota/a")
        let stats: ZnodePath = "/zookeeper/quota/a/zookeeper_stats"
        // Each takes a millisecond, and costs two.
        var asked = 0
        while leader.code(.create(stats)) == .ok, asked < 10_000 {
            leader.perform(.delete(path: stats, version: -1))
            leader.time -= 2
            asked += 1
        }
        #expect((400...600).contains(asked))
        #expect(leader.code(.create(stats)) == .throttledOp)
        leader.time += 1_000
        #expect(leader.code(.create(stats)) == .ok)
    }

    @Test func `without limits the stats are not updated`() {
        var leader = Self.leader(limits: "count=10,bytes=100")
        leader.perform(.delete(path: "/zookeeper/quota/a/zookeeper_limits", version: -1))
        leader.create("/a/c", "1")
        #expect(Self.stats(leader.tree) == "count=2,bytes=8")
    }

    @Test func `a hard limit counts all operations of a multi, and none of a refused one`() {
        var leader = Self.leader(limits: "count=-1,bytes=-1=;countHardLimit=3")
        #expect(leader.code(.multi([.create("/a/c"), .create("/a/d")])) == .quotaExceeded)
        #expect(leader.code(.create("/a/c")) == .ok)
        #expect(leader.code(.create("/a/d")) == .quotaExceeded)
        #expect(leader.code(.multi([.delete(path: "/a/c", version: -1), .create("/a/d")])) == .ok)
    }

    @Test(arguments: ["count=2,bytes=1", "count=-1,bytes=-1=;countHardLimit=-1", "nonsense"])
    func `soft limits refuse nothing`(limits: String) {
        var leader = Self.leader(limits: limits)
        #expect(leader.code(.create("/a/c", "x")) == .ok)
        #expect(Self.stats(leader.tree) == "count=3,bytes=9")
    }

    @Test func `only the deepest quota applies`() {
        var leader = Self.leader(limits: "count=-1,bytes=-1=;countHardLimit=3")
        leader.create("/zookeeper/quota/a/b")
        leader.create("/zookeeper/quota/a/b/zookeeper_limits", "count=9,bytes=9")
        leader.create("/zookeeper/quota/a/b/zookeeper_stats")
        for name in ["1", "2", "3"] { leader.create(ZnodePath("/a/b/\(name)")) }
        #expect(leader.tree.names(below: "/a/b")?.count == 3)
        #expect(Self.stats(leader.tree) == "count=2,bytes=8")
    }

    @Test(arguments: ["9223372036854775807", "-9223372036854775808"])
    func `numbers that clients write into the stats do not crash a node`(number: String) {
        var leader = Self.leader(
            limits: "count=1=;countHardLimit=\(number);byteHardLimit=\(number)")
        leader.perform(
            .set("/zookeeper/quota/a/zookeeper_stats", "count=\(number),bytes=\(number)"))
        for _ in 0..<2 {
            leader.perform(.create("/a/c", "1"))
            leader.perform(.set("/a/b", "1234"))
            leader.perform(.delete(path: "/a/c", version: -1))
        }
        #expect(leader.tree.find("/a/b") != nil)
    }

    @Test func `a tree that is nearly full refuses what grows, and takes deletes`() {
        var options = DataTree.Options()
        options.chunkLimit = 64
        var leader = Leader(treeOptions: options)
        let long = String(repeating: "x", count: 20_000)
        let codes = (0..<100).map { leader.code(.create(ZnodePath("/\($0)"), long)) }
        let first = codes.firstIndex(of: .noSpace)
        #expect(first.map { (50..<64).contains($0) } == true)
        #expect(leader.code(.set("/0", long + long)) == .noSpace)
        #expect(leader.code(.create("/aviary")) == .ok)
        for index in 0..<20 {
            #expect(leader.code(.delete(path: ZnodePath("/\(index)"), version: -1)) == .ok)
        }
        #expect(leader.code(.create("/again", long)) == .ok)
    }

    @Test func `quotas are found and counted again after a snapshot is loaded`() throws {
        var leader = Self.leader(limits: "count=-1,bytes=-1=;countHardLimit=3")
        leader.perform(.set("/zookeeper/quota/a/zookeeper_stats", "count=77,bytes=77"))
        var loaded = Leader(
            tree: try load(snapshotBytes(of: leader.tree), lastApplied: leader.zxid))
        #expect(Self.stats(loaded.tree) == "count=2,bytes=8")
        #expect(loaded.code(.create("/a/c", "1")) == .ok)
        #expect(Self.stats(loaded.tree) == "count=3,bytes=9")
    }

    @Test func `quotas inside each other are all counted`() throws {
        var leader = Leader()
        var (path, quota) = ("", "/zookeeper/quota")
        for _ in 0..<20 {
            (path, quota) = (path + "/a", quota + "/a")
            leader.create(ZnodePath(path), "1")
            leader.create(ZnodePath(quota))
            leader.create(ZnodePath("\(quota)/zookeeper_limits"), "count=1,bytes=1")
            leader.create(ZnodePath("\(quota)/zookeeper_stats"))
        }
        leader.create(ZnodePath("\(path)/b"), "1")
        let loaded = try load(snapshotBytes(of: leader.tree), lastApplied: leader.zxid)
        #expect(Self.stats(loaded) == "count=21,bytes=21")
        let inner = loaded.data(of: ZnodePath("\(quota)/zookeeper_stats")).flatMap { $0 }
        #expect(inner == Array("count=2,bytes=2".utf8))
    }
}

@Suite struct SequenceTests {
    /// As a rollback leaves it: the parent is new, and counts its children only.
    @Test func `a counter that begins below the numbers in use passes them`() {
        var leader = Leader()
        leader.create("/q")
        for number in 3...8 { leader.create(ZnodePath("/q/n-000000000\(number)")) }
        leader.perform(.delete(path: "/q/n-0000000003", version: -1))
        leader.create("/p")
        for number in 1...4 { leader.create(ZnodePath("/p/n-000000000\(number)")) }
        let names = (0..<3).map { _ in
            leader.create("/p/n-", mode: .persistent(sequential: true)).results[0].path
        }
        #expect(names == ["/p/n-0000000005", "/p/n-0000000006", "/p/n-0000000007"])
        #expect(leader.create("/q/n-", mode: .persistent(sequential: true)).error == .ok)
    }

    /// Each of them used to look at all names again, on the thread of the leader.
    @Test func `refused requests do not search for a free number repeatedly`() {
        var leader = Leader()
        leader.create("/p")
        for number in 50..<100 { leader.create(ZnodePath("/p/n-00000000\(number)")) }
        let inVain = Operation.multi([
            .create(
                CreateOperation(path: "/p/n-", data: [], mode: .persistent(sequential: true))),
            .check(path: "/missing", version: -1),
        ])
        #expect(leader.perform(inVain).error == .noNode)
        #expect(leader.preparer.takenNumbers["/p/n-"]?.below == 100)
        // Also when the last of them are gone.
        leader.perform(.delete(path: "/p/n-0000000099", version: -1))
        let next = leader.create("/p/n-", mode: .persistent(sequential: true))
        #expect(next.results[0].path == "/p/n-0000000100")
    }

    @Test func `long searches for free numbers get only a part of the time`() {
        var leader = Leader()
        leader.create("/p")
        // Each prefix has its own run of taken numbers, which begins at the parent's counter.
        let prefixes = (0..<1_100).map { "/p/\($0)-" }
        let first = 20 * prefixes.count
        for prefix in prefixes {
            let taken = (first..<first + 20).map { ZnodePath(prefix + "00000\($0)") }
            leader.perform(.multi(taken.map { .create(CreateOperation(path: $0)) }))
        }
        let codes = repeatElement(prefixes, count: 10).joined().map { prefix in
            leader.time -= 1
            let create = CreateOperation(
                path: ZnodePath(prefix), mode: .persistent(sequential: true))
            return leader.code(.multi([.create(create), .check(path: "/missing", version: -1)]))
        }
        #expect(codes.first == .noNode && codes.contains(.throttledOp))
        #expect(leader.create("/p/n-", mode: .persistent(sequential: true)).error == .ok)
    }

    @Test func `a search below a long path is interrupted, and the next request continues it`() {
        var leader = Leader()
        let parent = "/" + String(repeating: "p", count: 64_000)
        leader.create(ZnodePath(parent))
        for number in 200..<400 { leader.create(ZnodePath(parent + "/0000000\(number)")) }
        let create = CreateOperation(
            path: ZnodePath(parent + "/"), mode: .persistent(sequential: true))
        #expect(leader.code(.create(create)) == .throttledOp)
        leader.time += 2_000
        #expect(
            leader.perform(.create(create)).results[0].path == ZnodePath(parent + "/0000000400"))
    }

    @Test func `checks of many large ACLs get only a part of the time`() {
        var leader = Leader()
        let checks: [Operation] = (0..<210).map { number in
            let others = (0..<999).map { Identity(scheme: "digest", id: "u\(number):\($0)") }
            let path = ZnodePath("/\(number)")
            leader.create(path, acl: ([Leader.address] + others).map { ACL(.all, $0) })
            return .check(path: path, version: -1)
        }
        #expect(leader.code(.multi(checks)) == .marshallingError)
        let half = Operation.multi(Array(checks.prefix(105)))
        #expect([leader.code(half), leader.code(half)] == [.ok, .throttledOp])
        #expect(leader.code(.multi(Array(checks.prefix(2)))) == .ok)
        #expect(leader.code(.multi(checks), as: [Identity(scheme: "super", id: "")]) == .ok)
        leader.time += 2_000
        #expect(leader.code(half) == .ok)
    }
}
