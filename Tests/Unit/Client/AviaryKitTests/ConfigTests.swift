import AviaryKit
import Foundation
import Synchronization
import Testing

@Suite(.timeLimit(.minutes(1))) final class ConfigTests: Sendable {
    let file = NSTemporaryDirectory() + UUID().uuidString

    deinit { unlink(file) }

    func config(_ reply: @escaping @Sendable (AviaryRequest) -> Script.Reply) throws
        -> AviaryConfig<[String: Int]>
    {
        try Script { request, _ in reply(request) }.client().config(
            "/app", default: ["n": 0], cache: file)
    }

    func fillCache() async throws {
        let first = try config {
            $0.headers["If-None-Match"] == nil ? .state(#"{"n":"5"}"#, zxid: 5) : .down
        }
        try await first.loaded()
        first.close()
    }

    @Test(arguments: [
        Script.Reply.down, .page(200), .problem(404, "no-node"), .state(#"{"n":"x"}"#),
    ])
    func `the last good value stays`(trouble: Script.Reply) async throws {
        let reply = Mutex(Script.Reply.state(#"{"n":"1"}"#))
        let seen = Mutex<[Int?]>([])
        let config = try config { _ in reply.withLock { $0 } }
        try await config.loaded()
        config.onChange { value in seen.withLock { $0.append(value["n"]) } }
        reply.withLock { $0 = trouble }
        while config.current { try await Task.sleep(for: .milliseconds(5)) }
        #expect(config.value == ["n": 1])
        reply.withLock { $0 = .state(#"{"n":"2"}"#) }
        while seen.withLock({ $0.isEmpty }) { try await Task.sleep(for: .milliseconds(5)) }
        #expect(config.current)
        #expect(seen.withLock { $0 } == [2])
    }

    @Test(arguments: [(nil, 5), (4, 5), (6, 6)] as [(Int?, Int)])
    func `without a quorum the higher zxid wins`(local: Int?, expected: Int) async throws {
        try await fillCache()
        let config = try config { request in
            guard let local, !request.target.contains("linearizable") else { return .electing }
            return .state(#"{"n":"\#(local)"}"#, zxid: local)
        }
        #expect(try await config.loaded() == ["n": expected])
        #expect(!config.current)
    }

    @Test func `a refused token deletes the cache`() async throws {
        try await fillCache()
        let config = try config { _ in .problem(401, "unauthenticated") }
        await #expect(throws: AviaryError.self) { try await config.loaded() }
        #expect(config.value == ["n": 0])
        #expect(access(file, F_OK) != 0)
    }

    @Test func `a document that is missing at the start withdraws the cache`() async throws {
        try await fillCache()
        let config = try config { $0.headers["Prefer"] == nil ? .problem(404, "no-node") : .down }
        while config.value != ["n": 0] { try await Task.sleep(for: .milliseconds(5)) }
        #expect(access(file, F_OK) != 0)
    }

    @Test func `another file is not overwritten`() async throws {
        try "notes".write(toFile: file, atomically: true, encoding: .utf8)
        try await fillCache()
        #expect(try String(contentsOfFile: file, encoding: .utf8) == "notes")
    }
}
