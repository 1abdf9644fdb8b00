import Glibc
import Testing

@testable import Commands

struct SignalPolicyTests {
    @Test func `each command treats signals as its guide says`() {
        let signals: [Int32] = [SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1]
        let rows: [(SignalPolicy, Bool, [SignalPolicy.Action])] = [
            (.holder, true, [.stop, .stop, .forward, .forward, .notify]),
            (.server, true, [.stop, .stop, .forward, .notify, .notify]),
            (.server, false, [.end, .end, .end, .end, .ignore]),
            (.renderer(isFollowing: true), false, [.end, .end, .end, .reload, .ignore]),
            (.renderer(isFollowing: false), false, [.end, .end, .end, .end, .ignore]),
        ]
        for (policy, hasProgram, expected) in rows {
            let actions = signals.map { policy.action(for: $0, hasProgram: hasProgram) }
            #expect(actions == expected, "\(policy)")
        }
    }
}
