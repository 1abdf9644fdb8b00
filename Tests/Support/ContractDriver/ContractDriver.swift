import AviaryClient
import Foundation

/// Makes one call for Tests/Integration/client_contract/test_contract.py, and prints its result.
@main struct ContractDriver {
    static func main() async throws {
        let arguments = CommandLine.arguments
        guard arguments.count >= 3 else {
            return print("usage: ContractDriver CALL PATH [SECONDS]")
        }
        let seconds = arguments.dropFirst(3).first.flatMap { Int($0) }
        let client =
            try seconds.map { try EnsembleClient(timeout: .seconds($0)) } ?? EnsembleClient()
        do {
            print(try await call(arguments[1], arguments[2], client))
        } catch let error as AviaryError {
            let kind = "\(error.kind)"
            print(error.kind == .unavailable ? kind : error.code ?? kind, error.outcome.rawValue)
        }
    }

    private static func createMany(_ path: String, _ client: EnsembleClient) async {
        let stop = ProcessInfo.processInfo.environment["TEST_STOP"] ?? "/"
        for number in 0... {
            if FileManager.default.fileExists(atPath: stop) { return }
            do {
                try await client.create(path + "/job", "\(number)", sequential: true)
                print("applied")
            } catch {
                print("\(error.code ?? "unavailable"):\(error.outcome.rawValue)")
            }
        }
    }

    private static func lead(_ path: String, _ client: EnsembleClient) async throws {
        let stop = ProcessInfo.processInfo.environment["TEST_STOP"] ?? "/"
        let say: @Sendable (String) -> Void = {
            FileHandle.standardOutput.write(Data("\($0)\n".utf8))
        }
        while !FileManager.default.fileExists(atPath: stop) {
            do {
                try await client.withLeadership(path + "/leader", value: "x") { lock in
                    say("leading")
                    while !FileManager.default.fileExists(atPath: stop) {
                        try await Task.sleep(for: .milliseconds(100))
                        try await client.create(
                            path + "/jobs/job", sequential: true, fence: lock.fence)
                        say("applied")
                    }
                }
            } catch let error as AviaryError {
                say(error.code ?? "unavailable")
            }
        }
    }

    private static func call(_ name: String, _ path: String, _ client: EnsembleClient) async throws
        -> String
    {
        switch name {
        case "get": if try await client.get(path)?.text != "value" { return "wrong-value" }
        case "create": try await client.create(path + "/job", sequential: true)
        case "create-many": await createMany(path, client)
        case "lead": try await lead(path, client)
        case "live": for try await _ in client.live(path) { break }
        case "lock": try await client.withLock(path) { _ in }
        case "lock-within-1s": try await client.withLock(path, wait: .seconds(1)) { _ in }
        case "lock-at-once": try await client.withLock(path, wait: .zero) { _ in }
        case "register": try await client.withRegistration(path + "/server") {}
        case "outlast":
            try await client.withLock(path, sessionTimeout: .seconds(12)) { _ in
                try await Task.sleep(for: .seconds(12))
            }
        case "follow":
            for try await state in client.live(path) where state?["."]?.text == "new" { break }
        case "hold":
            try await client.withLock(path) { _ in
                try await client.set(path + "-held")
                try await Task.sleep(for: .seconds(600))
            }
        default:
            let seen = try await Recipes(client: client, path: path).run(name)
            return seen.map { $0 ?? "nil" }.joined(separator: " ")
        }
        return "ok"
    }
}
