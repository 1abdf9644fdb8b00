package import Basics
package import Jute

/// What the port of ZooKeeper's clients adds to the answers of `/commands`.
package struct ClientPortReport: Sendable {
    package struct Connection: Sendable {
        package let address: HostPort
        package let isSecure: Bool
        /// With the keys of ZooKeeper's `ServerCnxn.getConnectionInfo`.
        package let numbers: KeyValuePairs<String, Int64>

        package init(address: HostPort, isSecure: Bool, numbers: KeyValuePairs<String, Int64>) {
            self.address = address
            self.isSecure = isSecure
            self.numbers = numbers
        }
    }

    /// What a report has besides the counters.
    package enum Details: Sendable {
        case none
        case connections
        /// The summary of the watches. `besides` are the paths that requests over HTTP wait for.
        case watches(besides: Set<ZnodePath>)
    }

    package var connectionCount = 0
    package var watchCount = 0
    package var received = 0
    package var sent = 0
    package var failedAuthentications = 0
    package var latencyMs: (count: Int, sum: Double, shortest: Int, longest: Int) = (0, 0, 0, 0)
    package var connections: [Connection] = []
    /// `paths` leaves out those that the request has named.
    package var watches: (connections: Int, paths: Int, total: Int) = (0, 0, 0)

    package init() {}

    /// Clients choose their requests by the version of ZooKeeper, so that version comes first. Some
    /// parsers need a date. Aviary does not record when it was built.
    package static func versionLine(_ version: String) -> String {
        "3.9.0-aviary-\(version), built on 01/01/1970 00:00 UTC"
    }
}
