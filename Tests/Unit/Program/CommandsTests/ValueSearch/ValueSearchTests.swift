import AviaryKit
import Foundation
import GatewayTesting
import Testing

struct ValueSearchTests {
    private static let environment = ProcessInfo.processInfo.environment

    /// `make values` sets the first seed and their number.
    @Test func `seeds find no value that changes on its way`() async throws {
        let first = Self.environment["AVIARY_VALUE_SEED"].flatMap { UInt64($0) } ?? 1
        let end = first + (Self.environment["AVIARY_VALUE_SEEDS"].flatMap { UInt64($0) } ?? 40)
        var findings: [String: [ValueFinding]] = [:]
        var counts: [String: Int] = [:]
        // A new node keeps the history short.
        for start in stride(from: first, to: end, by: 100) {
            try await LoneGateway.run { lone in
                let client = try EnsembleClient(
                    Endpoint.parseList("127.0.0.1", prefersTLS: false), token: nil,
                    transport: DirectTransport(lone: lone), timeout: .seconds(120)
                ) { Issue.record("\($0)") }
                let folder = lone.folder + "/sources"
                for name in ["a", "b"] {
                    try FileManager.default.createDirectory(
                        atPath: "\(folder)/\(name)", withIntermediateDirectories: true)
                }
                for seed in start..<min(start + 100, end) {
                    var trial = ValueTrial(seed: seed, client: client, folder: folder)
                    do { try await trial.run() } catch {
                        let found = error as? ValueFinding ?? trial.finding("fails", "\(error)")
                        findings[found.kind, default: []].append(found)
                    }
                    counts.merge(trial.counts, uniquingKeysWith: +)
                }
            }
        }
        for (kind, all) in findings.sorted(by: { $0.key < $1.key }) {
            let shortest = all.min { $0.story.count < $1.story.count }
            Issue.record("\(all.count) × \(kind), such as:\n\(shortest?.story ?? "")")
        }
        let refused: [ValueTrial.Step] = [.put, .set, .transaction, .applyTyped, .applyText]
        let needed = ValueTrial.Step.allCases.map { "\($0)" } + refused.map { "refused \($0)" }
        #expect(end - first < 40 || needed.filter { counts[$0] == nil } == [])
    }
}
