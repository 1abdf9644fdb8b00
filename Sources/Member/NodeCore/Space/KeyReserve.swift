import Zab

/// Admits a few idempotency keys of each client after all keys together have used their share of the
/// memory. So one busy writer does not stop the others.
///
/// - Source: docs/internals/space.md, "Memory full".
struct KeyReserve {
    /// How much of the reserve is used. It follows from the tree, so all nodes share one reserve.
    enum Level {
        case unused
        case firstHalf
        /// This half is only for clients that have kept to their rate.
        case secondHalf
        case full
    }

    private struct Client {
        /// When the client has its whole burst again.
        var restedAt: Milliseconds
        var lastRefusal: Milliseconds?
    }

    /// Five keys a second.
    private static let interval: Milliseconds = 200
    private static let burst: Int64 = 20
    /// For how long a refusal counts against a client.
    private static let memory: Milliseconds = 60_000

    /// Only an admitted key adds an entry, so the reserve limits their number too.
    private var clients: [String: Client] = [:]
    private var sweeps: Throttle = Throttle()

    mutating func admitsKey(of name: String, at level: Level, now: Milliseconds) -> Bool {
        if level == .unused || level == .full { return level == .unused }
        if sweeps.isDue(after: Self.memory, now: now) {
            clients = clients.filter {
                max($1.restedAt, $1.lastRefusal ?? .min) > now - Self.memory
            }
        }
        var client = clients[name] ?? Client(restedAt: now)
        defer { clients[name] = client }
        let restedAt = max(client.restedAt, now) + Self.interval
        guard restedAt <= now + Self.burst * Self.interval else {
            client.lastRefusal = now
            return false
        }
        client.restedAt = restedAt
        return level == .firstHalf || client.lastRefusal ?? .min <= now - Self.memory
    }
}
