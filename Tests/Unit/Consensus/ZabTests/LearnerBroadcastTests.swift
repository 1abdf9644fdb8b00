import Jute
import Testing

@testable import Zab

/// A learner after UPTODATE. The rules are those of `LearnerTests`.
@Suite struct LearnerBroadcastTests {
    // MARK: Broadcast

    @Test func `a proposal is acknowledged only once it is on disk, each in its order`() {
        var follower = PeerHarness()
        follower.follow(epoch: 1)
        follower.receive(proposal(1, 1))
        #expect(follower.receive(proposal(1, 2)).toLeader.isEmpty)
        #expect(follower.sync().toLeader == ["ACK 1|1", "ACK 1|2"])
        #expect(follower.sync().toLeader.isEmpty)
    }

    @Test
    func
        `a committed transaction is delivered once this server's own disk holds it (ZOOKEEPER-4882)`()
    {
        var follower = PeerHarness()
        follower.follow(epoch: 1)
        follower.receive(proposal(1, 1))
        #expect(follower.receive(.commit, zxid(1, 1)).delivered.isEmpty)
        #expect(follower.sync().delivered == [zxid(1, 1)])
    }

    @Test(arguments: [proposal(1, 2), proposal(2, 2), proposal(0, 1)])
    func `a proposal out of order ends the connection (rule 6)`(proposal: Proposal) {
        var follower = PeerHarness()
        follower.follow(epoch: 1)
        #expect(follower.receive(proposal).endsRole)
    }

    @Test func `a commit of what was never proposed ends the connection`() {
        var follower = PeerHarness()
        follower.follow(epoch: 1)
        #expect(follower.receive(.commit, zxid(1, 1)).endsRole)
    }

    @Test func `an observer acknowledges no transaction`() {
        var observer = PeerHarness(id: 4)
        observer.follow(epoch: 1)
        observer.receive(.inform, zxid(1, 1), data: [1])
        let effects = observer.sync()
        #expect(effects.delivered == [zxid(1, 1)])
        #expect(effects.toLeader.isEmpty)
    }

    @Test func `with reconfiguration off an activation is an ordinary commit (ZOOKEEPER-3829)`() {
        var follower = PeerHarness()
        follower.follow(epoch: 1)
        follower.receive(proposal(1, 1))
        follower.sync()
        let data: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 2]
        #expect(
            follower.receive(.commitAndActivate, zxid(1, 1), data: data).delivered
                == [zxid(1, 1)])
        #expect(follower.status.leader == 3)
        var observer = PeerHarness(id: 4)
        observer.follow(epoch: 1)
        let header = TxnHeader(session: .none, cxid: 0, zxid: zxid(1, 1), time: 0, type: .error)
        let payload = TxnRecord(header: header, txn: .error(.ok), digest: nil).payload
        let effects = observer.receive(.informAndActivate, zxid(1, 1), data: data + payload)
        #expect(
            effects.contains(.append(Proposal(zxid: zxid(1, 1), payload: payload), generation: 0)))
    }

    @Test func `a SYNC holds from the last commit that came before it`() {
        var follower = PeerHarness()
        follower.follow(epoch: 1)
        follower.receive(proposal(1, 1))
        follower.receive(.commit, zxid(1, 1))
        #expect(follower.receive(.sync, .zero).contains(.synced(through: zxid(1, 1))))
    }

    // MARK: The end of a role

    @Test func `the log is drained before the next vote is computed (ZOOKEEPER-4712, -4541)`() {
        var follower = PeerHarness()
        follower.follow(epoch: 1)
        follower.receive(proposal(1, 1))
        let effects = follower.disconnect()
        #expect(effects.contains(.drainLog))
        #expect(effects.notifications(to: 2).isEmpty)
        #expect(follower.drain().notifications(to: 2).map(\.zxid) == [zxid(1, 1)])
    }

    @Test func `a sync of an earlier role acknowledges nothing to the next leader`() {
        var follower = PeerHarness()
        follower.follow(epoch: 1)
        follower.receive(proposal(1, 1))
        let generation = follower.peer.state.generation
        follower.disconnect()
        follower.drain()
        follower.follow(epoch: 2)
        follower.receive(proposal(2, 1))
        #expect(follower.sync(generation: generation).toLeader.isEmpty)
    }
}
