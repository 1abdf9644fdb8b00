internal import Synchronization

/// Applies the limits of connections: one for the server, and one for each address. Each event loop
/// has its own `ConnectionLimiter`, and all of them count together.
///
/// A connection above a limit is a *surplus* connection. It is accepted for one request, so that
/// the client learns why it is refused, and so that health checks still work. There is capacity for
/// only some surplus connections. A new one replaces the oldest, so clients cannot keep these slots
/// occupied.
struct ConnectionLimiter {
    /// The connections of all loops that are not surplus.
    struct Tally {
        fileprivate var count = 0
        /// Like `count`, for each `HTTPRequestHead.peerNetwork`. Empty if there is no limit for
        /// addresses.
        fileprivate var counts: [String: Int] = [:]
    }

    private let counters: ServerCounters
    private let perAddress: Int
    /// The largest number of surplus connections of this loop.
    let capacity: Int
    /// The surplus connections of this loop, the oldest first.
    private var surplus: [Connection] = []

    init(_ configuration: HTTPServerConfiguration, _ counters: ServerCounters) {
        self.counters = counters
        perAddress = configuration.connectionsPerAddress
        capacity = (64 + counters.connectionLimit / 16) / configuration.loops
    }

    /// Counts a new connection, or marks it as surplus.
    ///
    /// - Parameters:
    ///   - connection: The new connection.
    ///   - evictIdleConnection: Closes an idle connection, if there is one. Returns whether it has
    ///     done so.
    /// - Returns: An old surplus connection that must be closed now.
    mutating func admit(_ connection: Connection, evictIdleConnection: () -> Bool) -> Connection? {
        let address = address(of: connection)
        connection.surplus = counters.admitted.withLock { tally in
            if let address, tally.counts[address, default: 0] >= perAddress {
                return .tooManyOfAddress
            }
            if tally.count >= counters.connectionLimit, !evictIdleConnection() { return .busy }
            tally.count += 1
            if let address { tally.counts[address, default: 0] += 1 }
            return nil
        }
        guard connection.surplus != nil else { return nil }
        surplus.append(connection)
        return surplus.count > capacity ? surplus.removeFirst() : nil
    }

    mutating func release(_ connection: Connection) {
        guard connection.surplus == nil else { return surplus.removeAll { $0 === connection } }
        let address = address(of: connection)
        counters.admitted.withLock { tally in
            tally.count -= 1
            guard let address, let before = tally.counts[address] else { return }
            tally.counts[address] = before > 1 ? before - 1 : nil
        }
    }

    private func address(of connection: Connection) -> String? {
        perAddress < counters.connectionLimit ? network(of: connection.peerAddress) : nil
    }
}
