import Jute
import Testing

@testable import Zab

/// Elections in which voters cannot reach each other, or a candidate cannot lead.
@Suite struct ReachabilityTests {
    /// A voter votes for this candidate. It says how new its own history is, and whom it can reach.
    private func hear(
        _ voter: PeerID, for candidate: Vote, own counter: UInt32, reaching reachable: [PeerID],
        canLead: Bool = true, _ server: inout PeerHarness
    ) -> [Effect] {
        let candidateStatus = Notification.CandidateStatus(
            epoch: 1, zxid: zxid(1, counter), canLead: canLead, reachable: reachable)
        return server.hear(
            .looking, for: candidate.leader, at: candidate.zxid, epoch: candidate.peerEpoch,
            from: voter, candidateStatus: candidateStatus)
    }

    /// Servers 4 and 5 have the newest histories, but each of them reaches only one of the others.
    @Test func `a server without a leader for 1 s votes for a candidate that a quorum can follow`()
    {
        for (wait, leader) in [(0, 5), (1_000, 3)] as [(Milliseconds, PeerID)] {
            var server = PeerHarness(
                of: [1, 2, 3, 4, 5], log: log(1, 1...1), accepted: 1, current: 1)
            server.pass(wait)
            let best = Vote(leader: 5, zxid: zxid(1, 9), peerEpoch: 1)
            _ = hear(2, for: best, own: 2, reaching: [1, 2, 3, 5], &server)
            #expect(server.effects.notifications(to: 3).map(\.leader) == [5])
            _ = hear(4, for: best, own: 8, reaching: [1, 4], &server)
            _ = hear(3, for: best, own: 3, reaching: [1, 2, 3], &server)
            let reachable = Vote(leader: 3, zxid: zxid(1, 3), peerEpoch: 1)
            _ = hear(2, for: reachable, own: 2, reaching: [1, 2, 3, 5], &server)
            _ = hear(3, for: reachable, own: 3, reaching: [1, 2, 3], &server)
            server.pass(200)
            #expect(server.status.leader == (leader == 3 ? 3 : nil))
        }
    }

    @Test func `a candidate has no chance if the servers that can reach it have newer histories`() {
        var server = PeerHarness(of: [1, 2, 3, 4, 5], log: log(1, 1...1), accepted: 1, current: 1)
        server.pass(1_000)
        let best = Vote(leader: 5, zxid: zxid(1, 9), peerEpoch: 1)
        _ = hear(2, for: best, own: 7, reaching: [1, 2, 3], &server)
        _ = hear(3, for: best, own: 3, reaching: [1, 2, 3], &server)
        #expect(server.effects.notifications(to: 3).map(\.leader) == [2])
    }

    @Test func `a server that still follows the lost leader is no candidate`() {
        var server = PeerHarness(of: [1, 2, 3, 4, 5], log: log(1, 1...1), accepted: 1, current: 1)
        server.pass(1_000)
        let status = Notification.CandidateStatus(
            epoch: 1, zxid: zxid(1, 1), canLead: true, reachable: [1, 2, 3, 5])
        server.hear(.following, for: 4, epoch: 1, round: 0, from: 5, candidateStatus: status)
        let best = Vote(leader: 3, zxid: zxid(1, 1), peerEpoch: 1)
        _ = hear(2, for: best, own: 1, reaching: [1, 2, 3, 5], &server)
        _ = hear(3, for: best, own: 1, reaching: [1, 2, 3, 5], &server)
        server.pass(200)
        #expect(server.status.leader == 3)
    }

    /// Perhaps a link works in one direction only.
    @Test func `after a second, a vote counts only if sender and candidate hear each other`() {
        let cases: [(candidateHears: [PeerID], voterHears: [PeerID], isElected: Bool)] = [
            ([1, 2, 3], [1, 2, 3], true), ([1, 2, 3], [1, 2], false), ([1, 3], [1, 2, 3], false),
        ]
        for (candidateHears, voterHears, isElected) in cases {
            var server = PeerHarness(of: [1, 2, 3, 4, 5])
            server.pass(1_000)
            let best = Vote(leader: 3, zxid: zxid(1, 9), peerEpoch: 1)
            _ = hear(3, for: best, own: 9, reaching: candidateHears, &server)
            _ = hear(2, for: best, own: 1, reaching: voterHears, &server)
            server.pass(200)
            #expect((server.status.leader == 3) == isElected)
        }
    }

    /// Perhaps a firewall blocks the port for learners.
    @Test func `a leader that no quorum could follow lets others lead for an initLimit per voter`()
    {
        var server = PeerHarness(id: 3)
        #expect(server.effects.notifications(to: 2).map(\.candidateStatus?.canLead) == [true])
        server.winElection()
        #expect(server.status.role == .leading)
        server.pass(4_000)
        // Its old vote looks like that of a ZooKeeper server, which would get few notifications.
        server.step(.lost(2))
        #expect(server.drain().notifications(to: 2).map(\.candidateStatus?.canLead) == [false])
        #expect(server.pass(55_000).notifications(to: 2).last?.candidateStatus?.canLead == false)
        #expect(server.pass(7_000).notifications(to: 2).last?.candidateStatus?.canLead == true)
    }

    @Test func `a leader that loses its role twice in a row lets others lead`() {
        var server = PeerHarness(id: 3)
        for canLead in [true, false] {
            _ = server.lead(with: [1])
            server.step(.resign(reason: "any"))
            #expect(
                server.drain().notifications(to: 2).map(\.candidateStatus?.canLead) == [canLead])
        }
    }

    @Test func `a candidate that lets others lead is passed over even if it is ahead`() {
        var server = PeerHarness(log: log(1, 1...1), accepted: 1, current: 1)
        let best = Vote(leader: 3, zxid: zxid(1, 9), peerEpoch: 1)
        _ = hear(3, for: best, own: 9, reaching: [1, 2, 3], canLead: false, &server)
        let effects = hear(2, for: best, own: 1, reaching: [1, 2, 3], &server)
        #expect(effects.notifications(to: 3).last?.leader == 2)
    }

    /// Perhaps the quorum can follow no other candidate.
    @Test func `a server stops letting others lead if a quorum cannot agree for 4 s`() {
        var server = PeerHarness(id: 3)
        server.winElection()
        server.pass(4_000)
        server.drain()
        func canLead(afterHearing state: Notification.State) -> Bool? {
            server.hear(state, for: 1, at: zxid(1, 9), epoch: 1, from: 2)
            return server.pass(1_700).notifications(to: 2).last?.candidateStatus?.canLead
        }
        // While the others try another candidate, the 4 s begin again.
        for state: Notification.State in [.looking, .looking, .following, .looking, .looking] {
            #expect(canLead(afterHearing: state) == false)
        }
        _ = canLead(afterHearing: .looking)
        #expect(canLead(afterHearing: .looking) == true)
    }

    /// Servers 4 and 5 have begun the first epoch after a restore, but they are no quorum.
    @Test func `servers with restored data elect one of themselves if the others refuse them`() {
        let epoch: Epoch = 1 << 20
        var server = PeerHarness(
            of: [1, 2, 3, 4, 5], floor: zxid(epoch, 0), committed: zxid(epoch, 0),
            accepted: epoch + 1, current: epoch)
        server.pass(1_000)
        var votes: [PeerID] = []
        for voter: PeerID in [5, 4, 3, 2] {
            let candidateStatus = Notification.CandidateStatus(
                epoch: voter > 3 ? epoch + 1 : epoch, zxid: zxid(epoch, 0), canLead: true,
                reachable: [1, 2, 3, 4, 5])
            server.hear(
                .looking, for: voter, at: candidateStatus.zxid, epoch: candidateStatus.epoch,
                from: voter,
                candidateStatus: candidateStatus)
            votes += server.effects.notifications(to: 2).map(\.leader)
        }
        #expect(votes.last == 3)
    }

    @Test func `a candidate that asks for a pause loses to one with the same log only`() {
        for (counter, leaders) in [(1, [2]), (2, [3])] as [(UInt32, [PeerID])] {
            var server = PeerHarness(id: 2, log: log(1, 1...1), accepted: 1, current: 1)
            server.drain()
            server.pass(100)
            let vote = Vote(leader: 3, zxid: zxid(1, counter), peerEpoch: 1)
            let effects = hear(
                3, for: vote, own: counter, reaching: [1, 2, 3], canLead: false, &server)
            #expect(effects.notifications(to: 1).map(\.leader) == leaders)
        }
    }

    @Test func `a candidate that asks for a pause gets no vote before the others could speak`() {
        var server = PeerHarness(id: 2, log: log(1, 1...1), accepted: 1, current: 1)
        server.drain()
        let vote = Vote(leader: 3, zxid: zxid(1, 2), peerEpoch: 1)
        let effects = hear(3, for: vote, own: 2, reaching: [1, 2, 3], canLead: false, &server)
        #expect(effects.notifications(to: 1).map(\.leader) == [2])
    }

    /// Server 3 has already left server 1, and votes for itself.
    @Test func `voters that ask for a pause agree if the preferred candidate is silent`() {
        var server = PeerHarness(id: 2, log: log(1, 1...1), accepted: 1, current: 1)
        server.step(.pause)
        let preferred = Vote(leader: 1, zxid: zxid(1, 1), peerEpoch: 1)
        _ = hear(1, for: preferred, own: 1, reaching: [1, 2, 3], &server)
        server.pass(100)
        let candidateStatus = Notification.CandidateStatus(
            epoch: 1, zxid: zxid(1, 1), canLead: false, reachable: [2, 3])
        server.hear(
            .looking, for: 3, at: zxid(1, 1), epoch: 1, round: 2, from: 3,
            candidateStatus: candidateStatus)
        #expect(server.pass(1_899).notifications(to: 3).last?.leader == 1)
        #expect(server.pass(1).notifications(to: 3).last?.leader == 3)
    }

    /// Server 6 is never heard, so nothing tells whether it asks for a pause.
    @Test func `a vote returns to a candidate only when its pause has ended`() {
        var server = PeerHarness(of: Set(1...7), log: log(1, 1...1), accepted: 1, current: 1)
        server.drain()
        server.pass(100)
        func answer(to voter: PeerID, for leader: PeerID, canLead: Bool) -> [PeerID] {
            let vote = Vote(leader: leader, zxid: zxid(1, 2), peerEpoch: 1)
            return hear(voter, for: vote, own: 2, reaching: [1, 4, 7], canLead: canLead, &server)
                .notifications(to: 2).map(\.leader)
        }
        #expect(answer(to: 7, for: 7, canLead: false) == [7])
        #expect(answer(to: 4, for: 4, canLead: true) == [4])
        #expect(answer(to: 4, for: 6, canLead: true) == [6])
        #expect(answer(to: 7, for: 7, canLead: false) == [])
        #expect(answer(to: 7, for: 7, canLead: true) == [7])
    }

    @Test func `a ZooKeeper server still looks for a leader if it does not repeat its vote`() {
        var server = PeerHarness(id: 3)
        server.hear(.looking, for: 2, from: 2)
        server.pass(10_000)
        #expect(server.peer.state.isQuorumLooking(inRound: 1))
        #expect(!server.peer.state.isQuorumLooking(inRound: 2))
    }

    /// In the same round, the ZooKeeper server would not repeat its vote.
    @Test func `a ZooKeeper server that has voted too early first gets a vote of an old round`() {
        var server = PeerHarness()
        server.follow(epoch: 1)
        let round = server.peer.logicalClock + 1
        server.hear(.looking, for: 2, epoch: 1, round: round, from: 2)
        server.disconnect()
        #expect(server.drain().notifications(to: 2).map(\.electionEpoch) == [round - 1, round])
    }

    /// Neither voter is this server's candidate, which would be forgotten earlier.
    @Test func `a voter that is silent or disconnected counts as unreachable`() {
        var server = PeerHarness(of: [1, 2, 3, 4, 5])
        for voter: PeerID in [2, 3] {
            let vote = Vote(leader: 2 + voter, zxid: .zero, peerEpoch: 0)
            _ = hear(voter, for: vote, own: 0, reaching: [voter], &server)
            server.pass(5_000)
        }
        #expect(server.effects.notifications(to: 2).last?.candidateStatus?.reachable == [1, 3])
        server.step(.lost(3))
        #expect(server.pass(1_600).notifications(to: 2).last?.candidateStatus?.reachable == [1])
    }

    @Test func `a voter that this server could not follow counts as unreachable`() {
        var server = PeerHarness()
        let vote = Vote(leader: 3, zxid: zxid(1, 9), peerEpoch: 1)
        _ = hear(3, for: vote, own: 9, reaching: [1, 3], &server)
        server.pass(200)
        #expect(server.status.leader == 3)
        server.pass(3_000)
        server.disconnect()
        server.drain()
        #expect(server.effects.notifications(to: 2).last?.candidateStatus?.reachable == [1])
    }

    @Test func `a ZooKeeper server can be elected after more than a second`() {
        var server = PeerHarness()
        server.pass(1_000)
        server.hear(.looking, for: 3, at: zxid(1, 9), epoch: 1, from: 3)
        server.pass(200)
        #expect(server.status.leader == 3)
    }

    @Test func `a chosen leader that meets a better candidate is no failure`() {
        var server = PeerHarness()
        server.hear(.looking, for: 2, at: zxid(1, 9), epoch: 1, from: 2)
        server.pass(200)
        #expect(server.status.leader == 2)
        let effects = server.hear(.looking, for: 3, at: zxid(1, 9), epoch: 1, from: 2)
        let endings = effects.compactMap { effect in
            if case .notice(.roleEnded(let ending)) = effect { ending } else { nil }
        }
        #expect(endings.map(\.isPartOfElection) == [true])
    }

    @Test func `a server that hears only the leader follows it after some seconds`() {
        var server = PeerHarness(of: [1, 2, 3, 4, 5])
        server.pass(4_000)
        server.hear(.leading, for: 3, epoch: 1, round: 50, from: 3)
        #expect(server.status.leader == nil)
        server.pass(1_000)
        server.hear(.following, for: 4, epoch: 1, round: 50, from: 3)
        #expect(server.status.leader == nil, "another server says this")
        server.hear(.leading, for: 3, epoch: 1, round: 50, from: 3)
        #expect(server.status.leader == 3)
    }

    @Test func `a leader that looks for a leader again is not followed`() {
        var server = PeerHarness(of: [1, 2, 3, 4, 5])
        server.hear(.leading, for: 3, epoch: 1, round: 50, from: 3)
        server.hear(.looking, for: 3, epoch: 1, round: 1, from: 3)
        for voter in [2, 4] as [PeerID] {
            server.hear(.following, for: 3, epoch: 1, round: 50, from: voter)
        }
        #expect(server.status.leader == nil)
    }

    /// Server 3 prefers others, so a vote for it moves the observer to 1, which a quorum can follow.
    /// A vote for 2 moves it back. Voters answer each of its notifications with these same votes.
    @Test func `the answers of voters do not keep an observer sending`() {
        var observer = PeerHarness(id: 4, log: log(1, 1...1), accepted: 1, current: 1)
        func vote(_ leader: PeerID) -> Vote { Vote(leader: leader, zxid: zxid(1, 1), peerEpoch: 1) }
        func answers() -> [PeerID] {
            let effects =
                hear(3, for: vote(3), own: 1, reaching: [1, 3], canLead: false, &observer)
                + hear(2, for: vote(2), own: 1, reaching: [2], &observer)
            return effects.notifications(to: 1).map(\.leader)
        }
        _ = hear(1, for: vote(1), own: 1, reaching: [1, 3], &observer)
        #expect(answers().last == 2)
        #expect(answers() == [])
        #expect(observer.pass(200).notifications(to: 1).map(\.leader) == [2])
    }

    @Test func `a server stops waiting for a leader that has begun a new election`() {
        var server = PeerHarness()
        server.joinQuorum(of: 3)
        server.connect()
        #expect(!server.hear(.looking, for: 3, round: 50, from: 3).endsRole)
        #expect(!server.hear(.looking, for: 2, round: 51, from: 2).endsRole)
        #expect(server.hear(.looking, for: 3, round: 51, from: 3).endsRole)
    }

    @Test func `a server stops waiting for a leader that has found a better candidate`() {
        var server = PeerHarness()
        server.joinQuorum(of: 3)
        server.connect()
        #expect(!server.hear(.looking, for: 2, round: 50, from: 3).endsRole, "an earlier vote")
        #expect(
            server.hear(.looking, for: 2, at: zxid(1, 1), epoch: 9, round: 50, from: 3).endsRole)
    }
}
