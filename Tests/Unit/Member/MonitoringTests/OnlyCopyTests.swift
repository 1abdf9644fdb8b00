import Jute
import Monitoring
import Testing

@Suite struct OnlyCopyTests {
    /// The leaving member's history begins at 3.
    @Test(
        arguments: [
            ([(5, true), (7, true)], true), ([(5, true), (3, true)], false),
            ([(5, true), (7, false)], false), ([(2, true)], false),
        ] as [([(floor: Int64, isIncomplete: Bool)], Bool)])
    func `history that another member has, or has let expire, is no only copy`(
        others: [(floor: Int64, isIncomplete: Bool)], expected: Bool
    ) {
        let reports = others.map {
            var report = HistoryReport(floor: Zxid(rawValue: $0.floor))
            report.isIncomplete = $0.isIncomplete
            return report
        }
        #expect(HistoryReport(floor: Zxid(rawValue: 3)).isOnlyCopy(beside: reports) == expected)
    }
}
