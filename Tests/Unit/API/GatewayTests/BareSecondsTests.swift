import GatewayTesting
import HTTPServer
import Testing

/// ZooKeeper and JavaScript count in milliseconds, so a bare number is a risk.
@Suite struct BareSecondsTests {
    @Test(arguments: [("10000", 400), (#""30""#, 400), (#""30s""#, 201), (#""10000ms""#, 201)])
    func `a session's timeout needs a unit`(timeout: String, status: Int) async throws {
        try await LoneGateway.run { lone in
            let opened = await lone.send(.post, "/v1/sessions", #"{"timeout":\#(timeout)}"#)
            #expect(opened.status == status)
        }
    }

    @Test(arguments: ["&wait=30000", "&timeout=5000"])
    func `a wait or a time limit takes bare seconds`(query: String) async throws {
        try await LoneGateway.run { lone in
            _ = await lone.send(.put, "/v1/znodes/a")
            let answer = await lone.get("/v1/znodes/a?until=exists" + query)
            #expect(answer.status == 200 && answer.headers["Aviary-Warning"] == nil)
        }
    }
}
