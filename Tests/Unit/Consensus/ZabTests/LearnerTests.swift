import Jute
import Testing

@testable import Zab

/// A learner from the dial to the broadcast. The rules have the numbers of
/// docs/internals/zookeeper/quorum-protocol.md, "Rules for a learner".
@Suite struct LearnerTests {
    // MARK: Discovery (ZOOKEEPER-1282, -1291)

    @Test func `FOLLOWERINFO names the accepted epoch, OBSERVERINFO does it for an observer`() {
        var follower = PeerHarness(accepted: 4, current: 3)
        follower.joinQuorum(of: 3)
        #expect(follower.connect().toLeader == ["FOLLOWERINFO 4|0"])
        var observer = PeerHarness(id: 4, accepted: 4, current: 3)
        observer.joinQuorum(of: 3)
        #expect(observer.connect().toLeader == ["OBSERVERINFO 4|0"])
    }

    @Test
    func
        `a new epoch is promised on disk before ACKEPOCH tells current epoch and last zxid (ZOOKEEPER-1282)`()
    {
        var follower = PeerHarness(log: log(3, 1...7), accepted: 4, current: 3)
        let effects = follower.discover(epoch: 5)
        let told = AckEpoch(currentEpoch: 3, ends: follower.log.ends, needsSnapshot: false)
        let answer = QuorumPacket(.ackEpoch, zxid: zxid(3, 7), data: told.data)
        #expect(effects.has(.saveAcceptedEpoch(5), before: .sendToLeader(answer)))
    }

    @Test func `an epoch that was promised before is not promised twice`() {
        var follower = PeerHarness(log: log(3, 1...7), accepted: 5, current: 3)
        let effects = follower.discover(epoch: 5)
        let told = AckEpoch(currentEpoch: -1, ends: follower.log.ends, needsSnapshot: false)
        let answer = QuorumPacket(.ackEpoch, zxid: zxid(3, 7), data: told.data)
        #expect(effects.contains(.sendToLeader(answer)))
        #expect(!effects.contains(.saveAcceptedEpoch(5)))
    }

    @Test func `a leader of an older epoch than the promised one is left`() {
        var follower = PeerHarness(accepted: 6, current: 3)
        follower.joinQuorum(of: 3, epoch: 5)
        follower.connect()
        #expect(follower.receive(.leaderInfo, zxid(5, 0), data: LeaderInfo.data).endsRole)
    }

    @Test func `an observer does not ask a leader of an older epoch again at once`() {
        var observer = PeerHarness(id: 4, accepted: 6, current: 6)
        observer.joinQuorum(of: 3, epoch: 5)
        observer.connect()
        let effects = observer.receive(.leaderInfo, zxid(5, 0), data: LeaderInfo.data)
        #expect(effects.contains(.disconnectFromLeader) && !effects.endsRole)
    }

    @Test func `an observer refuses a leader that is older than its last transaction`() {
        var observer = PeerHarness(
            id: 4, log: log(2, 1...3), committed: zxid(2, 3), accepted: 2, current: 1)
        #expect(observer.discover(epoch: 1).contains(.disconnectFromLeader))
        #expect(observer.effects.toLeader.isEmpty)
    }

    @Test func `a ZooKeeper leader of an older epoch is not asked again at once`() {
        var follower = PeerHarness(accepted: 6, current: 3)
        #expect(follower.discover(epoch: 5).contains(.disconnectFromLeader))
        #expect(follower.effects.toLeader.isEmpty)
        #expect(!follower.pass(1_999).endsRole)
        #expect(follower.pass(1).endsRole)
    }

    @Test func `an observer's promise binds nobody, so it follows the older epoch after all`() {
        var observer = PeerHarness(id: 4, accepted: 6, current: 3)
        #expect(!observer.discover(epoch: 5).endsRole)
        observer.receive(.diff, .zero)
        #expect(observer.receive(.newLeader, zxid(5, 0)).contains(.saveCurrentEpoch(5)))
        #expect(observer.peer.state.acceptedEpoch == 6)
        var behind = PeerHarness(id: 4, accepted: 6, current: 6)
        #expect(behind.discover(epoch: 5).toLeader.isEmpty)
        #expect(behind.pass(2_000).endsRole)
    }

    // MARK: Reaching the leader

    @Test func `a leader that does not listen yet is tried again, but not for ever`() {
        var follower = PeerHarness()
        follower.joinQuorum(of: 3)
        #expect(follower.effects.contains(.connect(to: 3)))
        follower.disconnect()
        #expect(follower.pass(25).contains(.connect(to: 3)))
        follower.pass(follower.peer.state.timing.leaderConnectPeriod)
        #expect(follower.disconnect().endsRole)
    }

    @Test func `the time in which it saved an epoch is no silence of the leader`() {
        var follower = PeerHarness()
        follower.discover(epoch: 1)
        follower.step(.wasBusy(for: 12_000))
        #expect(!follower.pass(31_999).endsRole)
        #expect(follower.pass(1).endsRole)
    }

    @Test
    func `silence of the initLimit up to UPTODATE, of the syncLimit afterwards, ends it (rule 7)`()
    {
        var follower = PeerHarness()
        follower.discover(epoch: 1)
        follower.receive(.diff, .zero)
        follower.receive(.newLeader, zxid(1, 0))
        #expect(!follower.pass(19_999).endsRole)
        follower.receive(.upToDate, .untrusted)
        #expect(!follower.pass(9999).endsRole)
        follower.receive(.ping, .zero)
        #expect(!follower.pass(9999).endsRole)
        #expect(follower.pass(1).endsRole)
    }

    // MARK: The acknowledgement of NEWLEADER (rules 1 and 2)

    @Test
    func `NEWLEADER is acknowledged once all received is durable (ZOOKEEPER-4646, -3023, -3911)`() {
        var follower = PeerHarness()
        follower.discover(epoch: 2)
        follower.receive(.diff, zxid(1, 2))
        follower.receiveCommitted(log(1, 1...2))
        #expect(follower.receive(.newLeader, zxid(2, 0)).toLeader.isEmpty)
        #expect(follower.sync().toLeader == ["ACK 2|0"])
    }

    @Test
    func
        `the data come first, then currentEpoch, then the acknowledgement (ZOOKEEPER-4643, -4785)`()
    {
        var follower = PeerHarness()
        follower.discover(epoch: 2)
        follower.receive(.diff, zxid(1, 1))
        follower.receiveCommitted(log(1, 1...1))
        #expect(!follower.receive(.newLeader, zxid(2, 0)).contains(.saveCurrentEpoch(2)))
        let effects = follower.sync()
        let acknowledgement = QuorumPacket(.ack, zxid: zxid(2, 0))
        #expect(effects.has(.saveCurrentEpoch(2), before: .sendToLeader(acknowledgement)))
    }

    @Test func `no transaction is acknowledged before NEWLEADER (ZOOKEEPER-4685)`() {
        var follower = PeerHarness()
        follower.discover(epoch: 2)
        follower.receive(.diff, zxid(1, 1))
        for proposal in log(1, 1...1) + log(2, 1...2) { follower.receive(proposal) }
        #expect(follower.sync().toLeader.isEmpty)
        #expect(
            follower.receive(.newLeader, zxid(2, 0)).toLeader
                == ["ACK 2|0", "ACK 1|1", "ACK 2|1", "ACK 2|2"])
    }

    @Test func `what came committed needs no acknowledgement of its own`() {
        var follower = PeerHarness()
        follower.discover(epoch: 2)
        follower.receive(.diff, zxid(1, 2))
        follower.receiveCommitted(log(1, 1...2))
        follower.receive(.newLeader, zxid(2, 0))
        #expect(follower.sync().toLeader == ["ACK 2|0"])
        #expect(follower.receive(.upToDate, .untrusted).toLeader == ["ACK 2|0"])
    }

    @Test func `a new leader's COMMITs are served only at UPTODATE`() {
        var follower = PeerHarness(
            log: log(1, 1...2), committed: zxid(1, 1), accepted: 1, current: 1)
        follower.discover(epoch: 2)
        follower.receive(.diff, zxid(1, 3))
        follower.receiveCommitted(log(1, 3...3))
        follower.receive(.newLeader, zxid(2, 0))
        #expect(follower.sync().delivered.isEmpty)
        #expect(
            follower.receive(.upToDate, .untrusted).delivered == [zxid(1, 2), zxid(1, 3)])
        #expect(follower.status.phase == .broadcast)
    }

    @Test func `a commit after NEWLEADER of a proposal before it is kept (rule 3, ZOOKEEPER-4394)`()
    {
        var follower = PeerHarness()
        follower.discover(epoch: 2)
        follower.receive(.diff, .zero)
        follower.receive(proposal(2, 1))
        follower.receive(.newLeader, zxid(2, 0))
        follower.receive(.commit, zxid(2, 1))
        #expect(follower.sync().toLeader == ["ACK 2|0", "ACK 2|1"])
        #expect(follower.receive(.upToDate, .untrusted).delivered == [zxid(2, 1)])
    }

    @Test func `a transaction that was changed on its way is not logged`() {
        for checksum in [proposal(1, 1).checksum, nil] {
            var follower = PeerHarness()
            follower.follow(epoch: 1)
            let packet = QuorumPacket(
                .proposal, zxid: zxid(1, 1), data: [1, 2], checksum: checksum)
            let effects = follower.step(.fromLeader(packet))
            #expect(effects.endsRole && effects.appended.isEmpty)
        }
    }

    @Test func `a PING before UPTODATE and a packet of an unknown kind are ignored`() {
        var follower = PeerHarness()
        follower.discover(epoch: 2)
        follower.receive(.diff, .zero)
        follower.receive(.newLeader, zxid(2, 0))
        #expect(follower.receive(.ping, .zero).isEmpty)
        #expect(follower.receive(.init(rawValue: 77), .zero).isEmpty)
        follower.receive(.upToDate, .untrusted)
        #expect(follower.receive(.init(rawValue: 77), .zero).isEmpty)
    }

    @Test(arguments: [zxid(1, 0), zxid(3, 0), zxid(2, 1)])
    func `NEWLEADER of another epoch is refused`(zxid: Zxid) {
        var follower = PeerHarness()
        follower.discover(epoch: 2)
        follower.receive(.diff, .zero)
        #expect(follower.receive(.newLeader, zxid).endsRole)
    }

    // MARK: DIFF

    @Test func `a DIFF costs no snapshot (ZOOKEEPER-2678)`() {
        var follower = PeerHarness()
        follower.discover(epoch: 2)
        follower.receive(.diff, zxid(1, 1))
        follower.receiveCommitted(log(1, 1...1))
        let effects = follower.receive(.newLeader, zxid(2, 0)) + follower.sync()
        #expect(
            !effects.contains { if case .replica(.installSnapshot) = $0 { true } else { false } })
        #expect(follower.status.synchronizedBy == .diff)
    }

    @Test
    func
        `a gap in the stream is noticed, and the whole state asked for (rule 6, ZOOKEEPER-4925, -2418)`()
    {
        var follower = PeerHarness(log: log(1, 1...2), accepted: 1, current: 1)
        follower.discover(epoch: 2)
        follower.receive(.diff, zxid(1, 5))
        let effects = follower.receive(proposal(1, 4))
        #expect(effects.contains(.disconnectFromLeader))
        #expect(!effects.endsRole)
        #expect(follower.pass(25).contains(.connect(to: 3)))
        follower.connect()
        #expect(follower.receive(.leaderInfo, zxid(2, 0)).toLeader == ["ACKEPOCH -2"])
    }

    @Test func `a leader says in LEADERINFO whether it is one of Aviary's`() {
        let said: [([UInt8], Bool)] = [([0, 1, 0, 0], false), ([0, 1, 0, 0, 0, 0, 0, 1], true)]
        for (data, isAviarys) in said {
            var follower = PeerHarness(log: log(1, 1...2), accepted: 1, current: 1)
            follower.joinQuorum(of: 3, epoch: 2)
            follower.connect()
            follower.receive(.leaderInfo, zxid(2, 0), data: data)
            #expect(follower.status.isLedByAviary == isAviarys)
        }
    }

    @Test func `the first transaction of a later epoch leaves no gap (rule 6)`() {
        var follower = PeerHarness(log: log(1, 1...2), accepted: 1, current: 1)
        follower.discover(epoch: 3)
        follower.receive(.diff, zxid(2, 1))
        #expect(follower.receive(proposal(2, 1)).appended == [zxid(2, 1)])
    }

    @Test func `everything that is applied enters the window for later DIFFs (ZOOKEEPER-4925)`() {
        var follower = PeerHarness(log: log(1, 1...2), accepted: 1, current: 1)
        follower.discover(epoch: 2)
        follower.receive(.trunc, zxid(1, 1))
        follower.truncated()
        follower.receiveCommitted(log(1, 2...4))
        follower.receive(.newLeader, zxid(2, 0))
        follower.sync()
        follower.receive(.upToDate, .untrusted)
        follower.receiveCommitted(log(2, 1...1))
        #expect(
            follower.log.entries(after: .zero, through: zxid(2, 1)).map(\.zxid)
                == (log(1, 1...4) + log(2, 1...1)).map(\.zxid))
    }

    // MARK: TRUNC

    @Test func `a TRUNC cuts the log before anything else is taken (ZOOKEEPER-2832)`() {
        var follower = PeerHarness(log: log(1, 1...5), accepted: 1, current: 1)
        follower.discover(epoch: 2)
        #expect(follower.receive(.trunc, zxid(1, 3)).contains(.truncateLog(after: zxid(1, 3))))
        #expect(follower.receive(.newLeader, zxid(2, 0)).toLeader.isEmpty)
        #expect(follower.truncated().toLeader == ["ACK 2|0"])
        #expect(follower.log.lastLogged == zxid(1, 3))
    }

    @Test func `what follows a TRUNC goes into the log (rule 4)`() {
        var follower = PeerHarness(log: log(1, 1...5), accepted: 1, current: 1)
        follower.discover(epoch: 3)
        follower.receive(.trunc, zxid(1, 3))
        follower.receive(proposal(2, 1))
        follower.receive(.commit, zxid(2, 1))
        #expect(follower.truncated().appended == [zxid(2, 1)])
    }

    @Test
    func `a sync that was under way when the log was cut acknowledges nothing (Keeper 102629)`() {
        var follower = PeerHarness()
        follower.follow(epoch: 1)
        for proposal in log(1, 1...3) { follower.receive(proposal) }
        let generation = follower.peer.state.generation
        follower.disconnect()
        follower.drain()
        follower.discover(epoch: 2)
        follower.receive(.trunc, zxid(1, 1))
        follower.truncated()
        follower.receive(proposal(1, 2))
        follower.receive(.newLeader, zxid(2, 0))
        #expect(follower.sync(generation: generation).toLeader.isEmpty)
        #expect(follower.sync().toLeader == ["ACK 2|0", "ACK 1|2"])
    }

    @Test func `a TRUNC below what is committed here is answered by asking for the whole state`() {
        var follower = PeerHarness(
            log: log(1, 1...5), committed: zxid(1, 4), accepted: 1, current: 1)
        follower.discover(epoch: 2)
        let effects = follower.receive(.trunc, zxid(1, 3))
        #expect(effects.contains(.disconnectFromLeader))
        #expect(!effects.contains(.truncateLog(after: zxid(1, 3))))
        #expect(follower.log.lastLogged == zxid(1, 5))
    }

    @Test func `a TRUNC to a zxid that is not in the log is not believed`() {
        var follower = PeerHarness(log: log(1, 1...3) + log(3, 1...2), accepted: 3, current: 3)
        follower.discover(epoch: 4)
        let effects = follower.receive(.trunc, zxid(2, 1))
        #expect(effects.contains(.disconnectFromLeader))
        #expect(follower.log.lastLogged == zxid(3, 2))
    }

    @Test func `a log that cannot be cut is still whole, and the whole state is asked for at once`()
    {
        var follower = PeerHarness(log: log(1, 1...5), accepted: 1, current: 1)
        follower.discover(epoch: 2)
        follower.receive(.trunc, zxid(1, 3))
        let effects = follower.truncated(succeeded: false)
        #expect(effects.contains(.disconnectFromLeader))
        #expect(!effects.endsRole, "its promise counts only while it stays with this leader")
        #expect(follower.log.lastLogged == zxid(1, 5))
    }

    @Test
    func `a server whose snapshot was cut off with its log restarts before it sends anything`() {
        var follower = PeerHarness(log: log(1, 1...5), accepted: 1, current: 1)
        follower.discover(epoch: 2)
        follower.receive(.trunc, zxid(1, 3))
        let effects = follower.step(.truncated(.truncated(last: zxid(1, 3), reload: true)))
        guard case .disk(.restart)? = effects.first else {
            Issue.record("it continues with transactions that its disk no longer has: \(effects)")
            return
        }
    }

    @Test func `an unfinished TRUNC leaves memory and disk agreeing (rule 5, ZOOKEEPER-5094)`() {
        for (succeeded, last) in [(true, zxid(1, 3)), (false, zxid(1, 5))] {
            var follower = PeerHarness(log: log(1, 1...5), accepted: 1, current: 1)
            follower.discover(epoch: 2)
            follower.receive(.trunc, zxid(1, 3))
            follower.disconnect()
            follower.truncated(succeeded: succeeded)
            #expect(follower.drain().notifications(to: 2).map(\.zxid) == [last])
        }
    }

    // MARK: SNAP

    @Test func `a SNAP is made durable before it is acknowledged`() {
        var follower = PeerHarness()
        follower.discover(epoch: 2)
        let received = follower.receiveSnapshot(at: zxid(1, 7))
        #expect(
            received.contains(
                .installSnapshot(zxid(1, 7), EpochEnds(), losesTransactions: false)))
        #expect(follower.receive(.newLeader, zxid(2, 0)).toLeader.isEmpty)
        let installed = follower.installSnapshot()
        let acknowledgement = QuorumPacket(.ack, zxid: zxid(2, 0))
        #expect(installed.has(.saveCurrentEpoch(2), before: .sendToLeader(acknowledgement)))
    }

    @Test(arguments: [false, true], [false, true])
    func `a long catch-up is applied once an Aviary leader commits in its own epoch`(
        takesSnapshot: Bool, isLedByAviary: Bool
    ) {
        var follower = PeerHarness(
            log: log(1, 1...2), committed: zxid(1, 2), accepted: 1, current: 1)
        follower.joinQuorum(of: 3, epoch: 2)
        follower.connect()
        let info: [UInt8] = isLedByAviary ? [0, 1, 0, 0, 0, 0, 0, 1] : [0, 1, 0, 0]
        follower.receive(.leaderInfo, zxid(2, 0), data: info)
        if takesSnapshot {
            follower.takeSnapshot(at: zxid(1, 2))
        } else {
            follower.receive(.diff, zxid(2, 9))
        }
        var said: [Effect] = []
        for proposal in log(1, 3...3) + log(2, 1...1) {
            #expect(!said.contains(.serveSnapshot) && (takesSnapshot || said.delivered.isEmpty))
            said += follower.receive(proposal) + follower.receive(.commit, proposal.zxid)
            said += follower.sync()
        }
        #expect(follower.status.phase == .synchronization)
        #expect(said.contains(.serveSnapshot) == (takesSnapshot && isLedByAviary))
        #expect(said.delivered == (takesSnapshot || isLedByAviary ? [zxid(1, 3), zxid(2, 1)] : []))
    }

    @Test func `nothing of a new leader's SNAP is served before UPTODATE`() {
        var follower = PeerHarness()
        follower.discover(epoch: 2)
        follower.takeSnapshot(at: zxid(1, 7))
        follower.receiveCommitted(log(1, 8...9))
        var said = follower.sync()
        said += follower.receive(.newLeader, zxid(2, 0))
        #expect(!said.contains(.serveSnapshot))
        let served = follower.receive(.upToDate, .untrusted)
        #expect(served.first == .serveSnapshot)
    }

    @Test
    func `what is committed behind a SNAP goes into it once it is logged (ZOOKEEPER-3104)`() {
        var follower = PeerHarness()
        follower.discover(epoch: 2)
        follower.takeSnapshot(at: zxid(1, 7))
        #expect(follower.receive(proposal(1, 8)).appended == [zxid(1, 8)])
        #expect(follower.receive(.commit, zxid(1, 8)).delivered.isEmpty)
        #expect(follower.sync().delivered == [zxid(1, 8)])
    }

    @Test func `what the SNAP already holds is skipped`() {
        var follower = PeerHarness()
        follower.discover(epoch: 2)
        follower.takeSnapshot(at: zxid(1, 7))
        follower.receiveCommitted(log(1, 6...7))
        #expect(follower.effects.isEmpty)
        #expect(follower.receive(proposal(1, 8)).appended == [zxid(1, 8)])
    }

    @Test func `what comes while the SNAP is written waits for it`() {
        var follower = PeerHarness()
        follower.discover(epoch: 2)
        follower.receiveSnapshot(at: zxid(1, 7))
        follower.receive(proposal(2, 1))
        follower.receive(.newLeader, zxid(2, 0))
        let installed = follower.installSnapshot()
        #expect(installed.appended == [zxid(2, 1)])
        #expect(installed.toLeader.isEmpty)
        #expect(follower.sync().toLeader == ["ACK 2|0", "ACK 2|1"])
    }

    @Test func `an unfinished SNAP is thrown away (rule 5, ZOOKEEPER-3642)`() {
        var follower = PeerHarness(log: log(1, 1...2), accepted: 1, current: 1)
        follower.discover(epoch: 2)
        follower.receive(.snap, zxid(1, 7))
        #expect(follower.disconnect().contains(.discardSnapshot))
        #expect(follower.drain().notifications(to: 2).map(\.zxid) == [zxid(1, 2)])
    }

    @Test func `a follower waits a tick before it asks again for a state that it cannot read`() {
        var follower = PeerHarness(log: log(1, 1...2), accepted: 1, current: 1)
        follower.discover(epoch: 2)
        follower.receive(.snap, zxid(1, 7))
        let effects = follower.step(.snapshotFailed(reason: "unreadable"))
        #expect(effects.contains(.discardSnapshot) && effects.contains(.disconnectFromLeader))
        #expect(!effects.endsRole && !follower.pass(Timing().tickTime - 1).endsRole)
        #expect(follower.pass(1).endsRole)
    }

    @Test func `a follower that loses its leader after a SNAP saves its former end and restarts`() {
        for isInstalled in [false, true] {
            var follower = PeerHarness(log: log(1, 1...2), accepted: 1, current: 1)
            follower.discover(epoch: 2)
            let said = follower.receiveSnapshot(at: zxid(1, 7))
            #expect(
                said.has(
                    .saveLoss(through: zxid(1, 2)),
                    before: .installSnapshot(zxid(1, 7), EpochEnds(), losesTransactions: false)))
            if isInstalled { follower.installSnapshot() }
            let restarts = follower.disconnect().contains { effect in
                if case .disk(.restart) = effect { true } else { false }
            }
            #expect(restarts)
        }
    }

    @Test func `what an interrupted SNAP has brought is not counted as lost`() {
        var follower = PeerHarness(
            floor: zxid(1, 150), committed: zxid(1, 150), accepted: 2, current: 1,
            integrity: .mayHaveLost(bound: LogEnd(epoch: 1, zxid: zxid(1, 2))),
            maxLostTransactions: 0)
        follower.discover(epoch: 3)
        follower.receive(.snap, zxid(1, 5), data: epochEnds(zxid(1, 5)).snapshotData)
        follower.drain()
        #expect(follower.status.hold == nil)
    }

    @Test func `a follower is held if it would lose too many committed transactions`() {
        // The leader's history parts from this one behind transaction 3 of epoch 1.
        let theirs = epochEnds(zxid(1, 3), zxid(4, 9))
        func follower(maxLostTransactions: Int, committed: Zxid) -> PeerHarness {
            var follower = PeerHarness(
                log: log(1, 1...5) + log(2, 1...4), committed: committed, accepted: 2, current: 2,
                maxLostTransactions: maxLostTransactions)
            follower.discover(epoch: 5)
            follower.receive(.snap, zxid(4, 2), data: theirs.snapshotData)
            follower.drain()
            return follower
        }
        let lost = LostTransactions(
            common: zxid(1, 3), through: zxid(2, 1), count: 3, theirs: zxid(4, 9))
        #expect(
            follower(maxLostTransactions: 2, committed: zxid(2, 1)).status.hold == .wouldLose(lost))
        #expect(follower(maxLostTransactions: 3, committed: zxid(2, 1)).status.hold == nil)
        // Only what came before epoch 2 is known to be committed.
        #expect(follower(maxLostTransactions: 2, committed: .zero).status.hold == nil)
        #expect(follower(maxLostTransactions: 1, committed: .zero).status.hold != nil)
    }

    @Test(arguments: [true, false])
    func `a ZooKeeper leader gets time to apply its commits, if it has them`(hasThem: Bool) {
        var follower = PeerHarness(
            log: log(1, 1...9), committed: zxid(1, 9), accepted: 1, current: 1,
            maxLostTransactions: 0)
        follower.discover(epoch: 1)
        #expect(follower.receive(.trunc, zxid(1, 2)).isEmpty)
        follower.receiveCommitted(log(1, 3...(hasThem ? 9 : 8)))
        if !hasThem { follower.receive(.newLeader, zxid(1, 0)) }
        #expect(follower.effects == [.disconnectFromLeader])
        #expect(follower.pass(1_000).contains(.connect(to: 3)))
        follower.connect()
        let answer = follower.receive(.leaderInfo, zxid(1, 0), data: [0, 1, 0, 0])
        #expect((answer.toLeader == ["ACKEPOCH 1|9"]) == hasThem)
        follower.receive(hasThem ? .diff : .snap, zxid(1, hasThem ? 9 : 8))
        follower.drain()
        #expect((follower.status.hold == nil) == hasThem)
    }

    @Test func `what a ZooKeeper leader cuts from its own epoch may still be committed`() {
        var follower = PeerHarness(
            log: log(1, 1...3), committed: zxid(1, 2), accepted: 1, current: 1)
        follower.discover(epoch: 1)
        for _ in 1...10 {
            #expect(follower.receive(.trunc, zxid(1, 2)) == [.disconnectFromLeader])
            follower.pass(1_000)
            follower.connect()
            follower.receive(.leaderInfo, zxid(1, 0), data: [0, 1, 0, 0])
        }
        let effects = follower.receive(.trunc, zxid(1, 2))
        #expect(
            effects.has(.saveLoss(through: zxid(1, 3)), before: .truncateLog(after: zxid(1, 2))))
        #expect(follower.peer.state.bound == LogEnd(epoch: 1, zxid: zxid(1, 3)))
    }

    @Test func `being behind is no loss, however far`() {
        var follower = PeerHarness(
            log: log(1, 1...200), committed: zxid(1, 200), accepted: 1, current: 1,
            maxLostTransactions: 0)
        follower.discover(epoch: 9)
        let ends = epochEnds(zxid(1, 900), zxid(8, 5))
        #expect(
            follower.receive(.snap, zxid(8, 5), data: ends.snapshotData)
                .contains(.beginSnapshot(zxid(8, 5), isExact: true, digest: nil)))
    }

    @Test func `an observer takes what comes between SNAP and UPTODATE (ZOOKEEPER-1551)`() {
        var observer = PeerHarness(id: 4)
        observer.discover(epoch: 2)
        observer.takeSnapshot(at: zxid(1, 7))
        observer.receive(.newLeader, zxid(2, 0))
        observer.receive(.inform, zxid(2, 1), data: [1])
        observer.receive(.inform, zxid(2, 2), data: [2])
        #expect(observer.sync().delivered == [zxid(2, 1), zxid(2, 2)])
        #expect(observer.receive(.upToDate, .untrusted).contains(.serveSnapshot))
    }
}
