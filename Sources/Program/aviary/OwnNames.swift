import Basics
import Logging
import PeerTransport
import Settings
import Zab

extension Configuration {
    /// The hosts on which the node listens.
    private var ownHosts: [String] {
        [
            ensemble.listensOnAllAddresses ? nil : me?.host, http.address.host,
            clients.port == nil ? nil : clients.host,
            clients.securePort == nil ? nil : clients.secureHost,
        ].compactMap(\.self)
    }

    /// A new machine or container often runs before the DNS knows it.
    ///
    /// - Throws: `CancellationError`.
    func waitForOwnNames(_ logger: Logger) async throws {
        for host in ownHosts {
            for attempt in 0... {
                do {
                    try await checkResolves(host)
                    break
                } catch {
                    if attempt.isMultiple(of: 30) {
                        logger.warning("waiting for this node's own name: \(error)")
                    }
                    try await Task.sleep(for: .seconds(1))
                }
            }
        }
    }
}
