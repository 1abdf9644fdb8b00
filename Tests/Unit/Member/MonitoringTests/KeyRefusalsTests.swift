import Monitoring
import Testing

@Suite struct KeyRefusalsTests {
    @Test func `the notice names who is refused most, and ends by itself`() {
        var refusals = KeyRefusals()
        for (name, time) in [("busy", 0), ("busy", 1), ("other", 60)] {
            refusals.add(name, now: .seconds(time))
        }
        let names = [120, 121, 180].map { refusals.notice(now: .seconds($0))?.name }
        #expect(names == ["busy", "other", nil])
    }
}
