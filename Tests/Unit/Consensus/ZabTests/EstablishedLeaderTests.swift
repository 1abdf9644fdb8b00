import Jute
import Testing

@testable import Zab

/// A leader that a quorum follows: its time limits, and its broadcast.
@Suite struct EstablishedLeaderTests {
    // MARK: PING

    @Test func `PINGs begin with NEWLEADER, long before UPTODATE`() {
        var leader = PeerHarness(id: 3)
        leader.winElection()
        let early = leader.introduce(1)
        #expect(leader.pass(5000).to(early).isEmpty)
        leader.promise(current: 0, last: .zero, on: early)
        #expect(leader.pass(1000).to(early) == ["PING 0|0"])
    }

    @Test func `a silent learner is dropped after the syncLimit`() {
        var leader = PeerHarness(id: 3)
        let followers = leader.lead(with: [1, 2])
        for _ in 1...15 {
            leader.receive(.ping, .zero, data: [], on: followers[0])
            leader.pass(1000)
        }
        #expect(leader.peer.learners.map(\.id) == [1])
        #expect(leader.status.role == .leading)
    }

    @Test func `a leader without a quorum of learners steps down`() {
        var leader = PeerHarness(id: 3)
        let follower = leader.lead(with: [1])[0]
        leader.step(.learnerClosed(follower))
        #expect(leader.effects.endsRole)
        #expect(leader.effects.contains(.stopListening))
        #expect(leader.effects.contains(.drainLog))
    }

    /// The network may be too slow for one transaction. Then followers connect repeatedly, and
    /// never get it.
    @Test func `a leader that commits nothing steps down, although followers connect`() {
        var leader = PeerHarness(id: 3)
        _ = leader.lead(with: [1, 2])
        leader.propose()
        leader.sync()
        var seconds = 0
        while leader.status.role == .leading, seconds < 60 {
            for follower: PeerID in [1, 2] { _ = leader.admit(follower, last: .zero) }
            leader.pass(1_000)
            seconds += 1
        }
        #expect((30...34).contains(seconds))
    }

    /// The two others may be able to commit without it.
    @Test func `a leader steps down if a write waits for its own disk for the syncLimit`() {
        var leader = PeerHarness(id: 3)
        _ = leader.lead(with: [1])
        leader.propose()
        var seconds = 0
        while leader.status.role == .leading, seconds < 60 {
            _ = leader.admit(1, last: .zero)
            leader.pass(1_000)
            seconds += 1
        }
        #expect((10...14).contains(seconds))
        #expect(leader.peer.state.candidateStatus?.canLead == false)
    }

    /// Each write is soon committed after the one before it, but they all wait longer and longer.
    @Test func `a leader steps down if its disk falls further and further behind`() {
        var leader = PeerHarness(id: 3)
        let follower = leader.lead(with: [1])[0]
        var seconds: UInt32 = 0
        while leader.status.role == .leading, seconds < 60 {
            seconds += 1
            for _ in 0..<4 { leader.propose() }
            leader.acknowledge(zxid(1, 4 * seconds), on: follower)
            leader.step(
                .logged(through: zxid(1, seconds), generation: leader.peer.state.generation))
            leader.pass(1_000)
        }
        #expect((10...30).contains(seconds))
        #expect(leader.peer.state.candidateStatus?.canLead == false)
    }

    /// The network may drop large packets only. With small messages alone, the leader would keep
    /// its quorum, and no large write would ever arrive.
    @Test func `LEADERINFO, PING and their answers are larger than a packet of any network`() {
        var leader = PeerHarness(id: 3)
        leader.winElection()
        let connection = leader.introduce(1)
        var sent = leader.effects
        sent += leader.promise(current: 0, last: .zero, on: connection)
        sent += leader.acknowledge(zxid(1, 0), on: connection)
        sent += leader.pass(1_000)

        var follower = PeerHarness()
        follower.joinQuorum(of: 3)
        follower.connect()
        var large: [QuorumPacket.Kind] = []
        for case .network(.send(let packet, connection)) in sent {
            let answers = follower.step(.fromLeader(packet))
            for effect in [Effect.send(packet, connection)] + answers {
                switch effect {
                case .network(.send(let packet, _)), .network(.sendToLeader(let packet)),
                    .replica(.answerPing(let packet)):
                    let size = packet.identities?.first?.id.utf8.count ?? 0
                    if size >= 9_000 { large.append(packet.kind) }
                default: break
                }
            }
        }
        #expect(large == [.leaderInfo, .ackEpoch, .ping, .ping])
    }

    @Test func `a follower that has not answered LEADERINFO does not count for the quorum`() {
        var leader = PeerHarness(id: 3)
        let followers = leader.lead(with: [1, 2])
        leader.introduce(1, accepted: 1)
        leader.step(.learnerClosed(followers[1]))
        #expect(leader.effects.endsRole)
    }

    @Test
    func `a follower that acknowledges nothing is dropped, though a quorum goes on without it`() {
        var leader = PeerHarness(id: 3)
        let followers = leader.lead(with: [1, 2])
        for counter in UInt32(1)...15 {
            leader.propose()
            leader.sync()
            leader.acknowledge(zxid(1, counter), on: followers[0])
            leader.receive(.ping, .zero, data: [], on: followers[0])
            leader.receive(.ping, .zero, data: [], on: followers[1])
            leader.pass(1000)
        }
        #expect(leader.peer.learners.map(\.id) == [1])
        #expect(leader.log.lastCommitted == zxid(1, 15))
    }

    @Test func `a follower behind a slow network is kept as long as it makes progress`() {
        var leader = PeerHarness(id: 3)
        let followers = leader.lead(with: [1, 2])
        for counter in UInt32(1)...40 {
            leader.propose()
            leader.sync()
            leader.acknowledge(zxid(1, counter), on: followers[0])
            if counter % 5 == 0 { leader.acknowledge(zxid(1, counter / 5), on: followers[1]) }
            for follower in followers { leader.receive(.ping, .zero, data: [], on: follower) }
            leader.pass(1000)
        }
        #expect(leader.peer.learners.map(\.id) == [1, 2])
    }

    /// As long as its answers are late, no session of a client can expire.
    @Test func `an observer that answers no PINGs is dropped, though it sends other packets`() {
        var leader = PeerHarness(id: 3)
        let follower = leader.lead(with: [1])[0]
        let observer = leader.admit(4, last: .zero, observes: true)
        for _ in 1...25 {
            leader.receive(.ping, .zero, data: [], on: follower)
            leader.receive(.ack, zxid(1, 0), on: observer)
            leader.pass(1000)
        }
        #expect(leader.peer.learners.map(\.id) == [1])
        // Its clients were served all the time, so their sessions need a new timeout.
        #expect(leader.peer.state.lateLearners == [4])
    }

    // MARK: Broadcast

    @Test func `a proposal goes to every follower and into the own log at once`() {
        var leader = PeerHarness(id: 3)
        let followers = leader.lead(with: [1, 2])
        let effects = leader.propose()
        #expect(effects.to(followers[0]) == ["PROPOSAL 1|1"])
        #expect(effects.to(followers[1]) == ["PROPOSAL 1|1"])
        #expect(effects.appended == [zxid(1, 1)])
        #expect(leader.propose().appended == [zxid(1, 2)], "without waiting for the first")
    }

    @Test func `the leader's own voice counts only after its own disk`() {
        var leader = PeerHarness(id: 3)
        let followers = leader.lead(with: [1])
        leader.propose()
        #expect(leader.acknowledge(zxid(1, 1), on: followers[0]).delivered.isEmpty)
        #expect(leader.sync().delivered == [zxid(1, 1)])
    }

    @Test func `a single server commits nothing before its disk holds it (etcd 14370)`() {
        var leader = PeerHarness(of: [1])
        #expect(leader.propose().delivered == [])
        #expect(leader.sync().delivered == [zxid(1, 1)])
    }

    @Test
    func `live traffic reaches a learner from where its synchronization ends (TLA+ notes 1-3)`() {
        var leader = PeerHarness(id: 3)
        let followers = leader.lead(with: [1])
        leader.propose()
        leader.sync()
        leader.acknowledge(zxid(1, 1), on: followers[0])
        leader.propose()
        let late = leader.introduce(2, accepted: 1)
        let effects = leader.promise(current: -1, last: .zero, on: late)
        #expect(
            effects.to(late) == [
                "DIFF 1|1", "PROPOSAL 1|1", "COMMIT 1|1", "NEWLEADER 1|0", "PROPOSAL 1|2",
            ])
        #expect(leader.propose().to(late) == ["PROPOSAL 1|3"])
        leader.sync()
        let commits = leader.acknowledge(zxid(1, 3), on: followers[0])
        #expect(commits.to(late) == ["COMMIT 1|2", "COMMIT 1|3"])
    }

    @Test func `a quorum of followers commits what the leader's disk does not hold yet`() {
        var leader = PeerHarness(id: 3)
        let followers = leader.lead(with: [1, 2])
        leader.propose()
        leader.acknowledge(zxid(1, 1), on: followers[0])
        let effects = leader.acknowledge(zxid(1, 1), on: followers[1])
        #expect(effects.delivered == [zxid(1, 1)])
        #expect(effects.to(followers[0]) == ["COMMIT 1|1"])
    }

    @Test func `commits come in the order of the proposals`() {
        var leader = PeerHarness(id: 3)
        let followers = leader.lead(with: [1, 2])
        for _ in 1...3 { leader.propose() }
        leader.acknowledge(zxid(1, 3), on: followers[0])
        let effects = leader.acknowledge(zxid(1, 2), on: followers[1])
        #expect(effects.to(followers[0]) == ["COMMIT 1|1", "COMMIT 1|2"])
        #expect(effects.to(followers[1]) == ["COMMIT 1|1", "COMMIT 1|2"])
    }

    @Test func `an observer gets the INFORM of what is committed and nothing before`() {
        var leader = PeerHarness(id: 3)
        let followers = leader.lead(with: [1])
        let observer = leader.admit(4, last: .zero, observes: true)
        #expect(leader.propose().to(observer).isEmpty)
        leader.sync()
        #expect(leader.acknowledge(zxid(1, 1), on: followers[0]).to(observer) == ["INFORM 1|1"])
    }

    @Test func `what an observer acknowledges does not count`() {
        var leader = PeerHarness(id: 3)
        _ = leader.lead(with: [1])
        let observer = leader.admit(4, last: .zero, observes: true)
        leader.propose()
        leader.sync()
        #expect(leader.acknowledge(zxid(1, 1), on: observer).delivered.isEmpty)
    }

    @Test func `what a follower acknowledged before its connection broke counts no more`() {
        var leader = PeerHarness(id: 3, log: log(1, 1...1), accepted: 1, current: 1)
        let followers = leader.lead(with: [1, 2])
        leader.propose()
        leader.acknowledge(zxid(2, 1), on: followers[0])
        leader.step(.learnerClosed(followers[0]))
        // It loses it again, by the TRUNC that brings it in line.
        let again = leader.introduce(1, accepted: 2)
        let effects = leader.promise(current: -1, last: zxid(2, 1), on: again)
        #expect(effects.to(again) == ["TRUNC 1|1", "NEWLEADER 2|0", "PROPOSAL 2|1"])
        leader.acknowledge(zxid(2, 0), on: again)
        #expect(leader.sync().delivered.isEmpty)
        #expect(leader.acknowledge(zxid(2, 1), on: again).delivered == [zxid(2, 1)])
    }

    @Test func `an acknowledgement of what was never proposed closes the connection`() {
        var leader = PeerHarness(id: 3)
        let follower = leader.lead(with: [1, 2])[0]
        #expect(leader.acknowledge(zxid(1, 1), on: follower).to(follower) == ["close"])
    }

    @Test func `no proposal is made before the leader is established`() {
        var leader = PeerHarness(id: 3)
        leader.winElection()
        leader.step { peer, now in #expect(peer.zxidOfNextProposal(now: now) == nil) }
    }

    @Test func `proposals of an epoch that ended stay in the log for the next vote`() {
        var leader = PeerHarness(id: 3)
        let follower = leader.lead(with: [1])[0]
        leader.propose()
        leader.step(.learnerClosed(follower))
        #expect(leader.drain().notifications(to: 1).map(\.zxid) == [zxid(1, 1)])
    }

    @Test
    func `the counter never reaches its last value: a new epoch begins (ZOOKEEPER-1277, -2789)`() {
        var state = PeerHarness(of: [1]).peer.state
        var leader = Leader(&state)
        #expect(throws: Never.self) { try leader.advancePhase(&state) }
        leader.nextZxid = Zxid(epoch: 1, counter: .max - 1)
        #expect(throws: Never.self) { try leader.zxidOfNextProposal() }
        leader.nextZxid = leader.nextZxid.next
        #expect(throws: RoleEnded.self) { try leader.zxidOfNextProposal() }
    }
}
