import Monitoring
import Testing

@Suite struct KeyRetentionTests {
    @Test func `the shortest retention outlasts its member by ten minutes`() {
        var retention = KeyRetention()
        let steps: [(second: Int, present: [Int64], announced: Int64)] = [
            (0, [3_600_000], 600_000), (1, [60_000, 8_000], 8_000), (600, [60_000], 8_000),
            (601, [], 60_000), (1_200, [], 600_000),
        ]
        for step in steps {
            #expect(
                retention.retentionToAnnounce(of: step.present, now: .seconds(step.second))
                    == step.announced)
        }
    }
}
