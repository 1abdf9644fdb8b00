import Basics
import JSON
import Jute
import Testing
import Zab

@testable import APITypes
@testable import Monitoring

@Suite struct ClusterTests {
    private func view(
        _ roles: [String], _ quorum: QuorumVerifier, zxid: Zxid = .zero
    ) -> ClusterView {
        let members = roles.enumerated().map { index, role in
            var member = ClusterMember(id: PeerID(index + 1), isVoter: role != "observer")
            member.role = role
            return member
        }
        return ClusterView(
            id: "x", epoch: 3, leader: members.first { $0.role == "leader" }?.id, zxid: zxid,
            members: members, quorum: quorum, alarms: [],
            recovery: NodeHealth(state: .healthy))
    }

    @Test(
        arguments: [
            (["leader"], 0), (["leader", "follower", "follower"], 1),
            (["leader", "follower", "down"], 0), (["looking", "looking", "down"], 0),
            (["leader", "follower", "follower", "follower", "follower"], 2),
            (["leader", "follower", "follower", "down", "follower"], 1),
        ] as [([String], Int)])
    func `how many voters more may fail`(roles: [String], tolerance: Int) {
        let voters = Set((1...roles.count).map(PeerID.init))
        #expect(view(roles, .majority(voters: voters)).failureTolerance == tolerance)
    }

    @Test func `observers do not count`() {
        let roles = ["leader", "follower", "follower", "observer", "observer"]
        #expect(view(roles, .majority(voters: [1, 2, 3])).failureTolerance == 1)
    }

    @Test func `with groups, the failure tolerance assumes the worst failures`() {
        // Group 1 hangs on one server that has all its weight.
        let quorum = QuorumVerifier.hierarchical(
            groups: [1: [1, 2, 3], 2: [4, 5, 6], 3: [7, 8, 9]],
            weights: [1: 5, 2: 1, 3: 1, 4: 1, 5: 1, 6: 1, 7: 1, 8: 1, 9: 1])
        let roles = ["leader"] + Array(repeating: "follower", count: 8)
        // Two servers of group 2 end it, one of group 1 that one.
        #expect(view(roles, quorum).failureTolerance == 2)
    }

    @Test func `the tag knows roles, and nothing that changes all the time`() {
        let quorum = QuorumVerifier.majority(voters: [1, 2, 3])
        let roles = ["leader", "follower", "follower"]
        let tag = view(roles, quorum).tag
        #expect(view(roles, quorum, zxid: Zxid(epoch: 3, counter: 9)).tag == tag)
        #expect(view(["leader", "follower", "down"], quorum).tag != tag)
    }

    /// The zxids of the leader and two followers, of which the asked one is at 20.
    @Test(
        arguments: [
            (2, [10, 20, 5], [3: 10], "20/0 20/0 10/0"), (2, [10, 20, 5], [3: 7], "20/0 20/0 7/3"),
            (2, [10, 20, 15], [3: 12], "20/0 20/0 15/0"),
            (2, [25, 20, 25], [2: 25], "25/0 20/5 25/0"),
            (1, [20, 10, 10], [2: 22, 3: 12], "20/0 20/0 12/8"),
        ] as [(PeerID, [UInt32], [PeerID: UInt32], String)])
    func `no member is shown behind what it is known to have`(
        own: PeerID, reported: [UInt32], acknowledged: [PeerID: UInt32], wanted: String
    ) throws {
        func zxid(_ counter: UInt32) -> Zxid { Zxid(epoch: 3, counter: counter) }
        var view = view(
            ["leader", "follower", "follower"], .majority(voters: [1, 2, 3]), zxid: zxid(20))
        for index in 0..<3 { view.members[index].zxid = zxid(reported[index]) }
        view.catchUp(with: own, acknowledged: acknowledged.mapValues(zxid))
        let lags = try JSONParser.parse(view.json)["members"]?.array?.map { $0["lag"]?.integer }
        let shown = zip(view.members, lags ?? []).map { "\($0.zxid?.counter ?? 0)/\($1 ?? -1)" }
        #expect(shown.joined(separator: " ") == wanted)
    }

    private static let told = """
        {"id":2,"role":"follower","phase":"broadcast","zxid":"0000000300000007",\
        "synchronized":true,"version":"1","alarms":[]}
        """

    @Test(arguments: [(.seconds(1), "follower"), (.seconds(60), "down")] as [(Duration, String)])
    func `a member is what it says as long as it says so`(age: Duration, role: String) throws {
        let told = try #require(PeerReport(Array(Self.told.utf8), of: 2))
        var member = ClusterMember(id: 2, isVoter: true)
        member.fill(from: told, age: age, maxSilence: .seconds(4))
        #expect(member.role == role)
        #expect(member.lastContactMs == age.milliseconds)
        #expect(member.version == "1")
    }

    @Test func `only a leader's report from an earlier epoch of this ensemble is outdated`() throws
    {
        var told = try #require(PeerReport(Array(Self.told.utf8), of: 2))
        told.epoch = 3
        told.ensemble = "ours"
        #expect(!told.isFromEarlierLeader(of: "ours", than: 4))
        told.role = "leader"
        #expect(told.isFromEarlierLeader(of: "ours", than: 4))
        #expect(!told.isFromEarlierLeader(of: "ours", than: 3))
        #expect(!told.isFromEarlierLeader(of: "another", than: 4))
    }

    @Test(arguments: PeerFailure.allCases)
    func `a member that has failed is down, whatever it said last`(failure: PeerFailure) throws {
        let told = try #require(PeerReport(Array(Self.told.utf8), of: 2))
        var member = ClusterMember(id: 2, isVoter: true)
        member.fill(from: told, age: .zero, maxSilence: .seconds(4))
        let now = ContinuousClock.now
        member.fill(from: PeerHealth(failure: failure, heardAt: now - .seconds(3)), now: now)
        #expect(member.role == "down")
        #expect(!member.takesPart)
        #expect(member.lastContactMs == 3_000)
        #expect(member.version == "1")
    }

    @Test func `a report tells of third members, the disk and the clock, or of nothing`() throws {
        let body = """
            {"id":2,"role":"follower","phase":"broadcast","zxid":"0000000300000007",\
            "synchronized":true,"version":"1","alarms":["no-space"],"time":1700000000123,\
            "disk":{"totalBytes":100,"freeBytes":7},"peers":[{"id":1,"up":true,"failure":null,\
            "lastContactMs":12,"hears":[{"id":2,"lastContactMs":5},{"id":3}]},{"id":3,"up":false,"failure":"cut"},{"up":true},7]}
            """
        let told = try #require(PeerReport(Array(body.utf8), of: 2))
        #expect(told.alarms == ["no-space"])
        #expect(told.time == .milliseconds(1_700_000_000_123))
        #expect(told.disk == DiskSpace(totalBytes: 100, freeBytes: 7))
        #expect(
            told.peers == [
                1: .init(isUp: true, lastContact: .milliseconds(12), hears: [2: .milliseconds(5)]),
                3: .init(isUp: false, failure: "cut"),
            ])
        let older = try #require(PeerReport(Array(Self.told.utf8), of: 2))
        #expect(older.peers.isEmpty && older.time == nil && older.disk == nil)
    }

    @Test func `another server at the member's address is not the member`() {
        #expect(PeerReport(Array(Self.told.utf8), of: 3) == nil)
    }

    @Test func `lag is told within one epoch only`() {
        var member = ClusterMember(id: 2, isVoter: true)
        member.zxid = Zxid(epoch: 3, counter: 5)
        #expect(member.lag(behind: Zxid(epoch: 3, counter: 9)) == 4)
        #expect(member.lag(behind: Zxid(epoch: 3, counter: 2)) == 0)
        #expect(member.lag(behind: Zxid(epoch: 4, counter: 1)) == nil)
    }

    @Test(arguments: [
        "", "localhost", "localhost:", "localhost:0", "localhost:99999", "a/b:80", "u@h:80",
        "h:80/x", "h?:80",
    ])
    func `an announcement names a host and a port and nothing else`(http: String) {
        #expect(NodeAnnouncement(Array(#"{"http":"\#(http)"}"#.utf8)) == nil)
        #expect(NodeAnnouncement(Array(#"{"http":"[::1]:80"}"#.utf8))?.http == "[::1]:80")
    }
}
