import Glibc
import Simulation
import Testing

/// Whole ensembles with faults, one for each seed. These seeds are the same each time and run in
/// any build; `make sim` runs many new ones.
///
/// One seed at a time: hundreds of them at once would leave nothing of the machine to other tests.
@Suite(.serialized) struct NodeSimulationTests {
    /// Seeds that have found something once. When the simulation changes they stand for another run
    /// each: what finds the same mistake again is in `Tests/Mutations`.
    private static let found: [UInt64] = [
        5, 43, 381, 451, 470, 561, 737, 12_278, 30_383, 40_106, 589_332_278_434, 867_599_631_049,
        779_196_630_545, 802_337_736_585,
        1_055_009_582_597, 876_831_103_072, 825_899_305_260, 1_474, 1_633, 5_002_098, 12_000_496,
        392_815_591_556, 392_815_592_186, 392_815_592_304, 805_445_690_961, 1_019_634_533_031,
        2_594, 353_629_288_418, 353_629_289_969, 353_629_290_086, 754_751_460_431, 972_520_092_693,
        194_779_643_897, 437_631_646_242, 540, 158_925_183_235, 453_404_053_298, 747_620_871_140,
        564_943_665_040, 272_763_839_323, 279_953_202_782, 568, 6_253, 6_635, 8_013,
        1_070_816_204_739, 1_070_816_205_047, 1_070_816_205_668, 764_356_123_256,
        684_017_233_680, 742_392_364_010, 788_544_634_698,
    ]

    @Test(.enabled(if: getenv("AVIARY_TEST_LONG") != nil, "takes minutes"))
    func `seeds that once found a bug violate no property`() async throws {
        let broken = await onOwnThread {
            Result { () throws(PropertyViolation) in
                let runner = try SeedRunner()
                return Self.found.map { runner.run($0) }
                    .filter { $0.broken != nil }
            }
        }
        for outcome in try broken.get() {
            Issue.record("\(outcome.broken ?? ""); replay: make sim-replay SEED=\(outcome.seed)")
        }
    }

    /// If single commits still reach a follower, it has no doubts, while the writes that it forwards
    /// wait behind lost packets. Rarely, a seed then misses the limit for a lossy leader.
    @Test(.enabled(if: getenv("AVIARY_TEST_LONG") != nil, "takes a minute"))
    func `a lossy leader that still commits holds up no follower's writes`() async throws {
        let outcome = await onOwnThread {
            Result { () throws(PropertyViolation) in try SeedRunner().run(700_000_001_543)
            }
        }
        let broken = try outcome.get().broken
        withKnownIssue("docs/guides/guarantees.md names this case") { #expect(broken == nil) }
        #expect(broken?.contains("loses packets") != false)
    }

    /// The winner of an election syncs its files twice before it leads. If each round takes just less than
    /// the others wait for it, they keep it, and the two rounds together miss the limit.
    @Test(.enabled(if: getenv("AVIARY_TEST_LONG") != nil, "takes a minute"))
    func `a new leader with a slow disk holds up no writes`() async throws {
        let outcome = await onOwnThread {
            Result { () throws(PropertyViolation) in try SeedRunner().run(700_000_004_497) }
        }
        let broken = try outcome.get().broken
        withKnownIssue("docs/guides/guarantees.md names this case") { #expect(broken == nil) }
        #expect(broken?.contains("no write succeeds") != false)
    }

    @Test(.enabled(if: getenv("AVIARY_TEST_MORE") != nil, "takes a minute"))
    func `a seed always gives the same trace`() async throws {
        let traces = await onOwnThread {
            Result { () throws(PropertyViolation) in
                let runner = try SeedRunner()
                return (6...10).map { seed in
                    (0..<2).map { _ in runner.run(seed, keepsTrace: true).trace }
                }
            }
        }
        for pair in try traces.get() {
            #expect(pair[0] == pair[1])
            #expect(pair[0].count > 100)
        }
    }

    @Test(
        .enabled(
            if: getenv("AVIARY_TEST_LONG") != nil, "CI runs these seeds in the optimized build"))
    func `a node with another ensemble's data is held and changes nothing`() async throws {
        let outcomes = await onOwnThread {
            Result { () throws(PropertyViolation) in
                let runner = try SeedRunner()
                return stride(from: UInt64(20), through: 200, by: 20).map { runner.run($0) }
            }
        }
        let all = try outcomes.get()
        #expect(all.compactMap(\.broken) == [])
        #expect(all.contains { $0.tally[.strangeDisk] > 0 })
    }
}
