import Jute
import Testing

@testable import Zab

/// A leader from its election until a quorum follows it.
@Suite struct LeaderTests {
    // MARK: Discovery (ZOOKEEPER-1282, -1291)

    @Test
    func
        `the new epoch is above every accepted epoch of a quorum, and durable before LEADERINFO (ZOOKEEPER-335)`()
    {
        var leader = PeerHarness(id: 3, accepted: 4, current: 4)
        leader.winElection()
        #expect(leader.effects.contains(.listen))
        let follower = leader.introduce(1, accepted: 6)
        let info = QuorumPacket(
            .leaderInfo, zxid: zxid(7, 0), data: [0, 1, 0, 0, 0, 0, 0, 2],
            identities: Leader.filler)
        #expect(leader.effects.has(.saveAcceptedEpoch(7), before: .send(info, follower)))
    }

    @Test(arguments: [(zxid(1, 0), false), (zxid(1, 1), true)])
    func `static members refuse a learner only if its members have really changed`(
        version: Zxid, isRefused: Bool
    ) {
        var leader = PeerHarness(id: 3)
        leader.winElection()
        leader.step(.learnerConnected(1))
        let info = LearnerInfo(id: 1, configVersion: version.rawValue)
        leader.step(.fromLearner(QuorumPacket(.followerInfo, zxid: .zero, data: info.data), 1))
        #expect((leader.effects.to(1) == ["close"]) == isRefused)
    }

    @Test func `observers and non-members make no quorum for an epoch`() {
        var leader = PeerHarness(id: 3)
        leader.winElection()
        _ = leader.introduce(4, accepted: 9, observes: true)
        _ = leader.introduce(77, accepted: 9)
        #expect(leader.status.phase == .discovery)
        #expect(leader.peer.state.acceptedEpoch == 0)
        _ = leader.introduce(1)
        #expect(leader.peer.state.acceptedEpoch == 1)
    }

    @Test
    func
        `currentEpoch is durable after a quorum of promises and before any NEWLEADER (ZOOKEEPER-1291)`()
    {
        var leader = PeerHarness(id: 3)
        leader.winElection()
        let follower = leader.introduce(1)
        let effects = leader.promise(current: 0, last: .zero, on: follower)
        let newLeader = QuorumPacket(
            .newLeader, zxid: zxid(1, 0), data: Array("version=0".utf8))
        #expect(effects.has(.saveCurrentEpoch(1), before: .send(newLeader, follower)))
    }

    @Test func `those that are in line are kept while another one gets a long state`() {
        var leader = PeerHarness(
            id: 5, of: [1, 2, 3, 4, 5], log: log(1, 4...6), floor: zxid(1, 3), accepted: 1,
            current: 1)
        leader.winElection()
        let quick = leader.introduce(1, accepted: 1)
        let slow = leader.introduce(2, accepted: 1)
        leader.promise(current: 1, last: zxid(1, 6), on: quick)
        leader.promise(current: 1, last: zxid(1, 1), on: slow)
        leader.acknowledge(zxid(2, 0), on: quick)
        for _ in 0..<5 {
            leader.pass(15_000)
            leader.step(.learnerProgressed(slow))
        }
        leader.ready(slow)
        leader.acknowledge(zxid(2, 0), on: slow)
        #expect(leader.status.phase == .broadcast)
    }

    /// Each voter may have lost its disk since its promise, and may follow the old leader again.
    @Test func `a promise counts only if the voter confirms it after all promises have arrived`() {
        var leader = PeerHarness(id: 5, of: [1, 2, 3, 4, 5])
        leader.winElection()
        let (first, second, third) = (leader.introduce(1), leader.introduce(2), leader.introduce(3))
        leader.promise(current: 0, last: .zero, ends: EpochEnds(), on: first)
        leader.promise(current: 0, last: .zero, ends: EpochEnds(), on: second)
        #expect(leader.effects.to(first) + leader.effects.to(second) == ["PING 0|2", "PING 0|2"])
        leader.receive(.ping, zxid(0, 2), on: first)
        #expect(leader.peer.state.currentEpoch == 0)
        leader.promise(current: 0, last: .zero, ends: EpochEnds(), on: third)
        leader.receive(.ping, zxid(0, 2), on: second)
        leader.receive(.ping, zxid(0, 3), on: third)
        #expect(leader.peer.state.currentEpoch == 0)
        leader.receive(.ping, zxid(0, 3), on: second)
        #expect(leader.peer.state.currentEpoch == 1)
        // A late answer does no harm.
        #expect(leader.receive(.ping, zxid(0, 3), on: first).to(first).isEmpty)
    }

    @Test func `a follower that promised this epoch before is not counted`() {
        var leader = PeerHarness(id: 3)
        leader.winElection()
        let follower = leader.introduce(1)
        leader.promise(current: -1, last: .zero, on: follower)
        #expect(leader.status.phase == .discovery)
    }

    @Test func `a leader that resigns asks the others to prefer somebody else`() {
        var leader = PeerHarness(id: 3)
        _ = leader.lead(with: [1])
        leader.drain()
        leader.step { peer, now in
            peer.step(.pause, now: now)
            peer.step(.resign(reason: "its disk is full"), now: now)
        }
        #expect(leader.effects.endsRole)
        #expect(leader.peer.state.candidateStatus?.canLead == false)
        leader.pass(10_000)
        #expect(leader.peer.state.candidateStatus?.canLead == true)
    }

    @Test(arguments: [false, true])
    func `a failed leader is a candidate again after it has followed another one`(follows: Bool) {
        var server = PeerHarness(id: 1)
        server.winElection()
        server.step(.resign(reason: "no quorum follows"))
        server.drain()
        if follows { server.follow(epoch: 1) }
        #expect(server.peer.state.candidateStatus?.canLead == false)
        server.standStill(for: 10_000)
        server.step(.tick)
        #expect(server.peer.state.candidateStatus?.canLead == follows)
    }

    /// A connection keeps a limited number of bytes, and uncommitted transactions may be more.
    @Test func `a follower gets missing transactions in batches`() {
        var leader = PeerHarness(
            id: 3, log: log(1, 1...9), accepted: 1, current: 1,
            limits: RecentLog.Limits(batchBytes: 1))
        leader.winElection()
        let follower = leader.introduce(1, accepted: 1)
        let first = leader.promise(current: 1, last: zxid(1, 5), on: follower).to(follower)
        #expect(first == ["DIFF 1|9", "PROPOSAL 1|6", "COMMIT 1|6"])
        for counter in 7...8 {
            leader.drain()
            leader.ready(follower)
            #expect(
                leader.effects.to(follower) == ["PROPOSAL 1|\(counter)", "COMMIT 1|\(counter)"])
        }
        leader.drain()
        leader.ready(follower)
        #expect(
            leader.effects.to(follower) == ["PROPOSAL 1|9", "COMMIT 1|9", "NEWLEADER 2|0"])
    }

    @Test(arguments: [(Int32(2), zxid(1, 1)), (Int32(1), zxid(1, 4))])
    func `a follower that is ahead is sent away (ZOOKEEPER-1154)`(current: Int32, last: Zxid) {
        var leader = PeerHarness(id: 3, log: log(1, 1...3), accepted: 2, current: 1)
        leader.winElection()
        let follower = leader.introduce(1, accepted: 2)
        #expect(
            leader.promise(current: current, last: last, on: follower).to(follower) == ["close"])
        #expect(leader.status.phase == .discovery)
    }

    @Test func `once the quorum is settled a follower may be ahead, and is cut`() {
        var leader = PeerHarness(id: 3, log: log(1, 1...3), accepted: 1, current: 1)
        _ = leader.lead(with: [1])
        let late = leader.introduce(2, accepted: 1)
        #expect(
            leader.promise(current: 1, last: zxid(1, 9), on: late).to(late).prefix(2)
                == ["TRUNC 1|3", "NEWLEADER 2|0"])
    }

    @Test func `a voter that promised a later epoch ends this one, or it could never join`() {
        var leader = PeerHarness(id: 3, accepted: 4, current: 4)
        _ = leader.lead(with: [1])
        _ = leader.introduce(2, accepted: 8)
        #expect(leader.effects.endsRole)
        leader.drain()
        _ = leader.lead(with: [1])
        #expect(leader.peer.state.acceptedEpoch == 9)
    }

    /// The others may have elected another leader meanwhile. A server that waited for the whole
    /// initLimit was away for 20 seconds.
    @Test func `a leader to whom nobody comes gives up soon`() {
        var leader = PeerHarness(id: 3)
        leader.winElection()
        #expect(!leader.pass(3_999).endsRole)
        #expect(leader.pass(1).endsRole)
    }

    @Test func `without a quorum within the initLimit it gives up`() {
        var leader = PeerHarness(id: 3)
        leader.winElection()
        _ = leader.introduce(1)
        #expect(!leader.pass(19_999).endsRole)
        #expect(leader.pass(1).endsRole)
    }

    @Test func `saving an epoch on a slow disk does not use up the time of followers`() {
        var leader = PeerHarness(id: 3)
        leader.winElection()
        let first = leader.introduce(1)
        leader.step(.wasBusy(for: 12_000))
        #expect(leader.pass(31_999).to(first) == [])
        #expect(leader.pass(1).endsRole)
    }

    @Test func `a learner with the leader's own id is refused`() {
        var leader = PeerHarness(id: 3)
        leader.winElection()
        let impostor = leader.introduce(3)
        #expect(leader.effects.to(impostor) == ["close"])
    }

    @Test func `a server that connects again replaces its older connection`() {
        var leader = PeerHarness(id: 3)
        leader.winElection()
        let first = leader.introduce(1)
        _ = leader.introduce(1)
        #expect(leader.effects.to(first) == ["close"])
    }

    @Test func `a malformed or misplaced packet closes the connection that it came on`() {
        var leader = PeerHarness(id: 3)
        leader.winElection()
        let first = leader.introduce(1)
        #expect(leader.receive(.ackEpoch, .zero, data: [0], on: first).to(first) == ["close"])
        let second = leader.introduce(1)
        #expect(leader.receive(.ack, .zero, on: second).to(second) == ["close"])
        #expect(leader.status.role == .leading)
    }

    // MARK: Synchronization

    @Test func `a learner in line gets an empty DIFF`() {
        var leader = PeerHarness(id: 3, log: log(1, 1...3), accepted: 1, current: 1)
        leader.winElection()
        let follower = leader.introduce(1, accepted: 1)
        let effects = leader.promise(current: 1, last: zxid(1, 3), on: follower)
        #expect(effects.to(follower) == ["DIFF 1|3", "NEWLEADER 2|0"])
    }

    @Test func `what a learner lacks comes as PROPOSAL and COMMIT, one after the other`() {
        var leader = PeerHarness(id: 3, log: log(1, 1...3), accepted: 1, current: 1)
        leader.winElection()
        let follower = leader.introduce(1, accepted: 1)
        let effects = leader.promise(current: 1, last: zxid(1, 1), on: follower)
        #expect(
            effects.to(follower) == [
                "DIFF 1|3", "PROPOSAL 1|2", "COMMIT 1|2", "PROPOSAL 1|3", "COMMIT 1|3",
                "NEWLEADER 2|0",
            ])
    }

    @Test func `the uncommitted tail of the elected leader is never cut from anybody`() {
        var leader = PeerHarness(
            id: 3, log: log(1, 1...3), committed: zxid(1, 1), accepted: 1, current: 1)
        leader.winElection()
        let follower = leader.introduce(1, accepted: 1)
        let effects = leader.promise(current: 1, last: zxid(1, 3), on: follower)
        #expect(effects.to(follower) == ["DIFF 1|3", "NEWLEADER 2|0"])
    }

    @Test func `NEWLEADER stands before every uncommitted proposal (ZOOKEEPER-4394)`() {
        var leader = PeerHarness(id: 3, of: [1, 2, 3])
        _ = leader.lead(with: [1])
        leader.propose()
        let late = leader.introduce(2, accepted: 1)
        let effects = leader.promise(current: -1, last: .zero, on: late)
        #expect(effects.to(late) == ["DIFF 0|0", "NEWLEADER 1|0", "PROPOSAL 1|1"])
    }

    @Test func `a leader that is established commits everything it has, in order`() {
        var leader = PeerHarness(
            id: 3, log: log(1, 1...3), committed: zxid(1, 1), accepted: 1, current: 1)
        leader.winElection()
        let follower = leader.introduce(1, accepted: 1)
        leader.promise(current: 1, last: zxid(1, 3), on: follower)
        let effects = leader.acknowledge(zxid(2, 0), on: follower)
        #expect(effects.delivered == [zxid(1, 2), zxid(1, 3)])
        #expect(effects.to(follower) == ["UPTODATE -1"])
        #expect(leader.status.phase == .broadcast)
    }

    @Test func `the acknowledgement of an observer establishes nobody`() {
        var leader = PeerHarness(id: 3)
        leader.winElection()
        let follower = leader.introduce(1)
        let observer = leader.introduce(4, observes: true)
        leader.promise(current: 0, last: .zero, on: observer)
        leader.promise(current: 0, last: .zero, on: follower)
        leader.acknowledge(zxid(1, 0), on: observer)
        #expect(leader.status.phase == .synchronization)
    }

    @Test func `UPTODATE comes once`() {
        var leader = PeerHarness(id: 3)
        let follower = leader.lead(with: [1])[0]
        #expect(leader.acknowledge(zxid(1, 0), on: follower).to(follower).isEmpty)
        #expect(!leader.pass(5).to(follower).contains("UPTODATE -1"))
    }

    @Test
    func `an ACK that overtook that of NEWLEADER is kept, and counts behind it (ZOOKEEPER-4685)`() {
        var leader = PeerHarness(id: 3)
        _ = leader.lead(with: [1])
        leader.propose()
        let late = leader.introduce(2, accepted: 1)
        leader.promise(current: -1, last: .zero, on: late)
        let early = leader.acknowledge(zxid(1, 1), on: late)
        #expect(early.delivered.isEmpty && early.to(late).isEmpty)
        leader.acknowledge(zxid(1, 0), on: late)
        #expect(leader.sync().delivered == [zxid(1, 1)])
    }

    @Test func `another packet than the ACK of NEWLEADER closes the connection`() {
        var leader = PeerHarness(id: 3)
        _ = leader.lead(with: [1])
        let late = leader.introduce(2, accepted: 1)
        leader.promise(current: -1, last: .zero, on: late)
        #expect(leader.receive(.request, .zero, data: [], on: late).to(late) == ["close"])
    }
}
