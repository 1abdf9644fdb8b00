import HTTPServer
import Testing

@Suite struct ReplyPoolTests {
    @Test func `an answer of the same size has nothing of an earlier one, not even its date`()
        throws
    {
        try withServer { server, _ in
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
