import Jute
import Testing

@testable import Zab

/// Votes carry the name of the ensemble: nothing else tells one's transactions from another's.
@Suite struct NameTests {
    static let last = Zxid(epoch: 9, counter: 4)

    /// A server with the history of ensemble 7, unless it has no name.
    private func server(_ name: EnsembleID? = 7, isCommitted: Bool = true) -> PeerHarness {
        PeerHarness(
            floor: Self.last, committed: Self.last, accepted: 9, current: 9, ensembleID: name,
            isNameCommitted: isCommitted)
    }

    private func sent(_ effects: [Effect]) -> [Notification] {
        effects.compactMap {
            if case .network(.notify(let notification, _)) = $0 { notification } else { nil }
        }
    }

    @Test func `a vote names the ensemble once the name is committed`() {
        #expect(sent(server().effects).allSatisfy { $0.ensemble == 7 })
        #expect(sent(server(isCommitted: false).effects).allSatisfy { $0.ensemble == nil })
        #expect(!sent(server().effects).isEmpty)
    }

    @Test func `the data of another ensemble are held, whatever their zxid`() {
        var server = server()
        server.hear(.leading, for: 3, at: zxid(2, 1), epoch: 2, from: 3, 8)
        #expect(server.status.hold == nil, "one of three is no quorum")
        let effects = server.hear(.following, for: 3, at: zxid(2, 1), epoch: 2, from: 2, 8)
        #expect(server.status.hold == .otherEnsemble(8))
        #expect(effects.contains(.metStranger(2, 8)))
        #expect(sent(server.pass(60_000)).isEmpty)
        #expect(sent(server.hear(.looking, for: 2, from: 2, 8)).isEmpty, "it does not answer")
    }

    @Test func `a server whose ensemble was replaced is held by the first that says so`() {
        var server = server()
        server.hear(.looking, for: 3, from: 3, 8, replacing: [5, 7])
        #expect(server.status.hold == .otherEnsemble(8))
    }

    @Test func `a server is held only as long as another one has other data`() {
        var server = server()
        for sender in PeerID(2)...3 { server.hear(.looking, for: sender, from: sender, 8) }
        #expect(server.status.hold == .otherEnsemble(8))
        server.hear(.looking, for: 2, from: 2, nil)
        #expect(server.effects.isEmpty)
        server.hear(.looking, for: 3, from: 3, nil)
        #expect(server.effects.contains { if case .disk(.restart) = $0 { true } else { false } })
    }

    @Test func `a hold ends when a voter of the own ensemble leaves the strangers no quorum`() {
        var server = server()
        for sender in PeerID(2)...3 { server.hear(.looking, for: sender, from: sender, 8) }
        #expect(server.status.hold == .otherEnsemble(8))
        server.hear(.looking, for: 2, from: 2, 7)
        #expect(server.effects.contains { if case .disk(.restart) = $0 { true } else { false } })
    }

    /// Otherwise, one member that was restored from a backup would hold a whole healthy ensemble.
    @Test func `restored data hold no other server before a quorum has used them`() {
        let start = zxid(1 << 20, 0)
        for (current, told) in [(start.epoch, []), (start.epoch + 1, [EnsembleID(7)])] {
            var restored = PeerHarness(
                floor: start, committed: start, accepted: start.epoch + 1, current: current,
                ensembleID: 8)
            restored.step { peer, _ in peer.setEnsembleName(8, replacing: [7]) }
            restored.hear(.looking, for: 2, from: 2, 7)
            let repeated = sent(restored.pass(200))
            #expect(repeated.allSatisfy { $0.ensemble == 8 && $0.replaced == told })
            #expect(!repeated.isEmpty)
        }
    }

    /// ZooKeeper servers ignore names, so they would elect this server because of its high epoch.
    @Test func `untried restored data are held if the old ensemble still has a leader`() {
        let start = zxid(1 << 20, 0)
        for (current, isHeld) in [(start.epoch, true), (start.epoch + 1, false)] {
            var restored = PeerHarness(
                floor: start, committed: start, accepted: current, current: current)
            restored.step { peer, _ in peer.setEnsembleName(8, replacing: [7], restoredAt: start) }
            restored.hear(.leading, for: 2, from: 2, 7)
            #expect((restored.status.hold == .otherEnsemble(7)) == isHeld)
        }
    }

    /// The member may have had newer transactions, lost its disk, and got the same data again.
    @Test func `restored data help only a leader that has not gone on from them`() {
        let start = zxid(1 << 20, 0)
        let next = start.epoch + 1
        for (current, last, isCounted) in [
            (start.epoch, start, true), (next, start, false), (next, zxid(next, 1), false),
        ] {
            var leader = PeerHarness(
                id: 3, floor: last, committed: last, accepted: next, current: current)
            leader.winElection()
            let member = leader.introduce(1, accepted: start.epoch)
            let effects = leader.promise(current: Int32(start.epoch), last: start, on: member)
            #expect((leader.status.phase == .synchronization) == isCounted)
            #expect((effects.to(member) == ["close"]) != isCounted)
        }
    }

    /// A ZooKeeper server that has led an epoch without a transaction reports `epoch|0`.
    @Test(arguments: [true, false])
    func `an idle epoch after a restore does not count as restored data`(hasLineage: Bool) {
        let start = zxid(1 << 20, 0)
        let (idle, current) = (start.epoch + 1, start.epoch + 2)
        var leader = PeerHarness(
            id: 3, log: [Proposal(zxid: zxid(current, 1), payload: [1])], floor: start,
            committed: start, accepted: current, current: current)
        if hasLineage { leader.step { peer, _ in peer.setEnsembleName(8, restoredAt: start) } }
        leader.winElection()
        let member = leader.introduce(1, accepted: idle)
        leader.promise(current: Int32(idle), last: zxid(idle, 0), on: member)
        #expect(leader.status.phase == .synchronization)
    }

    /// This leader does not know the restore: it has taken over a later snapshot of ZooKeeper.
    @Test func `the beginning of an epoch with transactions does not count as restored data`() {
        let last = zxid(1 << 20, 150)
        var leader = PeerHarness(
            id: 3, floor: last, committed: last, accepted: last.epoch, current: last.epoch)
        leader.winElection()
        let member = leader.introduce(1, accepted: last.epoch)
        leader.promise(current: Int32(last.epoch), last: zxid(last.epoch, 0), on: member)
        #expect(leader.status.phase == .synchronization)
    }

    @Test func `a member with restored data may have had what its leader sends`() {
        let start = zxid(1 << 20, 0)
        let last = zxid(start.epoch + 1, 5)
        for (end, isBound) in [(start, false), (last, true)] {
            var member = PeerHarness(
                floor: start, committed: start, accepted: start.epoch, current: start.epoch)
            member.discover(epoch: start.epoch + 2)
            #expect(member.receive(.diff, end).contains(.saveLoss(through: last)) == isBound)
            member.disconnect()
            member.drain()
            let bound = LogEnd(epoch: last.epoch, zxid: last)
            #expect(member.peer.state.bound == (isBound ? bound : nil))
        }
    }

    @Test func `a message does not end a working quorum`() {
        var leader = server()
        leader.winElection()
        let effects = leader.hear(.looking, for: 3, from: 3, 8, replacing: [5, 7])
        #expect(leader.status.role == .leading && leader.status.hold == nil)
        #expect(effects.contains(.metStranger(3, 8)), "the operator hears of it")
    }

    @Test func `a quorum of the replaced ensemble does not hold its successor`() {
        var successor = server()
        successor.step { peer, _ in peer.setEnsembleName(8, replacing: [5, 7]) }
        for sender in PeerID(2)...3 { successor.hear(.looking, for: sender, from: sender, 7) }
        let repeated = sent(successor.pass(200))
        #expect(repeated.allSatisfy { $0.ensemble == 8 && $0.replaced == [5, 7] })
        #expect(repeated.count == 2, "it tells them")
        #expect(successor.status.hold == nil && successor.status.role == .looking)
    }

    @Test func `two servers of two other ensembles do not hold this one`() {
        var server = server()
        server.hear(.looking, for: 3, from: 3, 8)
        server.hear(.looking, for: 2, from: 2, 9)
        #expect(server.status.hold == nil && server.peer.isLooking)
    }

    @Test func `a stranger's vote never counts, but it hears this server's repeated vote`() {
        var server = server()
        server.hear(.looking, for: 2, at: .zero, from: 2, 7)
        let foreign = zxid(50, 1)
        let effects = server.hear(.looking, for: 3, at: foreign, epoch: 50, round: 90, from: 3, 8)
        #expect(sent(effects).isEmpty, "two strangers would answer each other forever")
        server.hear(.looking, for: 3, at: foreign, epoch: 50, round: 90, from: 3, 8)
        #expect(server.effects.allSatisfy { $0 != .metStranger(3, 8) }, "it is told of once")
        let repeated = sent(server.pass(500))
        #expect(!repeated.isEmpty && repeated.allSatisfy { $0.leader == 1 && $0.ensemble == 7 })
        #expect(server.status.role == .looking)
        #expect(server.peer.logicalClock == 1, "nor does its round")
    }

    /// Otherwise the voter would never find a better candidate that a quorum can reach.
    @Test func `a voter that votes for a stranger learns that it is heard`() {
        var server = server()
        server.hear(.looking, for: 3, from: 3, 8)
        server.hear(.looking, for: 3, at: zxid(9, 8), epoch: 9, from: 2, 7)
        let repeated = sent(server.pass(500))
        #expect(repeated.last?.leader == 1 && repeated.last?.candidateStatus?.reachable == [1, 2])
    }

    @Test func `votes without a name count`() {
        var server = server()
        server.hear(.looking, for: 2, at: zxid(9, 8), epoch: 9, from: 2)
        server.hear(.looking, for: 2, at: zxid(9, 8), epoch: 9, from: 3)
        server.pass(500)
        #expect(server.status.leader == 2)
    }

    @Test func `data without a name are not trusted if another server has a name`() {
        var server = server(nil)
        let effects = server.hear(.looking, for: 2, at: zxid(2, 1), epoch: 2, from: 2, 7)
        #expect(
            server.peer.state.integrity
                == .mayHaveLost(bound: LogEnd(epoch: 9, zxid: Self.last)))
        #expect(!effects.contains(.saveLoss(through: Self.last)), "the next start asks again")
        #expect(sent(effects).allSatisfy { $0.zxid == .untrusted })
        server.hear(.looking, for: 3, at: zxid(9, 5), epoch: 9, round: 3, from: 3, 7)
        #expect(sent(server.effects).contains { $0.leader == 3 }, "it supports who has as much")
    }

    @Test func `a follower keeps the name in its log until it has the leader's state`() {
        var server = server(isCommitted: false)
        server.joinQuorum(of: 3, epoch: 10)
        server.hear(.leading, for: 3, at: zxid(99, 1), epoch: 99, from: 3, 8)
        server.disconnect()
        #expect(server.peer.state.ensembleID == 7)
    }

    /// Seed 74812884117: after a loss of power, the server relied on what it had received so far.
    @Test func `data without a name are recorded as lost before others replace them`() {
        var server = server(nil)
        server.hear(.leading, for: 3, at: zxid(2, 1), epoch: 10, from: 3, 7)
        server.discover(epoch: 10)
        #expect(server.receiveSnapshot(at: .zero).contains(.saveLoss(through: Self.last)))
    }

    @Test func `a server that has followed since its start trusts data without a name`() {
        var server = PeerHarness()
        server.follow(epoch: 1)
        server.receive(proposal(1, 1))
        server.sync()
        server.disconnect()
        server.drain()
        server.hear(.looking, for: 2, at: zxid(1, 0), epoch: 1, round: 60, from: 2, 7)
        #expect(server.peer.state.integrity == .trusted)
    }

    @Test func `a vote with the name that is in the log changes nothing`() {
        var server = server(isCommitted: false)
        server.hear(.looking, for: 2, at: zxid(2, 1), epoch: 2, from: 2, 7)
        #expect(server.peer.state.integrity == .trusted)
    }

    @Test func `another name with an older log does not count against one in the log`() {
        var server = server(isCommitted: false)
        server.hear(.looking, for: 3, at: zxid(8, 99), epoch: 8, from: 3, 8)
        server.hear(.looking, for: 1, at: Self.last, epoch: 9, from: 3, 8)
        #expect(server.peer.state.integrity == .trusted)
        server.hear(.looking, for: 1, at: Self.last, epoch: 9, from: 2)
        server.pass(500)
        #expect(server.status.role == .leading)
    }

    @Test func `another name with a newer log is the ensemble's`() {
        var server = server(isCommitted: false)
        server.hear(.looking, for: 3, at: zxid(10, 1), epoch: 10, from: 3, 8)
        #expect(server.peer.state.integrity != .trusted)
        server.hear(.leading, for: 3, at: zxid(10, 1), epoch: 10, from: 3, 8)
        server.hear(.following, for: 3, at: zxid(10, 1), epoch: 10, from: 2, 8)
        #expect(server.status.leader == 3)
    }

    /// Seed 330877320840: the server completed a quorum for a voter with the disk of another ensemble.
    @Test func `a name in the log is trusted again if a second voter has it`() {
        var server = server(isCommitted: false)
        server.hear(.looking, for: 3, at: zxid(10, 1), epoch: 10, from: 3, 8)
        #expect(server.peer.state.integrity != .trusted)
        let effects = server.hear(.looking, for: 2, at: Self.last, epoch: 9, from: 2, 7)
        #expect(server.peer.state.integrity == .trusted)
        #expect(sent(effects).allSatisfy { $0.ensemble == 7 && $0.leader != 3 })
        server.hear(.looking, for: 3, at: zxid(10, 1), epoch: 10, round: 9, from: 3, 8)
        server.hear(.looking, for: 2, at: Self.last, epoch: 9, round: 9, from: 2, 7)
        server.pass(500)
        #expect(server.status.leader == 2)
    }

    @Test func `a vote for a server of another ensemble does not count, from any server`() {
        let foreign = zxid(50, 1)
        for isKnownFirst in [true, false] {
            var server = server()
            if isKnownFirst {
                server.hear(.looking, for: 3, at: foreign, epoch: 50, from: 3, 8)
            }
            server.hear(.looking, for: 3, at: foreign, epoch: 50, from: 2)
            server.hear(.looking, for: 3, at: foreign, epoch: 50, from: 3, 8)
            server.pass(500)
            #expect(server.status.role == .looking)
        }
    }

    /// Seed 1474: the leader lacked only this server, which waited for a vote that it did not count.
    @Test func `a vote with another name counts for a newer candidate, and costs nothing`() {
        var server = server(isCommitted: false)
        server.hear(.looking, for: 2, at: zxid(10, 1), epoch: 10, from: 2)
        server.hear(.looking, for: 2, at: zxid(10, 1), epoch: 10, from: 3, 8)
        #expect(server.status.leader == 2)
        #expect(server.peer.state.integrity == .trusted)
    }

    @Test func `a server that is told to hold leaves its leader and says nothing any more`() {
        var server = PeerHarness()
        server.joinQuorum(of: 3)
        server.connect()
        server.step(.hold(.otherEnsemble(3)))
        #expect(server.effects.contains(.disconnectFromLeader))
        #expect(server.effects.contains(.drainLog))
        server.drain()
        #expect(server.status.hold == .otherEnsemble(3))
        server.hear(.looking, for: 2, from: 2)
        #expect(sent(server.effects).isEmpty)
        #expect(server.peer.nextDeadline == .max)
    }

    @Test func `a server that was held before its start stays so`() {
        var server = PeerHarness(hold: .otherName)
        #expect(server.status.hold == .otherName)
        #expect(sent(server.pass(10_000)).isEmpty)
    }
}
