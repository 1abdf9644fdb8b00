import Jute
import Testing

@testable import Zab

@Suite struct ReusedEpochTests {
    private let first = Zxid(epoch: 4, counter: 1)

    private func ends(beginningWith txns: [Txn], at time: Int64) -> EpochEnds {
        let header = TxnHeader(session: .none, cxid: 1, zxid: first, time: time, type: .multi)
        let record = TxnRecord(header: header, txn: .multi(txns), digest: nil)
        var ends = EpochEnds()
        ends.append(Zxid(epoch: 3, counter: 9))
        ends.append(Proposal(zxid: first, payload: record.payload))
        return ends
    }

    @Test func `two epochs with one number differ, also if they begin with a failed multi`() {
        let own = ends(beginningWith: [.error(.badVersion)], at: 1)
        let other = ends(beginningWith: [.error(.badVersion)], at: 2)
        #expect(own.lastCommonZxid(with: other) == Zxid(epoch: 3, counter: 9))
        let otherForm = ends(beginningWith: [.error(.ok), .error(.badVersion)], at: 1)
        #expect(own.lastCommonZxid(with: otherForm) == first)
    }
}
