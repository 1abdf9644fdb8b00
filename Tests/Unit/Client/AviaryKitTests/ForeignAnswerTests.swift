import Testing

@testable import AviaryKit

@Suite struct ForeignAnswerTests {
    static let statuses = [200, 204, 302, 304, 307, 401, 404]
    let write = AviaryRequest(.PUT, "/v1/znodes/k")

    @Test(arguments: statuses) func `the next address is asked`(status: Int) async throws {
        let script = Script { _, host in host == "a" ? .page(status) : .node() }
        #expect(try await script.client().send(write.once()).endpoint?.host == "b")
        #expect(script.sent == ["PUT a", "PUT b"])
    }

    @Test(arguments: statuses) func `a page confirms no write and no cancellation`(status: Int)
        async
    {
        let client = Script { _, _ in .page(status) }.client()
        let error = await #expect(throws: AviaryError.self) { try await client.send(write.once()) }
        #expect(error?.outcome == .unknown)
    }

    @Test func `a write without a key is not repeated`() async {
        let script = Script { _, _ in .page(200) }
        let error = await #expect(throws: AviaryError.self) {
            try await script.client().send(write)
        }
        #expect(error?.kind == .outcomeUnknown)
        #expect(script.sent == ["PUT a"])
    }

    @Test(arguments: statuses) func `a page renews no session`(status: Int) async throws {
        let script = Script { request, _ in
            request.target.hasSuffix("/keepalive")
                ? .page(status) : .node(#"{"id":"1","token":"t","timeoutMs":60}"#)
        }
        let session = try await AviarySession(script.client(), timeout: .milliseconds(60))
        let error = await #expect(throws: AviaryError.self) { try await session.lease.renew() }
        #expect(error?.kind == .unavailable)
        await session.close()
    }

    @Test func `a proxy may answer the probe itself`() async throws {
        let script = Script { request, _ in request.target == "/readyz" ? .page(200) : .node() }
        #expect(try await script.client().send(write).endpoint?.host == "a")
    }
}
