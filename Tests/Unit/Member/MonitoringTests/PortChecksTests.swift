import Basics
import Jute
import Testing
import Zab

@testable import Monitoring

struct PortChecksTests {
    let others: [Server]
    var checks = PortChecks()

    init() throws {
        others = try Membership(parsing: Array("server.1=a:1:2\nserver.2=b:1:2:observer".utf8))
            .servers
    }

    /// - Returns: The addresses that were tried.
    @discardableResult
    mutating func prober(at second: Int, running: Set<PeerID> = [1, 2], closed: [String] = [])
        -> [String]
    {
        let now = Milliseconds(1_000 * second)
        let due = checks.dueAddresses(among: others, running: running, now: now)
        for address in due {
            checks.recordResult(address, isReached: !closed.contains("\(address)"), now: now)
        }
        return due.map(\.description)
    }

    @Test mutating func `a closed port is tried again soon, and named after three failures`() {
        let tried = (0...1).map { prober(at: $0, closed: ["b:1"]) }
        #expect(tried == [["a:2", "b:1", "b:2"], ["b:1"]] && checks.report.closed.isEmpty)
        prober(at: 2, closed: ["b:1"])
        #expect(checks.report.closed == ["b:1"])
        #expect(PortReport.unreachablePorts(of: others[1], by: [nil, checks.report]) == ["b:1"])
        let later = [3, 4, 60].map { prober(at: $0) }
        #expect(later == [["b:1"], [], ["a:2", "b:2"]])
        #expect(PortReport.unreachablePorts(of: others[1], by: [nil, checks.report]).isEmpty)
        #expect(
            PortReport.unreachablePorts(of: others[1], by: [checks.report, PortReport()]).count == 2
        )
    }

    @Test mutating func `a stopped member has no closed port, also when it comes back`() {
        for second in 0...5 {
            prober(at: second, running: second < 5 ? [1] : [1, 2], closed: ["b:1", "b:2"])
            #expect(checks.report.closed.isEmpty && checks.report.reached == ["a:2"])
        }
    }
}
