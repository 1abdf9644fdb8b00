import Jute
import Testing

@testable import Zab

/// Servers whose disk is empty or damaged (docs/internals/zab.md, "Integrity").
@Suite struct LogIntegrityTests {
    static let uncounted = AckEpoch(currentEpoch: -1, ends: nil, needsSnapshot: true).data

    @Test func `an empty server and a damaged one take no part in votes`() {
        for integrity in [LogIntegrity.empty, .mayHaveLost(bound: nil)] {
            var server = PeerHarness(integrity: integrity)
            #expect(server.effects.notifications(to: 2).map(\.zxid) == [.untrusted])
            server.hear(.looking, for: 3, at: zxid(1, 1), epoch: 1, from: 3)
            server.hear(.looking, for: 3, at: zxid(1, 1), epoch: 1, from: 2)
            server.pass(10_000)
            #expect(server.status.role == .looking)
        }
    }

    @Test func `their votes are not counted`() {
        var server = PeerHarness()
        server.hear(.looking, for: 2, at: .untrusted, epoch: -1, from: 2)
        server.hear(.looking, for: 3, at: .untrusted, epoch: -2, from: 3)
        server.pass(10_000)
        #expect(server.status.role == .looking)
    }

    @Test func `an empty server votes once every other voter has answered that it is empty too`()
        throws
    {
        var server = PeerHarness(accepted: 2, integrity: .empty)
        let question = try #require(server.effects.question(to: 2))
        #expect(server.effects.question(to: 3) == question)
        server.hear(.looking, answering: question, accepted: 4, from: 2)
        #expect(server.peer.state.integrity == .empty)
        let decided = server.hear(.looking, answering: question, accepted: 3, from: 3)
        #expect(server.peer.state.integrity == .trusted)
        // It may have promised the others' highest epoch before it lost its disk.
        #expect(decided.has(.saveAcceptedEpoch(4), before: .trustLog))
        #expect(decided.notifications(to: 2).last?.zxid == .zero)
    }

    @Test func `an answer with an epoch that nobody can have promised does not count`() throws {
        var server = PeerHarness(integrity: .empty)
        let question = try #require(server.effects.question(to: 2))
        server.hear(.looking, answering: question, accepted: 0, from: 2)
        server.hear(.looking, answering: question, accepted: Epoch(Int32.max) - 1, from: 3)
        #expect(server.peer.state.integrity == .empty && server.peer.state.acceptedEpoch == 0)
        server.hear(.looking, answering: question, accepted: 0, from: 3)
        #expect(server.peer.state.integrity == .trusted)
    }

    @Test func `votes of empty servers prove nothing, however many and however often`() {
        var server = PeerHarness(integrity: .empty)
        for _ in 1...3 {
            server.hear(.looking, for: 2, at: .zero, epoch: 0, from: 2)
            server.hear(.looking, for: 3, at: .untrusted, epoch: -1, from: 3)
            server.pass(10_000)
        }
        #expect(server.peer.state.integrity == .empty)
    }

    @Test func `an answer to another start's question, or to an earlier election's, is ignored`()
        throws
    {
        var server = PeerHarness(integrity: .empty)
        let first = try #require(server.effects.question(to: 2))
        for voter in PeerID(2)...3 {
            server.hear(.looking, answering: first &+ 7, from: voter)
        }
        #expect(server.peer.state.integrity == .empty)
        server.joinQuorum(of: 3)
        server.connect()
        server.disconnect()
        let second = try #require(server.drain().question(to: 2))
        #expect(first != second)
        for voter in PeerID(2)...3 { server.hear(.looking, answering: first, from: voter) }
        #expect(server.peer.state.integrity == .empty)
        for voter in PeerID(2)...3 { server.hear(.looking, answering: second, from: voter) }
        #expect(server.peer.state.integrity == .trusted)
    }

    @Test func `a server answers that it is empty if its log never held a transaction`() {
        var empty = PeerHarness(integrity: .empty)
        #expect(empty.hear(.looking, asking: 5, from: 2).answer(to: 2) == 5)
        var trusted = PeerHarness(accepted: 3)
        let said = trusted.hear(.looking, asking: 6, from: 2)
        #expect(said.answer(to: 2) == 6)
        #expect(said.notifications(to: 2).last?.emptiness?.acceptedEpoch == 3)
        #expect(said.answer(to: 3) == nil, "3 has not asked")
        for other in [
            PeerHarness(log: log(1, 1...2), accepted: 1, current: 1),
            PeerHarness(integrity: .mayHaveLost(bound: nil)),
        ] {
            var other = other
            #expect(other.hear(.looking, asking: 5, from: 2).answer(to: 2) == nil)
        }
        // It may be about to get its first transaction.
        trusted.joinQuorum(of: 3)
        #expect(trusted.hear(.looking, asking: 7, from: 2).answer(to: 2) == nil)
    }

    @Test func `two empty servers that ask each other come to an end`() throws {
        var one = PeerHarness(id: 1, of: [1, 2], integrity: .empty)
        var other = PeerHarness(id: 2, of: [1, 2], integrity: .empty)
        var messages = one.effects.notifications(to: 2).map { (PeerID(2), $0) }
        messages += other.effects.notifications(to: 1).map { (PeerID(1), $0) }
        var count = 0
        while !messages.isEmpty, count < 100 {
            count += 1
            let (receiver, message) = messages.removeFirst()
            if receiver == 1 {
                let said = one.step(.notification(message, from: 2))
                messages += said.notifications(to: 2).map { (PeerID(2), $0) }
            } else {
                let said = other.step(.notification(message, from: 1))
                messages += said.notifications(to: 1).map { (PeerID(1), $0) }
            }
        }
        #expect(count < 30)
        #expect(one.status.leader == 2 && other.status.role == .leading)
    }

    @Test func `the operator hears which voters have not answered, once`() throws {
        var server = PeerHarness(integrity: .empty)
        let question = try #require(server.effects.question(to: 2))
        server.hear(.looking, answering: question, from: 2)
        #expect(!server.pass(4_999).contains(.awaitsEmptyVoters([3])))
        #expect(server.pass(1).contains(.awaitsEmptyVoters([3])))
        #expect(!server.pass(60_000).contains(.awaitsEmptyVoters([3])))
    }

    @Test func `a single empty server leads at once`() {
        let server = PeerHarness(of: [1], integrity: .empty)
        #expect(server.status.role == .leading)
        #expect(server.status.phase == .broadcast)
    }

    @Test func `an emptied server does not lead, though its followers still believe in it`() {
        for integrity in [LogIntegrity.empty, .mayHaveLost(bound: nil)] {
            var server = PeerHarness(id: 3, integrity: integrity)
            server.hear(.following, for: 3, epoch: 1, round: 1, from: 1)
            server.hear(.following, for: 3, epoch: 1, round: 1, from: 2)
            #expect(server.status.role == .looking)
        }
    }

    @Test func `it joins an established leader, is not counted and asks for the whole state`() {
        var server = PeerHarness(integrity: .mayHaveLost(bound: nil))
        let effects = server.discover(epoch: 5)
        let answer = QuorumPacket(.ackEpoch, zxid: .belowUntrusted, data: Self.uncounted)
        #expect(effects.contains(.sendToLeader(answer)))
    }

    @Test func `it counts again once that state is durable`() {
        var server = PeerHarness(integrity: .mayHaveLost(bound: nil))
        server.discover(epoch: 5)
        server.receiveSnapshot(at: zxid(4, 7))
        #expect(server.receive(.newLeader, zxid(5, 0)).toLeader.isEmpty)
        #expect(server.peer.state.integrity == .mayHaveLost(bound: nil))
        let effects = server.installSnapshot()
        let acknowledgement = QuorumPacket(.ack, zxid: zxid(5, 0))
        #expect(effects.has(.saveCurrentEpoch(5), before: .trustLog))
        #expect(effects.has(.trustLog, before: .sendToLeader(acknowledgement)))
        #expect(server.peer.state.integrity == .trusted)
    }

    @Test func `it accepts no DIFF`() {
        var server = PeerHarness(integrity: .mayHaveLost(bound: nil))
        server.discover(epoch: 5)
        #expect(server.receive(.diff, zxid(4, 7)).endsRole)
    }

    @Test func `no outsider can use up the epochs by claiming a high one`() {
        for claimed in [Epoch(Int32.max) - 1, 1_000_000] {
            var leader = PeerHarness(id: 3, accepted: 1, current: 1)
            leader.winElection()
            leader.introduce(2, accepted: claimed)
            #expect(leader.effects.to(1) == ["close"])
            #expect(leader.peer.state.highestPromiseHeard == 0)
        }
    }

    @Test func `a leader sends it the whole state and does not count its promise`() {
        var leader = PeerHarness(id: 3, of: [1, 2, 3], accepted: 1, current: 1)
        leader.winElection()
        let connection = leader.introduce(1, accepted: 0)
        leader.promise(current: -1, last: .untrusted, on: connection)
        #expect(leader.status.phase == .discovery)
        let other = leader.introduce(2, accepted: 1)
        let effects = leader.promise(current: 1, last: .zero, on: other)
        #expect(effects.to(connection).first == "SNAP")
    }
}

extension Vote {
    /// For server 3.
    fileprivate static func of(_ epoch: Epoch, _ last: Zxid) -> Vote {
        Vote(leader: 3, zxid: last, peerEpoch: epoch)
    }
}

/// Servers that have lost something and know how far it reached (docs/internals/zab.md,
/// "Integrity").
@Suite struct HistoryEndTests {
    private static let uncounted = LogIntegrityTests.uncounted

    /// Of its five transactions two are left.
    static let damaged = PeerHarness(
        log: log(1, 1...2), accepted: 1, current: 1,
        integrity: .mayHaveLost(bound: LogEnd(epoch: 1, zxid: zxid(1, 5))))

    @Test func `it never proposes itself, though others may still vote for it`() {
        var server = Self.damaged
        #expect(server.effects.notifications(to: 2).map(\.zxid) == [.untrusted])
        for voter in PeerID(2)...3 {
            server.hear(.looking, for: 1, at: zxid(1, 5), epoch: 1, from: voter)
        }
        #expect(server.effects.notifications(to: 2) == [])
        server.pass(10_000)
        #expect(server.status.role == .looking)
    }

    @Test(arguments: [Vote.of(1, zxid(1, 4)), .of(0, zxid(1, 9)), .of(1, .untrusted)])
    func `it supports nobody who is behind its former end, in no round`(vote: Vote) {
        var server = Self.damaged
        for round in [Int64(1), 7] {
            for voter in PeerID(2)...3 {
                let effects = server.hear(
                    .looking, for: 3, at: vote.zxid, epoch: vote.peerEpoch, round: round,
                    from: voter)
                #expect(effects.notifications(to: 2).allSatisfy { $0.zxid == .untrusted })
            }
        }
        server.pass(10_000)
        #expect(server.status.role == .looking)
    }

    @Test(arguments: [Vote.of(1, zxid(1, 5)), .of(1, zxid(1, 6)), .of(2, zxid(1, 4))])
    func `it supports a candidate at or above its former end, and its vote counts`(
        vote: Vote
    ) {
        var server = Self.damaged
        let effects = server.hear(
            .looking, for: 3, at: vote.zxid, epoch: vote.peerEpoch, from: 3)
        let support = effects.notifications(to: 3).first
        #expect(support?.leader == 3)
        #expect(support?.zxid == vote.zxid && support?.peerEpoch == vote.peerEpoch)
        server.pass(200)
        #expect(server.status.role == .following && server.status.leader == 3)
    }

    @Test func `it adopts the round of its candidate, because others ignore its own`() {
        var server = Self.damaged
        server.joinQuorum(of: 3)
        server.connect()
        server.disconnect()
        server.drain()
        #expect(server.peer.logicalClock == 51)
        let effects = server.hear(.looking, for: 3, at: zxid(1, 5), epoch: 1, round: 4, from: 3)
        #expect(effects.notifications(to: 3).first?.electionEpoch == 4)
        // A vote for somebody behind its former end does not turn it away again.
        server.hear(.looking, for: 2, at: zxid(1, 4), epoch: 1, round: 9, from: 2)
        server.pass(200)
        #expect(server.status.leader == 3)
    }

    @Test func `its promise names its former end, not what is left of its log`() {
        var server = Self.damaged
        let told = AckEpoch(currentEpoch: 1, ends: nil, needsSnapshot: true)
        let answer = QuorumPacket(.ackEpoch, zxid: zxid(1, 5), data: told.data)
        #expect(server.discover(epoch: 5).contains(.sendToLeader(answer)))
    }

    @Test func `a leader behind its former end does not get the promise`() {
        var leader = PeerHarness(id: 3, log: log(1, 1...4), accepted: 1, current: 1)
        leader.winElection()
        let connection = leader.introduce(1, accepted: 1)
        let effects = leader.promise(current: 1, last: zxid(1, 5), on: connection)
        #expect(effects.to(connection) == ["close"])
        #expect(leader.status.phase == .discovery)
    }

    @Test(arguments: [QuorumPacket.Kind.diff, .trunc])
    func `it refuses a DIFF or TRUNC, and asks the same leader for the whole state`(
        kind: QuorumPacket.Kind
    ) {
        var server = Self.damaged
        server.discover(epoch: 5)
        let effects = server.receive(kind, zxid(1, 5))
        #expect(effects == [.disconnectFromLeader])
        server.pass(25)
        server.connect()
        let answer = QuorumPacket(.ackEpoch, zxid: .belowUntrusted, data: Self.uncounted)
        #expect(
            server.receive(.leaderInfo, zxid(5, 0), data: [0, 1, 0, 0])
                .contains(.sendToLeader(answer)))
        server.receiveSnapshot(at: zxid(1, 5))
        #expect(server.receive(.newLeader, zxid(5, 0)).toLeader.isEmpty)
        #expect(server.peer.state.integrity != .trusted)
        let installed = server.installSnapshot()
        let acknowledgement = QuorumPacket(.ack, zxid: zxid(5, 0))
        #expect(installed.has(.trustLog, before: .sendToLeader(acknowledgement)))
        // With the new epoch and the old end of its history, it would support no candidate after a
        // crash.
        #expect(installed.has(.trustLog, before: .saveCurrentEpoch(5)))
        #expect(server.peer.state.integrity == .trusted)
    }

    @Test func `a leader that only knows DIFF is left`() {
        var server = Self.damaged
        server.discover(epoch: 5)
        server.receive(.diff, zxid(1, 5))
        server.pass(25)
        server.connect()
        server.receive(.leaderInfo, zxid(5, 0), data: [0, 1, 0, 0])
        #expect(server.receive(.diff, zxid(1, 5)).endsRole)
    }

    @Test func `after a restart between the two connections it is not counted twice`() {
        var server = PeerHarness(
            log: log(1, 1...2), accepted: 5, current: 1,
            integrity: .mayHaveLost(bound: LogEnd(epoch: 1, zxid: zxid(1, 5))))
        let answer = QuorumPacket(.ackEpoch, zxid: .belowUntrusted, data: Self.uncounted)
        #expect(server.discover(epoch: 5).contains(.sendToLeader(answer)))
    }

    @Test func `an observer's word counts for nothing, with or without a known former end`() {
        var server = PeerHarness(
            id: 4, log: log(1, 1...2), accepted: 1, current: 1,
            integrity: .mayHaveLost(bound: LogEnd(epoch: 1, zxid: zxid(1, 5))))
        let answer = QuorumPacket(.ackEpoch, zxid: .belowUntrusted, data: Self.uncounted)
        #expect(server.discover(epoch: 5).contains(.sendToLeader(answer)))
    }

    @Test func `of three, with one down and one damaged, the whole one leads and serves`() {
        var whole = PeerHarness(id: 3, log: log(1, 1...5), accepted: 1, current: 1)
        var server = Self.damaged
        // The election: each hears the other.
        server.hear(.looking, for: 3, at: zxid(1, 5), epoch: 1, from: 3)
        whole.hear(.looking, for: 1, at: .untrusted, epoch: -2, from: 1)
        whole.hear(.looking, for: 3, at: zxid(1, 5), epoch: 1, from: 1)
        server.pass(200)
        whole.pass(200)
        #expect(whole.status.role == .leading && server.status.leader == 3)
        // Its promise counts, and brings a DIFF that is of no use.
        let first = whole.introduce(1, accepted: 1)
        #expect(
            whole.promise(current: 1, last: zxid(1, 5), on: first).to(first).first == "DIFF 1|5")
        #expect(whole.status.phase == .synchronization)
        // Its second connection brings the whole state, and its acknowledgement the quorum.
        let second = whole.introduce(1, accepted: 2)
        #expect(whole.promise(current: -1, last: .untrusted, on: second).to(second) == ["SNAP"])
        #expect(whole.ready(second).to(second).last == "NEWLEADER 2|0")
        whole.acknowledge(zxid(2, 0), on: second)
        #expect(whole.status.isSynchronized)
        whole.propose()
        whole.sync()
        #expect(whole.acknowledge(zxid(2, 1), on: second).delivered == [zxid(2, 1)])
    }

    // MARK: Doubt

    @Test func `a leader that doubts its state hands over, and is no candidate`() {
        var leader = PeerHarness()
        leader.winElection()
        #expect(leader.peer.status.role == .leading)
        leader.step(.distrust(reason: "outvoted"))
        #expect(leader.effects.contains(.saveLoss(through: .zero)))
        leader.drain()
        let votes = leader.effects.compactMap { effect in
            if case .network(.notify(let notification, _)) = effect {
                notification.zxid
            } else {
                nil
            }
        }
        #expect(!votes.isEmpty && votes.allSatisfy { $0 == .untrusted })
        #expect(
            leader.peer.state.integrity == .mayHaveLost(bound: LogEnd(epoch: 0, zxid: .zero)))
    }

    @Test
    func `an established leader that doubts its state needs nobody who has its last proposals`() {
        var leader = PeerHarness()
        let connections = leader.lead(with: [2, 3])
        leader.propose()
        leader.sync()
        leader.acknowledge(zxid(1, 1), on: connections[0])
        // It is on no other disk, and was never acknowledged.
        leader.propose()
        leader.sync()
        leader.step(.distrust(reason: "outvoted"))
        #expect(leader.effects.contains(.saveLoss(through: zxid(1, 1))))
        #expect(
            leader.peer.state.integrity
                == .mayHaveLost(bound: LogEnd(epoch: 1, zxid: zxid(1, 1))))
    }

    @Test func `doubt is noted once, and alone it helps nobody`() {
        var single = PeerHarness(of: [1])
        single.step(.distrust(reason: "rotten"))
        #expect(single.effects.isEmpty)
        #expect(single.peer.status.role == .leading)
        var follower = PeerHarness()
        follower.joinQuorum(of: 3)
        follower.step(.distrust(reason: "outvoted"))
        follower.drain()
        follower.step(.distrust(reason: "outvoted"))
        #expect(follower.effects.isEmpty)
    }
}
