import ArgumentParser
import CallSimulation
import Foundation
import Simulation
import Synchronization

/// Simulates ensembles in virtual time, one for each seed. `make sim` runs it.
@main struct Simulate: AsyncParsableCommand {
    @Option(help: "How many seeds to run.") var seeds = 1_000
    @Option(help: "The first seed. Random by default.") var first: UInt64?
    @Option(help: "Run only every n-th seed. With --first 7 or 12, every 13th changes the members.")
    var every: UInt64 = 1
    @Option(help: "Run only this seed, and print what happens.") var seed: UInt64?
    @Option(help: "How many seeds run at the same time.") var threads = ProcessInfo.processInfo
        .activeProcessorCount
    @Option(help: "Stop after this many failures.") var failures = 20

    @Option(help: "Run only this trial, which is much shorter.") var trial: ShortTrial?

    @Flag(help: "Simulate the calls of a client, and not an ensemble.") var calls: Bool = false

    @Flag(help: "Simulate only the members' histories.") var history: Bool = false

    func run() async throws {
        if calls { return try await runCalls() }
        try history ? runHistories() : runEnsembles()
    }

    private func runHistories() throws {
        if let seed { try replay(HistoryTrial(seed: seed, keepsTrace: true).run()) }
        let total = runAll(replay: "Simulate --history --seed ") { HistoryTrial(seed: $0).run() }
        total.printSummary()
        if !total.failures.isEmpty { throw ExitCode.failure }
    }

    private func replay(_ outcome: SeedRunner.Outcome) throws -> Never {
        for line in outcome.trace { print(line) }
        print(outcome.broken ?? "every promise holds")
        throw outcome.broken == nil ? ExitCode.success : ExitCode.failure
    }

    private func runCalls() async throws {
        let first = seed ?? first ?? .random(in: 1...1 << 40)
        let count = seed == nil ? UInt64(seeds) : 1
        var failureCount = 0
        for each in first..<first + count where failureCount < failures {
            let outcome = await CallTrial(seed: each, keepsTrace: seed != nil).run()
            for line in outcome.trace { print(line) }
            guard let broken = outcome.broken else { continue }
            print("seed \(each): \(broken)\n  replay: Simulate --calls --seed \(each)")
            failureCount += 1
        }
        print("\(count) seeds from \(first), \(failureCount) failures")
        if failureCount > 0 { throw ExitCode.failure }
    }

    private func runEnsembles() throws {
        let runner: SeedRunner
        do throws(PropertyViolation) {
            runner = try SeedRunner(only: trial)
        } catch {
            if seed == SeedRunner.otherEnsemble {
                for line in SeedRunner.traceOfOtherEnsemble() { print(line) }
            }
            print("seed \(SeedRunner.otherEnsemble): \(error)")
            throw ExitCode.failure
        }
        if let seed { try replay(runner.run(seed, keepsTrace: true)) }
        let command = trial.map { "Simulate --trial \($0.rawValue) --seed " }
        let total = runAll(replay: command ?? "make sim-replay SEED=") { runner.run($0) }
        for coverageEvent in CoverageEvent.allCases {
            print("\(total.tally[coverageEvent])\t\(coverageEvent.text)")
        }
        total.printSummary()
        // If an event never happened, the run has not tested it.
        let missing = CoverageEvent.allCases.filter { total.tally[$0] == 0 }.map(\.text)
        let isIncomplete = total.count >= 750 && every == 1 && trial == nil && !missing.isEmpty
        if isIncomplete { print("never happened: \(missing.joined(separator: ", "))") }
        if !total.failures.isEmpty || isIncomplete { throw ExitCode.failure }
    }

    private struct Total: Sendable {
        let first: UInt64
        let start: Date = Date()
        var count = 0
        var failures: [String] = []
        var tally = CoverageCounts()

        func printSummary() {
            print(
                "\(count) seeds from \(first), \(failures.count) failures, "
                    + "\(Int(-start.timeIntervalSinceNow)) s")
            // Print the failures again, so that the end of a long log shows them.
            for failure in failures { print(failure) }
        }

        mutating func add(_ outcome: SeedRunner.Outcome, replay: String) {
            count += 1
            tally += outcome.tally
            guard let broken = outcome.broken else { return }
            let failure = "seed \(outcome.seed): \(broken)\n  replay: \(replay)\(outcome.seed)"
            print(failure)
            // Writes the line immediately, so that it is not lost if the run is stopped early.
            fflush(nil)
            failures.append(failure)
        }
    }

    private final class Progress: Sendable {
        let next = Atomic(0)
        let total: Mutex<Total>

        init(first: UInt64) { total = Mutex(Total(first: first)) }
    }

    /// Runs the seeds on several threads. Each thread takes the next free seed. `replay` is the
    /// command that repeats a seed, without its number.
    private func runAll(
        replay: String, _ run: @escaping @Sendable (UInt64) -> SeedRunner.Outcome
    ) -> Total {
        let first = first ?? .random(in: 1...1 << 40)
        let seeds = (0..<UInt64(seeds)).map { first + $0 * every }
        let progress = Progress(first: first)
        let maxFailures = failures
        let group = DispatchGroup()
        for _ in 0..<max(1, threads) {
            group.enter()
            let thread = Thread {
                while progress.total.withLock({ $0.failures.count < maxFailures }) {
                    let number = progress.next.add(1, ordering: .relaxed).oldValue
                    guard number < seeds.count else { break }
                    let outcome = run(seeds[number])
                    progress.total.withLock { $0.add(outcome, replay: replay) }
                }
                group.leave()
            }
            // As large as the stack of the main thread.
            thread.stackSize = 8 << 20
            thread.start()
        }
        group.wait()
        return progress.total.withLock { $0 }
    }
}

extension ShortTrial: ExpressibleByArgument {}
