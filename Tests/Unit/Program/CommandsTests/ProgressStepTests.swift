import Testing

@testable import Commands

@Suite struct ProgressStepTests {
    @Test(
        arguments: [
            (0, nil, "uploading 7 s"),
            (0, 1_000, "uploading [..............................] 0% 7 s"),
            (500, 1_000, "uploading [###############...............] 50% 7 s"),
            (999, 1_000, "uploading [#############################.] 99% 7 s"),
            (1_000, 1_000, "importing 7 s"),
            (0, 0, "importing 7 s"),
        ] as [(Int, Int?, String)])
    func `a full bar gives way to the work that follows`(done: Int, total: Int?, line: String) {
        let step = ProgressStep(
            title: "uploading", done: done, total: total, nextTitle: "importing")
        #expect(step.line(elapsed: .seconds(7)) == line)
    }
}
