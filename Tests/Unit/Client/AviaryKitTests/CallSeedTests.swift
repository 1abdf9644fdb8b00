import CallSimulation
import Testing

@Suite struct CallSeedTests {
    @Test func `a client keeps its promises in 2,000 seeds`() async {
        var endings: Set<String> = []
        for seed: UInt64 in 1...2_000 {
            let outcome = await CallTrial(seed: seed).run()
            #expect(outcome.broken == nil, "replay: Simulate --calls --seed \(seed)")
            endings.formUnion(outcome.endings)
        }
        #expect(endings == ["ok", "not-applied", "applied", "unknown", "slot-lost"])
    }

    @Test func `a seed always gives the same run`() async {
        let first = await CallTrial(seed: 7, keepsTrace: true).run()
        let second = await CallTrial(seed: 7, keepsTrace: true).run()
        #expect(!first.trace.isEmpty && first.trace == second.trace)
    }
}
