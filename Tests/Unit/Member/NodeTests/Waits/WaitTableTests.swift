import Glibc
import Jute
import Node
import Testing
import ZnodeTree

/// Changes as a tree reports them.
struct Changes {
    private var tree = DataTree()
    private var zxid = Zxid(epoch: 1, counter: 0)

    mutating func create(_ path: ZnodePath) -> [Change] {
        apply(
            .create(
                CreateTxn(
                    path: path, data: [], acl: ACL.open,
                    mode: .ordinary(ephemeral: false, create2: false), parentCVersion: -1)))
    }

    mutating func set(_ path: ZnodePath) -> [Change] {
        apply(.setData(path: path, data: [1], version: 1))
    }

    mutating func setACL(_ path: ZnodePath) -> [Change] {
        apply(.setACL(path: path, acl: ACL.open, version: 1))
    }

    mutating func delete(_ path: ZnodePath) -> [Change] {
        apply(.delete(path: path, container: false))
    }

    private mutating func apply(_ txn: Txn) -> [Change] {
        zxid = zxid.next
        let header = TxnHeader(session: .none, cxid: 0, zxid: zxid, time: 0, type: txn.type)
        return tree.apply(TxnRecord(header: header, txn: txn, digest: nil)).changes
    }
}

@Suite struct WaitTableTests {
    /// 4,000 waits and a transaction of 80,000 operations held the leader up for 20 seconds.
    @Test(.enabled(if: getenv("AVIARY_TEST_SPEED") != nil, "asserts a speed"))
    func `many changes of one znode cost as much as one`() {
        var changes = Changes()
        var table = WaitTable()
        _ = changes.create("/a")
        let all = (0..<2_000).map { _ in table.insert([Interest("/a")]) }
        let last = table.insert([Interest("/a", scope: .node, kinds: .deleted)])
        let transaction = (0..<20_000).flatMap { _ in changes.set("/a") } + changes.delete("/a")
        let start = ContinuousClock.now
        #expect(table.matchingWaits(transaction) == all + [last])
        #expect(ContinuousClock.now - start < .seconds(2))
    }

    @Test func `interests are counted`() {
        var table = WaitTable()
        let wait = table.insert([Interest("/a"), Interest("/b")])
        let other = table.insert([Interest("/a")])
        #expect(table.interestCount == 3)
        table.setInterests(wait, to: [Interest("/c")])
        #expect(table.interestCount == 2)
        table.remove(wait)
        table.remove(wait)
        #expect(table.interestCount == 1)
        table.remove(other)
        #expect(table.interestCount == 0)
    }

    @Test func `a wait for a znode hears of that znode alone`() {
        var changes = Changes()
        var table = WaitTable()
        let wait = table.insert([Interest("/a")])
        #expect(table.matchingWaits(changes.create("/a")) == [wait])
        #expect(table.matchingWaits(changes.set("/a")) == [wait])
        #expect(table.matchingWaits(changes.setACL("/a")) == [wait])
        #expect(table.matchingWaits(changes.create("/b")) == [])
        #expect(table.matchingWaits(changes.create("/a/b")) == [wait], "its list of children")
        #expect(table.matchingWaits(changes.set("/a/b")) == [])
        #expect(table.matchingWaits(changes.delete("/a/b")) == [wait])
        #expect(table.matchingWaits(changes.delete("/a")) == [wait], "also while it is not there")
        #expect(table.matchingWaits(changes.create("/a")) == [wait])
    }

    @Test func `only kinds that were asked for count`() {
        var changes = Changes()
        var table = WaitTable()
        let wait = table.insert([Interest("/a", scope: .node, kinds: [.deleted, .dataChanged])])
        #expect(table.matchingWaits(changes.create("/a")) == [])
        #expect(table.matchingWaits(changes.setACL("/a")) == [])
        #expect(table.matchingWaits(changes.create("/a/b")) == [])
        #expect(table.matchingWaits(changes.set("/a")) == [wait])
    }

    @Test func `a wait for children hears of each of them, not of the path or of what is below`() {
        var changes = Changes()
        var table = WaitTable()
        let kinds: Interest.Kinds = [.created, .dataChanged, .deleted, .aclChanged]
        let wait = table.insert([Interest("/a", scope: .children, kinds: kinds)])
        #expect(table.matchingWaits(changes.create("/a")) == [])
        #expect(table.matchingWaits(changes.create("/a/b")) == [wait])
        #expect(table.matchingWaits(changes.set("/a/b")) == [wait])
        #expect(table.matchingWaits(changes.create("/a/b/c")) == [])
        #expect(table.matchingWaits(changes.set("/a")) == [])
        #expect(table.matchingWaits(changes.delete("/a/b/c")) == [])
        #expect(table.matchingWaits(changes.delete("/a/b")) == [wait])
    }

    @Test func `a wait for a subtree hears of the path and of everything below`() {
        var changes = Changes()
        var table = WaitTable()
        let everything = table.insert([Interest(.root, scope: .subtree)])
        let below = table.insert([Interest("/a", scope: .subtree)])
        #expect(table.matchingWaits(changes.create("/a")) == [everything, below])
        #expect(table.matchingWaits(changes.create("/ab")) == [everything])
        #expect(table.matchingWaits(changes.create("/a/b")) == [everything, below])
        #expect(table.matchingWaits(changes.set("/a/b")) == [everything, below])
        table.remove(everything)
        #expect(table.matchingWaits(changes.set("/a/b")) == [below])
        table.remove(below)
        #expect(table.matchingWaits(changes.set("/a/b")) == [])
        #expect(table.interestCount == 0)
    }

    @Test func `several matches in one transaction are told once, in the order of the waits`() {
        var changes = Changes()
        var table = WaitTable()
        let first = table.insert([Interest("/a", scope: .subtree), Interest("/a/b")])
        let second = table.insert([Interest("/a")])
        let batch = changes.create("/a") + changes.create("/a/b") + changes.set("/a/b")
        #expect(table.matchingWaits(batch) == [first, second])
    }

    @Test func `waits that are removed leave the others in place`() {
        var changes = Changes()
        var table = WaitTable()
        _ = table.matchingWaits(changes.create("/a"))
        var waits: [WaitTable.ID] = []
        for _ in 0..<100 { waits.append(table.insert([Interest("/a")])) }
        for index in stride(from: 0, to: 100, by: 2) { table.remove(waits[index]) }
        #expect(
            table.matchingWaits(changes.set("/a"))
                == stride(from: 1, to: 100, by: 2).map { waits[$0] })
        for wait in waits { table.remove(wait) }
        #expect(table.matchingWaits(changes.set("/a")) == [])
    }
}
