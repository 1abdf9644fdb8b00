import Testing

@testable import aviary

@Suite struct RenewalThrottleTests {
    @Test func `only a failed renewal causes a pause`() {
        var pace = RenewalThrottle()
        let answers = [(7, 0), (8, 1), (8, 60), (8, 61)].map {
            pace.allowsAttempt(toReplace: $0, now: .seconds($1))
        }
        #expect(answers == [true, true, false, true])
    }
}
