package import Access
package import Basics
package import ClientProtocol
package import Logging
import NIOCore
package import Node
import PeerTransport
import Synchronization
package import TLS

/// The ports for ZooKeeper's clients. They close when their node stops. Any thread may use this
/// object.
package final class ClientPort: Sendable {
    package struct Settings: Sendable {
        /// The addresses of the port without TLS and of the port with TLS.
        package var plain: HostPort?
        package var secure: HostPort?
        package var tls: TLSProfile?
        /// Whether the plain port also accepts TLS.
        package var unifiesPorts = false
        /// Whether clients without TLS are limited only by ACLs (`clients.insecure`).
        package var isInsecure: Bool = false
        /// The four-letter words that are answered; `*` for all.
        package var words: Set<String> = []
        /// Aviary's version.
        package var version = ""
        package var options = ClientOptions()
        /// Whether so much memory is unused between small allocations that watches must go.
        package var isMemoryFragmented: @Sendable () -> Bool = { false }

        package init() {}
    }

    /// The rights of clients, by the same rule as over HTTP.
    package struct Authority: Sendable {
        /// Changes whenever `grants` may have.
        let version: @Sendable () -> Int
        /// Nil if only ACLs apply.
        let grants: @Sendable (Certificate?) -> [Principal.Grant]?

        package init(
            version: @escaping @Sendable () -> Int,
            grants: @escaping @Sendable (Certificate?) -> [Principal.Grant]?
        ) {
            self.version = version
            self.grants = grants
        }
    }

    let settings: Settings
    let logger: Logger
    let published = Mutex(ClientPortCounts())
    /// Nil before the start and after the stop.
    let running = Mutex<NIOLoopBound<ClientLoop>?>(nil)

    package init(_ settings: Settings, logger: Logger) {
        self.settings = settings
        self.logger = logger
    }

    /// At most half a second old.
    package var counts: ClientPortCounts { published.withLock { $0 } }

    /// The present numbers. `complete` may be called on the replica's thread.
    package func report(
        with details: ClientPortReport.Details,
        complete: @escaping @Sendable (ClientPortReport) -> Void
    ) {
        guard let loop = running.withLock({ $0 }) else { return complete(ClientPortReport()) }
        loop.eventLoop.execute { complete(loop.value.report(with: details)) }
    }

    /// Opens the ports. Must be called before the node starts.
    ///
    /// - Throws: `BindError` if a port is not available.
    package func start(on node: Node, under authority: Authority) async throws {
        try await node.onReplicaThread { thread in
            let loop = ClientLoop(self, on: thread, under: authority)
            thread.add(loop)
            return loop.start()
        }.get()
    }
}
