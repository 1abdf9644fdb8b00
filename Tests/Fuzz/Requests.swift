import Foundation
import GatewayTesting
import HTTPServer
import JSON
import Jute
import Pipeline
import Simulation
import Synchronization

/// Random requests, several at a time, each answered before its sender sends the next.
struct Requests: Sendable {
    private let lone: LoneGateway
    private let contract: Contract
    private let seen: SeenWords

    private static let senders = 6
    /// Longer than any request may take here.
    private static let patience = Duration.seconds(60)

    static var options: GatewayOptions {
        var options = GatewayOptions()
        options.requestTimeout = .seconds(5)
        options.maximumWait = .milliseconds(100)
        options.access.principals = Roles.principals
        return options
    }

    init(_ lone: LoneGateway, _ seen: SeenWords) async throws {
        self.lone = lone
        self.seen = seen
        contract = try Contract(await lone.get("/v1/openapi.json").body)
    }

    /// - Returns: How many were sent.
    func send(
        _ count: Int, until end: ContinuousClock.Instant, seed: UInt64, _ journal: Journal
    ) async throws -> Int {
        try await withThrowingTaskGroup(of: Int.self) { group in
            for sender in 0..<Requests.senders {
                group.addTask {
                    var random = SeededGenerator(seed: seed &+ UInt64(sender))
                    var sent = 0
                    while sent < count / Requests.senders, ContinuousClock.now < end {
                        let request = contract.request(seen, using: &random)
                        try journal.add(.request(request))
                        try await send(request)
                        sent += 1
                    }
                    return sent
                }
            }
            return try await group.reduce(0, +)
        }
    }

    private func send(_ request: Request) async throws {
        let guardian = Task {
            try await Task.sleep(for: Requests.patience)
            fatalError("no answer to \(request)")
        }
        let response = await request.send(to: lone.gateway)
        guardian.cancel()
        // A stream would keep its place until the node stops.
        response.stream?.finish()
        precondition((200...599).contains(response.status), "\(response.status) to \(request)")
        precondition(response.status != 500, "\(response.body) to \(request)")
        Roles.check(response, to: request)
        seen.learn(from: response)
    }
}

/// Words of earlier answers, since tokens, tags and cursors cannot be guessed.
final class SeenWords: Sendable {
    private let words = Mutex<[String]>([])
    private let statuses = Mutex<[Int: Int]>([:])

    /// How many answers there were of each status.
    var summary: [Int: Int] { statuses.withLock { $0 } }

    private static let maximum = 400

    func learn(from response: HTTPResponse) {
        statuses.withLock { $0[response.status, default: 0] += 1 }
        var found = [response.headers["ETag"], response.headers["Location"]].compactMap(\.self)
        if response.body.count < 10_000 {
            do {
                found += SeenWords.strings(in: try JSONParser.parse(response.body))
            } catch {
                // Not JSON.
            }
        }
        words.withLock { words in
            words += found.prefix(20).filter { $0.utf8.count < 200 }
            words.removeFirst(max(0, words.count - SeenWords.maximum))
        }
    }

    private static func strings(in value: JSONValue) -> [String] {
        switch value {
        case .string: value.text.map { [$0] } ?? []
        case .array(let values): values.flatMap(strings)
        case .object(let object): object.members.flatMap { strings(in: $0.value) }
        case .null, .bool, .integer, .number: []
        }
    }

    func random(using random: inout SeededGenerator) -> String? {
        words.withLock { $0.randomElement(using: &random) }
    }

    /// One that names a session, if there is any.
    func token(using random: inout SeededGenerator) -> String? {
        words.withLock { words in
            words.filter { $0.utf8.count == 49 && $0.contains(".") }.randomElement(using: &random)
        }
    }
}
