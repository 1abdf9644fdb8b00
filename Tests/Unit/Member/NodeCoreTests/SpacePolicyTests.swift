import Jute
import Testing
import Zab

@testable import NodeCore

@Suite struct SpacePolicyTests {
    private let fresh = SpacePolicy(1, of: .majority(voters: [1, 2, 3]))

    @Test func `a leader without space waits twice as long each time`() {
        var policy = fresh
        policy.isDiskLow = true
        let times = stride(from: Int64(0), to: 40_000, by: 250).filter {
            policy.resignIfUnfit(isSlow: false, hasLeader: true, followers: [2, 3], now: $0).count
                == 2
        }
        #expect(times == [5_000, 15_000, 35_000])
    }

    @Test(arguments: [(true, Int64(2_000)), (false, 122_000)])
    func `a node comes back once, and does not wait forever for a state's space`(
        fits: Bool, time: Int64
    ) {
        var policy = fresh
        policy.didLeaveEnsemble(now: 0)
        let found = SpaceMonitor.Measurement(isLow: false, hasNeededSpace: fits)
        let times = stride(from: Int64(0), to: 200_000, by: 250).filter {
            policy.remedies(for: found, .waitingForSpace, isMismatched: false, now: $0) == [
                .comeBack
            ]
        }
        #expect(times == [time])
    }

    @Test func `nothing is removed while the two folders may not belong together`() {
        var policy = fresh
        let steps = [(true, 0), (false, 5_000), (false, 6_000)].map {
            policy.remedies(for: .init(isLow: true), .active, isMismatched: $0, now: Int64($1))
        }
        #expect(steps == [[], [.shortenLog], []])
    }
}
