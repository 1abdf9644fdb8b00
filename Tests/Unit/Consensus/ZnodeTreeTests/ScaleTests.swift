import Jute
import Testing

@testable import ZnodeTree

/// The parts that only show with many znodes: buckets that split, pages, chunks, compaction.
@Suite struct ScaleTests {
    @Test func `children come in the order of their bytes, page after page`() throws {
        var random = SeededGenerator(seed: 5)
        var applied = AppliedTree()
        applied.create("/p")
        var names: Set<[UInt8]> = []
        while names.count < 5_000 {
            let length = Int.random(in: 1...12, using: &random)
            names.insert(
                (0..<length).map { _ in UInt8.random(in: 0x61...0x64, using: &random) })
        }
        for name in names { applied.create(ZnodePath("/p").appending(name)) }
        for name in names.prefix(1_000) {
            applied.apply(.delete(path: ZnodePath("/p").appending(name), container: false))
        }
        let left = names.dropFirst(1_000).sorted { $0.lexicographicallyPrecedes($1) }
        #expect(applied.tree.names(below: "/p") == left)
        #expect(applied.tree.stat(of: "/p")?.numChildren == 4_000)

        var paged: [[UInt8]] = []
        while let page = applied.tree.names(below: "/p", after: paged.last, limit: 77),
            !page.isEmpty
        {
            paged += page
        }
        #expect(paged == left)
        // A cursor need not be the name of a child that still is there.
        #expect(
            applied.tree.names(below: "/p", after: Array("bb".utf8), limit: 1)?.first
                == left.first { Array("bb".utf8).lexicographicallyPrecedes($0) })
        #expect(applied.tree.names(below: "/p", after: Array("zz".utf8)) == [])
    }

    @Test func `prefixes that differ have the order of their names`() {
        let letters: [UInt8] = [0x01, 0x61, 0x80, 0xF4]
        var names: [[UInt8]] = [[]]
        for _ in 0..<5 { names = [[]] + letters.flatMap { first in names.map { [first] + $0 } } }
        let prefixes = names.sorted { $0.lexicographicallyPrecedes($1) }
            .map { $0.withUnsafeBytes(SiblingLinks.prefix(of:)) }
        #expect(prefixes == prefixes.sorted())
        #expect(Set(prefixes).count == names.count { $0.count <= 4 })
    }

    @Test(arguments: [0, 1, 0x5EED, UInt64.max])
    func `children that come in order form a shallow treap`(seed: UInt64) throws {
        var options = DataTree.Options()
        options.hashSeed = seed
        var tree = DataTree(options: options)
        for number in 100_000..<110_000 {
            tree.upsert(ZnodePath("/n\(number)"), .persistent, data: [], acl: ACL.open)
        }
        func height(_ top: UInt32) -> Int {
            if top == ZnodeRecord.none { return 0 }
            let links = tree.store[linksOf: top]
            return 1 + max(height(links.left), height(links.right))
        }
        // A random search tree of this size has a height of about 31.
        #expect(height(tree.store[ZnodeStore.root].children) < 45)
    }

    @Test func `of a deleted znode only half the record counts, and ACLs count four times`() {
        var applied = AppliedTree()
        let empty = applied.tree.liveBytes
        for number in 0..<1_000 {
            let acl = [
                ACL(.all, Identity(scheme: "ip", id: "10.0.\(number / 250).\(number % 250)"))
            ]
            applied.create(ZnodePath("/n\(number)"), String(repeating: "v", count: 300), acl: acl)
        }
        #expect((900_000..<1_300_000).contains(applied.tree.liveBytes - empty))
        for number in 0..<1_000 {
            applied.apply(.delete(path: ZnodePath("/n\(number)"), container: false))
        }
        let record = ZnodeStore.countedBytes
        #expect(applied.tree.liveBytes == empty + 1_000 * record / 2)
    }

    @Test func `a large value counts with the unused part of its last page`() {
        var applied = AppliedTree()
        applied.create(ZnodePath("/n"), String(repeating: "v", count: 16_400))
        let full = applied.tree.liveBytes
        applied.apply(.setData(path: "/n", data: [], version: 1))
        #expect(full - applied.tree.liveBytes > 20_000)
    }

    @Test func `the path of each quota counts`() {
        var applied = AppliedTree()
        let long = "/zookeeper/quota/" + String(repeating: "n", count: 100_000)
        applied.create(ZnodePath(long), "")
        for number in 0..<20 {
            applied.create(ZnodePath("\(long)/\(number)"), "")
            applied.create(ZnodePath("\(long)/\(number)/zookeeper_limits"), "count=1")
        }
        #expect(applied.tree.liveBytes > 2_000_000)
    }

    @Test func `memory of what is overwritten and deleted is used again`() {
        var applied = AppliedTree()
        let value = String(repeating: "v", count: 300)
        for number in 0..<3_000 { applied.create(ZnodePath("/n\(number)"), value) }
        let full = applied.tree.memory
        var random = SeededGenerator(seed: 1)
        for _ in 0..<20_000 {
            let path = ZnodePath("/n\(Int.random(in: 0..<3_000, using: &random))")
            applied.apply(.setData(path: path, data: Array(value.utf8), version: 1))
        }
        let churned = applied.tree.memory
        #expect(churned.payloadLiveBytes == full.payloadLiveBytes)
        #expect(churned.payloadBytes < full.payloadBytes * 2)
        #expect(applied.tree.digest == applied.tree.recomputedDigest())

        for number in 0..<3_000 where number % 10 != 0 {
            applied.apply(.delete(path: ZnodePath("/n\(number)"), container: false))
        }
        for _ in 0..<3_000 {
            applied.apply(.setData(path: "/n0", data: Array(value.utf8), version: 1))
        }
        let sparse = applied.tree.memory
        #expect(sparse.payloadBytes < full.payloadBytes / 2)
        #expect(applied.tree.digest == applied.tree.recomputedDigest())
        for number in 0..<3_000 where number % 10 != 0 {
            applied.create(ZnodePath("/n\(number)"), value)
        }
        #expect(applied.tree.memory.recordBytes == full.recordBytes)
        #expect(applied.tree.nodeCount == 3_004)
    }

    @Test func `compaction keeps up with large values while it passes over tiny dead blocks`() {
        var applied = AppliedTree()
        let big = String(repeating: "v", count: 1_000_000)
        for number in 0..<8 { applied.create(ZnodePath("/big\(number)"), big) }
        applied.create("/x")
        // Each of these znodes keeps a chunk in use whose other blocks are dead.
        func pin(_ names: Range<Int>, after writes: Int, of length: Int) {
            let data = [UInt8](repeating: 1, count: length)
            for name in names {
                for _ in 0..<writes { applied.apply(.setData(path: "/x", data: data, version: 1)) }
                applied.create(ZnodePath("/pin\(name)"))
            }
        }
        pin(0..<20, after: 4_000, of: 0)
        pin(20..<220, after: 4, of: 16_360)
        let memory = applied.tree.memory
        #expect(memory.payloadBytes < memory.payloadLiveBytes * 3 / 2)
        #expect(applied.tree.digest == applied.tree.recomputedDigest())
    }

    @Test func `a write beside a copy of the tree begins no new chunk`() {
        var applied = AppliedTree()
        applied.create("/first", "v")
        let before = applied.tree.memory.payloadBytes
        for number in 0..<100 {
            let copy = applied.tree
            applied.create(ZnodePath("/n\(number)"), "v")
            #expect(copy.nodeCount + 1 == applied.tree.nodeCount)
        }
        #expect(applied.tree.memory.payloadBytes == before)
    }

    @Test func `two copies of a tree that both change keep their own values`() {
        var one = AppliedTree()
        one.create("/n", "v")
        var other = one
        for round in 0..<3 {
            one.apply(.setData(path: "/n", data: [1, UInt8(round)], version: 1))
            other.apply(.setData(path: "/n", data: [2, UInt8(round)], version: 1))
            #expect(one.tree.data(of: "/n") == [1, UInt8(round)])
            #expect(other.tree.data(of: "/n") == [2, UInt8(round)])
        }
    }

    @Test func `reads at every write do not use up the memory`() {
        var applied = AppliedTree()
        let value = String(repeating: "v", count: 200)
        for number in 0..<5_000 { applied.create(ZnodePath("/n\(number)"), value) }
        let full = applied.tree.memory
        for number in 0..<20_000 {
            let copy = applied.tree
            let path = ZnodePath("/n\(number * 7 % 5_000)")
            applied.apply(.setData(path: path, data: Array(value.utf8), version: 1))
            #expect(copy.nodeCount > 5_000)
        }
        #expect(applied.tree.memory.payloadBytes < 20 * full.payloadBytes)
        #expect(applied.tree.digest == applied.tree.recomputedDigest())
    }

    @Test func `data from nothing to the largest is kept exactly`() {
        var applied = AppliedTree()
        let sizes = [0, 1, 7, 8, 9, 16_000, 16_376, 16_384, 65_528, 65_536, 100_000, 2_000_000]
        for (index, size) in sizes.enumerated() {
            let path = ZnodePath("/n\(index)")
            applied.create(path, nil)
            let data = (0..<size).map { UInt8(truncatingIfNeeded: $0 &+ index) }
            applied.apply(.setData(path: path, data: data, version: 1))
            #expect(applied.tree.data(of: path) == .some(data))
            applied.apply(.setData(path: path, data: nil, version: 2))
            applied.apply(.setData(path: path, data: data, version: 3))
            #expect(applied.tree.data(of: path) == .some(data))
        }
        #expect(applied.tree.dataBytes == sizes.reduce(0, +))
        #expect(applied.tree.digest == applied.tree.recomputedDigest())
        let root = applied.apply(.setData(path: "/", data: [1, 2], version: 1))
        #expect(root.error == .ok && applied.tree.data(of: "/") == [1, 2])
        applied.apply(.setData(path: "/", data: [], version: 2))
        #expect(applied.tree.data(of: "/") == .some([]))
        #expect(applied.tree.digest == applied.tree.recomputedDigest())
    }

    @Test func `long paths and deep trees`() throws {
        var applied = AppliedTree()
        var path = ZnodePath.root
        for _ in 0..<2_000 {
            path = path.appending(Array("d".utf8))
            #expect(applied.create(path).error == .ok)
        }
        let znode = try #require(applied.tree.find(path))
        #expect(applied.tree.path(of: znode) == path)
        #expect(applied.tree.name(of: znode) == Array("d".utf8))
        let loaded = try load(snapshotBytes(of: applied.tree))
        #expect(loaded.digest == applied.tree.digest)
        // In replay a delete may meet children: they belong to a later znode of that path.
        #expect(applied.apply(.delete(path: "/d", container: false)).error == .ok)
        #expect(applied.tree.nodeCount == 4)
        #expect(applied.tree.digest == applied.tree.recomputedDigest())
    }

    @Test func `paths are bytes`() {
        var applied = AppliedTree()
        // One letter, composed and decomposed: the same text to Unicode, two znodes to ZooKeeper.
        applied.create("/\u{E9}", "composed")
        applied.create("/e\u{301}", "decomposed")
        #expect(applied.tree.data(of: "/\u{E9}") == Array("composed".utf8))
        #expect(applied.tree.data(of: "/e\u{301}") == Array("decomposed".utf8))
        #expect(applied.tree.find("/\u{E9}/") == nil)
        #expect(applied.tree.find("//\u{E9}") == nil)
        #expect(applied.tree.find("") == applied.tree.find("/"))
    }
}
