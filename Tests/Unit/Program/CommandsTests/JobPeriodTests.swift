import Jute
import Testing

@testable import Commands

@Suite struct JobPeriodTests {
    @Test(
        arguments: [
            (0, 3_599, true), (2, 3_601, false), (3_605, 3_600, true), (7_200, 3_600, true),
            (999_999, 0, false),
        ] as [(Int64, Int64, Bool)])
    func `a start uses up its own hour`(start: Int64, now: Int64, isUsed: Bool) {
        let period = JobPeriod(of: ZnodePath("/job"), length: .seconds(3_600), now: now * 1_000)
        #expect(period.isUsed(byStartAt: start * 1_000) == isUsed)
    }

    @Test(arguments: [(3_605, false), (7_199, false), (7_200, true)] as [(Int64, Bool)])
    func `only a start beyond the next period is suspect`(start: Int64, isAhead: Bool) {
        let period = JobPeriod(of: ZnodePath("/job"), length: .seconds(3_600), now: 3_599_000)
        #expect(period.isAhead(startAt: start * 1_000) == isAhead)
    }
}
