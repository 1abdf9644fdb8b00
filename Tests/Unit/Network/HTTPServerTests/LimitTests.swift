import Dispatch
import Glibc
import Synchronization
import Testing

@testable import HTTPServer

@Suite struct LimitTests {
    private func answer(
        to request: String, _ configure: (inout HTTPServerConfiguration) -> Void = { _ in }
    ) throws -> Response? {
        var response: Response?
        try withServer(configure) { server, _ in
            let client = try Client(port: server.port)
            try client.send(request)
            response = try client.response()
        }
        return response
    }

    /// Without capacity for them, the system lets `connect` wait for two minutes, and then fail.
    @Test func `many clients may connect before the first one is accepted`() throws {
        _ = raiseDescriptorLimit(to: 4_000)
        let (socket, port) = try listen(on: "127.0.0.1", port: 0)
        defer { close(socket) }
        let clients = try (0..<1_500).map { _ in try Client(port: port) }
        #expect(clients.count == 1_500)
    }

    @Test func `target and header fields may have 16 KiB together`() throws {
        for targetBytes in [1, 8 * 1024, 16 * 1024 - "Host: x\r\nA: \r\n".utf8.count] {
            let target = "/" + String(repeating: "a", count: targetBytes - 1)
            let rest = 16 * 1024 - targetBytes - "Host: x\r\nA: \r\n".utf8.count
            let value = String(repeating: "v", count: rest)
            let head = "GET \(target) HTTP/1.1\r\nHost: x\r\nA: "
            #expect(try answer(to: head + value + "\r\n\r\n")?.status == 200)
            let response = try answer(to: head + value + "v\r\n\r\n")
            #expect(response?.status == 431)
            #expect(response?["x-code"] == "headers-too-large")
        }
    }

    @Test func `a longer target has its own error`() throws {
        let target = "/" + String(repeating: "a", count: 16 * 1024)
        let response = try answer(to: "GET \(target) HTTP/1.1\r\nHost: x\r\n\r\n")
        #expect(response?.status == 414)
        #expect(response?["x-code"] == "uri-too-long")
        #expect(response?["connection"] == "close")
    }

    @Test func `a request may have 100 header fields`() throws {
        let fields = (1...99).map { "h\($0): v\r\n" }.joined()
        #expect(try answer(to: "GET / HTTP/1.1\r\nHost: x\r\n\(fields)\r\n")?.status == 200)
        #expect(try answer(to: "GET / HTTP/1.1\r\nHost: x\r\n\(fields)a: b\r\n\r\n")?.status == 431)
    }

    @Test func `all limits may be reached at once, and the answer still fits`() throws {
        let target = "/echo?" + String(repeating: "a", count: 8 * 1024 - 6)
        let host = "Host: x\r\n"
        // 99 fields that fill the other 8 KiB: 82 bytes each, the rest in the first.
        let size = (8 * 1024 - host.utf8.count) / 99
        let rest = (8 * 1024 - host.utf8.count) % 99
        let fields = (1...99).map { number in
            let name = number == 1 ? "X-Copy" : "h\(number)"
            let length = size - name.utf8.count - 4 + (number == 1 ? rest : 0)
            return "\(name): \(String(repeating: "v", count: length))\r\n"
        }
        let response = try answer(to: "GET \(target) HTTP/1.1\r\n\(host)\(fields.joined())\r\n")
        #expect(response?.status == 200)
        #expect(response?["x-request"] == "GET \(target)")
    }

    @Test(arguments: [(7_900, 1, 200), (8_300, 1, 431), (2_000, 100, 200), (2_000, 250, 431)])
    func `cookies count twice`(bytes: Int, count: Int, status: Int) throws {
        let cookies = Array(repeating: "a=", count: count).joined(separator: ";")
        let value = cookies + String(repeating: "v", count: bytes - cookies.utf8.count)
        let answer = try answer(to: "GET / HTTP/1.1\r\nHost: x\r\nCookie: \(value)\r\n\r\n")
        #expect(answer?.status == status)
    }

    @Test func `a body over the limit is refused and the connection goes on`() throws {
        try withServer { server, _ in
            let client = try Client(port: server.port)
            let body = String(repeating: "b", count: 1_001)
            let requests: [(framing: String, code: String?)] = [
                ("Content-Length: 1001\r\n\r\n\(body)", "too-large"),
                ("Content-Length: 1000\r\n\r\n\(body.dropLast())", nil),
                ("Transfer-Encoding: chunked\r\n\r\n3e9\r\n\(body)\r\n0\r\n\r\n", "too-large"),
            ]
            for (framing, code) in requests {
                try client.send("PUT /echo HTTP/1.1\r\nHost: x\r\n\(framing)")
                let response = try #require(try client.response())
                #expect(response.status == (code == nil ? 200 : 413))
                #expect(response["x-code"] == code)
            }
        }
    }

    @Test func `unfinished bodies have a common limit`() throws {
        func put(_ count: Int) -> String {
            "PUT /large HTTP/1.1\r\nHost: x\r\nContent-Length: \(count)\r\n\r\n"
                + String(repeating: "b", count: count)
        }
        try withServer({ $0.bodyMemoryBytes = 300_000 }) { server, _ in
            let client = try Client(port: server.port)
            // What is complete does not count any more.
            for _ in 0..<5 {
                try client.send(put(200_000))
                #expect(try client.response()?.status == 200)
            }
            try client.send(put(400_000))
            #expect(try client.response()?["x-code"] == "overloaded")
            try client.send(put(5))
            #expect(try client.response()?.status == 200)
        }
    }

    @Test func `bodies count until they are answered`() throws {
        func put(_ path: String) -> String {
            "PUT \(path) HTTP/1.1\r\nHost: x\r\nContent-Length: 200000\r\n\r\n"
                + String(repeating: "b", count: 200_000)
        }
        try withServer({ $0.bodyMemoryBytes = 300_000 }) { server, handler in
            let (waiting, other) = (try Client(port: server.port), try Client(port: server.port))
            try waiting.send(put("/park"))
            try eventually { handler.parkedCount == 1 }
            try other.send(put("/large"))
            #expect(try other.response()?["x-code"] == "overloaded")
            handler.release()
            #expect(try waiting.response()?.status == 200)
            try eventually {
                try other.send(put("/large"))
                return try other.response()?.status == 200
            }
        }
    }

    @Test func `a body counts as long as it is held, also when its client has left`() throws {
        func put(_ path: String) -> String {
            "PUT \(path) HTTP/1.1\r\nHost: x\r\nContent-Length: 200000\r\n\r\n"
                + String(repeating: "b", count: 200_000)
        }
        try withServer({ $0.bodyMemoryBytes = 300_000 }) { server, handler in
            let other = try Client(port: server.port)
            do {
                let leaving = try Client(port: server.port)
                try leaving.send(put("/park"))
                try withExtendedLifetime(leaving) {
                    try eventually { handler.parkedCount == 1 }
                }
            }
            // It has closed its connection.
            try eventually { handler.gone == 1 }
            try other.send(put("/large"))
            #expect(try other.response()?["x-code"] == "overloaded")
            handler.release()
            try other.send(put("/large"))
            #expect(try other.response()?.status == 200)
        }
    }

    @Test func `unread answers have a common limit`() throws {
        let get = "GET /long HTTP/1.1\r\nHost: x\r\n\r\n"
        try withServer({ $0.answerMemoryBytes = 1_500_000 }) { server, _ in
            let client = try Client(port: server.port)
            // What has been read does not count any more.
            for _ in 0..<5 {
                try client.send(get)
                #expect(try client.response()?.status == 200)
            }
        }
        try withServer({ $0.answerMemoryBytes = 500_000 }) { server, _ in
            let client = try Client(port: server.port)
            // The only large answer may exceed the limit.
            try client.send(get)
            #expect(try client.response()?.status == 200)
            // This client reads none of its answers, and the system's buffers take only some.
            let other = try Client(port: server.port)
            try other.send(String(repeating: get, count: 64))
            try eventually {
                try client.send(get)
                let response = try client.response()
                let isRefused = response?.status == 503 && response?["x-code"] == "overloaded"
                // While this answer was unread, all requests of the other may have been refused.
                if !isRefused { try other.send(get) }
                return isRefused
            }
            // A write has been applied, and its answer says so.
            try client.send("PUT /long HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n")
            #expect(try client.response()?.status == 200)
        }
    }

    @Test func `answers count for the limit while they wait for a busy loop`() throws {
        try withServer({ $0.answerMemoryBytes = 1_500_000 }) { server, handler in
            handler.isBlocked.store(true, ordering: .releasing)
            defer { handler.isBlocked.store(false, ordering: .releasing) }
            var clients: [Client] = []
            for path in ["/quiet", "/quiet", "/quiet", "/quiet", "/blocking"] {
                clients.append(try Client(port: server.port))
                try clients[clients.count - 1].send("GET \(path) HTTP/1.1\r\nHost: x\r\n\r\n")
                while handler.parkedCount < clients.count { usleep(1_000) }
            }
            handler.release(String(repeating: "x", count: 600_000))
            #expect(server.statistics.refused == 3)
        }
    }

    @Test(arguments: [1_001, 1 << 62])
    func `a stated length over the limit is refused before the body`(length: Int) throws {
        let response = try answer(
            to:
                "PUT /echo HTTP/1.1\r\nHost: x\r\nContent-Length: \(length)\r\n"
                + "Expect: 100-continue\r\n\r\n")
        #expect(response?.status == 413)
        #expect(response?["connection"] == "close")
    }

    @Test func `a refused body is not read for ever`() throws {
        try withServer({ $0.drainLimitBytes = 100_000 }) { server, _ in
            let stated = try Client(port: server.port)
            try stated.send("PUT /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 100001\r\n\r\n")
            #expect(try stated.response()?.status == 413)
            #expect(try stated.isClosed())

            let chunked = try Client(port: server.port)
            try chunked.send("PUT /echo HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n")
            try chunked.send("186a1\r\n" + String(repeating: "c", count: 100_001))
            #expect(try chunked.response()?.status == 413)
            #expect(try chunked.isClosed())
        }
    }

    @Test func `a client that is still sending has time to see the refusal`() throws {
        try withServer({ $0.drainLimitBytes = 100_000 }) { server, _ in
            let client = try Client(port: server.port)
            try client.send("PUT /echo HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n")
            try client.send("fffffff\r\n" + String(repeating: "c", count: 100_001))
            #expect(try client.response()?.status == 413)
            #expect(try client.isClosed())

            let piece = String(repeating: "c", count: 10_000)
            for _ in 0..<10 { try client.send(piece) }
            #expect(throws: ClientError.self) { for _ in 0..<10_000 { try client.send(piece) } }
        }
    }

    @Test func `the handler may refuse before the body`() throws {
        try withServer { server, _ in
            let client = try Client(port: server.port)
            let head = "PUT /echo HTTP/1.1\r\nHost: x\r\nX-Refuse: 1\r\n"
            for rest in ["\r\n", "Content-Length: 5\r\n\r\nhello", "Content-Length: 0\r\n\r\n"] {
                try client.send(head + rest)
                #expect(try client.response()?.status == 403)
            }
            try client.send(head + "Content-Length: 5\r\nExpect: 100-continue\r\n\r\n")
            #expect(try client.response()?.status == 403)
            #expect(try client.isClosed())
        }
    }

    @Test func `a body of megabytes arrives`() throws {
        try withServer { server, _ in
            let client = try Client(port: server.port)
            try client.send("PUT /large HTTP/1.1\r\nHost: x\r\nContent-Length: 4000000\r\n\r\n")
            try client.send([UInt8](repeating: 1, count: 4_000_000))
            #expect(try client.response()?.text == "ok")
        }
    }

    @Test func `a client over the connection limit is told so`() throws {
        try withServer({ $0.connectionLimit = 3 }) { server, _ in
            let get = "GET / HTTP/1.1\r\nHost: x\r\n\r\n"
            let clients = try (0..<3).map { _ in try Client(port: server.port) }
            for client in clients {
                // A body is missing, so it is not idle.
                try client.send("PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\n")
            }
            try eventually { server.statistics.connections == 3 }
            try eventually { server.statistics.requests == 3 }
            let surplus = try Client(port: server.port)
            try surplus.send(get)
            let response = try #require(try surplus.response())
            #expect(response.status == 429)
            #expect(response["x-code"] == "busy")
            #expect(try surplus.isClosed())
            clients[0].disconnect()
            try eventually { server.statistics.connections == 2 }
            let next = try Client(port: server.port)
            try next.send(get)
            #expect(try next.response()?.status == 200)
        }
    }

    @Test func `a busy loop ends a waiting surplus connection as soon as it is replaced`() throws {
        try withServer({ ($0.connectionLimit, $0.loops) = (1, 1) }) { server, handler in
            let (port, ended) = (server.port, DispatchSemaphore(value: 0))
            let isOver = Atomic(false)
            DispatchQueue(label: "pipeline").async {
                defer { ended.signal() }
                #expect(throws: Never.self) {
                    let client = try Client(port: port)
                    let requests = String(
                        repeating: "GET / HTTP/1.1\r\nHost: x\r\n\r\n", count: 200)
                    try client.send(requests)
                    while !isOver.load(ordering: .relaxed) {
                        try client.send(requests)
                        for _ in 0..<200 { _ = try client.response() }
                    }
                }
            }
            defer {
                isOver.store(true, ordering: .relaxed)
                ended.wait()
            }
            try eventually { server.statistics.requests > 0 }
            var clients: [Client] = []
            for count in 1...100 {
                clients.append(try Client(port: port))
                try clients[count - 1].send(
                    "GET /park HTTP/1.1\r\nHost: x\r\nX-Essential: 1\r\n\r\n")
                try eventually { handler.parkedCount == count }
                // There is capacity for 64 surplus connections.
                #expect(handler.gone == max(0, count - 64))
            }
            handler.release()
        }
    }

    @Test func `idle connections do not keep new clients out`() throws {
        try withServer({ $0.connectionLimit = 5 }) { server, _ in
            let get = "GET / HTTP/1.1\r\nHost: x\r\n\r\n"
            let idle = try (0..<5).map { _ in try Client(port: server.port) }
            for client in idle {
                try client.send(get)
                #expect(try client.response()?.status == 200)
            }
            for _ in 0..<5 {
                // After a second.
                try eventually {
                    let next = try Client(port: server.port)
                    try next.send(get)
                    return try next.response()?.status == 200
                }
            }
            withExtendedLifetime(idle) {}
        }
    }
}
