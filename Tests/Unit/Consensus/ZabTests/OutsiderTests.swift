import Jute
import Testing

@testable import Zab

/// Members 1, 2, … on the given hosts.
private func members(_ hosts: String..., version: Zxid = .zero) throws -> Membership {
    let servers = zip(PeerID(1)..., hosts).map {
        Server(id: $0, host: $1, quorumPort: 1, electionPort: 2)
    }
    return try Membership(servers: servers, version: version)
}

private func vote(
    _ members: Membership, of ensemble: EnsembleID? = nil, cluster: String? = nil,
    replacing replaced: [EnsembleID] = [], from sender: PeerID = 3
) -> Input {
    var notification = Notification(
        state: .looking, leader: sender, zxid: .zero, electionEpoch: 1, peerEpoch: 0,
        config: members.text, ensemble: ensemble, replaced: replaced)
    notification.clusterName = cluster.map { Array($0.utf8) }
    return .notification(notification, from: sender)
}

@Suite struct `An address in two ensembles` {
    private let own: Membership
    /// The members of an ensemble that still lists the address of member 1.
    private let foreign: Membership

    init() throws {
        own = try members("a", "b", "c")
        foreign = try members("a", "x", "y", version: zxid(1, 5))
    }

    @Test(arguments: [EnsembleID?.none, 8])
    func `a server without a name keeps its members`(theirName: EnsembleID?) {
        var server = PeerHarness(integrity: .empty, members: own)
        #expect(server.step(vote(foreign, of: theirName)) == [.metOutsider(3)])
        #expect(server.peer.state.memberships?.committed == own)
    }

    @Test func `a server that dials the shared address keeps its members`() {
        var server = PeerHarness(id: 2, integrity: .empty, members: own)
        #expect(server.step(vote(foreign, of: 8, from: 1)) == [.metOutsider(1)])
    }

    @Test func `one other address is enough if only the shared address is equal`() throws {
        var server = PeerHarness(integrity: .empty, members: own)
        let two = try members("a", "x", version: zxid(1, 5))
        #expect(server.step(vote(two, of: 8, from: 2)) == [.metOutsider(2)])
    }

    @Test func `two equal addresses prove that the other members have moved`() throws {
        var server = PeerHarness(integrity: .empty, members: try members("a", "b", "c", "d", "e"))
        let moved = try members("a", "b", "x", "y", "z", version: zxid(1, 5))
        server.step(vote(moved, of: 8, from: 2))
        #expect(server.peer.state.memberships?.committed == moved)
    }

    /// The sender has another address than in the server's list, or is not in that list.
    @Test(arguments: [PeerID(3), 4], [nil, "own"])
    func `a server without data believes an unlisted one only under a common name`(
        sender: PeerID, name: String?
    ) throws {
        var server = PeerHarness(integrity: .empty, members: own, clusterName: name)
        let theirs = try members("a", "b", "x", "y", version: zxid(1, 5))
        server.step(vote(theirs, of: 8, cluster: name, from: sender))
        #expect(server.peer.state.memberships?.committed == (name == nil ? own : theirs))
    }

    @Test func `new quorum ports make no outsider`() throws {
        var server = PeerHarness(ensembleID: 7, members: own)
        var servers = own.servers
        for index in servers.indices.dropFirst() { servers[index].quorumPort = 9 }
        let changed = try Membership(servers: servers, version: zxid(1, 5))
        server.step(vote(changed))
        #expect(server.peer.state.memberships?.committed == changed)
    }

    @Test func `members with other data hold a server that writes their addresses differently`()
        throws
    {
        var server = PeerHarness(ensembleID: 7, members: own)
        let spelled = try members("a.example", "b.example", "c.example")
        for sender: PeerID in [2, 3] { server.step(vote(spelled, of: 8, from: sender)) }
        #expect(server.status.hold == .otherEnsemble(8))
    }

    @Test(arguments: [(EnsembleID?.some(7), String?.none), (nil, "one")])
    func `one equal name proves that most members have moved`(name: EnsembleID?, cluster: String?) {
        var server = PeerHarness(ensembleID: name, members: own, clusterName: "one")
        server.step(vote(foreign, of: 7, cluster: cluster))
        #expect(server.peer.state.memberships?.committed == foreign)
    }

    @Test func `another cluster name counts even if the addresses are equal`() {
        var server = PeerHarness(integrity: .empty, members: own, clusterName: "one")
        #expect(server.effects.notifications(to: 3).last?.clusterName == Array("one".utf8))
        #expect(server.step(vote(own, cluster: "two")) == [.metOutsider(3)])
    }

    @Test func `a copy of the disks with its own cluster name is an outsider`() {
        var server = PeerHarness(ensembleID: 7, members: own, clusterName: "one")
        #expect(server.step(vote(foreign, of: 7, cluster: "two")) == [.metOutsider(3)])
    }

    @Test func `a node with data of another cluster name adopts no members`() {
        var server = PeerHarness(hold: .otherName, members: own, clusterName: "one")
        server.step(vote(foreign, cluster: "one"))
        #expect(server.peer.state.memberships?.committed == own)
    }

    @Test func `a quorum of outsiders holds no server`() {
        var server = PeerHarness(ensembleID: 7, members: own)
        for sender: PeerID in [2, 3] {
            #expect(server.step(vote(foreign, of: 8, from: sender)) == [.metOutsider(sender)])
        }
        #expect(server.status.hold == nil)
    }

    @Test func `members with other data hold a server, even if they listen everywhere`() throws {
        var server = PeerHarness(ensembleID: 7, members: try members("0.0.0.0", "b", "c"))
        server.step(vote(try members("a", "0.0.0.0", "c"), of: 8, from: 2))
        server.step(vote(try members("a", "b", "0.0.0.0"), of: 8, from: 3))
        #expect(server.status.hold == .otherEnsemble(8))
    }

    @Test func `a restored ensemble on other machines holds a member of the replaced one`() {
        var server = PeerHarness(ensembleID: 7, members: own, clusterName: "one")
        server.step(vote(foreign, of: 8, cluster: "one", replacing: [7]))
        #expect(server.status.hold == .otherEnsemble(8))
    }

    @Test func `a restored copy with its own cluster name holds no server`() {
        var server = PeerHarness(ensembleID: 7, members: own, clusterName: "one")
        let copy = vote(foreign, of: 8, cluster: "two", replacing: [7])
        #expect(server.step(copy) == [.metOutsider(3)])
    }

    @Test(arguments: [
        (EnsembleID?.some(8), "one", true), (nil, "two", true), (7, "two", true), (7, nil, false),
        (nil, nil, false),
    ])
    func `a leader refuses a learner that has dialed an outdated address`(
        name: EnsembleID?, cluster: String?, isRefused: Bool
    ) throws {
        var leader = PeerHarness(id: 3, ensembleID: 7, clusterName: "one")
        for sender: PeerID in [1, 2] { leader.hear(.looking, for: 3, from: sender) }
        leader.pass(200)
        try #require(leader.status.role == .leading)
        var info = LearnerInfo(id: 1)
        (info.ensemble, info.clusterName) = (name, cluster.map { Array($0.utf8) })
        leader.step(.learnerConnected(1))
        let effects = leader.step(
            .fromLearner(QuorumPacket(.followerInfo, zxid: .zero, data: info.data), 1))
        #expect(
            effects.contains { if case .network(.close) = $0 { true } else { false } } == isRefused)
    }

    @Test func `an empty learner asks for the ensemble that its leader has named`() throws {
        var server = PeerHarness(integrity: .empty, clusterName: "one")
        server.hear(.following, for: 3, epoch: 1, from: 2, 7)
        server.hear(.leading, for: 3, epoch: 1, from: 3, 7)
        let infos = try server.step(.connectedToLeader).compactMap { effect -> LearnerInfo? in
            guard case .network(.sendToLeader(let packet)) = effect else { return nil }
            return try LearnerInfo(data: packet.data)
        }
        #expect(infos.map(\.ensemble) == [7] && infos.first?.clusterName == Array("one".utf8))
    }

    @Test func `a vote with older addresses counts`() throws {
        var server = PeerHarness(ensembleID: 7, members: foreign)
        #expect(!server.step(vote(own)).contains(.metOutsider(3)))
    }
}
