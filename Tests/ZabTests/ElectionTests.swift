import Jute
import Testing

@testable import Zab

/// Fast leader election: docs/internals/quorum-protocol.md, "Votes" and "Elections".
@Suite struct ElectionTests {
    // MARK: The order of votes

    private func vote(_ leader: PeerID, _ zxid: Zxid, _ epoch: Epoch) -> Vote {
        Vote(leader: leader, zxid: zxid, peerEpoch: epoch)
    }

    @Test func `the epoch decides, then the zxid, then the id (ZOOKEEPER-1154, -1156)`() {
        let quorum = QuorumVerifier.majority(voters: [1, 2, 3])
        #expect(vote(1, zxid(1, 1), 3).beats(vote(2, zxid(2, 9), 2), in: quorum))
        #expect(vote(1, zxid(2, 2), 2).beats(vote(3, zxid(2, 1), 2), in: quorum))
        #expect(vote(2, zxid(2, 1), 2).beats(vote(1, zxid(2, 1), 2), in: quorum))
        #expect(!vote(2, zxid(2, 1), 2).beats(vote(2, zxid(2, 1), 2), in: quorum))
    }

    @Test func `a server without weight never beats another`() {
        let quorum = QuorumVerifier.hierarchical(
            groups: [1: [1, 2, 3]], weights: [1: 1, 2: 1, 3: 0])
        #expect(!vote(3, zxid(9, 9), 9).beats(vote(1, .zero, 0), in: quorum))
    }

    @Test func `a hierarchical quorum is most of the weight in most of the groups`() {
        let quorum = QuorumVerifier.hierarchical(
            groups: [1: [1, 2, 3], 2: [4, 5, 6], 3: [7, 8, 9], 4: [10]], weights: [10: 0])
        #expect(quorum.isQuorum([1, 2, 4, 5]))
        #expect(!quorum.isQuorum([1, 2, 3, 4, 7, 10]))
    }

    // MARK: Votes

    @Test func `the first vote is the last zxid in the log, committed or not (ZOOKEEPER-2845)`() {
        let server = PeerHarness(log: log(1, 1...5), committed: zxid(1, 3), accepted: 1, current: 1)
        let vote = server.effects.notifications(to: 2)
        #expect(vote.map(\.zxid) == [zxid(1, 5)])
        #expect(vote.map(\.peerEpoch) == [1])
        #expect(vote.map(\.state) == [.looking])
    }

    @Test func `a better vote is taken over and told to every voter`() {
        var server = PeerHarness()
        let effects = server.hear(.looking, for: 3, at: zxid(1, 1), epoch: 1, from: 3)
        #expect(effects.notifications(to: 2).map(\.leader) == [3])
        #expect(effects.notifications(to: 3).map(\.leader) == [3])
    }

    @Test func `a worse vote changes nothing`() {
        var server = PeerHarness(log: log(1, 1...5), accepted: 1, current: 1)
        var effects = server.hear(.looking, for: 3, at: zxid(1, 4), epoch: 1, from: 3)
        #expect(effects.notifications(to: 3).map(\.leader) == [1])
        effects = server.hear(.looking, for: 3, at: zxid(1, 4), epoch: 1, from: 3)
        #expect(effects.isEmpty)
    }

    @Test func `behind the last round that an outsider can claim, elections go on`() {
        var server = PeerHarness()
        let last = Notification.highestRound
        server.hear(.looking, for: 3, at: zxid(1, 1), epoch: 1, round: last, from: 3)
        #expect(server.peer.logicalClock == last)
        server.hear(.looking, for: 3, at: zxid(1, 1), epoch: 1, round: last, from: 2)
        #expect(server.status.leader == 3)
        server.connect()
        server.disconnect()
        let said = server.drain().notifications(to: 2)
        #expect(said.map(\.electionEpoch) == [last])
        #expect(throws: Never.self) { try said.map { try Notification(message: $0.message) } }
        for voter in PeerID(2)...3 {
            server.hear(.looking, for: 3, at: zxid(1, 1), epoch: 1, round: last, from: voter)
        }
        #expect(server.status.leader == 3)
    }

    /// Others may still pass on what it said before it lost something, and a quorum that needs them
    /// would never agree.
    @Test func `a vote is taken back when its candidate says that it is none`() {
        var server = PeerHarness(log: log(1, 1...5), accepted: 1, current: 1)
        server.hear(.looking, for: 3, at: zxid(1, 5), epoch: 1, from: 2)
        let effects = server.hear(.looking, for: 3, at: .untrusted, epoch: -2, from: 3)
        #expect(effects.notifications(to: 2).map(\.leader) == [1])
        #expect(effects.notifications(to: 2).map(\.electionEpoch) == [2])
    }

    /// Seed 876831103072: it supported a candidate whose own vote was for it, and neither ever
    /// heard why.
    @Test func `a server that may not lead says so to whoever votes for it`() {
        let bound = HistoryEnd(epoch: 1, zxid: zxid(1, 5))
        var server = PeerHarness(
            log: log(1, 1...5), accepted: 1, current: 1, integrity: .mayHaveLost(bound: bound))
        var effects = server.hear(.looking, for: 2, at: zxid(1, 5), epoch: 1, from: 2)
        #expect(effects.notifications(to: 2).map(\.leader) == [2])
        effects = server.hear(.looking, for: 1, at: zxid(1, 5), epoch: 1, round: 2, from: 2)
        #expect(effects.notifications(to: 2).map(\.zxid) == [.untrusted])
    }

    @Test func `nobody waits for the vote of a server whose connection has ended`() {
        var server = PeerHarness()
        server.step(.lost(3))
        server.hear(.looking, for: 2, from: 2)
        #expect(server.status.leader == 2)

        // The end of the connection can also come last.
        server = PeerHarness()
        server.hear(.looking, for: 2, from: 2)
        #expect(server.status.leader == nil)
        server.step(.lost(3))
        #expect(server.status.leader == 2)
    }

    @Test func `a lost candidate, or a voter that is back, prevents an early decision`() {
        var server = PeerHarness(of: [1, 2, 3, 4, 5])
        for lost: PeerID in [3, 4] { server.step(.lost(lost)) }
        server.hear(.looking, for: 3, at: zxid(1, 1), epoch: 1, from: 4)
        server.hear(.looking, for: 3, at: zxid(1, 1), epoch: 1, from: 2)
        server.hear(.looking, for: 3, at: zxid(1, 1), epoch: 1, from: 5)
        #expect(server.status.leader == nil)

        server = PeerHarness()
        server.step(.lost(3))
        server.hear(.looking, for: 1, round: 0, from: 3)
        server.hear(.looking, for: 2, from: 2)
        #expect(server.status.leader == nil)
    }

    @Test func `a quorum of equal votes decides after 200 ms in which nothing better came`() {
        var server = PeerHarness()
        server.hear(.looking, for: 2, from: 2)
        server.pass(199)
        #expect(server.status.role == .looking)
        server.pass(1)
        #expect(server.status.role == .following)
        #expect(server.status.leader == 2)
    }

    @Test func `a better vote within the 200 ms is waited for anew`() {
        var server = PeerHarness()
        server.hear(.looking, for: 2, from: 2)
        server.pass(150)
        server.hear(.looking, for: 3, from: 3)
        server.pass(199)
        #expect(server.status.role == .looking)
        server.pass(1)
        #expect(server.status.leader == 3)
    }

    @Test func `with every voter heard there is nothing to wait for`() {
        var server = PeerHarness()
        server.hear(.looking, for: 3, from: 3)
        server.hear(.looking, for: 3, from: 2)
        #expect(server.status.leader == 3)
    }

    @Test func `a later round replaces everything heard in the earlier one`() {
        var server = PeerHarness()
        server.hear(.looking, for: 2, from: 2)
        let effects = server.hear(.looking, for: 1, round: 7, from: 3)
        #expect(effects.notifications(to: 2).map(\.electionEpoch) == [7])
        #expect(server.peer.logicalClock == 7)
        // The vote of round 1 does not count any more.
        server.pass(100)
        server.hear(.looking, for: 1, round: 1, from: 2)
        #expect(server.status.role == .looking)
    }

    @Test func `a voter of an earlier round is told the present one`() {
        var server = PeerHarness()
        server.hear(.looking, for: 1, round: 7, from: 3)
        let effects = server.hear(.looking, for: 2, round: 2, from: 2)
        #expect(effects.notifications(to: 2).map(\.electionEpoch) == [7])
    }

    @Test func `an observer answers nobody, or it and a voter would never be done`() {
        var observer = PeerHarness(id: 4)
        observer.hear(.looking, for: 1, round: 7, from: 3)
        let effects = observer.hear(.looking, for: 2, round: 2, from: 2)
        #expect(effects.notifications(to: 2).isEmpty)
    }

    @Test func `an observer follows whom the voters elect and names nobody itself`() {
        var observer = PeerHarness(id: 4)
        let own = observer.effects.notifications(to: 1)
        #expect(own.map(\.leader) == [.min])
        #expect(own.map(\.zxid.rawValue) == [.min])
        observer.hear(.looking, for: 3, from: 3)
        observer.hear(.looking, for: 3, from: 1)
        observer.pass(200)
        #expect(observer.status.role == .observing)
        #expect(observer.status.leader == 3)
    }

    @Test func `a vote for a server that is no voter is ignored`() {
        var server = PeerHarness()
        #expect(server.hear(.looking, for: 9, at: zxid(9, 9), epoch: 9, from: 2).isEmpty)
    }

    // MARK: Joining those who have settled

    /// Seed 867599631049: the leader lacked only this server for a quorum, and this server waited
    /// for a quorum of others.
    @Test func `a joiner and those that agree must be a quorum`() {
        var server = PeerHarness(of: [1, 2, 3, 4, 5])
        server.hear(.leading, for: 3, epoch: 2, round: 9, from: 3)
        #expect(server.status.role == .looking)
        server.hear(.following, for: 3, epoch: 2, round: 9, from: 2)
        #expect(server.status.leader == 3)
    }

    /// Seed 5002098: it had promised a newer epoch, and gave the old leader its quorum back.
    @Test func `a joiner that has lost data needs a quorum of others`() {
        var server = PeerHarness(
            of: [1, 2, 3, 4, 5], log: log(1, 1...5), accepted: 1, current: 1,
            integrity: .mayHaveLost(bound: nil))
        server.hear(.leading, for: 3, epoch: 2, round: 9, from: 3)
        server.hear(.following, for: 3, epoch: 2, round: 9, from: 2)
        #expect(server.status.role == .looking)
        server.hear(.following, for: 3, epoch: 2, round: 9, from: 4)
        #expect(server.status.leader == 3)
    }

    @Test func `a server does not vouch for a leader that may be older than its promise`() {
        var server = PeerHarness(accepted: 2, current: 2)
        server.hear(.leading, for: 3, epoch: 1, round: 9, from: 3)
        #expect(server.status.leader == 3)
        #expect(server.hear(.looking, for: 2, from: 2).notifications(to: 2).isEmpty)
        server.connect()
        server.receive(.leaderInfo, zxid(3, 0))
        #expect(server.hear(.looking, for: 2, from: 2).notifications(to: 2).count == 1)
    }

    @Test func `a server joins a leader only after the leader says that it leads`() {
        var server = PeerHarness()
        server.hear(.following, for: 3, epoch: 2, round: 9, from: 2)
        server.hear(.following, for: 3, epoch: 2, round: 9, from: 3)
        #expect(server.status.role == .looking)
        server.hear(.leading, for: 3, epoch: 2, round: 9, from: 3)
        #expect(server.status.leader == 3)
    }

    @Test
    func
        `settled servers agree by leader and epoch, whatever their zxid and round (ZOOKEEPER-1805, -1818)`()
    {
        var server = PeerHarness()
        server.hear(.leading, for: 3, at: zxid(1, 9), epoch: 2, round: 4, from: 3)
        server.hear(.following, for: 3, at: zxid(1, 2), epoch: 2, round: 9, from: 2)
        #expect(server.status.leader == 3)
    }

    @Test func `settled servers of two epochs do not agree`() {
        var server = PeerHarness(of: [1, 2, 3, 4, 5])
        server.hear(.leading, for: 3, epoch: 2, round: 9, from: 3)
        server.hear(.following, for: 3, epoch: 1, round: 9, from: 2)
        #expect(server.status.role == .looking)
    }

    @Test func `a synchronized member names the new epoch (ZOOKEEPER-1732)`() {
        var server = PeerHarness(accepted: 4, current: 4)
        server.follow(epoch: 5)
        let answer = server.hear(.looking, for: 2, from: 2).notifications(to: 2)
        #expect(answer.map(\.peerEpoch) == [5])
        #expect(answer.map(\.state) == [.following])
        #expect(answer.map(\.electionEpoch) == [50])
    }

    @Test func `a leader names the new epoch once it is established (ZOOKEEPER-1732)`() {
        var leader = PeerHarness(id: 3, accepted: 4, current: 4)
        _ = leader.lead(with: [1])
        let answer = leader.hear(.looking, for: 2, from: 2).notifications(to: 2)
        #expect(answer.map(\.peerEpoch) == [5])
        #expect(answer.map(\.state) == [.leading])
    }

    @Test func `followers that still mean an earlier life make its next life the leader`() {
        var server = PeerHarness(id: 3, log: log(1, 1...2), accepted: 1, current: 1)
        server.hear(.following, for: 3, epoch: 1, round: 1, from: 1)
        server.hear(.following, for: 3, epoch: 1, round: 1, from: 2)
        #expect(server.status.role == .leading)
    }

    // MARK: Voters that cannot reach each other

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

    @Test func `a candidate that asks for a pause loses to one with the same history only`() {
        for (counter, leaders) in [(1, [2]), (2, [3])] as [(UInt32, [PeerID])] {
            var server = PeerHarness(id: 2, log: log(1, 1...1), accepted: 1, current: 1)
            server.drain()
            let vote = Vote(leader: 3, zxid: zxid(1, counter), peerEpoch: 1)
            let effects = hear(
                3, for: vote, own: counter, reaching: [1, 2, 3], canLead: false, &server)
            #expect(effects.notifications(to: 1).map(\.leader) == leaders)
        }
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

    // MARK: Repetition

    @Test func `a ZooKeeper server gets repeated votes ever more rarely, until something changes`()
    {
        var server = PeerHarness(of: [1, 2, 3, 4, 5])
        server.hear(.looking, for: 2, from: 2)
        server.pass(600_000)
        let effects = server.pass(120_000)
        #expect(effects.notifications(to: 2).count == 1 && effects.notifications(to: 3).count > 70)
        server.hear(.following, for: 2, from: 3)
        #expect(!server.pass(1_600).notifications(to: 2).isEmpty)
    }

    @Test func `an observer keeps asking ZooKeeper servers, because their leader does not call it`()
    {
        var observer = PeerHarness(id: 4)
        observer.hear(.looking, for: 2, from: 2)
        observer.pass(600_000)
        #expect(!observer.pass(1_600).notifications(to: 2).isEmpty)
    }

    @Test func `an unanswered notification is repeated, ever more slowly`() {
        var server = PeerHarness()
        #expect(server.pass(200).notifications(to: 2).count == 1)
        #expect(server.pass(399).notifications(to: 2).isEmpty)
        #expect(server.pass(1).notifications(to: 2).count == 1)
        #expect(server.pass(16_000).notifications(to: 2).count >= 9)
    }
}
