/// A list of connections in any order. Each connection knows its index, so it can be removed
/// without a search.
struct ConnectionList {
    private(set) var connections: [Connection] = []

    mutating func insert(_ connection: Connection) {
        connection.slot = connections.count
        connections.append(connection)
    }

    mutating func remove(_ connection: Connection) {
        let last = connections.removeLast()
        if last !== connection {
            connections[connection.slot] = last
            last.slot = connection.slot
        }
    }
}
