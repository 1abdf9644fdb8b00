import NIOCore
import NIOPosix
import PeerTransport
import Testing

@Suite struct PeerConnectionTests {
    private let client = PeerClient()

    private func ask(_ address: PeerAddress) -> Task<PeerAnswer, Never> {
        var request = PeerRequest("/v1/node")
        request.timeout = .seconds(120)
        return Task { [request] in await client.ask(request, of: 2, at: "http://\(address)") }
    }

    /// Waits for a request on a connection, and answers with this digit.
    @discardableResult
    private func serve(_ listener: RawListener, connection: Int, _ digit: Int?) async throws
        -> RawSocket
    {
        try await eventually("a connection comes") { await listener.accepted.count > connection }
        let socket = await listener.accepted[connection]
        try await eventually("a request comes") {
            await socket.received.suffix(4) == [13, 10, 13, 10]
        }
        await socket.forget(.max)
        if let digit {
            try await socket.write(
                Array("HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n\(digit)".utf8))
        }
        return socket
    }

    @Test func `polls share a connection, until it is closed or a request is given up`()
        async throws
    {
        let (listener, address) = try await RawListener.listen(
            on: NIOSingletons.posixEventLoopGroup.next())
        for digit in 1...3 {
            let poll = ask(address)
            try await serve(listener, connection: 0, digit)
            #expect(await poll.value == .unproven(Array("\(digit)".utf8)))
        }

        let crossed = ask(address)
        try await serve(listener, connection: 0, nil).close()
        try await serve(listener, connection: 1, 4)
        #expect(await crossed.value == .unproven(Array("4".utf8)), "the member is not gone")

        let late = ask(address)
        let socket = try await serve(listener, connection: 1, nil)
        late.cancel()
        #expect(await late.value == .silence)
        try await eventually("no later poll can get its answer") { await socket.isClosed }
        await listener.close()
    }
}
