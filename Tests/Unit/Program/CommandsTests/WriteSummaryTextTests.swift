import JSON
import Jute
import Testing

@testable import Commands

struct WriteSummaryTextTests {
    private func cells(_ report: String) throws -> [String] {
        WriteSummary.table(ofLostWritesIn: try JSONParser.parse(Array(report.utf8)))
            .map { "\($0[0]) \($0[1])" }
    }

    @Test func `the lost writes are listed by path`() throws {
        let report = """
            {"writesByPath":[{"path":"/a","subtree":false,"writes":2,"time":2},
            {"path":"/q","subtree":true,"writes":1,"time":2}]}
            """
        #expect(try cells(report) == ["PATH WRITES", "/a 2", "/q/* 1"])
        #expect(try cells(#"{"transactions":[],"writesByPath":[]}"#).isEmpty)
    }

    @Test func `a cut history names the paths that fill it`() throws {
        let paths = ["/color"] + (0..<9).flatMap { ["/beat", "/beat", "/a/000000000\($0)"] }
        let changes = try paths.map { try JSONParser.parse(Array(#"{"path":"\#($0)"}"#.utf8)) }
        #expect(
            WriteSummary.notice(ofCutHistory: changes)
                == "there are more changes than these 28. Most frequent: /beat (18), /a/* (9). Name a narrower path, use --except or --author, or raise --limit."
        )
    }
}
