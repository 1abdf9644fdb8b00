import Glibc
import Testing

@testable import HTTPServer

@Suite struct ReadAheadTests {
    /// Reads `sizes` from a socket that has `count` bytes.
    private func read(_ sizes: [Int], of count: Int) -> (bytes: [UInt8], calls: Int, left: Int) {
        var socket = (0..<count).map { UInt8($0) }[...]
        var ahead = ReadAhead()
        var scratch = [UInt8](repeating: 0, count: 32)
        var bytes: [UInt8] = []
        var calls = 0
        for size in sizes {
            var buffer = [UInt8](repeating: 0, count: size)
            let count = buffer.withUnsafeMutableBytes { buffer in
                scratch.withUnsafeMutableBytes { scratch in
                    ahead.read(into: buffer, scratch: scratch) { space in
                        calls += 1
                        let piece = socket.prefix(space.count)
                        socket = socket.dropFirst(piece.count)
                        space.copyBytes(from: piece)
                        return piece.isEmpty ? -1 : piece.count
                    }
                }
            }
            bytes += buffer.prefix(max(0, count))
        }
        if ahead.bytes.isEmpty { #expect(ahead.bytes.capacity == 0) }
        return (bytes, calls, ahead.bytes.count)
    }

    @Test(arguments: [
        ([5, 20], 25, 1, 0), ([5, 10], 25, 1, 10), ([5, 20, 5], 25, 2, 0),
        ([5, 95, 68], 100, 2, 0),
        ([5, 2], 3, 2, 0),
    ])
    func `the socket is read only when no bytes are left`(
        sizes: [Int], count: Int, calls: Int, left: Int
    ) {
        let result = read(sizes, of: count)
        #expect(result.bytes == (0..<count - left).map { UInt8($0) })
        #expect(result.calls == calls)
        #expect(result.left == left)
    }

    @Test(arguments: 0...5, [UInt8(19), 20])
    func `an alert may begin before the socket`(split: Int, length: UInt8) {
        var pair: [Int32] = [0, 0]
        #expect(socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &pair) == 0)
        defer { for socket in pair { close(socket) } }
        let header: [UInt8] = [23, 3, 3, 0, length]
        #expect(hasAlert(pair[0], after: header[..<split]) == (split == 5 && length == 19))
        #expect(write(pair[1], Array(header[split...]), 5 - split) == 5 - split)
        #expect(hasAlert(pair[0], after: header[..<split]) == (length == 19))
    }
}

@Suite struct HeldRecordTests {
    @Test(arguments: 0...7)
    func `head and body leave together, wherever the socket gets full`(capacity: Int) {
        var held = HeldRecord()
        var sent: [UInt8] = []
        var calls = 0
        func send(_ record: ArraySlice<UInt8>, capacity: Int) -> Int {
            record.withUnsafeBytes { record in
                held.send(record) { bytes in
                    calls += 1
                    sent += bytes.prefix(capacity)
                    errno = capacity == 0 ? EAGAIN : 0
                    return capacity == 0 ? -1 : min(capacity, bytes.count)
                }
            }
        }
        held.holdsNext = true
        #expect(send([1, 2, 3], capacity: capacity) == 3)
        let body: ArraySlice<UInt8> = [4, 5, 6, 7]
        let count = send(body, capacity: capacity)
        let code = errno
        #expect(calls == 1)
        #expect(capacity > 3 ? count == capacity - 3 : count == -1 && code == EAGAIN)
        let rest = body.dropFirst(max(0, count))
        if !rest.isEmpty { #expect(send(rest, capacity: 7) == rest.count) }
        #expect(sent == [1, 2, 3, 4, 5, 6, 7])
        #expect(held.bytes.capacity == 0)
    }
}

/// Each test sends several records with one system call, so that the server reads ahead.
@Suite(.enabled(if: usesTLS)) struct TLSBufferTests {
    private func get(_ target: String) -> String { "GET \(target) HTTP/1.1\r\nHost: x\r\n\r\n" }

    @Test(arguments: [false, true])
    func `pipelined requests are answered, also if the client sends nothing more`(
        finishes: Bool
    ) throws {
        try withServer { server, _ in
            let client = try Client(port: server.port)
            try client.sendRaw((0..<200).flatMap { try client.records(get("/echo?\($0)")) })
            if finishes { client.finishSending() }
            for number in 0..<200 {
                #expect(try client.response()?["x-request"] == "GET /echo?\(number)")
            }
        }
    }

    @Test(arguments: [1, 4, 5, 6, 30])
    func `a record may be split across reads`(split: Int) throws {
        try withServer { server, _ in
            let client = try Client(port: server.port)
            let first = try client.records(get("/"))
            let second = try client.records(get("/echo"))
            try client.sendRaw(first + second[..<split])
            #expect(try client.response()?.text == "ok")
            try client.sendRaw(Array(second[split...]))
            #expect(try client.response()?["x-request"] == "GET /echo")
        }
    }

    @Test func `a request may have a record for each byte`() throws {
        try withServer { server, _ in
            let client = try Client(port: server.port)
            let body = String(repeating: "ab", count: 200)
            let request = "PUT /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 400\r\n\r\n" + body
            try client.sendRaw(request.flatMap { try client.records(String($0)) })
            #expect(try client.response()?.text == body)
        }
    }

    @Test func `requests behind a KeyUpdate are answered`() throws {
        try withServer { server, _ in
            let client = try Client(port: server.port)
            for _ in 0..<3 {
                try client.sendRaw(client.keyUpdate() + client.records(get("/")))
                #expect(try client.response()?.text == "ok")
            }
        }
    }

    @Test(arguments: ["/park", "/stream"])
    func `a request behind a suspended one is answered after it`(target: String) throws {
        try withServer { server, handler in
            let client = try Client(port: server.port)
            try client.sendRaw(client.records(get(target)) + client.records(get("/")))
            try eventually { handler.parkedCount + handler.streams.count == 1 }
            if let stream = handler.streams.first {
                #expect(try client.head()?.status == 200)
                stream.body.finish()
                #expect(try client.chunk() == "")
            } else {
                handler.release()
                #expect(try client.response()?.text == "released")
            }
            #expect(try client.response()?.text == "ok")
        }
    }

    @Test(arguments: ["/park", "/stream"], [false, true])
    func `close_notify behind a waiting request is noticed`(
        target: String, hasWaitedBefore: Bool
    ) throws {
        try withServer { server, handler in
            let client = try Client(port: server.port)
            if hasWaitedBefore {
                try client.send(get("/quiet"))
                try eventually { handler.release() == 1 }
                #expect(try client.response()?.text == "released")
            }
            try client.sendRaw(client.records(get(target)) + client.closeNotify())
            try eventually { handler.gone == 1 || handler.streams.first?.closed == 1 }
        }
    }

    @Test func `a head without a body is not held`() throws {
        try withServer { server, handler in
            let client = try Client(port: server.port)
            try client.send("HEAD / HTTP/1.1\r\nHost: x\r\n\r\n")
            #expect(try client.response(toHead: true)?.status == 200)
            for (status, body) in [(200, []), (204, [UInt8(1)]), (304, [1])] {
                try client.send(get("/quiet"))
                let response = HTTPResponse(status: status, body: body)
                try eventually { handler.releaseAll(with: response) == 1 }
                #expect(try client.response()?.status == status)
            }
            guard Daemon.keepsLayout else { return }
            try client.send("CONNECT / HTTP/1.1\r\nHost: x\r\n\r\n")
            #expect(try client.head()?.status == 200)
        }
    }

    @Test func `small answers survive a full socket`() throws {
        try withServer { server, handler in
            let client = try Client(port: server.port)
            let value = String(repeating: "v", count: 15_000)
            let response = HTTPResponse(status: 200, body: Array(value.utf8))
            try client.sendRaw((0..<100).flatMap { _ in try client.records(get("/quiet")) })
            // The client reads only when the server has made no progress for a while.
            var pending = 0
            var idlePolls = 0
            var answered = 0
            try eventually {
                let released = handler.releaseAll(with: response)
                pending += released
                idlePolls = released == 0 ? idlePolls + 1 : 0
                while idlePolls > 50, pending > 0 {
                    let text = try client.response()?.text
                    #expect(text == value)
                    pending -= 1
                    answered += 1
                }
                return answered == 100
            }
        }
    }
}
