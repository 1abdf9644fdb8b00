import JSON
import Testing

@testable import Commands

@Suite struct MemberHistoryTests {
    @Test(
        arguments: [
            ([], 60, []), ([10], 70, [10]), ([10, 12, 15, 70, 129], 189, [10, 15, 70, 129]),
        ] as [([Int], Int, [Int])])
    func `fetching does not count against the minute of a join`(
        fetchSeconds: [Int], end: Int, printed: [Int]
    ) {
        let start = ContinuousClock.now
        var wait = JoinWait(now: start)
        let lines = fetchSeconds.compactMap {
            wait.observe(fetch: "\($0)", now: start + .seconds($0))
        }
        #expect(lines == printed.map(String.init))
        #expect(wait.observe(fetch: nil, now: start + .seconds(end - 1)) == nil)
        #expect(!wait.isOver(now: start + .seconds(end - 1)))
        #expect(wait.isOver(now: start + .seconds(end)))
    }

    @Test(
        arguments: [
            (#"{"oldest":"1"}"#, nil),
            (#"{"waitsFor":2}"#, "Waiting for the history of member 2. Keep that member running."),
            (
                #"{"waitsFor":2,"fetch":{"from":2,"bytes":1572864}}"#,
                "Fetching the history from member 2: 1.5 MiB so far."
            ),
        ] as [(String, String?)])
    func `a join shows the fetch`(history: String, line: String?) throws {
        #expect(JoinProgress.fetchText(try JSONParser.parse(Array(history.utf8))) == line)
    }
}
