import Jute
import Testing

@testable import Zab

extension PeerHarness {
    /// A follower of server 3 that has received its first heartbeat.
    fileprivate static func watching(limit: Milliseconds = 500) -> PeerHarness {
        var server = PeerHarness()
        server.follow(epoch: 1)
        server.beat(limit: limit)
        return server
    }

    @discardableResult
    fileprivate mutating func beat(limit: Milliseconds = 500, silence: Milliseconds = 0) -> [Effect]
    {
        step(.fromLeader(Heartbeat(limit: limit, silence: silence).packet))
    }

    /// For how long the leader can be silent from now on, before this server leaves it.
    fileprivate var stallTimeout: Milliseconds {
        var server = self
        while !server.pass(10).endsRole {}
        return server.now - now
    }

    /// A leader with two Aviary followers that send heartbeats.
    fileprivate static func leading() -> (PeerHarness, [LearnerConnection]) {
        var server = PeerHarness()
        _ = server.lead(with: [2])
        let followers = [2, 3].map { server.admit($0, last: .zero, ends: epochEnds()) }
        server.hearHeartbeats(on: followers)
        return (server, followers)
    }

    fileprivate mutating func hearHeartbeats(on connections: [LearnerConnection]) {
        for each in connections {
            step(.fromLearner(Heartbeat(limit: 500, silence: 0).packet, each))
        }
    }

    /// Proposes a transaction every 100 ms for two seconds, and syncs nothing.
    ///
    /// - Returns: After how long the role has ended; nil if it has not.
    fileprivate mutating func stall(
        _ followers: [LearnerConnection], acknowledging count: Int
    ) -> Milliseconds? {
        let start = now
        for number in 0..<20 {
            propose()
            for each in followers where number < count { acknowledge(log.lastLogged, on: each) }
            hearHeartbeats(on: followers)
            if pass(100).endsRole { return now - start }
        }
        return nil
    }
}

@Suite struct HeartbeatTests {
    @Test func aSilentLeaderIsGivenUpAfterTheLimit() {
        var server = PeerHarness.watching()
        #expect(server.pass(499).toLeader == Array(repeating: "HEARTBEAT 0|0", count: 5))
        #expect(server.pass(1).endsRole)
    }

    @Test func aLeaderWithoutHeartbeatsKeepsTheSyncLimit() {
        var server = PeerHarness()
        server.follow(epoch: 1)
        #expect(server.stallTimeout == 10_000)
        #expect(server.pass(5_000).toLeader.isEmpty)
    }

    @Test func theHigherLimitOfTheTwoServersCounts() {
        #expect(PeerHarness.watching(limit: 3_000).stallTimeout == 3_000)
        #expect(PeerHarness.watching(limit: 100).stallTimeout == 500)
    }

    @Test func aLeaderCanAskForAGracePeriodUntilItsNextHeartbeat() {
        var server = PeerHarness.watching()
        server.beat(limit: 5_000)
        #expect(server.stallTimeout == 5_000)
        server.pass(4_000)
        server.beat()
        #expect(server.stallTimeout == 500)
    }

    @Test(arguments: [(40_000, 10_000), (1_000, 500)] as [(Int, Milliseconds)])
    func aLeaderAsksForAGracePeriodWhileANewLearnerGetsMuch(bytes: Int, grace: Milliseconds) throws
    {
        var (server, followers) = PeerHarness.leading()
        server.propose(String(repeating: "x", count: bytes))
        for each in followers { server.acknowledge(server.peer.state.log.lastLogged, on: each) }
        func limit() throws -> Milliseconds? {
            server.hearHeartbeats(on: followers)
            for case .network(.send(let packet, followers[0])) in server.pass(100)
            where packet.kind == .heartbeat {
                return try Heartbeat(packet).limit
            }
            return nil
        }
        let epoch = server.peer.state.currentEpoch
        let new = server.introduce(3, accepted: epoch)
        server.promise(current: -1, last: .zero, ends: epochEnds(), on: new)
        #expect(try limit() == grace)
        server.acknowledge(zxid(epoch, 0), on: new)
        #expect(try limit() == 500)
    }

    @Test func aLeaderReportsNoSilenceBeforeTheFirstHeartbeatOfALearner() throws {
        var server = PeerHarness()
        _ = server.lead(with: [2])
        let far = server.admit(3, last: .zero, ends: epochEnds())
        var silences: Set<Milliseconds> = []
        for case .network(.send(let packet, far)) in (0..<20).flatMap({ _ in server.pass(100) })
        where packet.kind == .heartbeat {
            silences.insert(try Heartbeat(packet).silence)
        }
        #expect(silences == [0])
    }

    @Test func aLeaderThatDoesNotHearThisServerIsGivenUp() {
        var server = PeerHarness.watching()
        for silence: Milliseconds in [100, 200, 300, 400] {
            server.pass(100)
            #expect(!server.beat(silence: silence).endsRole)
        }
        server.pass(100)
        #expect(server.beat(silence: 500).endsRole)
    }

    @Test func aPauseOfThisServerIsNotTheLeadersFault() {
        var server = PeerHarness.watching()
        server.standStill(for: 3_000)
        #expect(!server.beat(silence: 2_900).endsRole)
        #expect(!server.step(.tick).endsRole)
        #expect(!server.beat(silence: 3_000).endsRole)
        #expect(server.stallTimeout == 500)
    }

    @Test func aServerThatIsOftenPausedStillNoticesASilentLeader() {
        var server = PeerHarness.watching()
        let rounds = (1...10).first { _ in
            server.standStill(for: 300)
            return server.pass(150).endsRole
        }
        #expect(rounds == 3)
    }

    @Test func partsOfALargePacketShowThatTheLeaderRuns() {
        var server = PeerHarness.watching()
        for _ in 0..<30 {
            #expect(!server.pass(200).endsRole)
            server.step(.leaderHeard)
        }
    }

    @Test func aLearnerThatReadsNothingKeepsTheSyncLimit() {
        var learner = PeerHarness.watching()
        var (leader, followers) = PeerHarness.leading()
        var (hasLeft, isClosed) = (false, false)
        for tenths in 1...125 {
            hasLeft = learner.pass(100).endsRole || hasLeft
            learner.step(.leaderUnread)
            #expect(hasLeft == (tenths >= 100))
            leader.hearHeartbeats(on: followers)
            leader.receive(.ping, .zero, data: [], on: followers[1])
            isClosed = leader.pass(100).to(followers[0]).contains("close") || isClosed
        }
        #expect(isClosed)
    }

    @Test func longGapsExtendTheTimeoutForSomeTime() {
        var server = PeerHarness.watching()
        server.pass(400)
        server.beat()
        #expect(server.stallTimeout == 800)
        for _ in 0..<100 {
            server.pass(100)
            server.beat()
        }
        #expect(server.stallTimeout == 500)
    }

    @Test func onlyTheSilentLeaderItselfGetsMoreTime() {
        var server = PeerHarness.watching()
        let leaders: [(PeerID, Milliseconds)] = [(3, 750), (2, 500), (3, 1_130), (2, 750)]
        for (leader, stallTimeout) in leaders {
            server.pass(server.stallTimeout)
            server.drain()
            server.follow(epoch: server.peer.state.currentEpoch + 1, leader: leader)
            server.beat()
            #expect(server.stallTimeout == stallTimeout)
        }
    }

    @Test func theTimeWithoutALeaderDoesNotUseUpTheTimeout() {
        var server = PeerHarness.watching()
        server.pass(server.stallTimeout)
        server.drain()
        server.pass(30_000)
        server.follow(epoch: 2)
        server.beat()
        #expect(server.stallTimeout == 750)
    }

    @Test func aLeaderThatHearsNothingAndThenFallsSilentGetsNoSecondWait() {
        var server = PeerHarness.watching()
        for silence: Milliseconds in [100, 200, 300, 400] {
            server.pass(100)
            server.beat(silence: silence)
        }
        #expect(server.stallTimeout == 300)
    }

    @Test func theWaitAfterAComplaintDoesNotLastUntilTheNextHeartbeat() {
        var server = PeerHarness.watching()
        server.pass(230)
        server.beat(silence: 200)
        server.pass(100)
        server.beat(silence: 300)
        server.pass(399)
        #expect(server.peer.nextDeadline == server.now + 1)
    }

    @Test func theElectionDoesNotWaitForTheSilentLeader() {
        var server = PeerHarness.watching()
        server.pass(500)
        server.drain()
        let effects = server.hear(
            .looking, for: 1, epoch: 1, round: server.peer.logicalClock, from: 2)
        #expect(server.status.role == .leading)
        // Server 2 may have ignored the first vote, because it still followed the leader.
        #expect(effects.notifications(to: 2).count == 1)
    }

    @Test func zooKeeperServersGetNoHeartbeats() {
        var server = PeerHarness()
        let original = server.lead(with: [2])[0]
        let aviary = server.admit(3, last: .zero, ends: epochEnds())
        let effects = server.pass(999)
        #expect(effects.to(aviary).count { $0.hasPrefix("HEARTBEAT") } == 10)
        #expect(effects.to(original).isEmpty)
        server.hearHeartbeats(on: [aviary])
        #expect(!server.pass(8_000).endsRole)
    }

    @Test func aLeaderThatHearsNoQuorumGivesUp() {
        var (server, followers) = PeerHarness.leading()
        for _ in 0..<30 {
            #expect(!server.pass(100).endsRole)
            server.step(.learnerHeard(followers[0]))
        }
        #expect(!server.pass(1_900).endsRole)
        #expect(server.pass(200).endsRole)
    }

    @Test func aLeaderWhoseDiskHangsGivesUp() throws {
        var (server, followers) = PeerHarness.leading()
        let end = try #require(server.stall(followers, acknowledging: .max) as Milliseconds?)
        #expect((500...800).contains(end))
    }

    @Test func aLeaderStaysIfTheDisksOfItsFollowersAreSlow() {
        var (server, followers) = PeerHarness.leading()
        for counter: UInt32 in 1...30 {
            server.propose()
            for each in followers where counter > 3 {
                server.acknowledge(zxid(server.status.epoch, counter - 3), on: each)
            }
            server.hearHeartbeats(on: followers)
            #expect(!server.pass(100).endsRole)
        }
    }

    @Test func aLeaderStaysIfTheDisksOfItsFollowersHangToo() {
        var (server, followers) = PeerHarness.leading()
        #expect(server.stall(followers, acknowledging: 1) == nil)
    }
}
