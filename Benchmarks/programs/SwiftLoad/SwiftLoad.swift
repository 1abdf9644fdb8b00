import AviaryClient
import Foundation

/// Repeats one call of the Swift client, and prints the seconds for each.
@main struct SwiftLoad {
    typealias Call = @Sendable () async throws -> Void

    static func main() async throws {
        let words = Array(CommandLine.arguments.dropFirst())
        guard words.count == 5, let tasks = Int(words[3]), let seconds = Double(words[4]) else {
            print("usage: SwiftLoad ADDRESS get|set PATH TASKS SECONDS")
            exit(64)
        }
        let client = try EnsembleClient(nodes: [words[0]])
        let (isRead, path, value) = (
            words[1] == "get", words[2], String(repeating: "x", count: 100)
        )
        let call: Call = {
            if isRead { _ = try await client.get(path) } else { try await client.set(path, value) }
        }
        _ = try await secondsForEach(call, tasks: tasks, during: .milliseconds(200))
        print(try await secondsForEach(call, tasks: tasks, during: .seconds(seconds)))
    }

    private static func secondsForEach(_ call: @escaping Call, tasks: Int, during time: Duration)
        async throws -> Double
    {
        let start = ContinuousClock.now
        let count = try await withThrowingTaskGroup(of: Int.self) { group in
            for _ in 0..<tasks {
                group.addTask {
                    var count = 0
                    while .now - start < time {
                        try await call()
                        count += 1
                    }
                    return count
                }
            }
            return try await group.reduce(0, +)
        }
        return (.now - start) / .seconds(1) / Double(count)
    }
}
