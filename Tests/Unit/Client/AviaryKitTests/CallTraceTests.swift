import AviaryKit
import CallSimulation
import Foundation
import Synchronization
import Testing

/// Each file in `Traces` has situations, and all that the client does in them, in virtual time.
///
/// A situation is a line such as `= create create | lost>node down | timeout 3`: the calls, what
/// happens at each address, and settings. `a>b` is the `Incident` a once, and b from then on.
/// After a change on purpose, `AVIARY_RECORD=1` writes the files anew.
@Suite struct CallTraceTests {
    /// These also meet probes and questions for the retention. The others wait for their request.
    static let lasting: Set<Incident> = [
        .down, .frozen, .stranger, .page200, .page302, .page404, .page503, .electing, .judging,
    ]

    @Test(arguments: ["failover", "outcomes", "slots", "tokens"])
    func `the client does what was recorded`(name: String) async throws {
        let file = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "Traces/\(name).txt")
        let recorded = try String(contentsOf: file, encoding: .utf8).components(separatedBy: "\n\n")
            .map { $0.split(separator: "\n").map(String.init) }
        var played: [[String]] = []
        for lines in recorded { played.append([lines[0]] + (try await play(lines[0]))) }
        if ProcessInfo.processInfo.environment["AVIARY_RECORD"] != nil {
            let text = played.map { $0.joined(separator: "\n") + "\n" }.joined(separator: "\n")
            return try text.write(to: file, atomically: true, encoding: .utf8)
        }
        for (expected, actual) in zip(recorded, played) { #expect(actual == expected) }
    }

    private func play(_ situation: String) async throws -> [String] {
        let parts = situation.dropFirst().split(separator: "|").map { $0.split(separator: " ") }
        func setting(_ name: Substring) -> Duration? {
            parts.dropFirst(2).first { $0[0] == name }.flatMap { Int($0[1]) }.map { .seconds($0) }
        }
        let hosts = "abcde".prefix(parts[1].count).map(String.init)
        let scripts = try parts[1].map { script in
            try script.split(separator: ">").map { try #require(Incident(rawValue: String($0))) }
        }
        let remaining = Mutex(Dictionary(uniqueKeysWithValues: zip(hosts, scripts)))
        let world = VirtualWorld(retention: setting("retention") ?? .seconds(600), keepsTrace: true)
        { request, host in
            remaining.withLock { remaining in
                guard let script = remaining[host] else { return .node }
                let isQuestion = request.method == .GET && request.target.hasPrefix("/v1/outcomes")
                if request.isProbe || isQuestion {
                    return Self.lasting.contains(script[0]) ? script[0] : .node
                }
                if script.count > 1 { remaining[host]?.removeFirst() }
                return script[0]
            }
        }
        let client = world.client(hosts: hosts, timeout: setting("timeout"))
        for call in parts[0] {
            if call == "pause" {
                world.advance(by: .seconds(1))
            } else {
                await world.play(try #require(CallKind(rawValue: String(call))), on: client)
            }
        }
        return world.trace
    }
}
