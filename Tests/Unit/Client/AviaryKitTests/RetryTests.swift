import Foundation
import Testing

@testable import AviaryKit

@Suite struct RetryTests {
    static let read = Request(.GET, "/v1/znodes/k")
    static let write = Request(.PUT, "/v1/znodes/k")

    @Test(arguments: [
        (0.0, [100, 200, 400, 800, 1600, 2000]), (1.0, [50, 100, 200, 400, 800, 1000]),
    ])
    func `pauses grow`(chance: Double, milliseconds: [Int]) {
        var backoff = Backoff()
        for each in milliseconds { #expect(backoff.next(chance: chance) == .milliseconds(each)) }
    }

    @Test(
        arguments: [
            (read, 0, 10, 2), (read, 1, 8, 6), (read, 1, 1, 1), (write.once(), 1, 1, 2),
            (write, 0, nil, 15), (read.waiting(), 0, nil, 13),
            (read.withLongTimeout(), 0, nil, 3_600),
        ] as [(Request, Int, Int?, Int)])
    func `an attempt fits the time left`(
        request: Request, round: Int, left: Int?, attemptTimeout: Int
    ) {
        let time = AttemptTimeout(
            request, round: round, left: left.map { .seconds($0) }, timeout: .seconds(10))
        #expect(time.attemptTimeout == .seconds(attemptTimeout))
        #expect(time.nodeTimeout ?? .zero < time.attemptTimeout)
        #expect(request.hasOwnPace == (left == nil))
    }

    @Test func `a lack of capacity for keys is told at once`() async throws {
        let script = Script { request, _ in
            request.method == .GET ? .node() : .problem(429, "too-many-keys")
        }
        let error = try await #require(throws: AviaryError.self) {
            try await script.client().set("/k")
        }
        #expect(error.code == "too-many-keys" && error.kind == .unavailable)
        #expect(error.outcome == .notApplied)
        #expect(script.sent == ["PUT a"])
    }

    @Test func `a node gets one more attempt if an old connection was closed`() async throws {
        let script = Script { _, host in
            var failure = TransportFailure(stage: .sent, reason: "closed")
            failure.isOfOldConnection = true
            return host == "a" ? .failure(failure) : .node()
        }
        _ = try await script.client().send(Self.read)
        #expect(script.sent == ["GET a", "GET a", "GET b"])
    }

    @Test func `a proxy is named once`() async throws {
        let client = Script { _, _ in .page(502) }.client()
        let error = try await #require(throws: AviaryError.self) {
            try await client.send(Self.read, within: .zero)
        }
        #expect(client.endpoints.allSatisfy { "\(error)".ranges(of: "\($0)").count == 1 })
    }

    @Test func `a cancelled contender throws CancellationError`() async {
        let task = Task { try await Script { _, _ in .electing }.client().withLock("/l") { _ in } }
        task.cancel()
        await #expect(throws: CancellationError.self) { try await task.value }
    }

    @Test func `a token file is read again`() async throws {
        let file = NSTemporaryDirectory() + UUID().uuidString
        defer { unlink(file) }
        try "one\n".write(toFile: file, atomically: true, encoding: .utf8)
        let echo = Script { request, _ in .node(request.headers["Authorization"] ?? "") }
        let client = try EnsembleClient(echo.client().endpoints, token: "@" + file, transport: echo)
        { _ in }
        for (content, token) in [("", "one"), ("two\r\n", "two")] {
            try content.write(toFile: file, atomically: true, encoding: .utf8)
            #expect(try await client.send(Self.read).body == Array("Bearer \(token)".utf8))
        }
    }
}
