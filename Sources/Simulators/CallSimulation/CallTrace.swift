import AviaryKit
import Foundation

/// What a client has done, as text. Random keys and nonces get numbers, so two runs are equal.
struct CallTrace {
    private(set) var lines: [String] = []
    private var aliases: [(random: String, alias: String)] = []

    mutating func add(_ text: String, at time: Duration) {
        let text = aliases.reduce(text) { $0.replacingOccurrences(of: $1.random, with: $1.alias) }
        lines.append(Self.seconds(time) + " " + text.replacingOccurrences(of: "\n", with: " |"))
    }

    mutating func add(_ exchange: RecordedExchange) {
        let request = exchange.request
        if let key = request.sentKey {
            addAlias(for: key.name, prefix: "key")
            if let nonce = key.nonce { addAlias(for: nonce, prefix: "nonce") }
        }
        // Each request has these headers. They say nothing until a node has answered them.
        let initial = ["Aviary-Members": "0", "Aviary-Ensemble": "several"]
        let headers = request.headers.filter { initial[$0.key] != $0.value }.sorted(by: <).map {
            "\($0): \($1)"
        }
        let details = headers + ["patience " + Self.seconds(exchange.patience)]
        add(
            "\(exchange.host) \(request.method) \(request.target) [\(details.joined(separator: ", "))]"
                + " -> \(exchange.incident.rawValue)\(exchange.answer.map { " \($0.status)" } ?? "")",
            at: exchange.sentAt)
    }

    mutating func add(_ result: Result<Answer, AviaryError>, of kind: CallKind, at time: Duration) {
        switch result {
        case .success(let answer):
            let source = answer.endpoint.map { " from \($0.host)" } ?? ""
            // Only a lock has to know this.
            let remark = kind == .lock && answer.followsLostCopy ? ", after a lost copy" : ""
            add("returns \(answer.status)\(source)\(remark)", at: time)
        case .failure(let error):
            add("throws \(error.kind), \(error.outcome.rawValue): \(error)", at: time)
        }
    }

    private mutating func addAlias(for random: Substring, prefix: String) {
        if aliases.contains(where: { $0.random == random }) { return }
        aliases.append((String(random), "\(prefix)\(aliases.count + 1)"))
    }

    private static func seconds(_ duration: Duration) -> String {
        String(format: "%.3f", duration / .seconds(1))
    }
}
