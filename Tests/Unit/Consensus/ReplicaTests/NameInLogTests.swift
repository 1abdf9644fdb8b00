import Jute
import Replica
import Testing

@testable import Zab

@Suite struct NameInLogTests {
    @Test func `the name in the log is sent if a later epoch shows that it is committed`() throws {
        let log = LoneLeader().log
        let restarted = LoneLeader(log: log, starts: false).replica.peer.state
        #expect(restarted.ensembleID != nil)
        #expect(!restarted.isNameCommitted)
        let next = Proposal(zxid: zxid(9, 1), payload: try #require(log.last).payload)
        let later = LoneLeader(log: log + [next], starts: false).replica.peer.state
        #expect(later.ensembleID == restarted.ensembleID)
        #expect(later.isNameCommitted)
    }

    private func zxid(_ epoch: Epoch, _ counter: UInt32) -> Zxid {
        Zxid(epoch: epoch, counter: counter)
    }
}
