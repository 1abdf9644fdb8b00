import Jute
import Testing

@testable import Zab

/// How far a learner has come when its leader falls silent.
enum Reached: CaseIterable {
    case dial, followerInfo, promise, diff, snap, newLeader, upToDate, transferToOther,
        growingPauses
}

extension PeerHarness {
    private var candidateStatus: Notification.CandidateStatus {
        .init(epoch: 0, zxid: .zero, canLead: true, reachable: peer.state.ensemble.sortedVoters)
    }

    /// Follows server 3, which runs Aviary.
    fileprivate mutating func join(until reached: Reached) {
        let epoch = peer.state.acceptedEpoch + 1
        for voter in peer.state.ensemble.sortedVoters.dropFirst() {
            hear(
                voter == 3 ? .leading : .following, for: 3, epoch: epoch, round: 50, from: voter,
                candidateStatus: candidateStatus)
        }
        if reached == .dial { return }
        connect()
        if reached == .followerInfo { return }
        receive(.leaderInfo, zxid(epoch, 0), data: LeaderInfo.data)
        if reached == .promise { return }
        receive(reached == .snap ? .snap : .diff, .zero)
        if reached == .snap || reached == .diff { return }
        receive(.newLeader, zxid(epoch, 0))
        if reached == .newLeader { return }
        receive(.upToDate, .untrusted)
        if reached == .upToDate { return }
        beat(after: 0)
        if reached == .transferToOther { return beat(after: 100, limit: 10_000, forTransfer: true) }
        for pause: Milliseconds in [450, 850, 1_650, 1_950] { beat(after: pause) }
    }

    fileprivate static func joined(until reached: Reached, of voters: Set<PeerID> = [1, 2, 3])
        -> PeerHarness
    {
        var server = PeerHarness(of: voters)
        server.join(until: reached)
        return server
    }

    fileprivate mutating func beat(
        after pause: Milliseconds, limit: Milliseconds = 500, forTransfer: Bool = false,
        delayedBy delay: Milliseconds = 0
    ) {
        pass(pause)
        // The leader's clock wraps around soon after the start.
        let clock = Int32.max &+ Int32(now - delay - 1_200)
        let heartbeat = Heartbeat(
            limit: limit, silence: 0, transferClock: forTransfer ? clock : nil)
        step(.fromLeader(heartbeat.packet))
    }

    @discardableResult
    fileprivate mutating func hearVote(of voter: PeerID, round: Int64 = 0) -> [Effect] {
        hear(.looking, for: voter, round: round, from: voter, candidateStatus: candidateStatus)
    }

    /// Returns after how long the role ends, if `meanwhile` happens every 100 ms.
    @discardableResult
    fileprivate mutating func waitOut(
        meanwhile: (inout PeerHarness) -> [Effect] = { $0.hearVote(of: 2) }
    ) -> Milliseconds {
        let start = now
        while !meanwhile(&self).endsRole, !pass(100).endsRole {}
        drain()
        return now - start
    }
}

@Suite struct DoubtTests {
    @Test(arguments: Reached.allCases.filter { $0 != .growingPauses })
    func `a quorum waits two seconds for a silent leader`(reached: Reached) {
        var server = PeerHarness.joined(until: reached)
        #expect(server.waitOut() == 2_000)
        #expect(server.peer.state.absent == [3])
    }

    @Test func `a learner that has waited again and again joins the first doubter`() {
        var server = PeerHarness.joined(until: .growingPauses)
        #expect(server.waitOut() == 0)
    }

    @Test(arguments: [Reached.followerInfo, .promise, .diff, .snap, .newLeader])
    func `a learner stays while the others follow its leader`(reached: Reached) {
        var server = PeerHarness.joined(until: reached)
        #expect(server.waitOut { $0.hear(.following, for: 3, from: 2) } == 20_000)
    }

    @Test func `a learner leaves if the others have another leader`() {
        var server = PeerHarness.joined(until: .snap)
        #expect(server.waitOut { $0.hear(.leading, for: 2, from: 2) } == 2_000)
    }

    @Test(
        arguments: [(Reached.followerInfo, 500), (.promise, 500), (.snap, 2_000)]
            as [(Reached, Milliseconds)])
    func `a later election shortens only the discovery`(reached: Reached, limit: Milliseconds) {
        var server = PeerHarness.joined(until: reached)
        #expect(server.waitOut { $0.hearVote(of: 2, round: 51) } == limit)
    }

    @Test func `a learner that returns to its winner says so, and has less patience`() {
        var server = PeerHarness.joined(until: .followerInfo)
        #expect(server.waitOut() == 2_000)
        server.join(until: .dial)
        #expect(server.effects.notifications(to: 3).map(\.state) == [.following])
        server.connect()
        #expect(server.waitOut() == 500)
    }

    @Test(arguments: [(450, false), (550, true)] as [(Milliseconds, Bool)])
    func `each step of a distant winner renews the short limit`(step: Milliseconds, leaves: Bool) {
        var server = PeerHarness.joined(until: .dial)
        let steps: [(inout PeerHarness) -> Void] = [
            { $0.connect() }, { $0.receive(.leaderInfo, zxid(1, 0), data: LeaderInfo.data) },
            { $0.receive(.ping, zxid(0, 1)) }, { $0.receive(.diff, .zero) },
        ]
        var hasLeft = false
        for next in steps where !hasLeft {
            server.hearVote(of: 2, round: 51)
            hasLeft = server.pass(step).endsRole || server.hearVote(of: 2, round: 51).endsRole
            if !hasLeft { next(&server) }
        }
        #expect(hasLeft == leaves)
    }

    @Test func `a doubt is a vote that no election counts`() {
        var server = PeerHarness.joined(until: .promise)
        #expect(server.pass(1_999).notifications(to: 2).isEmpty)
        let doubts = server.pass(600).notifications(to: 2)
        #expect(doubts.count == 2)
        #expect(doubts.allSatisfy { $0.state == .looking && $0.electionEpoch == 0 })
        var other = PeerHarness()
        #expect(other.hearVote(of: 2).notifications(to: 2).map(\.leader) == [1])
    }

    @Test func `a minority, old doubts and empty disks replace no leader`() {
        var server = PeerHarness.joined(until: .promise, of: [1, 2, 3, 4, 5])
        server.hearVote(of: 4)
        let waited = server.waitOut {
            $0.hearVote(of: 2) + $0.hear(.looking, for: 5, at: .untrusted, from: 5)
        }
        #expect(waited == 20_000)
    }

    @Test func `a ZooKeeper leader keeps the initLimit`() {
        var server = PeerHarness()
        server.joinQuorum(of: 3)
        server.connect()
        #expect(server.waitOut() == 20_000)
    }

    @Test(arguments: [Reached.newLeader, .transferToOther])
    func `long work gets the time that the leader asks for`(reached: Reached) {
        var server = PeerHarness.joined(until: reached)
        server.beat(after: 100, limit: 8_000)
        #expect(server.waitOut() == 8_000)
    }

    @Test func `a learner does not leave while it installs a state`() {
        var server = PeerHarness.joined(until: .snap)
        server.step(.snapshotReceived)
        #expect(server.waitOut() == 20_000)
    }

    @Test func `LEADERINFO shows an Aviary leader whose last vote had no candidate status`() {
        var server = PeerHarness()
        server.joinQuorum(of: 3)
        server.connect()
        server.receive(.leaderInfo, zxid(1, 0), data: LeaderInfo.data)
        #expect(server.waitOut() == 2_000)
    }

    @Test func `a server that has lost data does not join the round of a doubt`() {
        var server = PeerHarness(integrity: .mayHaveLost(bound: LogEnd(epoch: 0, zxid: .zero)))
        server.hearVote(of: 2)
        server.pass(1_000)
        #expect(server.status.role == .looking)
    }

    @Test func `a stalled transfer goes on while the leader answers`() {
        var server = PeerHarness.joined(until: .snap)
        #expect(
            server.waitOut { $0.hear(.leading, for: 3, from: 3) + $0.hearVote(of: 2) } == 20_000)
    }

    @Test func `a leader without heartbeats keeps the syncLimit`() {
        var server = PeerHarness.joined(until: .upToDate)
        server.receive(.ping, .zero)
        #expect(server.waitOut() == 10_000)
    }

    @Test(
        arguments: [([500, 1_500], 6_000), ([1_000, 0], 2_000), ([300, 400], 2_000)]
            as [([Milliseconds], Milliseconds)])
    func `a long queue makes a learner wait more`(delays: [Milliseconds], limit: Milliseconds) {
        var server = PeerHarness.joined(until: .transferToOther)
        for delay in delays {
            server.beat(after: 1_100, limit: 10_000, forTransfer: true, delayedBy: delay)
        }
        #expect(server.waitOut() == limit)
    }

    @Test func `a pause of the learner hardly counts`() {
        var server = PeerHarness.joined(until: .promise)
        server.standStill(for: 5_000)
        #expect(server.waitOut() == 1_800)
    }

    @Test(
        arguments: [(Reached.promise, 6_000), (.transferToOther, 2_000)]
            as [(Reached, Milliseconds)])
    func `a learner with a slow disk expects slow saves`(reached: Reached, limit: Milliseconds) {
        var server = PeerHarness.joined(until: reached)
        server.step(.wasBusy(for: 1_500))
        #expect(server.waitOut() == limit)
    }

    @Test func `the limit doubles if elections do not help, until a leader is calm`() {
        var server = PeerHarness()
        for limit: Milliseconds in [2_000, 2_000, 4_000, 8_000] {
            server.join(until: .transferToOther)
            for _ in 0..<110 { server.beat(after: 100, limit: 10_000, forTransfer: true) }
            #expect(server.waitOut() == limit)
        }
        server.join(until: .transferToOther)
        for _ in 0..<110 { server.beat(after: 100) }
        server.beat(after: 100, limit: 10_000, forTransfer: true)
        #expect(server.waitOut() == 2_000)
    }
}

@Suite struct GivingUpTests {
    @Test(arguments: [false, true])
    func `a new leader gives up when its voters have begun a later election`(closesFirst: Bool) {
        var server = PeerHarness()
        server.winElection()
        let connection = server.introduce(2)
        if closesFirst { #expect(!server.step(.learnerClosed(connection)).endsRole) }
        #expect(!server.hearVote(of: 3, round: 2).endsRole)
        #expect(server.hearVote(of: 2, round: 2).endsRole == closesFirst)
        if !closesFirst { #expect(server.step(.learnerClosed(connection)).endsRole) }
    }

    @Test(arguments: [false, true])
    func `one voter in a later election leaves the other time to connect`(connects: Bool) {
        var server = PeerHarness()
        server.winElection()
        server.hearVote(of: 3, round: 2)
        #expect(!server.pass(400).endsRole)
        if connects { server.introduce(2) }
        #expect(server.pass(100).endsRole != connects)
    }

    @Test func `a voter that returns from a later election gets time to connect`() {
        var server = PeerHarness()
        server.winElection()
        server.hearVote(of: 3, round: 2)
        server.pass(400)
        server.hear(.following, for: 1, from: 3)
        #expect(!server.hearVote(of: 2, round: 2).endsRole)
        #expect(!server.pass(400).endsRole)
    }

    @Test func `a new leader gives up if it needs a promise that is used`() {
        var server = PeerHarness()
        server.winElection()
        server.promise(current: -1, last: .zero, ends: epochEnds(), on: server.introduce(2))
        #expect(server.waitOut { _ in [] } == 600)
    }

    @Test func `a leader whose followers have left lets others go first`() {
        var server = PeerHarness()
        #expect(server.step(.learnerClosed(server.lead(with: [2])[0])).endsRole)
        #expect(server.drain().notifications(to: 2).last?.candidateStatus?.canLead == false)
    }

    @Test func `a busy leader is heard before the first heartbeat of its follower`() {
        var server = PeerHarness()
        _ = server.lead(with: [2])
        let new = server.admit(3, last: .zero, ends: epochEnds())
        let heartbeat = Heartbeat(limit: 500, silence: 0)
        #expect(server.peer.heartbeatsWhileBusy() == [.send(heartbeat.packet, new)])
    }
}
