import Jute
import Testing
import Zab

@testable import Access
@testable import Monitoring

@Suite struct FindingTests {
    static let day: Int64 = 86_400_000

    /// Three healthy members at the time 0, of which the last makes backups and gets the change.
    func view(leader: PeerID? = 1, _ change: (inout ClusterMember) -> Void) -> ClusterView {
        var members = (1...3).map { id in
            var member = ClusterMember(id: PeerID(id), isVoter: true)
            (member.role, member.setUp) = (id == 1 ? "leader" : "follower", MemberSetUp())
            member.setUp?.tokensDigest = "same"
            member.setUp?.makesBackups = id == 3
            return member
        }
        change(&members[2])
        var view = ClusterView(
            epoch: 1, leader: leader, zxid: .zero, members: members,
            quorum: .majority(voters: [1, 2, 3]), alarms: [],
            recovery: NodeHealth(state: .healthy))
        view.findings = view.collectFindings(now: 0, expectsBackups: true)
        return view
    }

    func kinds(_ change: (inout ClusterMember) -> Void) -> [Finding.Kind] {
        view(change).findings.map(\.kind)
    }

    @Test func `a foreign member is critical, and counts for nothing`() {
        let split = view { $0.isForeign = true }
        #expect(split.findings.map(\.kind) == [.otherEnsemble, .noBackups])
        #expect(split.failureTolerance == 0 && split.advice.map(\.isCritical) == [true])
    }

    @Test(
        arguments: [
            (30 * day, nil), (30 * day - 1, .certificateExpires), (1, .certificateExpires),
            (0, .certificateExpired), (.max, nil),
        ] as [(Int64, Finding.Kind?)])
    func `a certificate counts in its last 30 days`(end: Int64, kind: Finding.Kind?) {
        #expect(kinds { $0.setUp?.certificateEnd = end }.first == kind)
    }

    @Test(arguments: [
        MemberSetUp.Fault.startsAlone, .certificateUnused, .tokensWrong, .tokensUnreadable,
    ])
    func `a fault is a notice, and wakes waiting clients`(fault: MemberSetUp.Fault) {
        let faulty = view { $0.setUp?.faults = [fault] }
        #expect(faulty.findings.map(\.kind.rawValue) == [fault.rawValue])
        #expect(faulty.advice.isEmpty && faulty.notices.map(\.member) == [3])
        #expect(faulty.tag != view { _ in }.tag)
    }

    @Test func `members are compared only by what they report`() {
        #expect(kinds { _ in } == [])
        #expect(kinds { ($0.setUp, $0.version) = (nil, "0.3.0") } == [])
        #expect(kinds { $0.setUp = nil } == [.noBackups])
        #expect(kinds { $0.setUp?.tokensDigest = nil } == [])
        #expect(view { $0.setUp?.tokensDigest = "other" }.findings.map(\.detail) == ["1 and 2; 3"])
        #expect(kinds { $0.setUp?.makesBackups = false } == [.noBackups])
        #expect(kinds { ($0.role, $0.setUp) = ("down", nil) } == [.noBackups])
        #expect(kinds { ($0.refusesHTTP, $0.setUp) = (true, nil) } == [.refusesHTTP])
    }

    @Test func `ignored lines matter only without a leader`() {
        #expect(kinds { $0.setUp?.faults = [.linesIgnored] } == [])
        #expect(view(leader: nil) { $0.setUp?.faults = [.linesIgnored] }.notices.count == 1)
    }

    @Test(arguments: [
        ("# team\r\nb  WRITE CN=b /b\r\na read CN=a\r\n", true),
        ("a read CN=a\nb none CN=b write:/b", true),
        ("a read CN=a", false), ("a read CN=a\nb write CN=b", false),
        ("a read CN=c\nb write CN=b /b", false),
    ])
    func `files of tokens are equal if they give the same rights`(text: String, isEqual: Bool) {
        let digests = ["a read CN=a\nb write CN=b /b", text].map {
            TokensFileEntries(parsing: Array($0.utf8)).digest
        }
        #expect((digests[0] == digests[1]) == isEqual)
    }
}
