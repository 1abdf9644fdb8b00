import JSON
import Jute
import Testing

@testable import APITypes
@testable import Monitoring

@Suite struct AdviceTests {
    private func text(leader: PeerID? = 1, _ change: (inout ClusterMember) -> Void) -> String {
        FindingTests().view(leader: leader, change).advice.map { "\($0.problem) \($0.action)" }
            .joined(separator: "\n")
    }

    @Test(
        arguments: [
            ("election", [1], "cannot reach the leader, node 1", false),
            ("synchronization", [1], "cannot reach the leader, node 1", false),
            ("election", [2], "Check the firewalls", false),
            ("discovery", [], "Check the firewalls", false),
            ("synchronization", [], "A large state takes minutes", true),
        ] as [(String, Set<PeerID>, String, Bool)])
    func `only a transfer is worth waiting for`(
        phase: String, unheard: Set<PeerID>, cause: String, waits: Bool
    ) {
        let advice = text {
            $0.phase = phase
            $0.unheard = unheard
        }
        #expect(advice.contains(cause) && advice.contains("Wait") == waits)
    }

    @Test(arguments: [(600_000, true), (61_000, true), (60_000, false), (8_000, false)])
    func `a shorter retention is advised only above a minute`(retention: Int64, isAdvised: Bool) {
        var view = FindingTests().view(leader: 1) {
            $0.setUp?.clientNotices = [ClientNotice(.tooManyKeys, name: "busy")]
        }
        view.keyRetentionMs = retention
        #expect(view.notices.map { $0.action.contains("idempotency.retention") } == [isAdvised])
    }

    @Test func `nobody is told to wait for a leader that exists`() {
        func mute(_ member: inout ClusterMember) {
            member.role = "down"
            member.fill(from: PeerHealth(isUp: true), now: .now)
        }
        #expect(text(mute).contains("MTU") && !text(mute).contains("Wait"))
        #expect(text(leader: nil, mute).contains("when there is a leader"))
    }

    @Test(arguments: ["down", "follower"])
    func `a member that answers nothing is silent, whatever else is known`(role: String) {
        func freeze(_ member: inout ClusterMember) {
            (member.role, member.wasHeard) = (role, true)
            member.fill(from: PeerHealth(isUp: true), isOverdue: true, now: .now)
        }
        let member = FindingTests().view(freeze).members[2]
        #expect(member.role == "down" && !member.isUp && member.failure == .silent)
        #expect(text(freeze).contains("does not answer") && !text(freeze).contains("MTU"))
    }

    @Test(arguments: [(1, 0, true), (1, 1, true), (1, 2, false), (5, 0, false)])
    func `an election that has just begun is called that`(
        seconds: Int, failures: Int, isElecting: Bool
    ) {
        var view = FindingTests().view(leader: nil) { $0.role = "down" }
        view.leaderlessFor = .seconds(seconds)
        for index in (0..<3).suffix(failures) { view.members[index].failure = .gone }
        #expect(view.advice[0].problem.contains("just begun") == isElecting)
        #expect(view.advice.contains(where: \.isCritical) == !isElecting)
        if isElecting { #expect(view.advice.count == 1 + failures) }
    }

    @Test func `the condition is the verdict, and a change of it wakes a long poll`() throws {
        let views = [
            FindingTests().view { _ in },
            FindingTests().view { $0.setUp?.recordTreeUsage(usedPercent: 90, isFull: false) },
            FindingTests().view { $0.alarms = ["held"] },
            FindingTests().view { $0.isRemoved = true },
            FindingTests().view(leader: nil) { _ in },
        ]
        let conditions = try views.map { try JSONParser.parse($0.json)["condition"]?.text }
        #expect(conditions == ["ok", "ok", "attention", "attention", "down"])
        #expect(Set(views.map(\.tag.opaque)).count == views.count)
    }

    @Test func `a node's own pause is no silence of the others`() {
        let start = ContinuousClock.now
        var detector = FailureDetector(timeout: .seconds(10), now: start)
        let silences = [250, 500, 4_900, 5_150].map { milliseconds in
            let evidence = PeerEvidence(heardAt: start, isConnected: true)
            _ = detector.updateHealth(at: [2: evidence], now: start + .milliseconds(milliseconds))
            return detector.silence(of: 2)
        }
        #expect(silences == [250, 500, 0, 250].map { Duration.milliseconds($0) })
    }

    @Test func `a node without a leader says that others have one`() {
        let advice = text(leader: nil) { $0.phase = "broadcast" }
        #expect(advice.contains("Other members still follow") && !advice.contains("Start the"))
    }

    @Test func `a member that is far behind is named, and may not be counted on`() {
        let view = FindingTests().view {
            $0.isLeftBehind = true
            $0.lagMs = 22_500
            $0.alarms = ["slow-disk"]
        }
        #expect(view.advice.map(\.member) == [3, 3] && view.advice[1].problem.contains("22 s"))
        #expect(view.failureTolerance == 0)
        #expect(view.tag != FindingTests().view { $0.alarms = ["slow-disk"] }.tag)
    }

    @Test(
        arguments: [
            (true, "has a full tree", false), (false, "no room on its disk,", true),
        ])
    func `a full node names what is full`(isTreeFull: Bool, cause: String, movesFiles: Bool) {
        let advice = text {
            $0.alarms = ["no-space"]
            $0.setUp?.isTreeFull = isTreeFull
        }
        #expect(advice.contains(cause) && advice.contains("aviary-detached") == movesFiles)
    }

    @Test(arguments: [(79, false, 0), (80, false, 1), (99, false, 1), (97, true, 0)])
    func `a tree is a notice before it is full`(percent: Int, isFull: Bool, notices: Int) {
        let view = FindingTests().view {
            $0.setUp?.recordTreeUsage(usedPercent: percent, isFull: isFull)
        }
        #expect(view.notices.count == notices && view.advice.isEmpty)
    }
}
