import JSON
import Testing

@testable import Commands

@Suite struct StatusTextTests {
    private func json(_ text: String) throws -> JSONValue { try JSONParser.parse(Array(text.utf8)) }

    @Test(
        arguments: [
            (#"{"outages":[],"elections":[]}"#, nil), (#"{"samples":[]}"#, nil),
            (#"{"elections":[{}]}"#, "1 election"),
            (
                #"{"outages":[{"from":7,"to":9,"durationMs":30600}],"elections":[{},{}]}"#,
                "1 outage (31 s, from <7>), 2 elections"
            ),
            (
                #"{"outages":[{"from":1,"to":2,"durationMs":600},{"from":7,"to":null,"durationMs":4000}]}"#,
                "2 outages (the longest 4 s so far, from <7>)"
            ),
            (
                #"{"outages":[{"from":7,"to":9,"durationMs":2000}],"unknown":[{"from":0,"to":7}]}"#,
                "1 outage (at least 2 s, from <7>)"
            ),
        ] as [(String, String?)])
    func `the last hour has one line, or none`(timeline: String, wanted: String?) throws {
        let lines = try StatusText.past(of: json(timeline)) { "<\($0)>" }
        #expect(lines == (wanted.map { ["In the last hour: \($0)."] } ?? []))
    }

    @Test func `the morning after tells the night's outage and the latest change of each kind`()
        throws
    {
        let timeline = #"""
            {"now":9000000,"outages":[{"from":7,"to":9,"durationMs":43000,"blackout":true}],
            "elections":[{"time":8,"count":590}],"changes":[{"time":1,"kind":"deletion","zxid":"a"},
            {"time":2,"kind":"apply","zxid":"b"},{"time":3,"kind":"apply","zxid":"c"}]}
            """#
        let wanted = [
            "In the last day: 1 outage (up to 43 s, from <7>), 590 elections.",
            "Latest changes: apply at <3> (c), deletion at <1> (a).",
        ]
        #expect(try StatusText.past(of: json(timeline)) { "<\($0)>" } == wanted)
    }

    @Test(
        arguments: [(nil, nil, "-"), (12, nil, "12"), (12, 0, "12"), (40, 40, "0 (40 failed)")]
            as [(Int64?, Int64?, String)])
    func `failures stand apart`(answered: Int64?, failed: Int64?, wanted: String) {
        let cell = StatusText.rate(
            answered.map { .integer($0) }, failed: failed.map { .integer($0) })
        #expect(cell == wanted)
    }

    @Test func `problems with one remedy stand together`() throws {
        let rows = [("a", "start"), ("b", "wait"), ("c", "start")].map {
            #"{"severity":"warning","problem":"\#($0)","action":"\#($1)"}"#
        }
        let lines = try StatusText.advice(
            of: json(#"{"advice":[\#(rows.joined(separator: ","))]}"#))
        #expect(
            lines == [
                "", "WARNING: a", "WARNING: c", "  What to do: start", "", "WARNING: b",
                "  What to do: wait",
            ])
    }
}
