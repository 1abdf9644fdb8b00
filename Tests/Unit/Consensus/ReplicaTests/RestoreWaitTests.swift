import Jute
import Replica
import Testing
import Zab
import ZnodeTree

@Suite struct RestoreWaitTests {
    /// The log of an ensemble whose lineage asks for the wait.
    private func restoredLog() throws -> [Proposal] {
        let founder = LoneLeader()
        var lineage = try #require(founder.replica.served.lineage)
        lineage.awaitsOldSessions = true
        #expect(Lineage(lineage.data) == lineage)
        let txn = Txn.setData(path: SystemPath.lineage, data: lineage.data, version: 1)
        let zxid = try #require(founder.log.last).zxid.next
        let header = TxnHeader(session: .none, cxid: 0, zxid: zxid, time: 1, type: txn.type)
        let record = TxnRecord(header: header, txn: txn, digest: nil)
        return founder.log + [Proposal(zxid: zxid, payload: record.payload)]
    }

    /// Nil if the session opens.
    private func timeLeft(at leader: LoneLeader) -> Milliseconds? {
        let caller = Caller(identities: [], session: leader.replica.newSessionID())
        let number = leader.send(.createSession(timeoutMs: 4_000), as: caller)
        leader.sync()
        switch leader.outcome(of: number) {
        case .committed?: return nil
        case .refused(let refusal)?: if case .restoreWait(let left) = refusal.reason { return left }
        default: break
        }
        Issue.record("the outcome is \(String(describing: leader.outcome(of: number)))")
        return nil
    }

    @Test func `no client's session opens until the longest timeout has passed`() throws {
        let leader = LoneLeader(log: try restoredLog())
        #expect(timeLeft(at: leader) == 40_000)
        #expect(leader.replica.gatewaySession != nil)
        leader.wait(39_000)
        #expect(timeLeft(at: leader) == 1_000)
        let session = leader.replica.newSessionID()
        let relayed = leader.replica.relay(
            .createSession(timeoutMs: 4_000), session: session, identities: [],
            now: leader.replica.peer.state.now)
        #expect(relayed == nil)
        leader.wait(1_000)
        #expect(timeLeft(at: leader) == nil)
    }

    @Test(arguments: [(20_000, true), (41_000, false)])
    func `a restart begins the wait again, unless it was over`(ran: Int64, waits: Bool) throws {
        let leader = LoneLeader(log: try restoredLog())
        leader.wait(ran)
        leader.sync()
        #expect(timeLeft(at: LoneLeader(log: leader.log)) == (waits ? 40_000 : nil))
    }
}
