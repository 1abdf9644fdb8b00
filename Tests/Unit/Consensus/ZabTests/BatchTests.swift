import Jute
import Testing

@testable import Zab

/// One ACK and one COMMIT for many transactions, but only between Aviary members.
@Suite struct BatchTests {
    @Test func `only a ZooKeeper follower gets each COMMIT`() {
        var leader = PeerHarness()
        let java = leader.lead(with: [2])[0]
        let aviary = leader.admit(3, last: .zero, ends: epochEnds())
        for _ in 1...3 { leader.propose() }
        leader.sync()
        let effects = leader.acknowledge(zxid(1, 3), on: aviary)
        #expect(effects.delivered == log(1, 1...3).map(\.zxid))
        #expect(effects.to(java) == ["COMMIT 1|1", "COMMIT 1|2", "COMMIT 1|3"])
        #expect(effects.to(aviary) == ["COMMIT 1|3"])
    }

    @Test(arguments: [true, false])
    func `only a ZooKeeper leader gets each ACK`(isAviary: Bool) {
        var follower = PeerHarness()
        follower.joinQuorum(of: 3)
        follower.connect()
        follower.receive(
            .leaderInfo, zxid(1, 0), data: [0, 1, 0, 0] + (isAviary ? [0, 0, 0, 1] : []))
        follower.receive(.diff, .zero)
        follower.receive(.newLeader, zxid(1, 0))
        follower.receive(.upToDate, .untrusted)
        for proposal in log(1, 1...2) { follower.receive(proposal) }
        #expect(follower.sync().toLeader == (isAviary ? ["ACK 1|2"] : ["ACK 1|1", "ACK 1|2"]))
        #expect(follower.receive(.commit, zxid(1, 2)).delivered == [zxid(1, 1), zxid(1, 2)])
    }
}
