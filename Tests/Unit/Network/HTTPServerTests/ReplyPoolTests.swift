import Glibc
import Testing

@testable import HTTPServer

@Suite struct ReplyPoolTests {
    @Test func `only a listed library gets a pool`() {
        var configuration = HTTPServerConfiguration()
        configuration.librariesWithReplyPool = [HTTPServer.libraryVersion]
        #expect(ReplyPool(configuration) != nil)
        configuration.librariesWithReplyPool = [HTTPServer.libraryVersion + "0"]
        #expect(ReplyPool(configuration) == nil)
    }

    @Test(.enabled(if: getenv("AVIARY_TEST_NEWER_LIBRARY") != nil))
    func `the newer library under test is the listed one`() {
        #expect(HTTPServer.libraryVersion == ReplyPool.testedLibraries.last)
    }

    @Test(arguments: [ReplyPool.testedLibraries, []])
    func `an answer of the same size has nothing of an earlier one, not even its date`(
        libraries: [String]
    ) throws {
        try withServer {
            $0.librariesWithReplyPool = libraries
        } _: { server, _ in
            let client = try Client(port: server.port)
            var dates: Set<String> = []
            try eventually {
                for (query, copy) in [("a", "bb"), ("c", "dd"), ("ee", "f")] {
                    try client.send(
                        "GET /echo?\(query) HTTP/1.1\r\nHost: x\r\nx-copy: \(copy)\r\n\r\n")
                    let response = try #require(try client.response())
                    #expect(
                        [response["x-request"], response["x-copy"]] == ["GET /echo?\(query)", copy])
                    // This one has the shape of the one before it.
                    if query == "c" { dates.insert(try #require(response["date"])) }
                }
                return dates.count > 1
            }
            #expect(dates.allSatisfy { $0.hasSuffix(" GMT") && !$0.contains("1970") })
        }
    }
}
