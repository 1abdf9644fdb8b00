import Jute
import Replica
import Testing

@testable import ZnodeTree

@Suite struct LineageTests {
    @Test func `a branch that was given up is no part of the history`() throws {
        var lineage = Lineage(ensemble: 7)
        lineage.discarded.append(
            .init(fork: Zxid(epoch: 2, counter: 1), base: Zxid(epoch: 9, counter: 0)))
        #expect(!lineage.mayContain(Zxid(epoch: 3, counter: 1)))
        #expect(lineage.mayContain(Zxid(epoch: 9, counter: 1)))
        #expect(Lineage(lineage.data) == lineage)
        // What an earlier version wrote when it had replaced the whole state says nothing now.
        #expect(Lineage(lineage.data + Array("restored 0000000300000042\n".utf8)) == lineage)
    }

    /// A tree with these znodes.
    private static func tree(_ znodes: [(ZnodePath, [UInt8])]) -> DataTree {
        var tree = DataTree()
        for (index, (path, data)) in znodes.enumerated() {
            let txn = Txn.create(
                CreateTxn(
                    path: path, data: data, acl: ACL.open,
                    mode: .ordinary(ephemeral: false, create2: true), parentCVersion: -1))
            _ = tree.apply(
                TxnRecord(
                    header: TxnHeader(
                        session: .none, cxid: 0, zxid: Zxid(rawValue: Int64(index + 1)), time: 1,
                        type: txn.type), txn: txn, digest: nil))
        }
        return tree
    }

    @Test func `a state with another name, or without one, is of another ensemble`() {
        let own = Lineage(ensemble: 7)
        func named(_ data: [UInt8]) -> DataTree {
            Self.tree([("/aviary", []), (SystemPath.lineage, data)])
        }
        #expect(own.mayInclude(named(own.data)))
        #expect(!own.mayInclude(named(Lineage(ensemble: 8).data)))
        #expect(!own.mayInclude(DataTree()))
        // Of a later version.
        #expect(own.mayInclude(named(own.data + Array("pruned 00\n".utf8))))
    }
}
