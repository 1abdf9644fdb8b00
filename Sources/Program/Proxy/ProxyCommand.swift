package import ArgumentParser
import AviaryKit
import Basics
import Commands
import Foundation
import HTTPServer

package struct ProxyCommand: AsyncParsableCommand {
    package static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "proxy", abstract: "Let curl and the dashboard use your login, on loopback.",
        discussion: """
              aviary proxy &
              curl -X PUT -d blue http://127.0.0.1:7180/v1/znodes/color

            The proxy adds TLS and your token, finds a node that works, and applies each write at most \
            once. Only programs of your own Unix user get your login, and no foreign web page does.
            """)

    @Option(help: "The port on 127.0.0.1.") var port: UInt16 = 7180
    @OptionGroup(title: "Connection") var connection: ConnectionOptions

    package init() {}

    package func run() async {
        do { try await serve() } catch { error.exit() }
    }

    private func serve() async throws(AviaryError) {
        let (login, anonymous) = try connection.relaySettings()
        if let own = anonymous.endpoints.first(where: { $0.host.isLoopbackHost && $0.port == port })
        {
            throw AviaryError(
                .usage,
                "\(own) is the proxy's own address. Name the nodes, or choose another --port")
        }
        let relay = Relay(login: login, anonymous: anonymous)
        let lending = LendingRule(hasLogin: login != nil, user: geteuid())
        var configuration = HTTPServerConfiguration()
        configuration.port = Int(port)
        configuration.findsPeerUsers = true
        let handler = ProxyHandler(relay, lending: lending, timeout: anonymous.timeout)
        let server = HTTPServer(configuration, handler: handler)
        let signals = Signals(SIGTERM, SIGINT)
        do {
            try server.start()
        } catch {
            throw AviaryError(.other, "\(error). Choose another --port")
        }
        try Self.reserveOnIPv6(port: server.port)
        output(line: "The proxy and the dashboard are at http://127.0.0.1:\(server.port)")
        let watching = Task { await relay.watch.run() }
        let greeting = Task { await Self.greet(relay) }
        await signals.wait()
        greeting.cancel()
        await handler.finishWrites(within: .seconds(5))
        // The server waits for tasks, which need the threads of this function.
        await withCheckedContinuation { caller in
            Thread.detachNewThread {
                server.stop()
                caller.resume()
            }
        }
        watching.cancel()
    }

    /// Browsers try `localhost` at ::1 first. A page that another user serves there would have the
    /// proxy's origin. The socket stays open until the process ends.
    private static func reserveOnIPv6(port: Int) throws(AviaryError) {
        var address = sockaddr_in6()
        address.sin6_family = sa_family_t(AF_INET6)
        address.sin6_port = UInt16(port).bigEndian
        address.sin6_addr = in6addr_loopback
        let descriptor = socket(AF_INET6, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        let result = withUnsafeBytes(of: address) {
            bind(
                descriptor, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self),
                socklen_t($0.count))
        }
        // Any other failure means that this machine has no IPv6.
        guard result != 0, errno == EADDRINUSE else { return }
        throw AviaryError(.other, "another program uses [::1]:\(port). Choose another --port")
    }

    private static func greet(_ relay: Relay) async {
        if relay.login == nil {
            printNotice(
                "there is no login to lend. If the nodes need a token, run `aviary login` first")
        }
        do {
            try await (relay.login ?? relay.anonymous).printIdentity()
        } catch {
            if !Task.isCancelled {
                printNotice("the proxy runs, but cannot show your rights: \(error)")
            }
        }
    }
}
