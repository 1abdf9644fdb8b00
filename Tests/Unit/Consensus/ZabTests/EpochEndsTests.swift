import Jute
import Testing

@testable import Zab

/// Where two histories part, told by how their epochs ended.
@Suite struct EpochEndsTests {
    private func ends(_ zxids: (Epoch, UInt32)..., beginning: UInt32 = 0) -> EpochEnds {
        EpochEnds(zxids.map { EpochEnd(last: zxid($0.0, $0.1), beginning: beginning) })
    }

    @Test func `an epoch is the same in a log from which ZooKeeper 3_5 has removed the digests`() {
        func ends(time: Int64, _ digest: TxnDigest?) -> EpochEnds {
            let header = TxnHeader(
                session: .none, cxid: 1, zxid: zxid(1, 1), time: time, type: .createSession)
            let record = TxnRecord(
                header: header, txn: .createSession(timeoutMs: 1), digest: digest)
            var ends = EpochEnds()
            ends.append(Proposal(zxid: header.zxid, payload: record.payload))
            return ends
        }
        let leaders = ends(time: 1, TxnDigest(treeDigest: 7))
        #expect(ends(time: 1, nil).lastCommonZxid(with: leaders) == zxid(1, 1))
        #expect(ends(time: 2, TxnDigest(treeDigest: 7)).lastCommonZxid(with: leaders) == nil)
    }

    @Test func `the newest epoch that both have decides`() {
        let mine = ends((1, 9), (2, 4), (5, 7))
        #expect(mine.lastCommonZxid(with: ends((1, 9), (2, 4), (5, 3))) == zxid(5, 3))
        #expect(mine.lastCommonZxid(with: ends((1, 9), (2, 6), (3, 1))) == zxid(2, 4))
        #expect(mine.lastCommonZxid(with: ends((1, 3), (6, 1))) == zxid(1, 3))
        #expect(mine.lastCommonZxid(with: ends((4, 3), (6, 1))) == nil)
        #expect(mine.lastCommonZxid(with: EpochEnds()) == .zero)
    }

    @Test func `epochs that begin differently are not the same, though they have the same number`()
    {
        var mine = ends((1, 9), beginning: 7)
        var theirs = mine
        mine.append(Proposal(zxid: zxid(2, 1), payload: [1]))
        theirs.append(Proposal(zxid: zxid(2, 1), payload: [2]))
        for counter in UInt32(2)...5 {
            mine.append(Proposal(zxid: zxid(2, counter), payload: []))
            theirs.append(Proposal(zxid: zxid(2, counter), payload: []))
        }
        #expect(mine.lastCommonZxid(with: theirs) == zxid(1, 9))
        #expect(mine.lastCommonZxid(with: mine) == zxid(2, 5))
        // Snapshots of earlier versions and of ZooKeeper do not tell how an epoch began.
        #expect(mine.lastCommonZxid(with: ends((1, 9), (2, 3))) == zxid(2, 3))
        // What is left of an epoch still has its beginning.
        mine.truncate(after: zxid(2, 2))
        #expect(mine.lastCommonZxid(with: theirs) == zxid(1, 9))
        // The next leader may use the number again, if nothing is left of the epoch.
        mine.truncate(after: zxid(2, 0))
        mine.append(Proposal(zxid: zxid(2, 1), payload: [2]))
        #expect(mine.lastCommonZxid(with: theirs) == zxid(2, 1))
    }

    @Test func `a cut ends the epoch that it goes through`() {
        var mine = ends((1, 9), (2, 4), (5, 7))
        mine.truncate(after: zxid(2, 3))
        #expect(mine == ends((1, 9), (2, 3)))
        mine.truncate(after: zxid(7, 1))
        #expect(mine == ends((1, 9), (2, 3)))
        mine.truncate(after: .zero)
        #expect(mine == EpochEnds())
    }

    @Test func `transactions are counted over epochs`() {
        let mine = ends((1, 9), (2, 4), (5, 7))
        #expect(mine.count(after: zxid(1, 7), through: zxid(5, 2)) == 2 + 4 + 2)
        #expect(mine.count(after: zxid(2, 4), through: zxid(2, 4)) == 0)
        #expect(mine.count(after: zxid(5, 1), through: zxid(5, 7)) == 6)
        #expect(mine.count(after: zxid(5, 7), through: zxid(2, 1)) == 0)
    }

    @Test func `what is sent of them is read as it was`() throws {
        let mine = ends((1, 9), (2, 4), (5, 7), beginning: 0xfedc_ba98)
        #expect(EpochEnds(snapshotData: mine.snapshotData) == mine)
        let told = AckEpoch(currentEpoch: 3, ends: mine, needsSnapshot: false)
        #expect(try AckEpoch(data: told.data) == told)
        let damaged = AckEpoch(currentEpoch: -1, ends: nil, needsSnapshot: true)
        #expect(try AckEpoch(data: damaged.data) == damaged)
        #expect(try AckEpoch(data: [0, 0, 0, 3]).ends == nil)
        #expect(EpochEnds(snapshotData: [0, 0, 0, 9, 1]) == nil)
    }
}
