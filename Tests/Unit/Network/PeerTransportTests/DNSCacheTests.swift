import Dispatch
import NIOCore
import NIOPosix
import Testing

@testable import PeerTransport

@Suite(.timeLimit(.minutes(1))) struct DNSCacheTests {
    private struct NoAnswer: Error {}

    let loop = NIOSingletons.posixEventLoopGroup.next()

    @Test func `a name without an answer from DNS delays no other name`() async throws {
        let answer = DispatchSemaphore(value: 0)
        let names = DNSCache { host in
            if host == "slow" { answer.wait() }
            return try [SocketAddress(ipAddress: "192.0.2.1", port: 0)]
        }
        let expected = try [SocketAddress(ipAddress: "192.0.2.1", port: 2888)]
        let slow = names.addresses(of: "slow", port: 2888, on: loop)
        let other = try await names.addresses(of: "other", port: 2888, on: loop).get()
        #expect(other == expected)
        answer.signal()
        #expect(try await slow.get() == expected)
    }

    @Test(arguments: ["192.0.2.1", "2001:db8::1"])
    func `an IP address is not looked up`(host: String) async throws {
        let names = DNSCache { _ in throw NoAnswer() }
        let expected = try [SocketAddress(ipAddress: host, port: 2888)]
        #expect(try await names.addresses(of: host, port: 2888, on: loop).get() == expected)
    }

    @Test(arguments: [true, false])
    func `the last known address is used if DNS does not help`(isSilent: Bool) async throws {
        let answers = DispatchSemaphore(value: 0)
        answers.signal()
        let end = DispatchSemaphore(value: 0)
        let names = DNSCache { _ in
            if answers.wait(timeout: .now()) == .success {
                return try [SocketAddress(ipAddress: "192.0.2.1", port: 0)]
            }
            if isSilent { end.wait() }
            throw NoAnswer()
        }
        for port in [2888, 3888] {
            let expected = try [SocketAddress(ipAddress: "192.0.2.1", port: port)]
            #expect(try await names.addresses(of: "member", port: port, on: loop).get() == expected)
        }
        end.signal()
    }

    @Test func `a name that was never found is an error`() async throws {
        let names = DNSCache { _ in throw NoAnswer() }
        await #expect(throws: NoAnswer.self) {
            try await names.addresses(of: "member", port: 2888, on: loop).get()
        }
    }
}
