/// Applies the limits of connections: one for the server, and one for each address.
///
/// A connection above a limit is a *surplus* connection. It is accepted for one request, so that
/// the client learns why it is refused, and so that health checks still work. There is room for
/// only some surplus connections. A new one replaces the oldest, so clients cannot keep this room
/// occupied.
struct Admission {
    private let limit: Int
    private let perAddress: Int
    /// The number of connections that are not surplus.
    private var count = 0
    /// Like `count`, for each `HTTPRequestHead.peerNetwork`. Empty if there is no limit for
    /// addresses.
    private var counts: [String: Int] = [:]
    /// The surplus connections, the oldest first.
    private var surplus: [Connection] = []

    init(limit: Int, perAddress: Int) {
        self.limit = limit
        self.perAddress = perAddress
    }

    /// The largest number of surplus connections.
    var room: Int { 64 + limit / 16 }

    /// Counts a new connection, or marks it as surplus.
    ///
    /// - Parameters:
    ///   - connection: The new connection.
    ///   - makeRoom: Closes an idle connection, if there is one. Returns whether it has done so.
    /// - Returns: An old surplus connection that must be closed now.
    mutating func admit(_ connection: Connection, makeRoom: () -> Bool) -> Connection? {
        let address = address(of: connection)
        if let address, counts[address, default: 0] >= perAddress {
            connection.surplus = .tooManyOfAddress
        } else if count >= limit, !makeRoom() {
            connection.surplus = .busy
        } else {
            count += 1
            if let address { counts[address, default: 0] += 1 }
            return nil
        }
        surplus.append(connection)
        return surplus.count > room ? surplus.removeFirst() : nil
    }

    mutating func release(_ connection: Connection) {
        guard connection.surplus == nil else { return surplus.removeAll { $0 === connection } }
        count -= 1
        guard let address = address(of: connection), let before = counts[address] else { return }
        counts[address] = before > 1 ? before - 1 : nil
    }

    private func address(of connection: Connection) -> String? {
        perAddress < limit ? network(of: connection.peerAddress) : nil
    }
}
