import Testing

@testable import HTTPServer

@Suite struct ThreadTests {
    @Test func `a call from another thread traps`() async throws {
        let result = try await #require(
            processExitsWith: .failure, observing: [\.standardErrorContent]
        ) {
            try withServer { server, handler in
                let client = try Client(port: server.port)
                try client.send(OutsideTests.park)
                try eventually { handler.parkedCount == 1 }
                handler.exchanges[0].connection.checkTimeouts()
                client.disconnect()
            }
        }
        let message = String(decoding: result.standardErrorContent, as: UTF8.self)
        #expect(message.contains("only the loop's thread may use its connections"))
    }
}
