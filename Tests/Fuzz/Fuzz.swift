import ArgumentParser
import Foundation
import GatewayTesting
import LeakSearch
import Simulation

/// Looks for inputs that end the process: random requests to the gateway of a lone node, damaged
/// connections with and without TLS, damaged bytes for every parser that gets some from outside,
/// and starts on damaged disks.
///
/// A trap ends the fuzzer too, so each input is written down before it is tried, and `--replay`
/// tries those of a run again.
@main
struct Fuzz: AsyncParsableCommand {
    @Option(help: "How long to look.")
    var seconds = 60.0

    @Option(help: "How many nodes to try, instead of --seconds. A slow machine then tries as much.")
    var rounds: Int?

    @Option(help: "Of the random numbers; another one each time unless it is given.")
    var seed: UInt64?

    @Option(help: "Where the inputs are written down.")
    var journal = ".build/fuzz.journal"

    @Option(help: "Tries the inputs of such a file again.")
    var replay: String?

    @Option(help: "Looks for leaks of secrets instead, in so many seeds from --seed on.")
    var leaks: UInt64?

    /// How many requests a node gets before the next one takes its place.
    private static let requestsPerNode = 20_000

    func run() async throws {
        if let replay { return try await self.replay(Journal.read(replay)) }
        if let leaks { return try await searchLeaks(in: leaks) }
        let seed = seed ?? .random(in: .min ... .max)
        let journal = try Journal(journal)
        print("seed \(seed), inputs in \(self.journal)")
        let end = ContinuousClock.now + .seconds(rounds == nil ? seconds : Double(Int32.max))
        var random = SeededGenerator(seed: seed)
        var count = 0
        let seen = SeenWords()
        for _ in 0..<(rounds ?? .max) {
            guard ContinuousClock.now < end else { break }
            try journal.beginAnew()
            let disk = try await LoneGateway.run(Requests.options) { lone in
                let requests = try await Requests(lone, seen)
                count += try await requests.send(
                    Fuzz.requestsPerNode, until: end, seed: random.next(), journal)
                let (records, framing) = (try Records(), try Framing(lone.gateway))
                for _ in 0..<500 {
                    let seed = random.next()
                    try journal.add(.records(seed: seed))
                    records.take(seed: seed)
                    try journal.add(.framing(seed: seed))
                    try framing.take(seed: seed)
                    count += 2
                }
                // What is on the disk by now is read by another node, damaged.
                return try DamagedDisks(copyOf: lone.folder)
            }
            var parsers = Parsers()
            for _ in 0..<2_400 {
                let input = parsers.next(using: &random)
                try journal.add(input)
                parsers.take(input)
                count += 1
            }
            try journal.add(.disk(disk.files))
            for _ in 0..<200 where ContinuousClock.now < end {
                let input = disk.next(using: &random)
                try journal.add(input)
                disk.take(input)
                count += 1
            }
        }
        let answers = seen.summary.sorted { $0.key < $1.key }.map { "\($0.value) × \($0.key)" }
        print("\(count) inputs, and nothing has ended; answers: \(answers.joined(separator: ", "))")
    }

    /// Prints the shortest story of each kind of leak.
    private func searchLeaks(in count: UInt64) async throws {
        let first = seed ?? .random(in: 0..<1 << 40)
        let search = try await LeakSearch(seeds: first..<first + count)
        let kinds = Dictionary(grouping: search.leaks, by: \.kind).sorted { $0.key < $1.key }
        for (kind, leaks) in kinds {
            guard let leak = leaks.min(by: { $0.story.count < $1.story.count }) else { continue }
            print("\(leaks.count) × \(kind), such as in the seed \(leak.seed):\n\(leak.story)\n")
        }
        print(
            "\(count) seeds from \(first): \(search.leaks.count) leaks; never seen: \(search.gaps)")
        if !search.leaks.isEmpty || count >= 100 && !search.gaps.isEmpty { throw ExitCode.failure }
    }

    private func replay(_ inputs: [Input]) async throws {
        print("\(inputs.count) inputs")
        try await LoneGateway.run(Requests.options) { lone in
            var parsers = Parsers()
            var disk = DamagedDisks([:])
            let (records, framing) = (try Records(), try Framing(lone.gateway))
            for input in inputs {
                switch input {
                case .request(let request): _ = await request.send(to: lone.gateway)
                case .records(let seed): records.take(seed: seed)
                case .framing(let seed): try framing.take(seed: seed)
                case .bytes: parsers.take(input)
                case .disk(let files): disk = DamagedDisks(files)
                case .damage: disk.take(input)
                }
            }
        }
        print("nothing has ended")
    }
}
