import Jute
import Replica
import Testing
import Zab

@Suite struct StateRepairPolicyTests {
    private let zxid = Zxid(epoch: 1, counter: 128)

    private func others(
        _ digest: UInt64, areSynchronized: Bool = true
    ) -> [PeerID: StateRepairPolicy.Report] {
        [
            2: StateRepairPolicy.Report(digests: [zxid: digest], isSynchronized: true),
            3: StateRepairPolicy.Report(digests: [zxid: digest], isSynchronized: areSynchronized),
        ]
    }

    private let repair = StateRepairPolicy(id: 1)
    private let quorum = QuorumVerifier.majority(voters: [1, 2, 3])

    @Test func `an outvoted member takes the leader's state, at most once a minute`() {
        var repair = repair
        let expected = StateRepairPolicy.Action.takeLeadersState(
            reason: "a quorum has a different state at \(zxid)")
        #expect(repair.compare([zxid: 7], with: others(7), quorum: quorum, now: 0) == nil)
        #expect(repair.compare([zxid: 8], with: others(7), quorum: quorum, now: 1) == expected)
        #expect(repair.compare([zxid: 8], with: others(7), quorum: quorum, now: 60_000) == nil)
        #expect(repair.compare([zxid: 8], with: others(7), quorum: quorum, now: 60_001) == expected)
    }

    @Test func `an outvoted member keeps its state while the others need it`() {
        var repair = repair
        #expect(
            repair.compare(
                [zxid: 8], with: others(7, areSynchronized: false), quorum: quorum, now: 0) == nil)
        #expect(repair.verdict == .outvoted(at: zxid, by: [2, 3]))
    }

    @Test(arguments: [true, false])
    func `a member with damaged memory restarts only if the others need it`(isNeeded: Bool) {
        var repair = repair
        repair.isMemoryDamaged = true
        let reason = "the state in memory is damaged"
        let action = repair.compare(
            [zxid: 7], with: others(7, areSynchronized: !isNeeded), quorum: quorum, now: 0)
        #expect(action == (isNeeded ? .restart(reason: reason) : .takeLeadersState(reason: reason)))
        #expect(!repair.isMemoryDamaged)
    }
}
