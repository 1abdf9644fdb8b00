/// Counts the refusals `too-many-keys` of each client. Times come from a steady clock.
package struct KeyRefusals: Sendable {
    private var clients: [String: (count: Int, last: Duration)] = [:]

    private static let maxClients: Int = 4_000

    package init() {}

    package mutating func add(_ name: String, now: Duration) {
        guard clients.count < Self.maxClients || clients[name] != nil else { return }
        clients[name] = ((clients[name]?.count ?? 0) + 1, now)
    }

    /// Names the client that is refused most, and forgets those without a refusal for two minutes.
    package mutating func notice(now: Duration) -> ClientNotice? {
        clients = clients.filter { now - $1.last < .seconds(120) }
        return clients.max { ($0.value.count, $0.key) < ($1.value.count, $1.key) }.map {
            ClientNotice(.tooManyKeys, name: $0.key)
        }
    }
}
