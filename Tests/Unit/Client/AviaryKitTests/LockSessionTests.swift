import AviaryKit
import Synchronization
import Testing

@Suite(.timeLimit(.minutes(1))) final class LockSessionTests: Sendable {
    let opened = Mutex(0)
    let closed = Mutex<[String]>([])

    /// Grants every lock. `trouble` replaces the answer to the first such request for a lock.
    func client(_ trouble: (AviaryRequest.Method, Script.Reply)? = nil) -> EnsembleClient {
        let trouble = Mutex(trouble)
        return Script { [self] request, _ in
            if request.target == "/v1/sessions" {
                let id = opened.withLock { count in
                    count += 1
                    return count
                }
                return .node(#"{"id":"\#(id)","token":"\#(id)","timeoutMs":600000}"#)
            }
            if request.target.hasPrefix("/v1/locks") {
                return trouble.withLock { $0?.0 == request.method ? $0.take()?.1 : nil }
                    ?? .node(#"{"token":"entry","zxid":"1"}"#, status: 201)
            }
            if request.method == .DELETE {
                closed.withLock { $0.append(request.headers["Aviary-Session"] ?? "") }
            }
            return request.method == .GET && request.target != "/readyz" ? .down : .state("{}")
        }.client()
    }

    @Test func `a session serves one contender at a time and then ends`() async throws {
        let client = client()
        let first = try await client.withLock("/l") { $0 }
        let ids = try await client.withLock("/l") { outer in
            #expect(outer.isHeld && !first.isHeld)
            return try await client.withLock("/l", shared: true) {
                [outer.session.id, $0.session.id]
            }
        }
        #expect(ids == ["1", "2"])
        let error = await #expect(throws: AviaryError.self) {
            try await client.set("/late", session: first.session)
        }
        #expect(error?.code == "session-expired")
        while closed.withLock({ $0.sorted() }) != ids {
            try await Task.sleep(for: .milliseconds(50))
        }
    }

    @Test(
        arguments: [(.POST, .lost), (.DELETE, .lost), (.DELETE, .problem(404, "no-node"))]
            as [(AviaryRequest.Method, Script.Reply)])
    func `a session that may have an entry is closed`(
        method: AviaryRequest.Method, reply: Script.Reply
    )
        async throws
    {
        let client = client((method, reply))
        try await client.withLock("/l") { _ in }
        #expect(closed.withLock { $0 } == ["1"])
        #expect(try await client.withLock("/l") { $0.session.id } == "2")
    }

    @Test func `the ephemerals of a holder end with its lock`() async throws {
        let client = client()
        try await client.withLock("/l") { _ = try await client.set("/own", session: $0.session) }
        #expect(closed.withLock { $0 } == ["1"])
    }
}
