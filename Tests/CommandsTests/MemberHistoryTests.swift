import JSON
import Testing

@testable import Commands

@Suite struct MemberHistoryTests {
    /// Member 1 leaves, and 2 and 3 stay. Member 4 was removed earlier. Nil is a member that is down.
    @Test(
        arguments: [
            ([0, 5, 7, nil], "history up to zxid 0000000000000005."),
            ([0, 5, 7, 0], "history up to zxid 0000000000000005."),
            ([0, nil, nil, nil], "copy of the history."),
            ([5, 5, 7, nil], nil), ([5, 7, 2, nil], nil), ([nil, 5, 5, nil], nil),
        ] as [([Int?], String?)])
    func `a removal warns of a last copy`(floors: [Int?], expected: String?) throws {
        let members = floors.enumerated().map { index, floor in
            let history = floor.map { #","history":{"oldest":"000000000000000\#($0)"}"# } ?? ""
            return #"{"id":\#(index + 1)\#(history)}"#
        }
        let text = #"{"members":[\#(members.joined(separator: ","))]}"#
        let warning = LastCopy.warning(
            leaving: 1, staying: [2, 3], cluster: try JSONParser.parse(Array(text.utf8)))
        #expect(expected.map { warning?.contains($0) == true } ?? (warning == nil))
    }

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
