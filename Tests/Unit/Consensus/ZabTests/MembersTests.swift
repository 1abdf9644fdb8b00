import Basics
import Jute
import Testing

@testable import Zab

private func members(_ voters: [PeerID], version: Zxid = .zero) throws -> Membership {
    try Membership(
        servers: voters.map { Server(id: $0, host: "h\($0)", quorumPort: 1, electionPort: 2) },
        version: version)
}

private func change(to members: Membership) -> Proposal {
    let txn = Txn.reconfig(path: SystemPath.config, data: members.text, version: -1)
    let header = TxnHeader(session: .none, cxid: 1, zxid: members.version, time: 0, type: txn.type)
    return Proposal(
        zxid: members.version, payload: TxnRecord(header: header, txn: txn, digest: nil).payload)
}

/// What the simulation cannot show, because it has no ZooKeeper servers and no malformed texts.
@Suite struct `Members that change` {
    private var server: PeerHarness

    init() throws { server = PeerHarness(members: try members([1, 2, 3])) }

    private var known: MembershipState? { server.peer.state.memberships }

    @Test mutating func `members in NEWLEADER are saved before the ACK, and count at once`() throws
    {
        let new = try members([1, 3, 4], version: zxid(1, 9))
        server.discover(epoch: 2)
        server.receive(.diff, .zero)
        let effects = server.receive(.newLeader, zxid(2, 0), data: new.text)
        #expect(
            effects.has(
                .saveMembers(committed: try members([1, 2, 3]), announced: new),
                before: .sendToLeader(QuorumPacket(.ack, zxid: zxid(2, 0)))))
        #expect(!server.peer.state.ensemble.quorum.isQuorum([1, 2]))
        server.receive(.upToDate, .untrusted)
        #expect(known?.committed == new)
    }

    @Test(arguments: [
        (PeerID(1), Zxid.zero, Int64(1), PeerID(2)), (4, zxid(1, 1), 1, 4), (1, zxid(1, 2), 1, 1),
        (3, zxid(1, 1), 1, 3), (3, zxid(1, 1), 0, 2),
    ])
    func `a new voter is not elected if a ZooKeeper server does not know it`(
        voteOfZooKeeper: PeerID, itsEnd: Zxid, round: Int64, winner: PeerID
    ) throws {
        let end = zxid(1, 1)
        var server = PeerHarness(
            id: 2, log: [change(to: try members([1, 2, 3, 4], version: end))], accepted: 1,
            current: 1, members: try members([1, 2, 3]))
        let candidateStatus = Notification.CandidateStatus(
            epoch: 1, zxid: end, canLead: true, reachable: [2, 4])
        // After a second, the server prefers a candidate that a quorum can follow.
        server.pass(2_000)
        server.hear(.looking, for: voteOfZooKeeper, at: itsEnd, epoch: 1, round: round, from: 1)
        var votes = server.effects.notifications(to: 1)
        for _ in 1...4 where server.status.role == .looking {
            server.hear(
                .looking, for: 4, at: end, epoch: 1, from: 4, candidateStatus: candidateStatus)
            votes += server.effects.notifications(to: 1)
            votes += server.pass(500).notifications(to: 1)
        }
        #expect(votes.last?.leader == winner)
    }

    @Test mutating func `a guest that is ahead is not elected beside a ZooKeeper server`() throws {
        let end = zxid(1, 1)
        var guest = Notification(
            state: .looking, leader: 4, zxid: end, electionEpoch: 9, peerEpoch: 1,
            config: try members([1, 2, 3]).text,
            candidateStatus: .init(epoch: 1, zxid: end, canLead: true, reachable: [1, 4]))
        guest.proposedConfig = try members([1, 2, 3, 4], version: end).text
        // A server without data believes an unlisted one only under a common name.
        guest.clusterName = Array("own".utf8)
        server = PeerHarness(members: try members([1, 2, 3]), clusterName: "own")
        var votes: [Notification] = []
        for _ in 1...6 where server.status.role == .looking {
            votes += server.step(.notification(guest, from: 4)).notifications(to: 2)
            votes += server.hear(.looking, for: 2, round: 9, from: 2).notifications(to: 2)
            votes += server.pass(500).notifications(to: 2)
        }
        #expect(votes.contains { $0.leader == 4 } && server.status.leader == 2)
    }

    /// Servers 4 and 3 acknowledge first, and complete both quorums.
    @Test(arguments: [([], 4), ([4], 3), ([3, 4], 2), ([2, 3, 4], 4)] as [(Set<PeerID>, PeerID)])
    func `a removed leader prefers a fit successor`(unfit: Set<PeerID>, successor: PeerID) throws {
        var server = PeerHarness(members: try members([1, 2, 3, 4]))
        let connections = server.lead(with: [2, 3, 4])
        server.step(.unfitVoters(unfit))
        let last = zxid(server.peer.state.currentEpoch, 1)
        server.step(.propose(change(to: try members([2, 3, 4], version: last))))
        server.sync()
        for index in [2, 1, 0] { server.acknowledge(last, on: connections[index]) }
        #expect(server.peer.withReadOnlyLeader { $0.handover?.successor } == successor)
    }

    @Test mutating func `a ZooKeeper leader that is no longer a voter is left`() throws {
        server.discover(epoch: 2)
        server.receive(.diff, .zero)
        server.receive(.newLeader, zxid(2, 0), data: try members([1, 2], version: zxid(1, 9)).text)
        #expect(server.receive(.upToDate, .untrusted).endsRole)
    }

    @Test func `a server lets others lead while it cannot reach a quorum of its new members`()
        throws
    {
        var server = PeerHarness(
            id: 3, log: [change(to: try members([3, 4, 5], version: zxid(1, 1)))], accepted: 1,
            current: 1, members: try members([1, 2, 3]))
        server.hear(.looking, for: 1, from: 1)
        #expect(server.pass(2_000).notifications(to: 1).last?.candidateStatus?.canLead == false)
        // A voter without data does not help.
        server.hear(.looking, asking: 1, from: 4)
        #expect(server.pass(4_000).notifications(to: 2).last?.candidateStatus?.canLead == false)
        server.hear(.looking, for: 4, from: 4)
        // The ZooKeeper servers still count when they have been silent for long.
        #expect(server.pass(20_000).notifications(to: 2).last?.candidateStatus?.canLead == true)
    }

    @Test(arguments: [(0, 1), (1, 0), (1, 2)])
    func `a server lets others lead while some voters know its weight as 0`(
        before: Int64, after: Int64
    ) throws {
        let servers = try members([1, 2, 3]).servers
        let groups: [Int64: [PeerID]] = [1: [1, 2, 3]]
        let old = try Membership(servers: servers, groups: groups, weights: [3: before])
        let new = try Membership(
            servers: servers, groups: groups, weights: [3: after], version: zxid(1, 1))
        let server = PeerHarness(
            id: 3, log: [change(to: new)], accepted: 1, current: 1, members: old)
        #expect(server.peer.state.candidateStatus?.canLead == (before * after > 0))
    }

    @Test func `an observer answers a ZooKeeper server only once a tick`() throws {
        var observer = PeerHarness(id: 4, members: try members([1, 2, 3]))
        observer.hear(.looking, for: 3, from: 3)
        observer.hear(.looking, for: 3, from: 1)
        observer.pass(200)
        let answers = (1...3).map { _ in
            observer.hear(.looking, for: 2, from: 2).notifications(to: 2).count
        }
        #expect(answers == [1, 0, 0])
    }

    @Test mutating func `a new member may have the number of one with foreign data`() throws {
        server.step { peer, _ in peer.setEnsembleName(7) }
        server.hear(.looking, for: 3, from: 3, 8)
        #expect(server.peer.state.strangers == [3: 8])
        let remaining = try members([1, 2], version: zxid(1, 1))
        server.step { peer, _ in peer.recordMembership(committed: remaining) }
        server.hear(.looking, for: 3, from: 3, 8)
        #expect(server.peer.state.strangers == [3: 8])
        server.hear(.looking, for: 3, from: 3)
        #expect(server.peer.state.strangers.isEmpty)
    }

    @Test mutating func `UPTODATE does not commit what a ZooKeeper leader has only proposed`()
        throws
    {
        let new = try members([1, 3, 4], version: zxid(1, 1))
        server.discover(epoch: 1)
        server.receive(.diff, .zero)
        server.receive(change(to: new))
        server.receive(.newLeader, zxid(1, 0), data: new.text)
        server.sync()
        server.receive(.upToDate, .untrusted)
        #expect(known?.committed.version == .zero)
        #expect(known?.logged == new)
    }

    @Test mutating func `a change behind a SNAP is committed only with UPTODATE`() throws {
        let new = try members([4], version: zxid(1, 8))
        server.discover(epoch: 2)
        server.takeSnapshot(at: zxid(1, 7))
        server.receive(change(to: new))
        server.receive(.commit, zxid(1, 8))
        server.receive(.newLeader, zxid(2, 0))
        #expect(server.sync().delivered == [zxid(1, 8)])
        // Otherwise this server would tell server 4 that it can lead alone, without the history.
        #expect(known?.committed.version == .zero)
        server.receive(.upToDate, .untrusted)
        #expect(known?.committed == new)
    }

    @Test
    mutating func `members in a ZooKeeper leader's state count, but only beside the old ones`()
        throws
    {
        let new = try members([4], version: zxid(1, 7))
        server.discover(epoch: 2)
        server.step { peer, _ in peer.recordMembership(announced: new) }
        server.takeSnapshot(at: zxid(1, 7))
        #expect(!server.peer.state.ensemble.quorum.isQuorum([4]))
        #expect(!server.peer.state.ensemble.quorum.isQuorum([1, 2]))
        server.receive(.newLeader, zxid(2, 0), data: new.text)
        server.receive(.upToDate, .untrusted)
        #expect(known?.committed == new)
    }

    @Test mutating func `a designated leader leads without an election`() throws {
        server.follow(epoch: 1)
        server.receive(change(to: try members([1, 2], version: zxid(1, 1))))
        server.receive(.commitAndActivate, zxid(1, 1), data: [0, 0, 0, 0, 0, 0, 0, 1])
        #expect(server.drain().contains(.listen))
        #expect(known?.committed.voters == [1, 2])
    }

    @Test mutating func `members that cannot be read are not logged`() throws {
        var proposal = change(to: try members([1, 2], version: zxid(1, 1)))
        let colon = try #require(proposal.payload.lastIndex(of: UInt8(ascii: ":")))
        proposal.payload[colon] = UInt8(ascii: "|")
        server.follow(epoch: 1)
        let effects = server.receive(proposal)
        #expect(effects.endsRole && effects.appended.isEmpty)
    }

    @Test(arguments: [
        (2 as PeerID, 8 as EnsembleID?, false), (9, nil, false), (9, 7, true), (2, nil, true),
    ])
    mutating func `only this ensemble can tell new members`(
        sender: PeerID, name: EnsembleID?, isBelieved: Bool
    ) throws {
        let new = try members([2, 9], version: zxid(1, 5))
        server.step { peer, _ in peer.setEnsembleName(7) }
        let vote = Notification(
            state: .looking, leader: sender, zxid: zxid(1, 5), electionEpoch: 1, peerEpoch: 1,
            config: new.text, ensemble: name)
        server.step(.notification(vote, from: sender))
        #expect((known?.committed == new) == isBelieved)
    }

    @Test func `a server without data does not spread the members that it has saved`() throws {
        let saved = try members([1, 2, 3], version: zxid(7, 1))
        let empty = PeerHarness(integrity: .empty, members: saved)
        let told = try #require(empty.effects.notifications(to: 2).last)
        #expect(Membership(ifValid: told.config)?.version == .zero)
    }

    @Test mutating func `restored data are held if a leader that they do not know still runs`()
        throws
    {
        let restored = zxid(1 << 20, 0)
        server = PeerHarness(
            floor: restored, accepted: restored.epoch, current: restored.epoch,
            members: try members([1, 2, 3], version: restored))
        #expect(
            Membership(ifValid: server.effects.notifications(to: 2).last?.config)?.version == .zero)
        server.step { peer, _ in peer.setEnsembleName(8, replacing: [7], restoredAt: restored) }
        server.hear(.leading, for: 4, epoch: 2, from: 4, 7)
        #expect(server.status.hold == .otherEnsemble(7))
    }

    @Test mutating func `a leader calls an absent member until it has the present members`() throws
    {
        let changed = try members([1, 2, 3], version: zxid(1, 1))
        server = PeerHarness(log: [proposal(1, 1)], accepted: 1, current: 1, members: changed)
        _ = server.lead(with: [2])
        #expect(!server.pass(2_000).notifications(to: 3).isEmpty)
        let vote = Notification(
            state: .looking, leader: 3, zxid: .zero, electionEpoch: 1, peerEpoch: 1,
            config: changed.text)
        server.step(.notification(vote, from: 3))
        #expect(server.pass(4_000).notifications(to: 3).isEmpty)
    }

    @Test mutating func `a refused server pauses, and tells no version of a restore`() throws {
        server = PeerHarness(members: try members([1, 2, 3], version: zxid(1 << 20, 0)))
        for isFirst in [true, false] {
            server.joinQuorum(of: 3)
            let sent = server.connect().compactMap { effect -> [UInt8]? in
                if case .network(.sendToLeader(let packet)) = effect { packet.data } else { nil }
            }
            #expect(try LearnerInfo(data: sent.first).configVersion == 0)
            #expect(server.disconnect().endsRole == isFirst)
            server.drain()
        }
        #expect(server.pass(500).endsRole)
    }

    @Test(arguments: [("::1", "0:0:0:0:0:0:0:1"), ("FE80::02", "fe80:0:0:0:0:0:0:2"), ("A", "a")])
    func `a host has several spellings`(one: String, other: String) {
        #expect(HostPort.canonical(one) == HostPort.canonical(other))
        #expect(HostPort.canonical(one) != HostPort.canonical("1::"))
    }

    @Test func `a text is read as ZooKeeper writes it`() throws {
        let text =
            "server.2=b:1:2:observer;0.0.0.0:3\nserver.1=a:1:2:participant\nversion=100000002"
        let read = try Membership(parsing: Array(text.utf8))
        #expect((read.voters, read.version) == ([1], zxid(1, 2)))
        #expect(try Membership(parsing: read.text) == read)
    }

    @Test(arguments: [
        "", "version=1", "server.1=a:1:2\nversion=-1", "server.1=a:1:2\nversion=10000000000000000",
        "server.255=a:1:2", "server.1=a:1:2:observer", "server.1=a:1:2,server.2=a:2:3",
        "server.1=a:1:2,weight.1=1", "server.1=a:1:2,group.1=1:1", "server.1=a:1:2,dataDir=/", "=",
        "server.1=a:1:2,group.1=1,weight.1=9223372036854775807",
    ])
    func `a wrong text is refused`(text: String) {
        #expect(throws: MembershipError.self) { try Membership(parsing: Array(text.utf8)) }
    }
}
