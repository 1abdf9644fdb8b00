import Jute
import Testing

struct WriteSummaryTests {
    private func summary(of paths: [String]) -> WriteSummary {
        var summary = WriteSummary()
        for (index, path) in paths.enumerated() {
            summary.record(
                ZnodePath(path), zxid: Zxid(rawValue: Int64(index + 1)), time: Int64(index))
        }
        return summary
    }

    private func lines(_ paths: [String], atMost limit: Int) -> [String] {
        summary(of: paths).rows(atMost: limit).map { "\($0.label) \($0.writes)" }
    }

    @Test(
        arguments: [
            ([], 5, []),
            (["/b", "/a", "/b"], 5, ["/a 1", "/b 2"]),
            (["/q", "/q/job-0000000001", "/q/job-0000000002"], 5, ["/q 1", "/q/* 2"]),
            (["/release-2027010422"], 5, ["/release-2027010422 1"]),
            (["/a/1", "/a/2", "/a/3", "/b/1", "/b/2"], 3, ["/a/* 3", "/b/1 1", "/b/2 1"]),
            (["/a/b/1/x", "/a/b/2/x", "/a/b/3/x", "/a/b-c"], 3, ["/a/b/* 3", "/a/b-c 1"]),
            (["/", "/a", "/b"], 2, ["/* 3"]),
            (["", "/", "/a/", "//"], 1, ["/* 4"]),
        ] as [([String], Int, [String])])
    func `writes are grouped by path, and the widest folders share a row`(
        paths: [String], limit: Int, expected: [String]
    ) {
        #expect(lines(paths, atMost: limit) == expected)
    }

    @Test func `a wide folder hides neither its subfolders nor its busy znodes`() {
        let paths = (0..<100).map { "/order-\($0)" } + ["/config/color", "/beat", "/beat", "/beat"]
        #expect(lines(paths, atMost: 50) == ["/* 100", "/beat 3", "/config/color 1"])
    }

    @Test func `a row has its newest write`() {
        let rows = summary(of: ["/a/1", "/a/2", "/a/1", "/b"]).rows(atMost: 2)
        #expect(rows.map(\.zxid.rawValue) == [3, 4])
        #expect(rows.map(\.time) == [2, 3])
    }

    @Test func `one write stays visible among more paths than are kept`() {
        let noise = (0..<25_000).flatMap { ["/app/cache/key\($0)", "/app/heartbeat"] }
        #expect(
            lines(["/app/config/color"] + noise, atMost: 50) == [
                "/app/cache/* 25000", "/app/config/color 1", "/app/heartbeat 25000",
            ])
    }
}
