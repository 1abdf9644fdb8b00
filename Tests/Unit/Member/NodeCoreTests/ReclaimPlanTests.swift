import Testing

@testable import NodeCore

@Suite struct ReclaimPlanTests {
    @Test(arguments: [
        (0, false, 0, 170), (1, true, 0, 70), (100, true, 0, 70), (101, true, 1, 69),
        (999, true, 50, 20),
    ])
    func `old files go before the history, and only when space is missing`(
        missing: Int, purges: Bool, history: Int, reclaimable: Int
    ) {
        let stock = ReclaimPlan.Stock(oldFileBytes: 100, longLogBytes: 20, historyBytes: 50)
        let expected = ReclaimPlan(
            purges: purges, takesSnapshot: history > 0, historyBytes: history,
            reclaimableBytes: reclaimable)
        #expect(ReclaimPlan(missingBytes: missing, from: stock) == expected)
    }

    @Test func `a node without old files does nothing`() {
        #expect(ReclaimPlan(missingBytes: 999, from: ReclaimPlan.Stock()) == ReclaimPlan())
    }

    @Test(arguments: [(32, 1, false), (33, 1, true), (50, 100, false), (51, 100, true)])
    func `only a long log is worth a snapshot`(logMiB: Int, snapshotMiB: Int, isWorth: Bool) {
        #expect(
            ReclaimPlan.isWorthSnapshot(logBytes: logMiB << 20, snapshotBytes: snapshotMiB << 20)
                == isWorth)
    }
}
