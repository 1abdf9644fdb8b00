import Monitoring
import Testing

@Suite struct CopyCheckTests {
    typealias Report = (reporter: String, polls: Int64, found: String?, poll: Int64)

    @Test(
        arguments: [
            ([("a", 5, "own", 5), ("a", 9, "own", 9)], CopyCheck.Verdict.noOther),
            ([("a", 5, "previous", 4), ("a", 9, nil, 0)], .noOther),
            ([("a", 5, "other", 4)], .undecided),
            // The previous process has answered a poll that was under way.
            ([("a", 5, "previous", 4), ("a", 9, "previous", 5)], .undecided),
            ([("a", 5, "other", 4), ("a", 6, "other", 6)], .copy),
            ([("a", 5, nil, 0), ("a", 9, "other", 8)], .copy),
            // The reporter has restarted, and numbers its polls anew.
            ([("a", 5, nil, 0), ("b", 9, "other", 8)], .undecided),
            ([("a", 50, nil, 0), ("b", 1, nil, 0), ("b", 2, "other", 2)], .copy),
        ] as [([Report], CopyCheck.Verdict)])
    func `only a poll that began while this process ran proves a copy`(
        reports: [Report], expected: CopyCheck.Verdict
    ) {
        var check = CopyCheck(process: "own")
        let verdicts = reports.map { report in
            let found = report.found.map { (process: $0, poll: report.poll) }
            return check.judge(
                .init(reporter: report.reporter, polls: report.polls, found: found), from: 1)
        }
        #expect(verdicts.last == expected && !verdicts.dropLast().contains(.copy))
    }
}
