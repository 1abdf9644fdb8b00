import GatewayTesting
import HTTPServer

/// A seed in which a secret has reached a client from whom an ACL had hidden it.
package struct Leak: Error, Sendable {
    package let seed: UInt64
    package let kind: String
    /// The seed's requests and transactions, and then the finding.
    package let story: String
}

/// Looks for violations of the rule for secrets, with the gateway of a lone node and no sockets.
///
/// - Source: docs/internals/secrets.md, "The search".
package struct LeakSearch: Sendable {
    package private(set) var leaks: [Leak] = []
    private var counts: [String: Int] = [:]

    /// What has never happened, although the search is worth nothing without it.
    package var gaps: [String] {
        let needed =
            Operation.allCases.map { "\($0)" } + Questions.routes.map { "asked \($0)" }
            + Client.watchers.map { "\($0) sees an open value" } + ["a secret's row"]
        return needed.filter { counts[$0] == nil }
    }

    package init(seeds: Range<UInt64>) async throws {
        // A new node keeps the history short.
        for first in stride(from: seeds.lowerBound, to: seeds.upperBound, by: 100) {
            try await LoneGateway.run(Client.options) { lone in
                for target in ["/v1/access", "/v1/public" + Places.published] {
                    let answer = await lone.send(Request(.put, target), as: .administrator)
                    precondition(answer.isSuccess, answer.text)
                }
                for top in ["/private", Places.published] {
                    _ = await lone.send(Request(.put, "/v1/znodes" + top), as: .administrator)
                }
                for seed in first..<min(first + 100, seeds.upperBound) {
                    var trial = await Trial(seed: seed, on: lone)
                    do { try await trial.run() } catch let leak as Leak { leaks.append(leak) }
                    counts.merge(trial.counts, uniquingKeysWith: +)
                }
            }
        }
    }
}
