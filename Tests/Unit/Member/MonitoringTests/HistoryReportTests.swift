import History
import JSON
import Jute
import Testing

@testable import Monitoring

@Suite struct HistoryReportTests {
    @Test(
        arguments: [
            (HistoryReport(floor: .zero), nil),
            (
                HistoryReport(floor: .zero, fetch: .init(source: 1, bytes: 5 << 20), awaited: 1),
                "Node 4 is fetching the history from node 1: 5 MiB so far."
            ),
            (HistoryReport(floor: .zero, awaited: 1), "waiting for the history of node 1"),
            (HistoryReport(floor: .zero, shortfall: .noRoom), "only the newest part"),
            (HistoryReport(floor: .zero, shortfall: .stalled), "did not send it"),
        ] as [(HistoryReport, String?)])
    func `a report reaches other members, and becomes a notice`(
        report: HistoryReport, problem: String?
    ) throws {
        let json = try JSONParser.parse(JSONWriter.object { $0.member("history", report) })
        #expect(HistoryReport(json["history"]) == report)
        let problems = report.notices(for: 4).map(\.problem)
        #expect(problems.count == (problem == nil ? 0 : 1))
        #expect(problems.allSatisfy { $0.contains(problem ?? "") })
    }
}
