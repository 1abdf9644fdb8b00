import AviaryClient
import Foundation

/// The calls of Tests/Integration/client_contract/test_swift_recipes.py. Each returns what it has seen.
struct Recipes {
    let client: EnsembleClient
    let path: String

    func run(_ name: String) async throws -> [String?] {
        switch name {
        case "update": try await update()
        case "leaders": try await leaders()
        case "registration": try await registration()
        case "configs": try await configs()
        case "sessions": try await sessions()
        default: ["unknown-call"]
        }
    }

    private func update() async throws -> [String?] {
        try await inParallel(8) {
            try await client.update(path + "/a") { "\((Int($0 ?? "") ?? 0) + 1)" }
            try await client.updateDocument(path + "/b", as: [String: Int].self) {
                ["n": ($0?["n"] ?? 0) + 1]
            }
        }
        let counter = try await client.get(path + "/a")
        try await client.transaction([ZnodeOperation(.put, path + "/a", "x", ifMatch: counter?.tag)]
        )
        return [counter?.text, try await client.get(path + "/b/n")?.text]
    }

    private func sessions() async throws -> [String?] {
        var first = try await client.withLeadership(path, value: "a") { $0 }
        var second = try await client.withLock(path) { $0 }
        // After a slow release, the client rightly closes the session.
        for _ in 0..<20 where first.session.id != second.session.id {
            (first, second) = (second, try await client.withLock(path) { $0 })
        }
        return [
            first.session.id == second.session.id ? "one-session" : "two-sessions",
            first.zxid < second.zxid ? "two-entries" : "one-entry",
            try await client.leader(of: path),
        ]
    }

    private func leaders() async throws -> [String?] {
        var leaders = client.leaders(path)
        let before = try await leaders.next()
        let term = Task {
            try await client.withLeadership(path, value: "a") { _ in
                try await Task.sleep(for: .seconds(600))
            }
        }
        let during = try await leaders.next()
        term.cancel()
        return [before, during, try await leaders.next()].map { $0 ?? "ended" }
    }

    private func registration() async throws -> [String?] {
        try await client.withRegistration(
            path, "old", acl: [ACLEntry(scheme: "world", id: "anyone")]
        ) { registration in
            try await registration.set("new")
            let changed = try await client.get(path)
            try await client.delete(path)
            for try await state in client.live(path) where state != nil { break }
            return [changed?.text, try await client.get(path)?.text]
        }
    }

    private func configs() async throws -> [String?] {
        let configs = try (0..<50).map { _ in try client.config(path, default: ["n": 0]) }
        try await inParallel(300) { _ = try await client.get(path) }
        for number in 1...2 {
            try await client.patchDocument(path, ["n": number])
            while configs.contains(where: { $0.value["n"] != number }) {
                try await Task.sleep(for: .milliseconds(20))
            }
        }
        let threads = try FileManager.default.contentsOfDirectory(atPath: "/proc/self/task").count
        let areFew = threads < 25 + ProcessInfo.processInfo.processorCount
        return [
            configs.allSatisfy(\.current) ? "current" : "stale",
            areFew ? "few-threads" : "\(threads)",
        ]
    }

    private func inParallel(_ count: Int, _ work: @escaping @Sendable () async throws -> Void)
        async throws
    {
        for task in (0..<count).map({ _ in Task { try await work() } }) { try await task.value }
    }
}
