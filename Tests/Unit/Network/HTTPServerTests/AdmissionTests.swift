import HTTPServer
import Testing

@Suite struct AdmissionTests {
    private func status(_ client: Client, _ path: String = "/") throws -> Int? {
        try client.send("GET \(path) HTTP/1.1\r\nHost: x\r\n\r\n")
        return try client.response()?.status
    }

    @Test func `one address cannot use all connections`() throws {
        try withServer({ $0.connectionsPerAddress = 2 }) { server, _ in
            let two = try (0..<2).map { _ in try Client(port: server.port, from: "127.0.0.2") }
            #expect(try two.map { try status($0) } == [200, 200])
            #expect(try status(Client(port: server.port, from: "127.0.0.2")) == 429)
            #expect(try status(Client(port: server.port, from: "127.0.0.3")) == 200)
            two[0].disconnect()
            try eventually { try status(Client(port: server.port, from: "127.0.0.2")) == 200 }
        }
    }

    @Test func `a second loop serves while the first is busy, and both count together`() throws {
        try withServer({ ($0.loops, $0.connectionsPerAddress) = (2, 2) }) { server, handler in
            let blocking = try Client(port: server.port, from: "127.0.0.2")
            try blocking.send("GET /blocking HTTP/1.1\r\nHost: x\r\n\r\n")
            try eventually { handler.parkedCount == 1 }
            defer { _ = handler.release() }
            let second = try Client(port: server.port, from: "127.0.0.2")
            #expect(try status(second) == 200)
            #expect(try status(Client(port: server.port, from: "127.0.0.2")) == 429)
            withExtendedLifetime((blocking, second)) {}
        }
    }

    @Test func `idle connections of one loop are closed for the clients of another`() throws {
        try withServer({ ($0.loops, $0.connectionLimit) = (2, 16) }) { server, handler in
            func block(_ client: Client) throws {
                try client.send("GET /blocking HTTP/1.1\r\nHost: x\r\n\r\n")
                try eventually { handler.parkedCount == 1 }
            }
            // While one loop is blocked, the other one accepts all connections.
            let first = try Client(port: server.port)
            try block(first)
            let idle = try (0..<15).map { _ in try Client(port: server.port) }
            #expect(try idle.allSatisfy { try status($0) == 200 })
            _ = handler.release()
            _ = try first.response()
            try first.send("GET /stream HTTP/1.1\r\nHost: x\r\n\r\n")
            try eventually { handler.streams.count == 1 }
            // Now the loop without idle connections gets the new client.
            try block(idle[0])
            let blockedAt = ContinuousClock.now
            try eventually { .now - blockedAt > .milliseconds(1_100) }
            #expect(try status(Client(port: server.port)) == 429)
            _ = handler.release()
            try eventually { server.statistics.connections < 16 }
            withExtendedLifetime((first, idle)) {}
        }
    }

    @Test func `a health check is answered when anonymous clients hold all connections`() throws {
        try withServer({ $0.connectionLimit = 16 }) { server, handler in
            let parked = try (0..<16).map { _ in try Client(port: server.port) }
            for client in parked { try client.send("GET /park HTTP/1.1\r\nHost: x\r\n\r\n") }
            try eventually { handler.parkedCount == 16 }
            let silent = try (0..<300).map { _ in try Client(port: server.port) }
            let check = try Client(port: server.port)
            #expect(try status(check, "/essential") == 200)
            #expect(try check.isClosed())
            #expect(try status(Client(port: server.port)) == 429)
            withExtendedLifetime((parked, silent)) {}
        }
    }

    @Test func `a full server spares a quarter of its connections for renewals`() throws {
        try withServer({ $0.connectionLimit = 16 }) { server, handler in
            let renewing = try (0..<5).map { _ in try Client(port: server.port) }
            #expect(try renewing.allSatisfy { try status($0, "/renew") == 200 })
            let parked = try (0..<11).map { _ in try Client(port: server.port) }
            for client in parked { try client.send("GET /park HTTP/1.1\r\nHost: x\r\n\r\n") }
            try eventually { handler.parkedCount == 11 }
            try eventually { try status(Client(port: server.port)) == 200 }
            #expect(try renewing[4].isClosed())
            #expect(try renewing.prefix(4).allSatisfy { try status($0, "/renew") == 200 })
            withExtendedLifetime(parked) {}
        }
    }

    @Test func `the addresses of one IPv6 network count as one`() {
        let networks = ["2001:db8::1", "2001:db8::ffff:2", "2001:db8:0:1::1"].map {
            HTTPRequestHead(
                method: .get, target: [],
                context: RequestContext(headers: HTTPHeaders(), peerAddress: $0, contentLength: 0)
            ).peerNetwork
        }
        #expect(networks[0] == networks[1] && networks[1] != networks[2])
    }
}
