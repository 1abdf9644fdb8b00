import Simulation
import Testing

@Suite struct HistoryTrialTests {
    @Test func `real histories keep their promises through every kind of fault`() async {
        let (broken, events) = await onOwnThread {
            var (broken, events) = ([String](), Set<HistoryTrial.Event>())
            for seed in testSeed..<testSeed + 100 {
                let trial = HistoryTrial(seed: seed)
                if let text = trial.run().broken {
                    broken.append("\(text); replay: Simulate --history --seed \(seed)")
                }
                events.formUnion(trial.events)
            }
            return (broken, events)
        }
        #expect(broken == [])
        #expect(events == Set(HistoryTrial.Event.allCases))
    }

    @Test func `a file that a full disk has left without a header makes no hole`() async {
        #expect(await onOwnThread { HistoryTrial(seed: 486_712_751_629).run().broken } == nil)
    }

    @Test func `a seed always gives the same trace`() {
        let traces = (0..<2).map { _ in HistoryTrial(seed: 3, keepsTrace: true).run().trace }
        #expect(traces[0] == traces[1])
        #expect(traces[0].count > 100)
    }
}
