import Jute
import Replica
import Testing
import ZnodeTree

@Suite struct BrokenDiskTests {
    @Test(arguments: [true, false])
    func `a single voter commits nothing that its disk may not have`(isBroken: Bool) {
        let leader = LoneLeader()
        let write = leader.send(.create("/a", data: [1], CreateOptions()))
        leader.isDiskBroken = isBroken
        // Longer than a transaction may stay uncommitted. The leader then gives up its role.
        leader.wait(40_000)
        if isBroken {
            #expect(leader.replica.served.read { $0.find("/a") } == nil)
            if case .committed = leader.outcome(of: write) { Issue.record("it is acknowledged") }
        } else {
            #expect(leader.replica.served.read { $0.find("/a") } != nil)
        }
    }
}
